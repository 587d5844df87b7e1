#include "node/placement/balancer.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <vector>

#include "core/env/executor.h"
#include "core/placement/hot_spots.h"
#include "node/cluster/departures.h"
#include "node/placement/retired_nodes.h"

namespace quadraft::node {
namespace {

// A forecast beyond this, ten years, says that the disks do not fill.
constexpr double kForecastSecondsMax = 10.0 * 365 * 86'400;
// So many hot buckets are named in the answers to reports, and so in the metrics.
constexpr int kHotBucketsNamedMax = 16;

std::vector<NodeId> NodesOnlyIn(const std::vector<NodeId>& these,
                                const std::vector<NodeId>& others) {
  std::vector<NodeId> rest;
  std::set_difference(these.begin(), these.end(), others.begin(), others.end(),
                      std::back_inserter(rest));
  return rest;
}

// Every node gets the totals at every interval, so they name no more under-replicated shards.
constexpr int kUnderReplicatedNamedMax = 256;

void EncodeShardsHealth(const ShardsHealth& health, proto::PlacementTotals* totals) {
  totals->set_under_replicated_shards(health.under_replicated_count);
  totals->set_shards_without_majority(health.lost.size());
  totals->clear_stopped_shards();
  totals->clear_stalled_shards();
  totals->clear_first_under_replicated_shards();
  for (const ShardId shard : health.lost) totals->add_stopped_shards(shard.value());
  for (const ShardId shard : health.stalled) totals->add_stalled_shards(shard.value());
  for (const ShardId shard : health.under_replicated) {
    if (totals->first_under_replicated_shards_size() == kUnderReplicatedNamedMax) break;
    totals->add_first_under_replicated_shards(shard.value());
  }
}

// Returns the records that are still to be written before `node` leaves the cluster.
std::vector<txn::RecordChange> ChangesBeforeLeaving(const txn::RecordTable& records, NodeId node,
                                                    WallTime now) {
  std::vector<txn::RecordChange> changes;
  if (!IsRetired(records, node)) changes.push_back(Retirement(records, node));
  if (const auto departure = DepartureOf(records, node, now)) changes.push_back(*departure);
  return changes;
}

}  // namespace

Task<void> Balancer::Run() {
  // The caller may be applying an entry.
  co_await Sleep(context_.env.executor(), Duration(0));
  while (true) {
    const uint64_t seen = context_.wake_leader.count();
    const bool elastic = context_.shards.elastic();

    Status done;
    if (!context_.leads()) {
      totals_.Clear();
      growth_.clear();
    } else {
      reports_.FollowTerm();
      Task<Status> work = elastic ? Round() : grower_.Advance();
      done = co_await std::move(work);
      // A round that cannot write the directory ends before it has judged the shards.
      if (!done.ok() && totals_.nodes_wanted() > 0 && context_.leads() && reports_.Complete())
        EncodeShardsHealth(reports_.JudgeAllShards(), &totals_);
    }
    if (!done.ok() && done != failure_) context_.Log(StrCat("waiting, because ", Message(done)));
    failure_ = done;
    // This pause also bounds the rate of rounds, however often the loop is woken.
    if (!elastic || context_.leads())
      co_await Sleep(context_.env.executor(), PlacementContext::kRetryDelay);
    if (!elastic) continue;
    co_await context_.wake_leader.After(seen, context_.Now() + context_.options.report_interval);
  }
}

Task<Status> Balancer::Round() {
  const RaftTerm term = context_.system().term();
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.shards.system().WaitUntilReady(deadline));
  if (!context_.LeadsIn(term)) co_return OkStatus();
  mover_.DriveAll();
  cutter_.DriveAll();
  placement::Directory directory = context_.shards.directory();
  Reconcile(directory);
  if (directory != context_.shards.directory()) {
    auto reconcile = [this](placement::Directory& newest) {
      Reconcile(newest);
      return OkStatus();
    };
    // The plan waits for the next round, which the change of the records causes.
    co_return co_await context_.Edit(reconcile);
  }
  if (!reports_.Complete()) co_return OkStatus();

