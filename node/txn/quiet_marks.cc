#include "node/txn/quiet_marks.h"

#include "core/base/bytes.h"
#include "core/base/mutant.h"

namespace quadraft::node {

void PutQuietChanges(std::string* out, const QuietChanges& changes) {
  PutVarint(out, changes.as_of.value());
  PutVarint(out, changes.whole ? 1 : 0);
  for (const auto& [group, index] : changes.rows) {
    PutVarint(out, group.value());
    PutVarint(out, index.value());
  }
}

bool GetQuietChanges(std::string_view bytes, QuietChanges* changes) {
  uint64_t as_of = 0, whole = 0;
  if (!GetVarint(&bytes, &as_of) || !GetVarint(&bytes, &whole)) return false;
  *changes = {.as_of = Timestamp(as_of), .whole = whole != 0};
  while (!bytes.empty()) {
    uint64_t group = 0, index = 0;
    if (!GetVarint(&bytes, &group) || !GetVarint(&bytes, &index)) return false;
    changes->rows.emplace_back(GroupId(group), LogIndex(index));
  }
  return true;
}

LogIndex QuietTable::IndexFor(GroupId group, Timestamp at) const {
  if (at == Timestamp() || (at > as_of_ && !QR_MUTANT("marks-serve-newer-timestamp"))) return {};
  const auto row = rows_.find(group);
  return row == rows_.end() ? LogIndex() : row->second.index;
}

QuietChanges QuietTable::ChangesSince(Timestamp since) const {
  QuietChanges changes{.as_of = as_of_, .whole = since < listed_from_ || since > as_of_};
  const Timestamp from = changes.whole ? Timestamp() : since.Next();
  for (auto it = by_change_.lower_bound({from, GroupId()}); it != by_change_.end(); ++it) {
    const LogIndex index = rows_.at(it->second).index;
    if (index != LogIndex() || !changes.whole) changes.rows.emplace_back(it->second, index);
  }
  return changes;
}

void QuietTable::Apply(const QuietChanges& changes) {
  if (changes.as_of <= as_of_) return;
  if (changes.whole) {
    *this = QuietTable();
    listed_from_ = changes.as_of;
  }
  as_of_ = changes.as_of;
  for (const auto& [group, index] : changes.rows) {
    const auto [row, added] = rows_.try_emplace(group);
    if (!added) {
      by_change_.erase({row->second.changed_at, group});
      if (row->second.index == LogIndex()) --cleared_;
    }
    row->second = {index, as_of_};
    by_change_.emplace(as_of_, group);
    if (index == LogIndex()) ++cleared_;
  }
  if (2 * cleared_ > rows_.size() + kClearedSurplusMax) ForgetCleared();
}

// The groups that splits and merges retire would otherwise stay for ever.
void QuietTable::ForgetCleared() {
  std::erase_if(by_change_,
                [this](const auto& change) { return rows_.at(change.second).index == LogIndex(); });
  std::erase_if(rows_, [](const auto& row) { return row.second.index == LogIndex(); });
  cleared_ = 0;
  listed_from_ = as_of_;
}

void QuietRegister::Follow(std::set<GroupId> serving) {
  serving_ = std::move(serving);
  if (QR_MUTANT("quiet-survives-cut")) return;
  // Only a group that a grant has named can have a mark.
  for (auto it = named_.begin(); it != named_.end();) {
    if (serving_.contains(it->first)) {
      ++it;
      continue;
    }
    pending_.rows.emplace_back(it->first, LogIndex());
    it = named_.erase(it);
  }
}

bool QuietRegister::Serves(GroupId group) const { return serving_.contains(group); }

void QuietRegister::Restart() {
  named_.clear();
  pending_ = {.whole = true};
}

QuietChanges QuietRegister::Grant(Timestamp granted, GroupId named, Timestamp since) {
  if (named != GroupId()) {
    named_[named] = granted;
    if (!QR_MUTANT("grant-keeps-mark")) pending_.rows.emplace_back(named, LogIndex());
  }
  pending_.as_of = granted;
  table_.Apply(std::exchange(pending_, {}));
  return table_.ChangesSince(since);
}

bool QuietRegister::Accept(const QuietDeclaration& declaration) {
  const auto named = named_.find(declaration.group);
  if (named == named_.end()) return false;
  if (named->second != declaration.named && !QR_MUTANT("late-quiet")) return false;
  // A leader repeats its declaration while readers ask it, which need not change the table.
  const auto is_of_group = [&](const auto& row) { return row.first == declaration.group; };
  const bool was_pending = std::erase_if(pending_.rows, is_of_group) > 0;
  if (was_pending || table_.IndexFor(declaration.group, table_.as_of()) != declaration.index)
    pending_.rows.emplace_back(declaration.group, declaration.index);
  return true;
}

}  // namespace quadraft::node
