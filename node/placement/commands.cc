#include "node/placement/commands.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "core/env/executor.h"
#include "core/placement/cuts.h"
#include "core/placement/placer.h"
#include "core/placement/repartitions.h"
#include "node/base/json_text.h"
#include "node/placement/dry_runs.h"
#include "node/placement/retired_nodes.h"

namespace quadraft::node {
namespace {

Status UnknownNodeError(NodeId node) {
  return NotFound("node ", node,
                  " is not a member of the cluster: `quadraft node list` shows them");
}

// Marks the node, unless too few would remain for the copies of a shard.
Status MarkDecommissioning(placement::Directory& directory, NodeId node, uint32_t replicas) {
  const auto found = directory.nodes.find(node);
  if (found == directory.nodes.end()) return UnknownNodeError(node);
  const size_t before = placement::CountHolders(directory);
  found->second.decommissioning = true;
  const size_t left = placement::CountHolders(directory);
  if (left >= replicas || left == before) return OkStatus();
  return FailedPrecondition("without node ", node, ", only ", left, " nodes would remain for the ",
                            replicas,
                            " copies of each shard: add a node first, or lower the "
                            "setting `replicas`");
}

// Describes `node`, and what blocks its decommission if `on` is true.
std::string DecommissionJson(const placement::Directory& directory, const PlacementReports& reports,
                             NodeId node, bool on, bool marked) {
  const placement::Observations seen = reports.Observe();
  std::vector<std::string> blockers;
  if (on) blockers = DecommissionBlockers(directory, seen, reports.policy(), node);
  uint64_t replicas = 0, bytes = 0;
  for (const placement::ShardRow& row : directory.shards) {
    if (!row.HasVoter(node)) continue;
    ++replicas;
    bytes += seen.Of(row.id).bytes;
  }
  return JsonText({{"node", node},
                   {"decommissioning", marked},
                   {"replicas", replicas},
                   {"bytes", bytes},
                   {"blockers", blockers}});
}

// One change of the directory marks all nodes, so that no shard moves from one of them to another.
Task<StatusOr<std::string>> DecommissionTogether(PlacementContext& context,
                                                 const PlacementReports& reports,
                                                 proto::PlacementCommand command) {
  std::vector<NodeId> nodes = {NodeId(command.id())};
  for (const uint64_t node : command.further_nodes()) nodes.emplace_back(node);
  placement::Directory planned = context.shards.directory();
  for (const NodeId node : nodes) {
    if (!planned.nodes.contains(node)) co_return UnknownNodeError(node);
  }
  const bool marked = !command.dry_run() || planned.nodes.at(nodes.front()).decommissioning;
  for (const NodeId node : nodes) planned.nodes.at(node).decommissioning = true;
  std::string answer = DecommissionJson(planned, reports, nodes.front(), /*on=*/true, marked);
  const uint32_t replicas = reports.policy().replicas;
  auto mark = [&](placement::Directory& directory) -> Status {
    for (const NodeId node : nodes)
      QR_RETURN_IF_ERROR(MarkDecommissioning(directory, node, replicas));
    return OkStatus();
  };
  if (!command.dry_run()) QR_CO_RETURN_IF_ERROR(co_await context.Edit(mark));
  co_return answer;
}

Status AlreadyElasticError(uint32_t replicas) {
  return FailedPrecondition("the cluster is elastic already, with ", replicas,
                            " copies of each shard: `quadraft config set replicas` changes that");
}

std::string GrownJson(const PlacementContext& context, uint64_t replicas) {
  return JsonText({{"replicas", replicas},
                   {"shards", context.shards.size()},
                   {"nodes", context.system().configuration().Members().nodes().size()}});
}

}  // namespace

bool IsCheckOfShardChange(proto::PlacementCommand::Kind kind) {
  using Command = proto::PlacementCommand;
  return kind == Command::CHECK_MOVE || kind == Command::CHECK_SPLIT ||
         kind == Command::CHECK_MERGE;
}

Status NotElasticError() {
  return FailedPrecondition(
      "this cluster is not elastic, so every node holds everything: `quadraft cluster grow "
      "--replicas 3` changes that");
}

Task<StatusOr<std::string>> PlacementCommands::Run(proto::PlacementCommand command) {
  using Command = proto::PlacementCommand;
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.shards.system().WaitUntilReady(deadline));
  reports_.FollowTerm();
  if (context_.founding()) co_return Unavailable("the cluster is still being founded");
  const Command::Kind kind = command.kind();
  if (kind == Command::GROW) co_return co_await Grow(command.replicas());
  if (kind == Command::CHECK_GROW) co_return co_await CheckGrow(command.replicas());
  if (!context_.shards.elastic()) co_return NotElasticError();
  if (RepartitionCommands::Handles(command))
    co_return co_await repartitions_.Run(std::move(command));
  if (kind == Command::MEMBERS) co_return co_await RunForwarded(command.query());
  // The periodic reports are up to an interval old, and a new leader or a cluster that has just
  // grown has none of the shards yet.
  const bool cuts = kind == Command::SPLIT || kind == Command::MERGE;
  const bool checks = IsCheckOfShardChange(kind);
  // A large cluster shows them all the same, because its pages would cost a call to every node.
  const bool fresh_page =
      (kind == Command::NODES || kind == Command::SHARDS) &&
      !(context_.system().configuration().has_many_learners() && reports_.Complete());
  if (fresh_page || kind == Command::DECOMMISSION || kind == Command::MOVE || cuts || checks) {
    co_await reporter_.Refresh();
    if (!context_.leads()) co_return Unavailable("node ", context_.self, " no longer leads");
  }
  if (kind == Command::NODES) co_return pages_.Nodes();
  if (kind == Command::SHARDS) co_return pages_.Shards();
  if (kind == Command::DECOMMISSION && !command.further_nodes().empty())
    co_return co_await DecommissionTogether(context_, reports_, std::move(command));
  if (kind == Command::DECOMMISSION || kind == Command::RECOMMISSION) {
    const bool on = kind == Command::DECOMMISSION;
    co_return co_await Decommission(NodeId(command.id()), on, command.dry_run());
  }
  if (kind == Command::MOVE)
    co_return co_await Move(ShardId(command.id()), NodeId(command.from()), NodeId(command.to()));
  if (cuts) co_return co_await Cut(std::move(command));
  if (checks) co_return CheckShardChange(command);
  if (kind == Command::CANCEL) {
    QR_CO_RETURN_IF_ERROR(co_await Cancel(command.id()));
  } else if (kind == Command::PAUSE || kind == Command::RESUME) {
    QR_CO_RETURN_IF_ERROR(co_await Pause(command));
  } else if (kind != Command::BALANCE) {
    co_return Unimplemented("the leader's program does not know this command: upgrade it");
  }
  co_return pages_.Balance();
}

