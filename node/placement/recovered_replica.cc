#include "node/placement/recovered_replica.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/txn/decision_batch.h"
#include "core/txn/stamp.h"
#include "node/placement/recovery_records.h"
#include "node/shard/piece_joiner.h"
#include "node/shard/shards.h"
#include "store/state/cut_record.h"
#include "store/state/state_cut.h"

namespace quadraft::node {
namespace {

using SharedPayloads = std::vector<std::shared_ptr<const std::string>>;

// Returns the proposals in the log that the state has not applied, each in one piece.
SharedPayloads UnappliedProposals(const raft::Log& log, const store::GraphState& state) {
  const LogIndex applied = state.applied_index();
  const LogIndex first = state.open_pieces() != LogIndex{} ? state.open_pieces() : applied.Next();
  SharedPayloads proposals;
  PieceJoiner joiner;
  for (LogIndex index = std::max(first, log.snapshot_index().Next()); index <= log.last_index();
       index = index.Next()) {
    const raft::Entry entry = joiner.Join(log.at(index));
    if (index > applied && entry.is_proposal() && entry.payload_bytes() > 0)
      proposals.push_back(entry.payload);
  }
  return proposals;
}

// Returns what the new group applies to its copy of `source` to have the effect of all of `log`.
SharedPayloads ReplayOf(const raft::Log& log, const store::GraphState& source) {
  SharedPayloads proposals = UnappliedProposals(log, source);
  if (QR_MUTANT("recovery-drops-log-tail")) proposals.clear();
  // The copy has no records, but it must refuse the entries that the source would have refused.
  if (const std::optional<store::Frozen>& frozen = source.frozen()) {
    proposals.insert(proposals.begin(),
                     std::make_shared<const std::string>(store::EncodeFreeze(*frozen)));
  }
  return proposals;
}

// Applies those of `payloads` that the state lacks, as the entries behind `base`. The last one is a
// configuration.
Status ApplyBehind(LogIndex base, const SharedPayloads& payloads, store::GraphState* state) {
  LogIndex index = base;
  for (const std::shared_ptr<const std::string>& payload : payloads) {
    index = index.Next();
    if (index <= state->applied_index()) continue;
    const bool last = &payload == &payloads.back();
    const raft::Entry entry{
        .term = RaftTerm(1),
        .index = index,
        .kind = last ? raft::EntryKind::kConfiguration : raft::EntryKind::kNormal,
        .payload = payload};
    QR_RETURN_IF_ERROR(state->Apply({&entry, 1}).status());
  }
  if (!IsRecoveredState(*state))
    return DataLoss("the log of a shard has become shorter while the shard was being recovered");
  return state->Store(state->applied_index());
}

}  // namespace

proto::ReplicaRemains DescribeRemains(const raft::Raft& raft, const store::GraphState& state,
                                      const BucketRange& buckets, TransactionTraces* traces) {
  txn::TransactionTable table = state.transactions();
  for (const std::shared_ptr<const std::string>& proposal : UnappliedProposals(raft.log(), state)) {
    std::string_view payload = *proposal;
    if (const auto stamp = txn::TakeStamp(&payload)) table.Wrote(*stamp);
    auto steps = txn::DecodeTransactionSteps(*proposal);
    if (!steps.ok()) continue;
    for (txn::TransactionEntry& step : *steps) {
      if (const auto committed = table.Apply(std::move(step)).commit)
        AddSubjectsOf(*committed, &TraceOf(committed->head, traces).subjects);
    }
  }
  for (const txn::TransactionHead& head : table.Unfinished()) {
    TransactionTrace& trace = TraceOf(head, traces);
    if (const auto prepare = table.FindPrepared(head.id)) AddSubjectsOf(*prepare, &trace.subjects);
  }
  for (auto& [id, trace] : *traces) trace.Note(buckets.begin, table.Find(id));

  proto::ReplicaRemains remains;
  remains.set_node(raft.self().value());
  remains.set_applied(state.applied_index().value());
  remains.set_commit(raft.commit().value());
  remains.set_last(raft.log().last_index().value());
  remains.set_last_term(raft.log().last_term().value());
  if (!raft.configuration().voters().empty())
    remains.set_configuration(raft::EncodeConfiguration(raft.configuration()));
  remains.set_configuration_index(raft.configuration_index().value());
  remains.set_may_vote(!raft.repairing() && !raft.rejoining());
  remains.set_quads(state.quad_count());
  remains.set_newest(table.summary().last.value());
  // Only applied entries count here, because another leader may have replaced the others.
  remains.set_whole_below(state.transactions().resolved().Next().value());
  return remains;
}

Status WriteRecoveredState(Storage& storage, const replica::ReplicaHost& replicas,
                           const placement::ShardRow& row, const proto::RecoveryRecord& recovery,
                           const raft::Configuration& founding) {
  store::GraphState& system = storage.state(kSystemGroup);
  QR_ASSIGN_OR_RETURN(const proto::RecoveryReport report,
                      ReadRecoveryReport(system.records(), row.id));
  const GroupId lost(recovery.source());
  if (lost != GroupId{} &&
      (!replicas.HasGroup(lost) || replicas.last_index(lost) < LogIndex(recovery.applied()))) {
    return NotFound("this node no longer has the replica from which shard ", row.id,
                    " was to be recovered: stop the node, and run `quadraft shard recover` again");
  }
  // The store keeps the order of its writes, so no crash leaves the state without the recovery.
  QR_RETURN_IF_ERROR(system.Store(system.applied_index()));
  LogIndex base;
  SharedPayloads payloads;
  if (lost != GroupId{}) {
    store::GraphState& source = storage.state(lost);
    payloads = ReplayOf(replicas.raft(lost).log(), source);
    if (source.applied_index() != LogIndex{}) base = LogIndex(1);
    if (base != LogIndex{} && !storage.Holds(row.group))
      QR_RETURN_IF_ERROR(store::CopyState(source, row.group));
  }
  // The id is above every attempt to cut the lost group.
  payloads.push_back(std::make_shared<const std::string>(store::EncodeThaw(recovery.id())));
  for (const std::string& ending : report.endings())
    payloads.push_back(std::make_shared<const std::string>(ending));
  payloads.push_back(std::make_shared<const std::string>(raft::EncodeConfiguration(founding)));
  QR_ASSIGN_OR_RETURN(store::GraphState* const state, storage.OpenReplica(row.group));
  return ApplyBehind(base, payloads, state);
}

}  // namespace quadraft::node
