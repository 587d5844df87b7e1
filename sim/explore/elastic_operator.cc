#include "sim/explore/elastic_operator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "core/shard/testing.h"

namespace quadraft::sim {
namespace {

constexpr NodeId kElasticOperatorId{2002};
constexpr Duration kOperatorInterval = milliseconds(50);
// So many servers stay, so that the system group can lose one.
constexpr size_t kServersMin = 3;
// With a small `shard-quads`, the placer would split for as long as clients add data. The operator
// stops that at this many shards.
constexpr size_t kPlacedShardsMax = 16;

http::Request RequestOf(std::string method, std::string path, std::string query = {}) {
  return {.method = std::move(method), .path = std::move(path), .query = std::move(query)};
}

std::string ListOf(const std::vector<NodeId>& nodes) {
  return absl::StrJoin(nodes, " ", [](std::string* out, NodeId node) { StrAppend(out, node); });
}

// Changes of the directory, Freeze and Thaw are such entries.
bool EndsWithRecords(const raft::Log& log) {
  if (log.size() == 0) return false;
  const raft::Entry& last = log.at(log.last_index());
  return last.payload != nullptr && txn::IsRecordChanges(*last.payload);
}

}  // namespace

ElasticOperator::ElasticOperator(World* world, Cluster* cluster, Options options)
    : world_(*world),
      cluster_(*cluster),
      options_(std::move(options)),
      random_(world->random("sim/elastic-operator")),
      sender_(world, kElasticOperatorId, "elastic-operator", options_.authorizations) {}

void ElasticOperator::Start() {
  sender_.Start();
  TickLater();
}

void ElasticOperator::Ask(http::Request request) {
  sender_.Send(cluster_.address(AnyServer()), std::move(request));
}

NodeId ElasticOperator::AnyServer() {
  const NodeId leader = cluster_.Leader();
  if (leader != NodeId{} && random_.OneIn(2)) return leader;
  return cluster_.ids()[random_.Below(cluster_.ids().size())];
}

const placement::Directory& ElasticOperator::directory() {
  for (const NodeId id : cluster_.ids()) {
    node::Node* const node = cluster_.node(id);
    if (node == nullptr || !node->shards().elastic()) continue;
    if (node->state().applied_index() <= directory_index_) continue;
    directory_index_ = node->state().applied_index();
    directory_ = node->shards().directory();
  }
  return directory_;
}

const placement::ShardRow& ElasticOperator::RowOf(uint32_t bucket) {
  const auto has_bucket = [bucket](const auto& row) { return row.buckets.Contains(bucket); };
  return *std::ranges::find_if(directory().shards, has_bucket);
}

uint32_t ElasticOperator::AnyShard(Random& random) {
  const std::vector<placement::ShardRow>& rows = directory().shards;
  return rows[random.Below(rows.size())].buckets.begin;
}

ShardPlace ElasticOperator::Find(uint32_t shard) {
  const placement::ShardRow& row = RowOf(shard);
  ShardPlace place{.group = row.group,
                   .buckets = row.buckets,
                   .leader = cluster_.Leader(row.group),
                   .voters = row.voters,
                   .moving = row.move.has_value(),
                   .cutting = row.cut.has_value()};
  for (const auto& [id, node] : directory_.nodes) {
    if (node.locality.weight > 0 && !node.decommissioning && !row.NeedsReplicaOn(id))
      place.targets.push_back(id);
  }
  return place;
}

bool ElasticOperator::HasReplica(NodeId node, uint32_t shard) {
  return cluster_.RaftOf(node, RowOf(shard).group) != nullptr;
}

uint64_t ElasticOperator::StepOf(NodeId id) {
  node::Node* const node = cluster_.node(id);
  if (node == nullptr) return 0;
  const replica::ReplicaHost& replicas = node->replicas();
  uint64_t step = 0;
  const auto add = [&step](uint64_t number) { step = step * 1'000'003 + number; };
  for (const GroupId group : replicas.groups()) {
    const raft::Raft& raft = replicas.raft(group);
    add(group.value());
    add(raft.configuration_index().value());
    add(uint64_t{raft.configuration_index() <= raft.commit()});
    add(uint64_t{replicas.applied_index(group) == LogIndex{}});
    const store::GraphState* const state = cluster_.StateOf(id, group);
    if (state != nullptr) add(state->records().summary().digest.low);
    if (state == nullptr || EndsWithRecords(raft.log())) add(raft.log().last_index().value());
  }
  return step | 1;
}

FrozenStage ElasticOperator::StageOf(NodeId id) {
  node::Node* const node = cluster_.node(id);
  if (node == nullptr) return FrozenStage::kNone;
  for (const GroupId group : node->replicas().groups()) {
    const store::GraphState* const state = cluster_.StateOf(id, group);
    if (state == nullptr || !state->frozen()) continue;
    const auto& rows = directory().shards;
    const bool retired = std::ranges::find(rows, group, &placement::ShardRow::group) == rows.end();
    return retired ? FrozenStage::kDecided : FrozenStage::kUndecided;
  }
  return FrozenStage::kNone;
}

void ElasticOperator::Move(uint32_t shard, NodeId from, NodeId to) {
  Ask(RequestOf("POST", StrCat("/shards/", RowOf(shard).id, "/move"),
                StrCat("from=", from, "&to=", to)));
}

void ElasticOperator::Cancel(uint32_t shard) {
  const placement::ShardRow& row = RowOf(shard);
  const uint64_t id = row.cut ? row.cut->id : row.move ? row.move->id : 0;
  if (id != 0) Ask(RequestOf("DELETE", StrCat("/balance/moves/", id)));
}

void ElasticOperator::Split(uint32_t shard, std::optional<uint32_t> at) {
  Ask(RequestOf("POST", StrCat("/shards/", RowOf(shard).id, "/split"),
                at ? StrCat("at=", *at) : ""));
}

void ElasticOperator::Merge(uint32_t shard, uint32_t neighbour) {
  Ask(RequestOf("POST", StrCat("/shards/", RowOf(shard).id, "/merge"),
                StrCat("with=", RowOf(neighbour).id)));
}

void ElasticOperator::Repartition(uint64_t choice, size_t shards) {
  http::Request request = RequestOf("POST", "/partitioner/change", StrCat("shards=", shards));
  request.body = EncodePartitionPlan(ExamplePartitioner(choice % kPartitionerKinds).plan());
  Ask(std::move(request));
}

void ElasticOperator::CancelRepartition() { Ask(RequestOf("DELETE", "/partitioner/change")); }

void ElasticOperator::Admit(NodeId node) {
  joining_.insert(node);
  cluster_.servers().Add(node);
  cluster_.process(node).Start();
  options_.servers_changed();
}

NodeId ElasticOperator::Join() {
  if (CountShards() == 0 || joins_ == options_.joins_max) return {};
  const NodeId node = cluster_.servers().TakeSpare();
  if (node == NodeId{}) return {};
  ++joins_;
  Admit(node);
  return node;
}

size_t ElasticOperator::CountHolders() const {
  return static_cast<size_t>(std::ranges::count_if(cluster_.Intact(), [this](NodeId node) {
    return !leaving_.contains(node) && cluster_.LocalityOf(node).weight > 0;
  }));
}

NodeId ElasticOperator::Decommission(Random& random) {
  const NodeId node = cluster_.ids()[random.Below(cluster_.ids().size())];
  if (CountShards() == 0 || joining_.contains(node) || !leaving_.insert(node).second) return {};
  const bool enough = CountHolders() >= cluster_.elastic_options().replicas &&
                      cluster_.ids().size() >= leaving_.size() + kServersMin;
  if (!enough) leaving_.erase(node);
  return enough ? node : NodeId{};
}

bool ElasticOperator::Replace(NodeId lost, NodeId spare) {
  const bool known = std::ranges::binary_search(cluster_.ids(), spare) || gone_.contains(spare);
  if (!known) Admit(spare);
  if (!gone_.contains(lost)) leaving_.insert(lost);
  return gone_.contains(lost) && !joining_.contains(spare) && !leaving_.contains(spare);
}

void ElasticOperator::TickLater() {
  world_.After(kOperatorInterval, [this] {
    if (!cluster_.elastic()) return;
    Tick();
    TickLater();
  });
}

void ElasticOperator::Tick() {
  FollowMembers();
  // A disk may have broken since a decommission began.
  for (const NodeId node : cluster_.Intact()) {
    if (CountHolders() < cluster_.elastic_options().replicas) leaving_.erase(node);
  }
  if (!asking_) AskForNextChange();
}

void ElasticOperator::FollowMembers() {
  const raft::Raft* const leader = cluster_.RaftOf(cluster_.Leader(), node::kSystemGroup);
  if (CountShards() == 0 || leader == nullptr) return;
  const LogIndex index = leader->configuration_index();
  if (index > leader->commit() || index < members_index_) return;
  members_index_ = index;
  members_ = leader->configuration();
  std::erase_if(joining_, [this](NodeId node) {
    if (members_.IsMember(node)) return directory_.nodes.contains(node);
    // An encrypted cluster adds only a node that answers, so the operator gives up on a dead one.
    return cluster_.sealed() && cluster_.process(node).retired();
  });
  for (const NodeId node : std::vector(cluster_.ids())) {
    if (members_.IsMember(node) || joining_.contains(node)) continue;
    leaving_.erase(node);
    gone_.insert(node);
    cluster_.servers().Remove(node);
    cluster_.process(node).Retire();
    cluster_.process(node).Crash(CrashKind::kKill);
    options_.servers_changed();
  }
}

// A request that came late may have undone an earlier one, so all nodes are compared each time.
void ElasticOperator::AskForNextChange() {
  const auto ask = [this](NodeId to, http::Request request) {
    asking_ = true;
    sender_.Send(cluster_.address(to), std::move(request), [this](auto&) { asking_ = false; });
  };
  const ElasticOptions& elastic = cluster_.elastic_options();
  if (CountShards() == 0) {
    if (elastic.grows && world_.now() >= options_.grow_at)
      ask(AnyServer(), RequestOf("POST", "/cluster/grow", StrCat("replicas=", elastic.replicas)));
    return;
  }
  const NodeId leader = cluster_.Leader();
  if (leader == NodeId{}) return;
  for (const NodeId node : joining_) {
    if (!members_.IsMember(node))
      return ask(leader, RequestOf("POST", "/members",
                                   StrCat("add=", node, "@", ServerSet::PeerAddress(node))));
  }
  for (const placement::Reason reason : {placement::Reason::kSize, placement::Reason::kLoad}) {
    const bool many = elastic.shard_quads > 0 && CountShards() >= kPlacedShardsMax;
    if (!many || directory_.paused.contains(reason)) continue;
    const char* const query = reason == placement::Reason::kSize ? "kind=size" : "kind=load";
    return ask(leader, RequestOf("POST", "/balance/pause", query));
  }
  for (const auto& [node, row] : directory_.nodes) {
    const bool leaves = leaving_.contains(node) || gone_.contains(node);
    if (row.decommissioning == leaves) continue;
    return ask(AnyServer(),
               RequestOf(leaves ? "POST" : "DELETE", StrCat("/nodes/", node, "/decommission")));
  }
}

bool ElasticOperator::Done() {
  FollowMembers();
  const auto stays = [this](const auto& entry) {
    return !entry.second.decommissioning && !gone_.contains(entry.first);
  };
  return CountShards() > 0 && joining_.empty() && leaving_.empty() && !asking_ &&
         std::ranges::all_of(directory_.nodes, stays);
}

Status ElasticOperator::Finish(RunClock& clock) {
  Status done = clock.Await(kProgressBound,
                            "the cluster does not grow, or a node does not join or leave", [this] {
                              for (const NodeId node : cluster_.ids()) {
                                cluster_.process(node).Resume();
                                cluster_.process(node).Start();
                              }
                              return Done();
                            });
  if (done.ok() || !Message(done).starts_with("progress")) return done;
  return Internal(Message(done), ". The last refusal was ", sender_.last_refusal());
}

std::string ElasticOperator::Describe() {
  std::string out = StrCat("system group ", raft::Describe(members_), "\n");
  for (const placement::ShardRow& row : directory().shards) {
    StrAppend(&out, "shard ", row.id, " group ", row.group, " voters ", ListOf(row.voters),
              " learners ", ListOf(row.learners), " at ", row.configuration_index);
    if (row.move) {
      StrAppend(&out, " move ", row.move->id, " from ", row.move->from, " to ", row.move->to,
                row.move->cancelled ? " cancelled" : "");
    }
    StrAppend(&out, " buckets ", row.buckets.begin, " to ", row.buckets.end);
    if (row.cut) StrAppend(&out, " cut ", row.cut->id, row.cut->thawing ? " thawing" : "");
    out += "\n";
    DescribeReplicas(row.group, &out);
  }
  if (const auto& change = directory_.repartition) {
    StrAppend(&out, "repartition ", change->id, " attempt ", change->attempt,
              change->thawing ? " thawing" : "", change->cancelled ? " cancelled\n" : "\n");
  }
  for (const GroupId group : RetiredGroups()) {
    StrAppend(&out, "group ", group, " has no shard\n");
    DescribeReplicas(group, &out);
  }
  return out;
}

std::set<GroupId> ElasticOperator::RetiredGroups() const {
  std::set<GroupId> groups;
  for (const NodeId id : cluster_.ids()) {
    if (cluster_.node(id) == nullptr) continue;
    for (const GroupId group : cluster_.node(id)->replicas().groups()) groups.insert(group);
  }
  groups.erase(node::kSystemGroup);
  for (const placement::ShardRow& row : directory_.shards) groups.erase(row.group);
  return groups;
}

void ElasticOperator::DescribeReplicas(GroupId group, std::string* out) const {
  for (const NodeId id : cluster_.ids()) {
    const raft::Raft* const raft = cluster_.RaftOf(id, group);
    if (raft == nullptr) continue;
    const store::GraphState* const state = cluster_.StateOf(id, group);
    StrAppend(out, "  n", id, " ", raft::RoleName(raft->role()), " term ", raft->term(), " commit ",
              raft->commit(), " applied ", cluster_.node(id)->replicas().applied_index(group),
              " log ", raft->log().snapshot_index(), "+", raft->log().size(), " voters ",
              ListOf(raft->configuration().voters()), " at ", raft->configuration_index(),
              state != nullptr && state->frozen() ? " frozen\n" : "\n");
  }
}

}  // namespace quadraft::sim