  reports_.Remember();
  const placement::Observations seen = reports_.Observe();
  placement::Plan plan = placement::MakePlan(directory, seen, reports_.policy());
  Summarize(plan, seen);
  TransferLeaders(plan);
  CorrectAddresses();
  if (!plan.moves.empty() || !plan.cancellations.empty() || !plan.cuts.empty() ||
      !plan.cancelled_cuts.empty()) {
    QR_CO_RETURN_IF_ERROR(co_await BeginPlan(std::move(plan), std::move(directory)));
  }
  if (!context_.LeadsIn(term)) co_return OkStatus();
  mover_.DriveAll();
  cutter_.DriveAll();
  co_return co_await TendSystemGroup();
}

void Balancer::Reconcile(placement::Directory& directory) const {
  if (HasSettledMembers(context_.system())) {
    const raft::Configuration& members = context_.system().configuration();
    std::erase_if(directory.nodes,
                  [&](const auto& entry) { return !members.IsMember(entry.first); });
    for (const NodeId node : members.Members()) directory.nodes.try_emplace(node);
  }
  for (auto& [node, row] : directory.nodes) {
    if (const proto::PlacementReport* const report = reports_.Of(node))
      row.locality = LocalityOf(*report);
  }
  context_.FitToFormats(&directory);
  const auto facts = reports_.Facts();
  for (placement::ShardRow& row : directory.shards) {
    const auto found = facts.find(row.group);
    if (found != facts.end() && found->second.members != nullptr)
      AdoptMembers(*found->second.members, &row);
  }
}

Task<Status> Balancer::BeginPlan(placement::Plan plan, placement::Directory basis) {
  std::vector<std::string> lines;
  auto begin = [&](placement::Directory& directory) -> Status {
    // Another edit came first. It wakes the loop, which plans again.
    if (directory != basis) return OkStatus();
    BeginMoves(plan, directory, &lines);
    return BeginCuts(plan, directory, &lines);
  };
  QR_CO_RETURN_IF_ERROR(co_await context_.Edit(begin));
  for (const std::string& line : lines) context_.Log(line);
  co_return OkStatus();
}

void Balancer::BeginMoves(const placement::Plan& plan, placement::Directory& directory,
                          std::vector<std::string>* lines) const {
  for (const ShardId shard : plan.cancellations) {
    std::optional<placement::Move>& move = FindRow(directory, shard)->move;
    if (move) move->cancelled = true;
  }
  for (const placement::PlannedMove& move : plan.moves) {
    const uint64_t id = directory.next_move++;
    FindRow(directory, move.shard)->move = {.id = id,
                                            .from = move.from,
                                            .to = move.to,
                                            .reason = move.reason,
                                            .begun_unix_s = context_.UnixSeconds()};
    std::string& line = lines->emplace_back(StrCat("move ", id, " of shard ", move.shard));
    if (move.from != NodeId()) StrAppend(&line, " from node ", move.from);
    if (move.to != NodeId()) StrAppend(&line, " to node ", move.to);
    StrAppend(&line, " begins (", placement::NameOf(move.reason), ")");
  }
}

Status Balancer::BeginCuts(const placement::Plan& plan, placement::Directory& directory,
                           std::vector<std::string>* lines) const {
  for (const uint64_t id : plan.cancelled_cuts) {
    QR_RETURN_IF_ERROR(placement::CancelCut(id, &directory));
    lines->push_back(StrCat(placement::DescribeCut(*placement::SourcesOf(id, directory).front()),
                            " must end, because replicas have to be replaced first"));
  }
  const int64_t now = context_.UnixSeconds();
  for (const auto& [shard, bucket, upper, reason] : plan.cuts) {
    const StatusOr<uint64_t> id =
        bucket != 0 ? placement::BeginSplit(shard, bucket, reason, now, &directory)
                    : placement::BeginMerge(shard, upper, reason, now, &directory);
    QR_RETURN_IF_ERROR(id.status());
    lines->push_back(StrCat(placement::DescribeCut(*FindRow(directory, shard)), " begins (",
                            placement::NameOf(reason), ")"));
  }
  return OkStatus();
}

void Balancer::TransferLeaders(const placement::Plan& plan) {
  if (plan.transfers.empty() || context_.Now() < next_transfers_) return;
  next_transfers_ = context_.Now() + kTransferPauseIntervals * context_.options.report_interval;
  for (const placement::LeaderTransfer& transfer : plan.transfers) {
    proto::ReplicaStep step;
    step.set_kind(proto::ReplicaStep::HAND_OVER);
    step.set_node(transfer.to.value());
    context_.tasks.Spawn(RunErrand(transfer.shard, std::move(step)));
  }
}