Task<StatusOr<std::string>> PlacementCommands::CheckGrow(uint64_t replicas) {
  if (context_.shards.elastic()) co_return AlreadyElasticError(reports_.policy().replicas);
  QR_CO_RETURN_IF_ERROR(co_await grower_.Check(replicas));
  co_return GrownJson(context_, replicas);
}

Task<StatusOr<std::string>> PlacementCommands::Grow(uint64_t replicas) {
  if (!context_.shards.elastic()) QR_CO_RETURN_IF_ERROR(co_await grower_.Begin(replicas));
  context_.wake_leader.Notify();
  const MonotonicTime deadline = context_.Now() + kGrowTimeout;
  while (!context_.shards.elastic()) {
    if (context_.Now() >= deadline) {
      co_return DeadlineExceeded(
          "the cluster has decided to grow, and will once it can: the leader's log says what it "
          "waits for");
    }
    co_await Sleep(context_.env.executor(), PlacementContext::kRetryDelay);
  }
  // A repeated request succeeds, since the answer to the first may have been lost.
  if (const uint32_t has = reports_.policy().replicas; has != replicas)
    co_return AlreadyElasticError(has);
  co_return GrownJson(context_, replicas);
}

Task<StatusOr<std::string>> PlacementCommands::RunForwarded(std::string query) {
  QR_CO_ASSIGN_OR_RETURN(MembersRequest request, DecodeMembersRequest(query));
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await members_->Run(std::move(request), deadline));
  co_return std::string();
}

