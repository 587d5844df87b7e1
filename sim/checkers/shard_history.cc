#include "sim/checkers/shard_history.h"

#include <algorithm>
#include <utility>

#include "core/placement/directory.h"
#include "core/txn/commit_placeholder.h"
#include "core/txn/cut.h"
#include "core/txn/decision_batch.h"
#include "core/txn/session.h"
#include "core/txn/stamp.h"
#include "sim/checkers/inheritance.h"
#include "store/state/cut_record.h"
#include "store/state/graph_state.h"
#include "store/state/import.h"

namespace quadraft::sim {

class ShardHistory::Group : public GroupLog {
 public:
  Group(GroupId id, ShardHistory* history)
      : GroupLog([id, history](NodeId node) { return history->raft_of_(node, id); }),
        id_(id),
        history_(*history) {}
  std::string_view name() const override { return "group"; }
  GroupId id() const { return id_; }
  txn::TransactionTable& table() { return table_; }
  txn::SessionTable& sessions() { return sessions_; }

 private:
  Status Take(const raft::Entry& entry) override {
    const std::optional<std::string> payload = PayloadOf(entry);
    if (!payload || payload->empty() || store::IsImport(*payload)) return OkStatus();
    if (this == history_.groups_.front().get())
      return history_.OnSystemEntry(entry.index, *payload, has_open_pieces());
    if (txn::IsRecordChanges(*payload)) return TakeRecords(*payload);
    return cut_.frozen ? OkStatus() : history_.OnEntry(*this, entry.index, *payload);
  }

  // This restates the rules of Freeze and Thaw.
  Status TakeRecords(std::string_view payload) {
    QR_ASSIGN_OR_RETURN(const auto changes, txn::DecodeRecordChanges(payload));
    const auto change = std::ranges::find(changes, store::kCutRecord, &txn::RecordChange::name);
    if (change == changes.end()) return OkStatus();
    QR_ASSIGN_OR_RETURN(const auto next, store::DecodeCutRecord(change->value.value_or("")));
    const bool may_freeze = !cut_.frozen && !table_.has_prepared() && !has_open_pieces();
    if (next.frozen ? may_freeze && next.attempt > cut_.attempt : next.attempt >= cut_.attempt)
      cut_ = next;
    return OkStatus();
  }