void Balancer::CorrectAddresses() {
  if (!HasSettledMembers(context_.system())) return;
  const auto facts = reports_.Facts();
  for (const placement::ShardRow& row : context_.shards.directory().shards) {
    const proto::ReplicaReport* const report = facts.at(row.group).best;
    if (report == nullptr) continue;
    for (const proto::GroupMembers::Address& known : report->members().addresses()) {
      const std::string& address =
          context_.system().configuration().ContactOf(NodeId(known.node())).address;
      if (address.empty() || address == known.address()) continue;
      proto::ReplicaStep step;
      step.set_kind(proto::ReplicaStep::SET_ADDRESS);
      step.set_expected_index(report->members().index());
      step.set_node(known.node());
      step.set_address(address);
      context_.tasks.Spawn(RunErrand(row.id, std::move(step)));
      break;
    }
  }
}

Task<void> Balancer::RunErrand(ShardId shard, proto::ReplicaStep step) {
  if (!errands_.insert(shard).second) co_return;
  // If the step fails, a later round finds the same need again.
  const auto sent = co_await steps_.Send(shard, std::move(step));
  sent.IgnoreError();
  errands_.erase(shard);
}

// Returns a decommissioned node that neither votes nor holds anything, or zero.
NodeId Balancer::EmptiedNode() const {
  const placement::Directory& directory = context_.shards.directory();
  for (const auto& entry : directory.nodes) {
    const NodeId node = entry.first;
    if (!directory.IsEmptied(node) || !context_.system().configuration().IsLearner(node)) continue;
    // A live node stays until it has deleted its replicas, since it learns nothing afterwards. One
    // that cannot write never gets that far.
    const bool live = reports_.LivenessOf(node) == placement::Liveness::kLive;
    if (!live || reports_.Of(node)->replicas().empty() || reports_.Of(node)->disk_exhausted())
      return node;
  }
  return {};
}

// Returns the voter that should lead the system group if this node is to lose its vote, or zero.
// A voter with a lower priority would hand the group back before it could change the members, so
// this node then keeps its vote.
NodeId Balancer::BetterSystemLeader(const placement::Observations& seen,
                                    const std::vector<NodeId>& wanted) const {
  if (std::binary_search(wanted.begin(), wanted.end(), context_.self)) return {};
  NodeId best;
  int64_t best_priority = int64_t{context_.replicas.priority()} - 1;
  for (const NodeId node : wanted) {
    const placement::NodeState state = seen.Of(node);
    if (!context_.system().configuration().IsVoter(node) || !seen.IsLive(node) || state.draining ||
        !HasCaughtUp(context_.system(), node) || state.priority <= best_priority) {
      continue;
    }
    best = node;
    best_priority = state.priority;
  }
  return best;
}

Task<Status> Balancer::TendSystemGroup() {
  const raft::Raft& system = context_.system();
  if (!HasSettledMembers(system) || context_.editing()) co_return OkStatus();
  raft::ConfigurationChange change;
  if (const NodeId node = EmptiedNode(); node != NodeId()) {
    // The node may be recommissioned during this wait, so a later round removes it.
    const std::vector<txn::RecordChange> retire =
        ChangesBeforeLeaving(context_.records(), node, context_.env.clock().WallNow());
    if (!retire.empty()) {
      const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
      co_return co_await context_.metadata.ChangeAsLeader(retire, deadline);
    }
    change.changes.push_back({raft::ChangeKind::kRemove, node});
    QR_CO_RETURN_IF_ERROR(co_await context_.ChangeMembership(kSystemGroup, std::move(change)));
    context_.Log(StrCat("node ", node, " is decommissioned and has left the cluster"));
    context_.wake_leader.Notify();
    co_return OkStatus();
  }
  const placement::Observations seen = reports_.Observe();
  std::vector<NodeId> voters = system.configuration().voters();
  const std::vector<NodeId> wanted =
      placement::WantedSystemVoters(context_.shards.directory(), seen, voters);
  if (const NodeId node = BetterSystemLeader(seen, wanted); node != NodeId())
    co_return context_.replicas.TransferLeadership(kSystemGroup, node);

  const std::vector<NodeId> joining = NodesOnlyIn(wanted, voters);
  std::vector<NodeId> leaving = NodesOnlyIn(voters, wanted);
  std::erase(leaving, context_.self);
  // One voter is exchanged at a time, and a silent one goes first.
  std::stable_partition(leaving.begin(), leaving.end(),
                        [&](NodeId node) { return !seen.IsLive(node); });
  if (!joining.empty()) {
    if (!HasCaughtUp(system, joining.front())) co_return OkStatus();
    change.changes.push_back({raft::ChangeKind::kAddVoter, joining.front()});
    voters.push_back(joining.front());
  }
  if (!leaving.empty()) {
    change.changes.push_back({raft::ChangeKind::kAddLearner, leaving.front()});
    std::erase(voters, leaving.front());
  }
  const auto live =
      std::count_if(voters.begin(), voters.end(), [&](NodeId node) { return seen.IsLive(node); });
  if (change.changes.empty() || 2 * live <= std::ssize(voters)) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await context_.ChangeMembership(kSystemGroup, std::move(change)));
  context_.wake_leader.Notify();
  co_return OkStatus();
}

