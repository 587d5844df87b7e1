#include "node/placement/grower.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/placement/partitioner_records.h"
#include "core/placement/placer.h"
#include "core/replica/codec.h"
#include "core/settings/setting.h"
#include "store/state/graph_state.h"

namespace quadraft::node {
namespace {

// Groups 1 and 2 are the system group and the meta group.
constexpr uint64_t kFirstShardGroup = 3;

}  // namespace

Status Grower::CheckReady() const {
  if (context_.replicas.formats() < replica::kWireVersionElastic) {
    return FailedPrecondition(
        "the cluster still writes the formats of an older program: upgrade all nodes, then run "
        "`quadraft upgrade finalize`");
  }
  const raft::Configuration& members = context_.system().configuration();
  if (!members.state().witnesses.empty()) {
    return FailedPrecondition("node ", *members.state().witnesses.begin(),
                              " is a witness, and an elastic cluster has none: replace it with a "
                              "full node, or remove it");
  }
  for (const GroupId group : context_.replicas.groups()) {
    const raft::Raft& raft = context_.replicas.raft(group);
    if (!HasSettledMembers(raft) || raft.configuration().voters() != members.voters() ||
        raft.configuration().Members() != members.Members()) {
      return FailedPrecondition("the members of group ", group,
                                " are changing: retry when `quadraft shard list` shows the same "
                                "members for all shards");
    }
  }
  return OkStatus();
}

Task<Status> Grower::CollectReports(uint64_t replicas) {
  const raft::NodeSet members = context_.system().configuration().Members();
  uint64_t holders = context_.options.locality.weight > 0 ? 1 : 0;
  for (const NodeId node : members) {
    if (node == context_.self) continue;
    StatusOr<proto::PlacementReport> report = co_await context_.AskForReport(node);
    if (!report.ok()) {
      co_return FailedPrecondition("node ", node, " does not report its zone (",
                                   Message(report.status()), "): start it, or remove it");
    }
    if (report->weight() > 0) ++holders;
    reports_.Put(node, *std::move(report));
  }
  if (holders >= replicas) co_return OkStatus();
  co_return FailedPrecondition(replicas,
                               " copies of each shard need as many nodes with a weight, and "
                               "the cluster has ",
                               holders, ": add nodes, or ask for fewer copies");
}

Task<Status> Grower::Check(uint64_t replicas) {
  const uint64_t most = FindSetting("replicas")->max;
  if (replicas == 0 || replicas > most)
    co_return InvalidArgument("replicas=", replicas, ": expected a number from 1 to ", most);
  if (intended()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(CheckReady());
  co_return co_await CollectReports(replicas);
}

Task<Status> Grower::Begin(uint64_t replicas) {
  QR_CO_RETURN_IF_ERROR(co_await Check(replicas));
  if (intended() || context_.shards.elastic()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(CheckReady());
  const Hash128 absent = txn::RecordTable().FingerprintOf(kGrowIntentRecord);
  std::vector<txn::RecordChange> changes;
  changes.push_back({std::string(kGrowIntentRecord), StrCat(replicas), absent});
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.metadata.ChangeAsLeader(changes, deadline));
  context_.Log(StrCat("the cluster begins to grow, to ", replicas, " copies of each shard"));
  co_return OkStatus();
}

Task<Status> Grower::Advance() {
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.shards.system().WaitUntilReady(deadline));
  if (context_.records().Find(store::kGrownRecord) != nullptr) co_return OkStatus();
  if (context_.founding()) co_return co_await Found();
  const std::string* const intent = context_.records().Find(kGrowIntentRecord);
  if (intent == nullptr) co_return OkStatus();
  uint64_t replicas = 0;
  if (!absl::SimpleAtoi(*intent, &replicas) || replicas == 0)
    co_return DataLoss("the record ", kGrowIntentRecord, " holds no number of copies");
  co_return co_await Finish(replicas);
}

placement::Directory Grower::WithNodes() const {
  placement::Directory directory;
  // A new leader may lack reports. It corrects these rows before it plans.
  for (const NodeId node : context_.system().configuration().Members()) {
    placement::Locality& locality = directory.nodes[node].locality;
    if (const proto::PlacementReport* const report = reports_.Of(node))
      locality = LocalityOf(*report);
    if (node == context_.self) locality = context_.options.locality;
  }
  return directory;
}

Task<Status> Grower::Finish(uint64_t replicas) {
  if (!HasSettledMembers(context_.system())) co_return Unavailable("the members are changing");
  Timestamp reserved;
  if (context_.shards.several()) {
    const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
    QR_CO_ASSIGN_OR_RETURN(reserved, co_await context_.oracle.Seal(deadline));
    if (context_.shards.elastic()) co_return OkStatus();
    context_.Log(StrCat("the meta group is sealed at timestamp ", reserved));
  }
  placement::Directory directory = WithNodes();
  const GroupId heir(kFirstShardGroup - 1 + context_.shards.size());
  for (const Shards::Part& part : context_.shards.all()) {
    const GroupId group = part.shard->group();
    proto::GroupMembers members = CommittedMembers(context_.replicas.raft(group));
    // The heir has a log of its own, and any change of its members must count as newer.
    if (group == kSystemGroup || members.voters().empty()) {
      members = CommittedMembers(context_.system());
      members.set_index(0);
    }
    directory.shards.push_back(
        {.id = part.id,
         .group = group == kSystemGroup ? heir : group,
         .buckets = part.buckets,
         .epoch = part.epoch,
         .voters = NodesOf(members.voters()),
         .learners = NodesOf(members.learners()),
         .configuration_index = std::max(LogIndex(members.index()), LogIndex(1))});
  }
  co_return co_await Write(std::move(directory), heir, replicas, reserved);
}

Task<Status> Grower::Found() {
  if (context_.options.partitioner_is_unreadable) {
    co_return FailedPrecondition("node ", context_.self, " could not read its --partitioner: ",
                                 "restart it with the plan of the other founders");
  }
  if (!reports_.AllReported()) co_return Unavailable("not all founders have reported yet");
  QR_CO_RETURN_IF_ERROR(CheckReady());
  placement::Directory directory = WithNodes();
  for (const auto& [node, row] : directory.nodes) {
    const proto::PlacementReport* const report = reports_.Of(node);
    if (report == nullptr || report->partitioner() == context_.options.PartitionerFingerprint())
      continue;
    co_return FailedPrecondition(
        "nodes ", context_.self, " and ", node,
        " differ in --partitioner: restart the founders with the same one");
  }
  const auto holders = static_cast<uint32_t>(placement::CountHolders(directory));
  if (holders == 0) co_return FailedPrecondition("all founders have --weight 0: give one a weight");
  placement::Policy policy;
  policy.replicas = context_.options.replicas != 0 ? context_.options.replicas
                                                   : std::min(policy.replicas, holders);
  const uint64_t count = context_.founding_shards;
  for (uint64_t i = 0; i < count; ++i) {
    directory.shards.push_back({.id = ShardId(i + 1),
                                .group = GroupId(kFirstShardGroup + i),
                                .buckets = EvenBucketRange(i, count)});
  }
  placement::PlaceInitially(policy, &directory);
  co_return co_await Write(std::move(directory), GroupId(), policy.replicas, Timestamp());
}

Task<Status> Grower::Write(placement::Directory directory, GroupId heir, uint64_t replicas,
                           Timestamp reserved) {
  const txn::RecordTable& records = context_.records();
  if (records.Find(store::kGrownRecord) != nullptr) co_return OkStatus();
  context_.FitToFormats(&directory);
  std::vector<txn::RecordChange> changes = placement::ChangesTo(directory, records);
  changes.push_back(
      {std::string(store::kGrownRecord), StrCat(heir), records.FingerprintOf(store::kGrownRecord)});
  changes.push_back({StrCat(kSettingRecords, "replicas"), EncodeSettingValue({StrCat(replicas)})});
  changes.push_back({std::string(kTimestampsRecord), StrCat(reserved)});
  if (const auto& partitioner = context_.options.partitioner; partitioner && context_.founding())
    std::ranges::move(placement::RecordsOfPartitioner(*partitioner), std::back_inserter(changes));
  if (intended()) changes.push_back({std::string(kGrowIntentRecord), std::nullopt});
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.metadata.ChangeAsLeader(changes, deadline));
  context_.Log(StrCat("the cluster is elastic, with ", directory.shards.size(), " shards and ",
                      replicas, " copies of each"));
  co_return OkStatus();
}

}  // namespace quadraft::node