  const GroupId id_;
  ShardHistory& history_;
  txn::TransactionTable table_;
  // This only tells which updates the shard applies. NoteApplied judges that independently.
  txn::SessionTable sessions_;
  store::CutRecord cut_;
};

ShardHistory::ShardHistory(const RaftOf& raft_of, const std::vector<GroupId>& groups)
    : raft_of_(raft_of) {
  for (const GroupId group : groups) AddGroup(group);
}

ShardHistory::Group& ShardHistory::AddGroup(GroupId group) {
  for (const auto& known : groups_) {
    if (known->id() == group) return *known;
  }
  return *groups_.emplace_back(std::make_unique<Group>(group, this));
}

ShardHistory::~ShardHistory() = default;

void ShardHistory::StartAfter(size_t place, LogIndex index,
                              const txn::TransactionTable& transactions) {
  groups_[place]->SkipThrough(index);
  groups_[place]->table() = transactions;
}

Status ShardHistory::AfterEvent(const EventRecord& event) {
  // The first group may add and remove others.
  QR_RETURN_IF_ERROR(groups_.front()->AfterEvent(event));
  for (size_t i = 1; i < groups_.size(); ++i) QR_RETURN_IF_ERROR(groups_[i]->AfterEvent(event));
  return OkStatus();
}

Status ShardHistory::OnSystemEntry(LogIndex index, std::string_view payload, bool between_pieces) {
  // Behind Grow, no entry of this group changes a quad.
  if (grown_at_ != LogIndex())
    return txn::IsRecordChanges(payload) ? FollowCuts(payload) : OkStatus();
  if (!txn::IsRecordChanges(payload)) {
    if (groups_.size() == 1) return OnUnstampedEntry(index, payload);
    return OnEntry(*groups_.front(), index, payload);
  }
  QR_ASSIGN_OR_RETURN(const auto changes, txn::DecodeRecordChanges(payload));
  const auto grow = std::ranges::find(changes, store::kGrownRecord, &txn::RecordChange::name);
  const bool grows = grow != changes.end();
  if ((grows && between_pieces) || !records_.Apply(changes).ok() || !grows) return OkStatus();
  return Grow(index, grow->value.value_or(""));
}

Status ShardHistory::Grow(LogIndex index, std::string_view heir) {
  grown_at_ = index;
  txn::TransactionTable& inherited = groups_.front()->table();
  if (groups_.size() == 1) inherited.Wrote(Timestamp(index.value()));
  QR_ASSIGN_OR_RETURN(const placement::Directory directory, placement::ReadDirectory(records_));
  for (const placement::ShardRow& row : directory.shards) {
    Group& group = AddGroup(row.group);
    ranges_[row.group] = row.buckets;
    if (StrCat(row.group) != heir) continue;
    group.SkipThrough(index);
    group.table() = inherited;
    group.sessions() = groups_.front()->sessions();
  }
  return OkStatus();
}

// The sources of a cut have applied Freeze before its decision is proposed, so they are complete.
Status ShardHistory::FollowCuts(std::string_view payload) {
  QR_ASSIGN_OR_RETURN(const auto changes, txn::DecodeRecordChanges(payload));
  const auto grow = std::ranges::find(changes, store::kGrownRecord, &txn::RecordChange::name);
  if (grow != changes.end() || !records_.Apply(changes).ok()) return OkStatus();
  const StatusOr<placement::Directory> directory = placement::ReadDirectory(records_);
  QR_RETURN_IF_ERROR(Annotate(directory.status(), "ranges"));
  std::map<GroupId, BucketRange> ranges;
  for (const placement::ShardRow& row : directory->shards) {
    ranges[row.group] = row.buckets;
    if (ranges_.contains(row.group)) continue;
    std::vector<txn::TransactionTable> sources;
    for (const auto& [source, buckets] : ranges_) {
      if (buckets.Overlaps(row.buckets)) sources.push_back(AddGroup(source).table());
    }
    StatusOr<txn::TransactionTable> outcomes = OutcomesOf(sources);
    QR_RETURN_IF_ERROR(Annotate(outcomes.status(), "decisions"));
    Group& target = AddGroup(row.group);
    if (row.filled_at == LogIndex()) target.SkipThrough(LogIndex{1});
    target.table() = *std::move(outcomes);
    QR_ASSIGN_OR_RETURN(target.sessions(), InheritedSessions(row));
  }
  std::set<GroupId> filling;
  for (const placement::ShardRow& row : directory->Targets())
    filling.insert(AddGroup(row.group).id());
  std::erase_if(groups_, [&](const auto& group) {
    const GroupId id = group->id();
    return (ranges_.contains(id) || filling_.contains(id)) && !ranges.contains(id) &&
           !filling.contains(id);
  });
  filling_ = std::move(filling);
  ranges_ = std::move(ranges);
  return OkStatus();
}

StatusOr<txn::SessionTable> ShardHistory::InheritedSessions(const placement::ShardRow& row) {
  txn::SessionTable imported;
  std::map<BucketRange, const txn::SessionTable*> sources;
  for (const auto& [group, buckets] : ranges_) {
    const txn::SessionTable& source = AddGroup(group).sessions();
    if (buckets.Overlaps(row.buckets)) sources.emplace(buckets, &source);
    QR_RETURN_IF_ERROR(imported.Merge(txn::WithHomeIn(source, row.buckets, grown_at_)));
  }
  if (row.filled_at != LogIndex()) return imported;
  const txn::SessionTable& lower = *sources.begin()->second;
  return sources.size() == 1 ? txn::PartOf(lower, row.buckets, grown_at_)
                             : txn::Unite(lower, *sources.rbegin()->second);
}

void ShardHistory::NoteWrite(GroupId group, LogIndex index, Timestamp at) {
  constexpr size_t kRetiredKeptMax = 8;
  const auto range = ranges_.find(group);
  if (range == ranges_.end()) return;
  last_writes_[group].buckets = range->second;
  for (auto& [written, write] : last_writes_) {
    if (write.buckets.Overlaps(range->second)) write = {write.buckets, group, index, at};
  }
  if (last_writes_.size() <= ranges_.size() + kRetiredKeptMax) return;
  last_writes_.erase(std::ranges::find_if(
      last_writes_, [this](const auto& write) { return !ranges_.contains(write.first); }));
}

Status ShardHistory::NoteApplied(const txn::SessionCommand& update) {
  if (applied_.emplace(update.session, update.sequence).second) return OkStatus();
  return Internal("exactly once: sequence ", update.sequence, " of ",
                  txn::FormatSessionId(update.session), " is committed a second time");
}

Status ShardHistory::OnSessionCommand(Group& group, LogIndex index, std::optional<Timestamp> at,
                                      std::string_view payload) {
  QR_ASSIGN_OR_RETURN(const txn::SessionCommand command, txn::DecodeSessionCommand(payload));
  // The stamp of a session's registration is its number.
  if (at && command.kind == txn::SessionCommand::Kind::kRegister) {
    group.sessions().RegisterAs(command, LogIndex(at->value()));
    return OkStatus();
  }
  const txn::SessionResult result = group.sessions().Begin(command, index);
  if (!command.is_update() || result.verdict != txn::SessionVerdict::kDone) return OkStatus();
  group.sessions().Record(command, {.fingerprint = command.fingerprint});
  if (!at) return OkStatus();
  QR_RETURN_IF_ERROR(NoteApplied(command));
  if (command.code != 0) return OkStatus();
  group.table().Wrote(*at);
  NoteWrite(group.id(), index, *at);
  return Commit(PlaceAt(*at), {command.writes});
}

Status ShardHistory::OnUnstampedEntry(LogIndex index, std::string_view payload) {
  const Timestamp at(index.value());
  if (!txn::IsSessionCommand(payload)) return Commit(PlaceAt(at), {payload});
  QR_ASSIGN_OR_RETURN(const txn::SessionCommand command, txn::DecodeSessionCommand(payload));
  QR_RETURN_IF_ERROR(OnSessionCommand(*groups_.front(), index, std::nullopt, payload));
  if (sessions_.Append(command, index) != SessionModel::Ruling::kDo) return OkStatus();
  sessions_.Record(command, {.index = index});
  return command.code == 0 ? Commit(PlaceAt(at), {command.writes}) : OkStatus();
}

Status ShardHistory::OnEntry(Group& group, LogIndex index, std::string_view payload) {
  txn::TransactionTable* const table = &group.table();
  if (txn::IsTransactionEntry(payload)) {
    QR_ASSIGN_OR_RETURN(const auto steps, txn::DecodeTransactionSteps(payload));
    for (const txn::TransactionEntry& entry : steps) {
      const auto* const prepare = std::get_if<txn::Prepare>(&entry);
      const bool fresh = prepare != nullptr &&
                         table->Find(prepare->head.id).status == txn::TransactionStatus::kUnknown;
      const txn::TransactionTable::Applied applied = table->Apply(entry);
      QR_RETURN_IF_ERROR(OnTransaction(entry, applied, fresh));
      if (applied.commit == nullptr) continue;
      if (!applied.commit->writes.empty()) NoteWrite(group.id(), index, applied.fact.timestamp);
      if (applied.commit->session.empty()) continue;
      QR_ASSIGN_OR_RETURN(const auto update, txn::DecodeSessionCommand(applied.commit->session));
      QR_RETURN_IF_ERROR(NoteApplied(update));
      QR_RETURN_IF_ERROR(OnSessionCommand(group, index, std::nullopt, applied.commit->session));
    }
    return OkStatus();
  }
  const auto at = txn::TakeStamp(&payload);
  if (txn::IsSessionCommand(payload)) return OnSessionCommand(group, index, at, payload);
  if (txn::IsSessionImport(payload)) {
    QR_ASSIGN_OR_RETURN(const txn::SessionImport sessions, txn::DecodeSessionImport(payload));
    return group.sessions().Import(sessions);
  }
  if (!at) return OkStatus();
  table->Wrote(*at);
  NoteWrite(group.id(), index, *at);
  return Commit(PlaceAt(*at), {payload});
}

Status ShardHistory::OnTransaction(const txn::TransactionEntry& entry,
                                   const txn::TransactionTable::Applied& applied, bool fresh) {
  const auto commit = [this](std::map<txn::TransactionId, Open>::iterator found) {
    std::vector<std::string_view> writes;
    const Open open = std::move(found->second);
    open_.erase(found);
    bool reads = false, in_session = false;
    for (const auto& [range, prepare] : open.prepares) {
      reads |= !prepare.reads.empty() || prepare.head.mode == txn::CommitMode::kByDecision;
      in_session |= !prepare.session.empty();
      if (!prepare.writes.empty()) writes.push_back(prepare.writes);
    }
    return Commit(open.place, writes, reads && !in_session);
  };
  if (const auto* prepare = std::get_if<txn::Prepare>(&entry)) {
    if (!fresh || applied.fact.status != txn::TransactionStatus::kPrepared) return OkStatus();
    const auto found = open_.try_emplace(prepare->head.id).first;
    Open& open = found->second;
    open.prepares.emplace(prepare->range, *prepare);
    open.timestamp = std::max(open.timestamp, prepare->timestamp);
    const auto anchor = open.prepares.find(prepare->head.anchor);
    const bool all = anchor != open.prepares.end() &&
                     open.prepares.size() == anchor->second.head.participants.size();
    if (all) open.place = PlaceAt(open.timestamp);
    return all && prepare->head.mode == txn::CommitMode::kParallel ? commit(found) : OkStatus();
  }
  const auto* const decide = std::get_if<txn::Decide>(&entry);
  const auto found = decide != nullptr ? open_.find(decide->id) : open_.end();
  if (found == open_.end()) return OkStatus();
  if (applied.fact.status == txn::TransactionStatus::kAborted) open_.erase(found);
  if (applied.commit == nullptr) return OkStatus();
  if (applied.fact.timestamp != found->second.timestamp) {
    return Internal("commit timestamps: transaction ", txn::FormatTransactionId(decide->id),
                    " is committed at ", applied.fact.timestamp,
                    ", and the highest of its prepares is at ", found->second.timestamp);
  }
  return commit(found);
}

Status ShardHistory::Commit(LogIndex place, const std::vector<std::string_view>& encoded,
                            bool shareable) {
  txn::WriteSet all;
  for (const std::string_view one : encoded) {
    QR_ASSIGN_OR_RETURN(txn::WriteSet writes, Decode(one));
    std::move(writes.deletes.begin(), writes.deletes.end(), std::back_inserter(all.deletes));
    std::move(writes.inserts.begin(), writes.inserts.end(), std::back_inserter(all.inserts));
  }
  txn::FillCommitPlaceholders(TimestampOf(place), &all);
  // What one shard inserts stays, although another part empties its graph.
  std::sort(all.inserts.begin(), all.inserts.end());
  std::erase_if(all.deletes, [&](const rdf::Quad& quad) {
    return std::binary_search(all.inserts.begin(), all.inserts.end(), quad);
  });
  Entry& done = versions_[place];
  Do(all, &done);
  const LogIndex last = LastVersionAt(TimestampOf(place));
  for (auto other = versions_.lower_bound(LogIndex(TimestampOf(place).value() << kPlaceBits));
       other != versions_.end() && other->first <= last; ++other) {
    const auto meet = [](const auto& a, const auto& b) {
      return std::ranges::find_first_of(a, b) != a.end();
    };
    if (other->first != place &&
        (meet(done.erased, other->second.inserted) || meet(done.inserted, other->second.erased)))
      return Internal("shared commits: one commit undoes another at ", TimestampOf(place));
  }
  // A version with exactly one mark is one update, whose answer must have its counts.
  if (shareable && done.marks.size() != 1)
    shareable_[place] = all.inserts.size() + all.deletes.size();
  return Tell(place, done);
}

LogIndex ShardHistory::commit() const {
  return versions_.empty() ? LogIndex{} : versions_.rbegin()->first;
}

oracle::Dataset ShardHistory::DataAsOf(Timestamp at) const {
  return DataAt(LogIndex(at.Next().value() << kPlaceBits).Previous());
}

LogIndex ShardHistory::Before(LogIndex index) const {
  const auto found = versions_.lower_bound(index);
  return found == versions_.begin() ? LogIndex{} : std::prev(found)->first;
}

std::string ShardHistory::Contradiction(uint64_t place, uint64_t inserted, uint64_t deleted) const {
  if (inserted == 0 && deleted == 0) return "";  // It may have had nothing to do.
  const LogIndex end(Timestamp(place).Next().value() << kPlaceBits);
  std::string there;
  for (auto it = versions_.lower_bound(LogIndex(place << kPlaceBits));
       it != versions_.end() && it->first < end; ++it) {
    if (inserted == it->second.inserted.size() && deleted == it->second.erased.size()) return "";
    const auto shared = shareable_.find(it->first);
    if (shared != shareable_.end() && inserted + deleted <= shared->second) return "";
    StrAppend(&there, there.empty() ? "" : "; ", it->second.inserted.size(), " inserted and ",
              it->second.erased.size(), " deleted");
  }
  return there.empty() ? "acknowledged write lost: nothing was committed at that timestamp"
                       : StrCat("acknowledged write: committed at that timestamp: ", there);
}

}  // namespace quadraft::sim
