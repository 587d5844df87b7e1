#include "node/placement/shard_recovery.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/base/parallel_steps.h"
#include "node/placement/recovered_replica.h"
#include "node/placement/recovery_records.h"

namespace quadraft::node {
namespace {

// The first round finds the transactions. The second one gets every shard's fact about them.
constexpr int kTraceRounds = 2;

// Returns an inquiry about the unfinished transactions only.
proto::LossInquiry InquiryAbout(GroupId group, const BucketRange& buckets) {
  proto::LossInquiry inquiry;
  inquiry.set_group(group.value());
  inquiry.set_begin(buckets.begin);
  inquiry.set_end(buckets.end);
  inquiry.set_from(UINT64_MAX);
  return inquiry;
}

// Combines all answers. Only `survivor`, which may be zero, speaks for the lost shard.
StatusOr<TransactionTraces> CombineTraces(const LossAnswers& answers, const BucketRange& lost,
                                          NodeId survivor) {
  TransactionTraces traces;
  for (const auto& [node, answer] : answers)
    QR_RETURN_IF_ERROR(MergeTraces(answer.traces(), &traces));
  for (auto& [id, trace] : traces) trace.facts.erase(lost.begin);
  if (survivor == NodeId()) return traces;
  const auto own = answers.find(survivor);
  if (own == answers.end() || !own->second.has_replica())
    return Unavailable("node ", survivor, " has just been lost as well");
  QR_RETURN_IF_ERROR(MergeTraces(own->second.replica_traces(), &traces));
  return traces;
}

// Returns true if the answers have every commit that any shard but `lost` was asked for.
bool RemembersAll(const LossAnswers& answers, const placement::Directory& directory, ShardId lost) {
  std::set<uint64_t> remembered;
  for (const auto& [node, answer] : answers) {
    if (answer.truncated()) return false;
    remembered.insert(answer.remembered().begin(), answer.remembered().end());
  }
  return std::ranges::all_of(directory.shards, [&](const placement::ShardRow& row) {
    return row.id == lost || remembered.contains(row.group.value());
  });
}

// Adds the unfinished transactions of `buckets` that the replicas of other groups have, and notes
// those replicas' facts in every trace.
void AddFactsOfStates(const Shards& shards, GroupId lost, const BucketRange& buckets,
                      TransactionTraces* traces) {
  const auto speaks = [lost](const Shard& shard) {
    return shard.is_local() && shard.group() != lost;
  };
  for (const Shards::Part& part : shards.all()) {
    if (!speaks(*part.shard)) continue;
    const txn::TransactionTable& table = part.shard->state().transactions();
    for (const txn::TransactionHead& head : table.Unfinished()) {
      if (!std::ranges::binary_search(head.participants, buckets)) continue;
      TransactionTrace& trace = TraceOf(head, traces);
      if (const auto prepare = table.FindPrepared(head.id))
        AddSubjectsOf(*prepare, &trace.subjects);
    }
  }
  for (auto& [id, trace] : *traces) {
    for (const BucketRange& participant : trace.head.participants) {
      const Shard& shard = *shards.OfBucket(participant.begin).shard;
      if (speaks(shard)) trace.Note(participant.begin, shard.state().transactions().Find(id));
    }
  }
}

// Adds the commits of `buckets` that the replicas of other groups have logged and not applied. Such
// a shard may have lost its majority too, and its own recovery will then apply them.
void AddUnappliedCommits(const PlacementContext& context, GroupId lost, const BucketRange& buckets,
                         TransactionTraces* traces) {
  for (const Shards::Part& part : context.shards.all()) {
    const Shard& shard = *part.shard;
    if (!shard.is_local() || shard.group() == lost) continue;
    TransactionTraces logged;
    DescribeRemains(context.replicas.raft(shard.group()), shard.state(), part.buckets, &logged);
    for (const auto& [id, one] : logged) {
      const std::optional<Timestamp> at = one.CommittedAt();
      if (!at || !one.Involves(buckets)) continue;
      // The majority of an anchor may still replace its decision. Other shards only copy it.
      if (one.head.anchor == part.buckets && context.shards.CheckMajority(part.id).ok()) continue;
      TransactionTrace& trace = TraceOf(one.head, traces);
      trace.Note(part.buckets.begin, {txn::TransactionStatus::kCommitted, *at});
      if (trace.subjects.empty()) trace.subjects = one.subjects;
    }
  }
}

// Voters that this node cannot reach may still be a majority together with a survivor, which then
// has a leader. Only voters are asked, because other replicas never forget a leader that is gone.
Task<Status> CheckShardHasNoLeader(PlacementContext& context, placement::ShardRow row,
                                   proto::RecoveryReport plan) {
  for (const proto::ReplicaRemains& replica : plan.replicas()) {
    const NodeId node(replica.node());
    const auto members = raft::DecodeConfiguration(replica.configuration());
    if (!replica.may_vote() || !members.ok() || !members->IsVoter(node)) continue;
    std::optional<NodeId> leader = context.replicas.leader(row.group);
    if (node != context.self)
      leader = co_await LookUpLeader(context.rpc, node, row.group, PlacementContext::kCallTimeout);
    if (!leader) continue;
    co_return FailedPrecondition("shard ", row.id, " has a leader, node ", *leader,
                                 ", so it needs no recovery; nothing was changed. Nodes ",
                                 raft::Describe(raft::NodeSet(NodesOf(plan.barred()))),
                                 " are silent to node ", context.self,
                                 ", which leads the cluster: check the network between them. If "
                                 "they were lost only a moment "
                                 "ago, try again in a few seconds");
  }
  co_return OkStatus();
}

}  // namespace

ShardRecovery::ShardRecovery(PlacementContext& context, PlacementReports& reports,
                             TransactionJournal& journal)
    : context_(context), reports_(reports), journal_(journal) {
  auto serve = [this](NodeId from, std::string_view request, RpcEndpoint::Reply reply) {
    // The answer names subjects, which a former member must not see.
    if (!context_.system().configuration().IsMember(from)) return reply(NotMemberError(from));
    const auto inquiry = ParsePlacementMessage<proto::LossInquiry>(request);
    if (!inquiry.ok()) return reply(inquiry.status());
    const StatusOr<proto::LossAnswer> answer = Answer(*inquiry);
    if (!answer.ok()) return reply(answer.status());
    reply(answer->SerializeAsString());
  };
  context.rpc.Handle(RpcMethod::kLossInquiry, serve);
}

bool ShardRecovery::Handles(const proto::PlacementCommand& command) {
  return command.kind() == proto::PlacementCommand::RECOVER ||
         command.kind() == proto::PlacementCommand::LAST_RECOVERY;
}

Status ShardRecovery::ClassicClusterError() {
  return FailedPrecondition(
      "this cluster is not elastic, so all of its shards have the same members and lose their "
      "majority together: stop a surviving node, and run `quadraft recover --data FOLDER` on it");
}

Task<StatusOr<std::string>> ShardRecovery::Run(proto::PlacementCommand command) {
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.shards.system().WaitUntilReady(deadline));
  if (!context_.shards.elastic()) co_return Unavailable("the cluster is still being founded");
  reports_.FollowTerm();
  const ShardId shard(command.id());
  if (command.kind() == proto::PlacementCommand::LAST_RECOVERY) co_return co_await Describe(shard);
  co_return co_await Recover(shard, command.empty(), command.dry_run());
}

