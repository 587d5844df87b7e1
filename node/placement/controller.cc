#include "node/placement/controller.h"

#include <algorithm>
#include <utility>

#include "core/env/executor.h"
#include "node/base/json_text.h"
#include "node/placement/balancer.h"
#include "node/placement/commands.h"
#include "node/placement/context.h"
#include "node/placement/cutter.h"
#include "node/placement/grower.h"
#include "node/placement/mover.h"
#include "node/placement/pages.h"
#include "node/placement/repartition_commands.h"
#include "node/placement/replica_steps.h"
#include "node/placement/reporter.h"
#include "node/placement/reports.h"
#include "node/placement/shard_recovery.h"

namespace quadraft::node {
namespace {

// A command that only looks at an elastic cluster waits this long for the system group's leader.
constexpr Duration kLeaderlessLookMax = seconds(3);
// The leader of an encrypted cluster waits this long for a new member to try its master key.
constexpr Duration kNewMembersKeyWait = seconds(8);

bool OnlyReads(const proto::PlacementCommand& command) {
  using Command = proto::PlacementCommand;
  const Command::Kind kind = command.kind();
  return kind == Command::NODES || kind == Command::SHARDS || kind == Command::BALANCE ||
         kind == Command::CHECK_GROW || IsCheckOfShardChange(kind) ||
         kind == Command::CHECK_REPARTITION || kind == Command::REPARTITION_STATUS ||
         (kind == Command::DECOMMISSION && command.dry_run());
}

}  // namespace

struct PlacementController::Components {
  explicit Components(Parts parts) : context(std::move(parts)) {}

  Task<StatusOr<std::string>> RunAsLeader(proto::PlacementCommand command) {
    if (ShardRecovery::Handles(command)) return recovery.Run(std::move(command));
    return commands.Run(std::move(command));
  }

