#include "sim/checkers/shard_history.h"

#include <algorithm>
#include <utility>

#include "core/txn/session.h"
#include "core/txn/stamp.h"

namespace quadraft::sim {

class ShardHistory::Group : public GroupLog {
 public:
  Group(RaftOf raft_of, ShardHistory* history) : GroupLog(std::move(raft_of)), history_(*history) {}
  std::string_view name() const override { return "group"; }
  void set_table(const txn::TransactionTable& table) { table_ = table; }

 private:
  Status Take(const raft::Entry& entry) override {
    const std::optional<std::string> payload = PayloadOf(entry);
    return payload && !payload->empty() ? history_.OnEntry(&table_, *payload) : OkStatus();
  }
  ShardHistory& history_;
  txn::TransactionTable table_;
};

ShardHistory::ShardHistory(const RaftOf& raft_of, const std::vector<GroupId>& groups) {
  for (const GroupId group : groups) {
    groups_.push_back(std::make_unique<Group>(
        [raft_of, group](NodeId node) { return raft_of(node, group); }, this));
  }
}

ShardHistory::~ShardHistory() = default;

void ShardHistory::StartAfter(size_t place, LogIndex index,
                              const txn::TransactionTable& transactions) {
  groups_[place]->SkipThrough(index);
  groups_[place]->set_table(transactions);
}

Status ShardHistory::AfterEvent(const EventRecord& event) {
  for (const auto& group : groups_) QR_RETURN_IF_ERROR(group->AfterEvent(event));
  return OkStatus();
}

Status ShardHistory::OnEntry(txn::TransactionTable* table, std::string_view payload) {
  if (txn::IsTransactionEntry(payload)) {
    QR_ASSIGN_OR_RETURN(const txn::TransactionEntry entry, txn::DecodeTransactionEntry(payload));
    const auto* const prepare = std::get_if<txn::Prepare>(&entry);
    const bool fresh = prepare != nullptr &&
                       table->Find(prepare->head.id).status == txn::TransactionStatus::kUnknown;
    const txn::TransactionTable::Applied applied = table->Apply(entry);
    return OnTransaction(entry, applied, fresh);
  }
  const auto at = txn::TakeStamp(&payload);
  if (!at) return OkStatus();  // Of a session, without quads.
  table->Wrote(*at);
  return Commit(PlaceAt(*at), {payload});
}

Status ShardHistory::OnTransaction(const txn::TransactionEntry& entry,
                                   const txn::TransactionTable::Applied& applied, bool fresh) {
  const auto commit = [this](std::map<txn::TransactionId, Open>::iterator found) {
    std::vector<std::string_view> writes;
    const Open open = std::move(found->second);
    open_.erase(found);
    for (const auto& [range, prepare] : open.prepares) {
      if (!prepare.writes.empty()) writes.push_back(prepare.writes);
    }
    return Commit(open.place, writes);
  };
  if (const auto* prepare = std::get_if<txn::Prepare>(&entry)) {
    if (!fresh || applied.fact.status != txn::TransactionStatus::kPrepared) return OkStatus();
    const auto found = open_.try_emplace(prepare->head.id).first;
    Open& open = found->second;
    open.prepares.emplace(prepare->range, *prepare);
    open.timestamp = std::max(open.timestamp, prepare->timestamp);
    const bool all = open.prepares.size() == prepare->head.participants.size();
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

Status ShardHistory::Commit(LogIndex place, const std::vector<std::string_view>& encoded) {
  txn::WriteSet all;
  for (const std::string_view one : encoded) {
    QR_ASSIGN_OR_RETURN(txn::WriteSet writes, Decode(one));
    std::move(writes.deletes.begin(), writes.deletes.end(), std::back_inserter(all.deletes));
    std::move(writes.inserts.begin(), writes.inserts.end(), std::back_inserter(all.inserts));
  }
  // What one shard inserts stays, although another part empties its graph.
  std::sort(all.inserts.begin(), all.inserts.end());
  std::erase_if(all.deletes, [&](const rdf::Quad& quad) {
    return std::binary_search(all.inserts.begin(), all.inserts.end(), quad);
  });
  Entry& done = versions_[place];
  Do(all, &done);
  return Tell(place, done);
}

LogIndex ShardHistory::commit() const {
  return versions_.empty() ? LogIndex{} : versions_.rbegin()->first;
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
    StrAppend(&there, there.empty() ? "" : "; ", it->second.inserted.size(), " inserted and ",
              it->second.erased.size(), " deleted");
  }
  return there.empty() ? "acknowledged write lost: nothing was committed at that timestamp"
                       : StrCat("acknowledged write: committed at that timestamp: ", there);
}

}  // namespace quadraft::sim