StatusOr<proto::LossAnswer> ShardRecovery::Answer(const proto::LossInquiry& inquiry) {
  proto::LossAnswer answer;
  if (!context_.shards.elastic()) return answer;
  const GroupId group(inquiry.group());
  const BucketRange buckets{inquiry.begin(), inquiry.end()};
  TransactionTraces traces;
  QR_RETURN_IF_ERROR(AddHeads(inquiry.heads(), &traces));
  bool complete = true;
  if (context_.replicas.HasGroup(group) && context_.storage.Holds(group) &&
      group != meta::MetaData::kMetaGroup) {
    TransactionTraces own = traces;
    *answer.mutable_replica() = DescribeRemains(context_.replicas.raft(group),
                                                context_.storage.state(group), buckets, &own);
    complete = EncodeTraces(own, answer.mutable_replica_traces());
  }
  journal_.Collect(buckets, Timestamp(inquiry.from()), &traces);
  for (const GroupId other : journal_.Remembered(buckets, Timestamp(inquiry.from())))
    answer.add_remembered(other.value());
  if (!QR_MUTANT("recovery-ignores-other-log-tails"))
    AddUnappliedCommits(context_, group, buckets, &traces);
  AddFactsOfStates(context_.shards, group, buckets, &traces);
  complete &= EncodeTraces(traces, answer.mutable_traces());
  answer.set_truncated(!complete);
  return answer;
}