  PlacementContext context;
  proto::PlacementTotals totals;
  PlacementReports reports{context};
  PlacementReporter reporter{context, reports, totals};
  ReplicaSteps steps{context};
  Mover mover{context, reports, steps};
  Cutter cutter{context, reports, steps};
  Repartitioner repartitioner{context, reports, steps};
  RepartitionCommands repartitions{context, reports, reporter, repartitioner};
  Grower grower{context, reports};
  Balancer balancer{context, reports, steps, mover, cutter, grower, totals};
  PlacementPages pages{context, reports, mover, cutter};
  PlacementCommands commands{context, reports, reporter, grower, pages, repartitions};
  TransactionJournal journal{context, reporter.summary()};
  ShardRecovery recovery{context, reports, journal};
  bool started = false, running = false;
  // This is Directory::next_group as of the last call of EndRepartition.
  uint64_t next_group_seen = 0;
};

PlacementController::PlacementController(Parts parts)
    : components_(std::make_unique<Components>(std::move(parts))) {
  Components& all = *components_;
  auto serve = [&all](NodeId from, std::string_view request, RpcEndpoint::Reply reply) {
    auto command = ParsePlacementMessage<proto::PlacementCommand>(request);
    if (!command.ok()) return reply(command.status());
    if (command->kind() == proto::PlacementCommand::REPORT)
      return reply(all.reporter.Describe().SerializeAsString());
    // The sender has checked the operator's rights, and a former member's accounts are out of date.
    if (!OnlyReads(*command) && !all.context.system().configuration().IsMember(from))
      return reply(NotMemberError(from));
    all.context.Answer(all.RunAsLeader(*std::move(command)), std::move(reply));
  };
  all.context.rpc.Handle(RpcMethod::kPlacementCommand, serve);
}

PlacementController::~PlacementController() = default;

void PlacementController::TakeOver(Members& members) {
  Components& all = *components_;
  all.commands.SetMembers(members);
  members.SetDelegate({
      .applies =
          [&all] {
            return all.context.shards.elastic() || all.context.founding() || all.grower.intended();
          },
      .run =
          [&all](MembersRequest request, MonotonicTime deadline) {
            return all.commands.ChangeMembers(std::move(request), deadline);
          },
      .forwards = [&all] { return all.context.shards.elastic(); },
      .forward = [this](
                     std::string query,
                     MonotonicTime deadline) { return ForwardMembers(std::move(query), deadline); },
  });
}

Task<Status> PlacementController::ForwardMembers(std::string query, MonotonicTime deadline) {
  proto::PlacementCommand command;
  command.set_kind(proto::PlacementCommand::MEMBERS);
  command.set_query(std::move(query));
  const StatusOr<std::string> answer = co_await Run(std::move(command), deadline);
  QR_CO_RETURN_IF_ERROR(answer.status());
  // The change is made even if this node's list of the members does not show it yet.
  PlacementContext& context = components_->context;
  const Status fresh =
      co_await context.shards.system().Freshen(context.Now() + PlacementContext::kCallTimeout);
  fresh.IgnoreError();
  co_return OkStatus();
}

void PlacementController::Start() {
  components_->started = true;
  OnRecordsChanged();
}

void PlacementController::OnRecordsChanged() {
  Components& all = *components_;
  all.reporter.Wake();
  all.context.wake_leader.Notify();
  if (!all.started || all.running) return;
  const bool grown = all.context.records().Find(store::kGrownRecord) != nullptr;
  if (!grown && !all.context.founding() && !all.grower.intended()) return;
  all.running = true;
  all.context.tasks.Spawn(all.reporter.Run());
  all.context.tasks.Spawn(all.balancer.Run());
  all.context.tasks.Spawn(all.journal.Run());
}

std::optional<uint64_t> PlacementController::RoomForNewData() const {
  const Components& all = *components_;
  uint64_t nodes = 0, bytes = 0;
  for (const auto& [node, row] : all.context.shards.directory().nodes) {
    const proto::PlacementReport* const report = all.reports.Of(node);
    if (report == nullptr) continue;
    if (report->disk_total_bytes() == 0) return std::nullopt;
    ++nodes;
    bytes += report->disk_free_bytes();
  }
  // Without any reports, this node's disk stands for all.
  const DiskGuard& own = all.context.disk_guard;
  if (nodes == 0 && own.space().total_bytes != 0) return own.usable_bytes();
  if (nodes == 0 || !all.reports.Complete()) return std::nullopt;
  return bytes / std::clamp<uint64_t>(all.reports.policy().replicas, 1, nodes);
}

bool PlacementController::AwaitsRoom() const {
  return !components_->reports.Complete() && !RoomForNewData();
}

std::optional<Timestamp> PlacementController::HeldFrom() const {
  const auto& change = components_->context.shards.directory().repartition;
  return change ? std::optional(change->base.value_or(Timestamp())) : std::nullopt;
}

Task<StatusOr<bool>> PlacementController::EndRepartition(std::string why, MonotonicTime deadline) {
  PlacementContext& context = components_->context;
  proto::PlacementCommand command;
  command.set_kind(proto::PlacementCommand::CANCEL_REPARTITION);
  command.set_why(std::move(why));
  // A witness cannot pass a read barrier, and its cluster has no directory.
  if (context.shards.system().is_witness()) co_return false;
  QR_CO_RETURN_IF_ERROR(co_await context.shards.system().Freshen(deadline));
  while (context.shards.directory().repartition) {
    const StatusOr<std::string> answer = co_await Run(command, deadline);
    if (!absl::IsNotFound(answer.status())) QR_CO_RETURN_IF_ERROR(answer.status());
    if (context.Now() >= deadline)
      co_return Unavailable("the change of the partitioner has not ended in time");
    co_await Sleep(context.env.executor(), PlacementContext::kRetryDelay);
  }
  const uint64_t next_group = context.shards.directory().next_group;
  co_return std::exchange(components_->next_group_seen, next_group) != next_group;
}

void PlacementController::ForgetJournaledWrites() { components_->journal.ForgetWrites(); }

void PlacementController::ForwardNodeReports(std::function<std::string()> make) {
  components_->reporter.ForwardNodeReports(std::move(make));
}

std::string PlacementController::RecentNodeReports() const {
  Components& all = *components_;
  if (!all.context.leads()) return {};
  all.reports.FollowTerm();
  proto::NodeReports recent;
  for (const NodeId node : all.context.system().configuration().Members()) {
    const proto::PlacementReport* const report = all.reports.Of(node);
    if (report == nullptr || report->node_report().empty()) continue;
    if (all.reports.SilenceOf(node) > 2 * all.context.options.report_interval) continue;
    proto::NodeReports::Entry* const entry = recent.add_entries();
    entry->set_node(node.value());
    entry->set_report(report->node_report());
  }
  return recent.SerializeAsString();
}

void PlacementController::DescribeIn(JsonObject* cluster) const {
  if (components_->context.shards.elastic()) AddMembers(cluster, {{"elastic", true}});
}

const PlacementSummary& PlacementController::summary() const {
  return components_->reporter.summary();
}

const PlacementSummary* PlacementController::reported_summary() const {
  return components_->context.shards.elastic() ? &summary() : nullptr;
}

uint32_t PlacementController::wanted_replicas() const {
  return components_->context.shards.elastic() ? components_->reports.policy().replicas : 0;
}

placement::Policy PlacementController::policy() const { return components_->reports.policy(); }

void PlacementController::SetProcessorShare(double share) {
  components_->context.processor_share = share;
}

Task<StatusOr<std::string>> PlacementController::Run(proto::PlacementCommand command,
                                                     MonotonicTime deadline) {
  using Command = proto::PlacementCommand;
  PlacementContext& context = components_->context;
  const Command::Kind kind = command.kind();
  const bool only_reads = OnlyReads(command);
  // These name subjects, so they are checked like changes. They can be repeated all the same.
  const bool changes_nothing = only_reads || kind == Command::LAST_RECOVERY ||
                               (kind == Command::RECOVER && command.dry_run());
  const bool grows = kind == Command::GROW || kind == Command::CHECK_GROW;
  const bool tries_keys =
      kind == Command::MEMBERS && context.settings.Value("encryption").front() == "on";
  const Duration timeout = (only_reads && !grows ? 1 : 3) * PlacementContext::kCallTimeout +
                           (tries_keys ? kNewMembersKeyWait : Duration(0)) +
                           (kind == Command::GROW ? PlacementCommands::kGrowTimeout : Duration(0));
  // With these formats the cluster may have grown a moment ago, which only its leader knows.
  const bool may_be_elastic = context.replicas.formats() >= replica::kWireVersionElastic ||
                              context.founding() || context.shards.awaits_directory();
  if (ShardRecovery::Handles(command) && !context.storage.elastic())
    co_return ShardRecovery::ClassicClusterError();
  // A node that has just joined or restarted may not know yet that the cluster requires logins. It
  // has then let the request in unchecked, and the leader would trust it.
  if (!only_reads && !context.replicas.status(kSystemGroup).caught_up) {
    co_return Unavailable("nothing was done: node ", context.self,
                          " has not caught up with the cluster yet; retry, or ask another node");
  }
  if (!may_be_elastic && !grows) co_return NotElasticError();
  StatusOr<std::string> answer = Unavailable("the system group has no leader");
  // A client that only looks should learn of a lost majority before its own timeout.
  const bool looks = only_reads && !grows && context.shards.elastic();
  const MonotonicTime impatient_from = looks ? context.Now() + kLeaderlessLookMax : deadline;
  while (context.Now() < deadline) {
    const std::optional<NodeId> leader = context.replicas.leader(kSystemGroup);
    const bool unanswered = !leader || absl::IsDeadlineExceeded(answer.status());
    if (unanswered && context.Now() >= impatient_from) break;
    if (leader == context.self) {
      answer = co_await components_->RunAsLeader(command);
    } else if (leader) {
      answer = co_await context.Call(*leader, RpcMethod::kPlacementCommand,
                                     command.SerializeAsString(), timeout);
    }
    if (absl::IsUnimplemented(answer.status()))
      co_return FailedPrecondition("the leader runs an older program: upgrade all nodes first");
    const bool repeatable = absl::IsUnavailable(answer.status()) ||
                            (changes_nothing && absl::IsDeadlineExceeded(answer.status()));
    // A silent new member uses up the time, and the advice below would blame the voters.
    if (!repeatable || (tries_keys && leader && context.Now() >= deadline)) co_return answer;
    co_await Sleep(context.env.executor(), PlacementContext::kRetryDelay);
  }
  co_return Unavailable("nothing was done: ", Message(answer.status()),
                        "; retry, and check that a majority of the voters ",
                        raft::Describe(raft::NodeSet(context.system().configuration().voters())),
                        " runs. If they are lost for good, see recovery.md in the manual");
}

Task<StatusOr<std::string>> PlacementController::NodesJson() {
  proto::PlacementCommand command;
  command.set_kind(proto::PlacementCommand::NODES);
  return Run(std::move(command), components_->context.Now() + PlacementContext::kCallTimeout);
}

Task<std::string> PlacementController::ShardsJson() {
  proto::PlacementCommand command;
  command.set_kind(proto::PlacementCommand::SHARDS);
  const MonotonicTime deadline = components_->context.Now() + PlacementContext::kCallTimeout;
  StatusOr<std::string> answer = co_await Run(std::move(command), deadline);
  if (answer.ok()) co_return *std::move(answer);
  co_return components_->pages.ShardsWithoutLeader(components_->reporter.Describe());
}

}  // namespace quadraft::node