Task<StatusOr<std::string>> PlacementCommands::Decommission(NodeId node, bool on, bool dry_run) {
  if (!context_.shards.directory().nodes.contains(node)) co_return UnknownNodeError(node);
  const placement::Policy policy = reports_.policy();
  const bool marked = dry_run ? context_.shards.directory().nodes.at(node).decommissioning : on;
  std::string answer = DecommissionJson(context_.shards.directory(), reports_, node, on, marked);
  auto mark = [&](placement::Directory& directory) -> Status {
    if (on) return MarkDecommissioning(directory, node, policy.replicas);
    if (!context_.system().configuration().IsMember(node)) return UnknownNodeError(node);
    directory.nodes[node].decommissioning = false;
    return OkStatus();
  };
  if (!dry_run) QR_CO_RETURN_IF_ERROR(co_await context_.Edit(mark));
  co_return answer;
}

Status PlacementCommands::CheckMove(const placement::Directory& directory,
                                    const placement::ShardRow& row, NodeId from, NodeId to) const {
  if (row.cut) {
    return FailedPrecondition("shard ", row.id, " is busy with ", placement::DescribeCut(row),
                              ": wait for it, or cancel it");
  }
  if (row.move) {
    return FailedPrecondition("shard ", row.id, " has move ", row.move->id,
                              " under way: wait for it, or cancel it");
  }
  if (!row.HasVoter(from)) {
    return FailedPrecondition("node ", from, " has no copy of shard ", row.id,
                              ": `quadraft shard list` shows which nodes have one");
  }
  if (row.NeedsReplicaOn(to))
    return FailedPrecondition("node ", to, " has a copy of shard ", row.id, " already");
  return CheckTarget(directory, row.id, to);
}

Status PlacementCommands::CheckLive(NodeId node, std::string_view role) const {
  if (reports_.LivenessOf(node) == placement::Liveness::kLive) return OkStatus();
  if (!reports_.Complete())
    return Unavailable("node ", node, " has not reported to the new leader yet");
  return FailedPrecondition("node ", node, role, " is silent: start it first");
}

Status PlacementCommands::CheckTarget(const placement::Directory& directory, ShardId shard,
                                      NodeId to) const {
  const auto target = directory.nodes.find(to);
  if (target == directory.nodes.end()) return UnknownNodeError(to);
  if (target->second.decommissioning || target->second.locality.weight == 0) {
    return FailedPrecondition("node ", to,
                              " takes no shards: it is being decommissioned, or has the weight 0");
  }
  QR_RETURN_IF_ERROR(CheckLive(to, ""));
  const placement::Observations seen = reports_.Observe();
  const placement::NodeState state = seen.Of(to);
  if (state.disk_total_bytes != 0 && state.disk_free_bytes < seen.Of(shard).bytes) {
    return FailedPrecondition("shard ", shard, " has ", seen.Of(shard).bytes, " bytes, and node ",
                              to, " has room for ", state.disk_free_bytes);
  }
  return OkStatus();
}

StatusOr<uint64_t> PlacementCommands::BeginMove(ShardId shard, NodeId from, NodeId to,
                                                placement::Directory* directory) const {
  placement::ShardRow* const row = FindRow(*directory, shard);
  if (row == nullptr)
    return NotFound("there is no shard ", shard, ": `quadraft shard list` shows them");
  QR_RETURN_IF_ERROR(CheckMove(*directory, *row, from, to));
  const uint64_t id = directory->next_move++;
  row->move = {.id = id, .from = from, .to = to, .begun_unix_s = context_.UnixSeconds()};
  return id;
}

Task<StatusOr<std::string>> PlacementCommands::Move(ShardId shard, NodeId from, NodeId to) {
  uint64_t id = 0;
  auto begin = [&](placement::Directory& directory) -> Status {
    QR_ASSIGN_OR_RETURN(id, BeginMove(shard, from, to, &directory));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await context_.Edit(begin));
  context_.Log(StrCat("move ", id, " of shard ", shard, " from node ", from, " to node ", to,
                      " begins (operator)"));
  co_return JsonText({{"id", id}});
}