void Balancer::Summarize(const placement::Plan& plan, const placement::Observations& seen) {
  const placement::Directory& directory = context_.shards.directory();
  totals_.set_moves_waiting(plan.waits.size());
  EncodeShardsHealth(reports_.JudgeAllShards(), &totals_);
  totals_.set_dead_nodes(plan.dead_nodes);
  totals_.set_shards(directory.shards.size());
  size_t moves = plan.moves.size(), cuts = plan.cuts.size();
  for (const placement::ShardRow& row : directory.shards) {
    if (row.move) ++moves;
    if (row.cut && row.cut->upper != row.id) ++cuts;
  }
  totals_.set_moves_running(moves);
  totals_.set_cuts_running(cuts);

  // The rest would dip for a moment after each cut, and an autoscaler might act on that.
  if (!placement::AreSizesKnown(seen)) return;
  totals_.set_nodes_wanted(plan.nodes_wanted);
  if (context_.processor_share) {
    totals_.set_data_bytes(static_cast<uint64_t>(plan.capacity.data_bytes));
    // The data includes the replicas of silent nodes, so those count with a disk of the mean size.
    const double mean_disk = plan.capacity.capacity_bytes /
                             static_cast<double>(std::max<uint64_t>(1, plan.capacity.disks));
    totals_.set_capacity_bytes(
        static_cast<uint64_t>(mean_disk * static_cast<double>(placement::CountHolders(directory))));
    totals_.set_busy_nodes(plan.capacity.busy_nodes);
  }
  totals_.clear_hot_buckets();
  for (const auto& hot : placement::FindHotBuckets(directory, seen, reports_.policy())) {
    if (totals_.hot_buckets_size() < kHotBucketsNamedMax)
      EncodeBucketRate(hot, totals_.add_hot_buckets());
  }
  ForecastGrowth(seen);
}

void Balancer::ForecastGrowth(const placement::Observations& seen) {
  totals_.clear_grows();
  totals_.clear_seconds_until_full();
  double bytes = 0, free_bytes = 0;
  for (const auto& [id, shard] : seen.shards) bytes += static_cast<double>(shard.bytes);
  for (const auto& [node, row] : context_.shards.directory().nodes) {
    if (seen.IsLive(node) && !row.decommissioning && row.locality.weight > 0)
      free_bytes += static_cast<double>(seen.Of(node).disk_free_bytes);
  }

  const MonotonicTime now = context_.Now();
  const Duration spacing = kGrowthSampleIntervals * context_.options.report_interval;
  if (growth_.empty() || now >= growth_.back().first + spacing) growth_.emplace_back(now, bytes);
  if (growth_.size() > kGrowthSamplesMax) growth_.pop_front();
  const double grown = (bytes - growth_.front().second) * reports_.policy().replicas;
  if (growth_.size() < 2 || grown <= 0) return;
  const double left_s =
      free_bytes / grown * std::chrono::duration<double>(now - growth_.front().first).count();
  if (left_s > kForecastSecondsMax) return;
  totals_.set_grows(true);
  totals_.set_seconds_until_full(static_cast<uint64_t>(left_s));
}

}  // namespace quadraft::node