Task<Status> ShardRecovery::Ask(NodeId node, std::string request,
                                std::shared_ptr<LossAnswers> answers) {
  const StatusOr<std::string> bytes =
      co_await context_.Call(node, RpcMethod::kLossInquiry, std::move(request));
  StatusOr<proto::LossAnswer> answer =
      bytes.ok() ? ParsePlacementMessage<proto::LossAnswer>(*bytes) : bytes.status();
  if (!answer.ok()) {
    co_return Unavailable("node ", node, " has not been silent for long enough to ",
                          "count as lost, but gave no answer: ", Message(answer.status()));
  }
  answers->emplace(node, *std::move(answer));
  co_return OkStatus();
}

Task<StatusOr<LossAnswers>> ShardRecovery::AskLiveNodes(proto::LossInquiry inquiry) {
  const auto answers = std::make_shared<LossAnswers>();
  QR_CO_ASSIGN_OR_RETURN((*answers)[context_.self], Answer(inquiry));
  const std::string request = inquiry.SerializeAsString();
  ParallelSteps questions(context_.env, context_.tasks);
  for (const NodeId node : context_.system().configuration().Members()) {
    if (node == context_.self || reports_.IsOverdue(node)) continue;
    questions.Add(Ask(node, request, answers));
  }
  QR_CO_RETURN_IF_ERROR(co_await questions.AwaitAll(PlacementContext::kCallTimeout));
  // A deposed leader gets no reports, and would take every node for lost.
  if (!context_.leads()) co_return Unavailable("node ", context_.self, " no longer leads");
  co_return std::move(*answers);
}

Task<StatusOr<std::string>> ShardRecovery::Recover(ShardId shard, bool empty, bool dry_run) {
  const RaftTerm term = context_.system().term();
  const placement::ShardRow* const found = FindRow(context_.shards.directory(), shard);
  if (found == nullptr)
    co_return NotFound("there is no shard ", shard, ": `quadraft shard list` shows them");
  const placement::ShardRow row = *found;
  // If the node that was to found the shard's group is lost too, the other replicas remain.
  const std::optional<proto::RecoveryRecord> pending = PendingRecovery(context_.records(), row);
  const GroupId source = pending ? GroupId(pending->source()) : row.group;
  const proto::LossInquiry inquiry = InquiryAbout(source, row.buckets);
  QR_CO_ASSIGN_OR_RETURN(const LossAnswers answers, co_await AskLiveNodes(inquiry));
  if (pending && answers.contains(row.voters.front())) {
    co_return FailedPrecondition("node ", row.voters.front(), " is recovering shard ", shard,
                                 " already: `quadraft shard recover ", shard,
                                 " --last` shows how far it is");
  }
  const RecoveryRequest request{.empty = empty, .repeats = pending.has_value()};
  QR_CO_ASSIGN_OR_RETURN(proto::RecoveryReport report,
                         PlanRecovery(context_.shards.directory(), row, answers, request));
  if (!pending) QR_CO_RETURN_IF_ERROR(co_await CheckShardHasNoLeader(context_, row, report));
  report.set_unix_s(static_cast<uint64_t>(context_.UnixSeconds()));
  QR_CO_RETURN_IF_ERROR(co_await AddTransactions(row, inquiry, &report));
  if (!context_.LeadsIn(term)) co_return Unavailable("node ", context_.self, " no longer leads");
  if (!dry_run) QR_CO_RETURN_IF_ERROR(co_await Decide(row, source, &report));
  const RecoveryProgress progress{.state = dry_run ? "planned" : "starting",
                                  .open = static_cast<uint64_t>(report.open_size())};
  co_return RecoveryJson(report, progress);
}