Status PlacementCommands::CheckCut(const placement::Directory& directory, uint64_t id) const {
  const std::vector<const placement::ShardRow*> sources = placement::SourcesOf(id, directory);
  for (const placement::ShardRow* source : sources) {
    const std::string role = StrCat(", which holds shard ", source->id, " and must take part,");
    for (const NodeId voter : source->voters) QR_RETURN_IF_ERROR(CheckLive(voter, role));
  }
  const placement::ShardRow &lower = *sources.front(), &upper = *sources.back();
  for (const NodeId to : lower.voters) {
    if (upper.HasVoter(to)) continue;
    const Status fits = CheckTarget(directory, upper.id, to);
    if (fits.ok()) continue;
    return Annotate(
        fits, StrCat("shard ", upper.id, " must first move to the nodes of shard ", lower.id));
  }
  const size_t most = placement::ShardsMaxIn(directory, reports_.policy());
  if (sources.size() > 1 || directory.shards.size() < most) return OkStatus();
  return FailedPrecondition("the cluster has ", directory.shards.size(),
                            " shards, and its nodes can hold ", most,
                            ": add a node, or merge other shards");
}

StatusOr<placement::ShardRow> PlacementCommands::BeginCut(const proto::PlacementCommand& command,
                                                          placement::Directory* directory) const {
  constexpr placement::Reason kOperator = placement::Reason::kOperator;
  if (command.at() >= kShardBucketCount) {
    return InvalidArgument("there is no bucket ", command.at(), ": the last one is ",
                           kShardBucketCount - 1);
  }
  const ShardId shard(command.id());
  std::optional<uint32_t> at;
  if (command.at() != 0) at = static_cast<uint32_t>(command.at());
  const int64_t now = context_.UnixSeconds();
  const bool splits = command.kind() == proto::PlacementCommand::SPLIT ||
                      command.kind() == proto::PlacementCommand::CHECK_SPLIT;
  const StatusOr<uint64_t> id =
      splits ? placement::BeginSplit(shard, at, kOperator, now, directory)
             : placement::BeginMerge(shard, ShardId(command.with()), kOperator, now, directory);
  QR_RETURN_IF_ERROR(id.status());
  QR_RETURN_IF_ERROR(CheckCut(*directory, *id));
  return *FindRow(*directory, shard);
}

StatusOr<std::string> PlacementCommands::CheckShardChange(
    const proto::PlacementCommand& command) const {
  const placement::Directory& before = context_.shards.directory();
  placement::Directory after = before;
  const ShardChangeFacts facts{before, reports_.Observe(), reports_.policy()};
  if (command.kind() != proto::PlacementCommand::CHECK_MOVE) {
    QR_ASSIGN_OR_RETURN(const placement::ShardRow row, BeginCut(command, &after));
    return DryRunOfCut(facts, row.id, row.cut.value_or(placement::Cut())).Json();
  }
  const ShardId shard(command.id());
  const NodeId from(command.from()), to(command.to());
  QR_RETURN_IF_ERROR(BeginMove(shard, from, to, &after).status());
  return DryRunOfMove(facts, shard, from, to).Json();
}

Task<StatusOr<std::string>> PlacementCommands::Cut(proto::PlacementCommand command) {
  const ShardId shard(command.id());
  placement::ShardRow begun;
  auto begin = [&](placement::Directory& directory) -> Status {
    QR_ASSIGN_OR_RETURN(begun, BeginCut(command, &directory));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await context_.Edit(begin));
  context_.Log(StrCat(placement::DescribeCut(begun), " begins (operator)"));
  co_return CutFields(shard, begun.cut.value_or(placement::Cut())).Text();
}

