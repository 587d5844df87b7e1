#include "node/placement/mover.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/env/executor.h"
#include "core/placement/placer.h"

namespace quadraft::node {
namespace {

using StepKind = placement::Step::Kind;

std::string_view StageOf(StepKind kind) {
  switch (kind) {
    case StepKind::kAwaitReplica:
    case StepKind::kAddLearner:
      return "starting";
    case StepKind::kAwaitCatchUp:
      return "copying";
    case StepKind::kHandOver:
    case StepKind::kPromote:
      return "switching";
    case StepKind::kRemove:
    case StepKind::kDone:
    case StepKind::kUndone:
      break;
  }
  return "finishing";
}

}  // namespace

void Mover::DriveAll() {
  std::vector<std::pair<ShardId, uint64_t>> fresh;
  for (const placement::ShardRow& row : context_.shards.directory().shards) {
    if (row.move && driven_.try_emplace(row.move->id).second)
      fresh.emplace_back(row.id, row.move->id);
  }
  for (const auto& [shard, id] : fresh)
    context_.tasks.Spawn(Drive(shard, id, context_.system().term()));
}

Mover::Progress Mover::ProgressOf(uint64_t move) const {
  const auto found = driven_.find(move);
  return found == driven_.end() ? Progress() : found->second;
}

std::optional<placement::Move> Mover::Current(ShardId shard, uint64_t id, RaftTerm term) const {
  const placement::ShardRow* const row = FindRow(context_.shards.directory(), shard);
  if (!context_.LeadsIn(term) || row == nullptr || !row->move || row->move->id != id)
    return std::nullopt;
  return row->move;
}

Task<void> Mover::Drive(ShardId shard, uint64_t id, RaftTerm term) {
  Duration pause = kPauseMin;
  std::string milestone;
  MonotonicTime reached = context_.Now();
  while (Current(shard, id, term)) {
    const std::string_view stage = driven_[id].stage;
    const StatusOr<bool> advanced = co_await Advance(shard, id, term);
    driven_[id].error = Message(advanced.status());
    if (const std::optional<placement::Move> move = Current(shard, id, term)) {
      const std::string before = std::exchange(milestone, Milestone(shard, *move));
      if (before != milestone) reached = context_.Now();
      if (advanced.ok() && context_.Now() - reached >= kStalledAfter)
        driven_[id].error = WhyStalled(shard, *move);
    }
    if (driven_[id].stage != stage) pause = kPauseMin;
    if (advanced.value_or(false)) continue;
    co_await Sleep(context_.env.executor(), pause);
    pause = std::min(2 * pause, kPauseMax);
  }
  driven_.erase(id);
  context_.wake_leader.Notify();
}

std::string Mover::Milestone(ShardId shard, const placement::Move& move) {
  const placement::ShardRow& row = *FindRow(context_.shards.directory(), shard);
  std::string text(driven_[move.id].stage);
  if (const proto::ReplicaReport* const target = reports_.Of(move.to, row.group)) {
    const auto sent_ppm = static_cast<uint64_t>(1e6 * reports_.ShareSent(row, move.to));
    StrAppend(&text, " ", target->snapshot_bytes(), " ", target->quads(), " ", sent_ppm);
  }
  return text;
}

std::string Mover::WhyStalled(ShardId shard, const placement::Move& move) const {
  std::string stalled = StrCat("nothing has advanced for over ", kStalledAfter / seconds(1), " s");
  const std::string advice = StrCat("; `quadraft balance cancel ", move.id, "` ends the move");
  if (move.to == NodeId() || move.cancelled) return stalled;
  if (reports_.IsOverdue(move.to)) return StrCat(stalled, ": node ", move.to, " is silent", advice);
  const GroupId group = FindRow(context_.shards.directory(), shard)->group;
  const proto::ReplicaReport* const target = reports_.Of(move.to, group);
  if (target == nullptr || target->move() != move.id)
    return StrCat(stalled, ": node ", move.to, " has not created its replica, so see its log",
                  advice);
  const NodeId leader = reports_.Facts().at(group).leader;
  const proto::ReplicaReport* const leading = reports_.Of(leader, group);
  if (leading != nullptr && target->term() < leading->term()) {
    return StrCat(stalled, ": node ", move.to, " has not heard from node ", leader,
                  ", which leads the shard, so check the network between them", advice);
  }
  return StrCat(stalled, ": the sender may be preparing the copy or be busy with others, or node ",
                move.to, " may be cut off or short of space", advice);
}

Task<StatusOr<bool>> Mover::Advance(ShardId shard, uint64_t id, RaftTerm term) {
  // A move may be undone only on an inspection that began after it was cancelled. An earlier one
  // could miss a promotion.
  const std::optional<placement::Move> move = Current(shard, id, term);
  if (!move) co_return true;
  const GroupId group = FindRow(context_.shards.directory(), shard)->group;
  proto::ReplicaStep request;
  request.set_kind(proto::ReplicaStep::INSPECT);
  QR_CO_ASSIGN_OR_RETURN(const auto seen, co_await steps_.Send(shard, request));
  const placement::GroupView view{.leader = NodeId(seen.leader()),
                                  .voters = NodesOf(seen.members().voters()),
                                  .learners = NodesOf(seen.members().learners()),
                                  .caught_up = NodesOf(seen.caught_up())};
  const proto::ReplicaReport* const target = reports_.Of(move->to, group);
  placement::Move wanted = *move;
  // A row may have listed a voter that its group lacked, so that the surplus does not exist.
  wanted.cancelled |= move->to == NodeId() && move->reason == placement::Reason::kCopies &&
                      view.voters.size() <= reports_.policy().replicas;
  const placement::Step step = NextStep(wanted, view, target != nullptr && target->move() == id);
  driven_[id].stage = StageOf(step.kind);
  if (step.kind == StepKind::kAwaitReplica || step.kind == StepKind::kAwaitCatchUp) co_return false;

  // Another leader may have cancelled the move, and its target may be deleting the replica. After
  // the barrier, a cancellation has to win the compare-and-set against this step.
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.shards.system().Freshen(deadline));
  if (Current(shard, id, term) != move) co_return true;
  if (step.kind == StepKind::kDone || step.kind == StepKind::kUndone) {
    QR_CO_RETURN_IF_ERROR(
        co_await Finish(shard, *move, seen.members(), step.kind == StepKind::kDone));
    co_return false;
  }
  request.set_kind(proto::ReplicaStep::EXCHANGE);
  request.set_expected_index(seen.members().index());
  request.set_node(step.add.value());
  request.set_remove(step.remove.value());
  if (step.kind == StepKind::kHandOver) request.set_kind(proto::ReplicaStep::HAND_OVER);
  if (step.kind == StepKind::kAddLearner) {
    request.set_kind(proto::ReplicaStep::ADD_LEARNER);
    request.set_address(context_.system().configuration().ContactOf(step.add).address);
  }
  const auto taken = co_await steps_.Send(shard, request);
  QR_CO_RETURN_IF_ERROR(taken.status());
  // A transfer of leadership has only begun.
  co_return step.kind != StepKind::kHandOver;
}

Task<Status> Mover::Finish(ShardId shard, placement::Move move, proto::GroupMembers members,
                           bool done) {
  auto clear = [&](placement::Directory& directory) -> Status {
    placement::ShardRow* const row = FindRow(directory, shard);
    if (row == nullptr || !row->move || row->move->id != move.id)
      return Aborted("the move has ended already");
    AdoptMembers(members, row);
    // The first row of a group that has logged no change was not read from the group itself.
    if (row->configuration_index <= LogIndex(1)) {
      row->voters = NodesOf(members.voters());
      row->learners = NodesOf(members.learners());
    }
    row->move.reset();
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await context_.Edit(clear));
  context_.Log(StrCat("move ", move.id, " of shard ", shard, done ? " is done" : " is cancelled"));
  if (ended_.size() == kEndedMax) ended_.pop_front();
  ended_.push_back({shard, move, done, context_.UnixSeconds()});
  co_return OkStatus();
}

}  // namespace quadraft::node