Task<Status> ShardRecovery::AddTransactions(placement::ShardRow row, proto::LossInquiry inquiry,
                                            proto::RecoveryReport* report) {
  const bool survived = !report->replicas().empty();
  const NodeId survivor(survived ? report->node() : 0);
  inquiry.set_from(survived ? report->replicas(0).whole_below() : 0);
  TransactionTraces traces;
  bool complete = true;
  for (int round = 0; round < kTraceRounds; ++round) {
    for (const auto& [id, trace] : traces) inquiry.add_heads(EncodeHead(trace.head));
    QR_CO_ASSIGN_OR_RETURN(const LossAnswers answers, co_await AskLiveNodes(inquiry));
    QR_CO_ASSIGN_OR_RETURN(traces, CombineTraces(answers, row.buckets, survivor));
    complete &= RemembersAll(answers, context_.shards.directory(), row.id);
    // The next answers must have room for all that is asked.
    while (traces.size() > kTracesMax) {
      traces.erase(traces.begin());
      complete = false;
    }
  }
  report->set_complete(complete);
  JudgeTraces(traces, row, context_.shards.directory(), report);
  co_return OkStatus();
}

Task<Status> ShardRecovery::Decide(placement::ShardRow row, GroupId source,
                                   const proto::RecoveryReport* report) {
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await context_.oracle.AllocateUnique(deadline));
  std::vector<txn::RecordChange> records;
  auto decide = [&](placement::Directory& directory) -> Status {
    const placement::ShardRow* const now = FindRow(directory, row.id);
    if (now == nullptr || *now != row)
      return Unavailable("shard ", row.id, " has changed while its replicas were inspected");
    // Another recovery may have overtaken this one, and the record must not go back.
    if (at <= LastRecoveryIn(context_.records()))
      return Unavailable("another shard is being recovered at this moment");
    proto::RecoveryRecord recovery = ApplyRecovery(*report, source, &directory);
    recovery.set_timestamp(at.value());
    QR_ASSIGN_OR_RETURN(records, RecoveryChanges(context_.records(), recovery, *report));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await context_.Edit(decide, &records));
  SIM_SOMETIMES(true, "shard-recovered");
  const raft::NodeSet barred(NodesOf(report->barred()));
  context_.env.Log(
      LogLevel::kWarning,
      StrCat("placement: shard ", row.id, " is recovered on node ", report->node(),
             report->replicas().empty() ? " without its data" : "", "; nodes ",
             raft::Describe(barred), " are barred, and ", report->torn_size(),
             " transactions are torn: `quadraft shard recover ", row.id, " --last` names them"));
  context_.wake_leader.Notify();
  co_return OkStatus();
}

Task<StatusOr<std::string>> ShardRecovery::Describe(ShardId shard) {
  QR_CO_ASSIGN_OR_RETURN(const proto::RecoveryReport report,
                         ReadRecoveryReport(context_.records(), shard));
  RecoveryProgress progress{.state = "starting", .open = static_cast<uint64_t>(report.open_size())};
  const placement::ShardRow* const row = FindRow(context_.shards.directory(), shard);
  if (row != nullptr && PendingRecovery(context_.records(), *row))
    co_return RecoveryJson(report, progress);

  TransactionTraces open, traces;
  QR_CO_RETURN_IF_ERROR(AddHeads(report.open(), &open));
  if (!open.empty()) {
    proto::LossInquiry inquiry = InquiryAbout(GroupId(), {report.begin(), report.end()});
    *inquiry.mutable_heads() = report.open();
    QR_CO_ASSIGN_OR_RETURN(const LossAnswers answers, co_await AskLiveNodes(inquiry));
    for (const auto& [node, answer] : answers)
      QR_CO_RETURN_IF_ERROR(MergeTraces(answer.traces(), &traces));
  }
  progress = {.state = "done"};
  std::set<ShardId> waits_for;
  for (const auto& [id, trace] : traces) {
    if (!open.contains(id) || !trace.IsPreparedAnywhere()) continue;
    ++progress.open;
    bool blocked = false;
    for (const BucketRange& participant : trace.head.participants) {
      const ShardId other = context_.shards.OfBucket(participant.begin).id;
      if (other == shard || context_.shards.CheckMajority(other).ok()) continue;
      waits_for.insert(other);
      blocked = true;
    }
    if (!blocked) progress.state = "finishing";
  }
  progress.waits_for.assign(waits_for.begin(), waits_for.end());
  co_return RecoveryJson(report, progress);
}

}  // namespace quadraft::node