Task<Status> PlacementCommands::Cancel(uint64_t id) {
  return context_.Edit([id](placement::Directory& directory) -> Status {
    if (directory.repartition && directory.repartition->id == id)
      return placement::CancelRepartition("", &directory);
    for (placement::ShardRow& row : directory.shards) {
      if (row.cut && row.cut->id == id) return placement::CancelCut(id, &directory);
      if (!row.move || row.move->id != id) continue;
      // A merge cannot do without its move.
      if (row.cut && row.move->reason == placement::Reason::kMerge)
        return placement::CancelCut(row.cut->id, &directory);
      row.move->cancelled = true;
      return OkStatus();
    }
    return NotFound("move ", id,
                    " is not running, and no split or merge has that number: `quadraft balance "
                    "status` shows what runs");
  });
}

Task<Status> PlacementCommands::Pause(proto::PlacementCommand command) {
  using enum placement::Reason;
  std::set<placement::Reason> reasons;
  for (const std::string& name : command.reasons()) {
    const std::optional<placement::Reason> reason = placement::ReasonNamed(name);
    if (!reason || *reason == kOperator) {
      co_return InvalidArgument("kind=", name,
                                ": expected copies, decommission, zone, disk, size, load or merge");
    }
    reasons.insert(*reason);
  }
  if (reasons.empty()) reasons = {kCopies, kDecommission, kZone, kDisk, kSize, kLoad, kMerge};
  auto edit = [&](placement::Directory& directory) {
    for (const placement::Reason reason : reasons) directory.paused.erase(reason);
    if (command.kind() == proto::PlacementCommand::PAUSE) directory.paused.merge(reasons);
    return OkStatus();
  };
  co_return co_await context_.Edit(edit);
}

Task<Status> PlacementCommands::ChangeMembers(MembersRequest request, MonotonicTime deadline) {
  if (!context_.shards.elastic()) co_return Unavailable("the cluster is becoming elastic: retry");
  raft::ConfigurationChange change;
  change.contacts = request.change.contacts;
  change.takes_addresses = request.change.takes_addresses;
  std::vector<NodeId> leaving;
  for (const auto& [kind, node] : request.change.changes) {
    if (kind == raft::ChangeKind::kAddWitness) {
      co_return FailedPrecondition(
          "an elastic cluster has no witnesses: add a node with --weight 0, which holds no shard");
    }
    if (std::find(request.added.begin(), request.added.end(), node) != request.added.end()) {
      if (IsRetired(context_.records(), node)) {
        co_return FailedPrecondition(
            "node ", node,
            " was decommissioned, and its number cannot be used again: start the machine with an "
            "empty folder and a new number");
      }
      change.changes.push_back({kind, node});
      change.from_snapshot = true;
    } else if (kind == raft::ChangeKind::kAddLearner) {
      co_return FailedPrecondition(
          "an elastic cluster chooses its voters itself: `quadraft node drain` takes the "
          "leaders from a node, and `quadraft node decommission` its data");
    } else if (!context_.system().configuration().IsMember(node)) {
      co_return UnknownNodeError(node);
    } else if (kind == raft::ChangeKind::kRemove) {
      leaving.push_back(node);
    }
  }
  // The balancer changes the system group too, and only one change may be under way.
  while (!change.leaves_joint()) {
    if (!context_.leads())
      co_return Unavailable("node ", context_.self, " no longer leads: ask again");
    if (HasSettledMembers(context_.system())) {
      QR_CO_RETURN_IF_ERROR(co_await context_.ChangeMembership(kSystemGroup, change));
      break;
    }
    if (context_.Now() >= deadline) co_return Unavailable("the members are changing: retry");
    co_await Sleep(context_.env.executor(), PlacementContext::kRetryDelay);
  }
  const uint32_t replicas = reports_.policy().replicas;
  auto edit = [&](placement::Directory& directory) -> Status {
    for (const NodeId node : request.added) directory.nodes[node] = {};
    for (const NodeId node : leaving)
      QR_RETURN_IF_ERROR(MarkDecommissioning(directory, node, replicas));
    return OkStatus();
  };
  const Status edited = co_await context_.Edit(edit);
  context_.wake_leader.Notify();
  // The balancer writes the row of a new node if this edit could not.
  co_return leaving.empty() ? OkStatus() : edited;
}

}  // namespace quadraft::node
