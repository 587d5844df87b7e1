#include "node/testing/sim_cluster.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace quadraft::node {
namespace {

// The elastic variant has at most so many replicas of each shard, and voters of the system group.
constexpr size_t kReplicas = 3;

}  // namespace

struct SimCluster::NodeProgram : sim::Program {
  NodeProgram(Env& env, NodeOptions options) : node(env, std::move(options)), started(node.Start()) {}
  Node node;
  Status started;
};

struct SimCluster::ClientProgram : sim::Program {
  explicit ClientProgram(Env& env) : env(env) {}
  Env& env;
  std::map<uint64_t, std::unique_ptr<http::HttpClient>> clients;  // One connection per call, until it is answered.
  uint64_t next = 1;
};

SimCluster::SimCluster(uint64_t seed, int nodes, sim::WorldOptions options, int joiners, Configure configure)
    : SimCluster(seed, nodes, std::move(options), joiners, std::move(configure), TestIsElastic()) {}

SimCluster::SimCluster(uint64_t seed, int nodes, sim::WorldOptions options, int joiners, Configure configure, bool elastic_variant)
    : world_(seed, std::move(options)), elastic_variant_(elastic_variant) {
  for (int i = 1; i <= nodes + joiners; ++i) ids_.push_back(NodeId{static_cast<uint64_t>(i)});
  founders_.assign(ids_.begin(), ids_.begin() + nodes);
  if (elastic_variant_) {
    QR_CHECK(ids_.back() < kExtraFounder) << "use ElasticCluster for so many nodes";
    ids_.push_back(kExtraFounder);
    founders_.push_back(kExtraFounder);
  }
  for (const NodeId id : ids_) {
    world_.AddProcess(id, StrCat("node", id), [this, id, configure](Env& env) {
      NodeOptions options = OptionsOf(id);
      if (configure) configure(id, &options);
      return std::make_unique<NodeProgram>(env, std::move(options));
    }).Start();
  }
  world_.AddProcess(kClientId, "client", [](Env& env) { return std::make_unique<ClientProgram>(env); }).Start();
}

NodeOptions SimCluster::OptionsOf(NodeId id) {
  const auto founds = [this](NodeId node) { return std::ranges::count(founders_, node) > 0; };
  NodeOptions options;
  options.id = id;
  for (const NodeId node : ids_) (founds(id) && founds(node) ? options.voters : options.others).push_back(node);
  if (founds(id) && TestShards() > 1) options.shards = TestShards();
  options.transactions.gather_unless_leading = TestPlacement() == "gather";
  if (elastic_variant_) {
    options.placement.replicas = static_cast<uint32_t>(std::min(holders().size(), kReplicas));
    if (id == kShardlessNode) options.placement.locality.weight = 0;
  }
  options.http_address = HttpAddress(id);
  options.kv = store::KvOptions::Small();
  options.query_helpers = std::make_shared<NoHelperThreads>(4);
  options.eager_fast_paths = true;
  options.relays_queries = false;
  options.on_fatal = [this, id](const Status&) {
    ++fatal_errors_;
    process(id).Crash(sim::CrashKind::kKill);  // As the process ends in production.
  };
  return options;
}

Node* SimCluster::node(NodeId id) {
  auto* program = static_cast<NodeProgram*>(process(id).program());
  return program != nullptr && program->started.ok() && program->node.started() ? &program->node : nullptr;
}

std::optional<NodeId> SimCluster::leader() {
  for (const NodeId id : ids_) {
    Node* candidate = node(id);
    if (candidate != nullptr && !process(id).paused() && candidate->replicas().is_leader(kSystemGroup)) return id;
  }
  return std::nullopt;
}

NodeId SimCluster::follower() {
  for (const NodeId id : ids_) {
    if (node(id) != nullptr && !node(id)->replicas().is_leader(kSystemGroup)) return id;
  }
  return NodeId{};
}

std::vector<NodeId> SimCluster::holders() const {
  std::vector<NodeId> holders = founders_;
  if (elastic_variant_) std::erase(holders, kShardlessNode);
  return holders;
}

NodeId SimCluster::follower_with_shards() {
  for (const NodeId id : holders()) {
    if (node(id) != nullptr && !node(id)->replicas().is_leader(kSystemGroup)) return id;
  }
  return NodeId{};
}

NodeId SimCluster::shard_leader(size_t position) {
  for (const NodeId id : ids_) {
    Node* const candidate = node(id);
    if (candidate == nullptr || process(id).paused() || position >= candidate->shards().size()) continue;
    if (candidate->shards()[position].leads()) return id;
  }
  return NodeId{};
}

void SimCluster::ElectBesideFullDisks(NodeId id) {
  QR_CHECK(node(leader().value())->replicas().TransferLeadership(kSystemGroup, id).ok());
  QR_CHECK(world_.RunUntilTrue([&] { return node(id)->replicas().is_leader(kSystemGroup); }, seconds(5)));
  for (const NodeId other : ids_) {
    if (other != id) process(other).disk().set_capacity_bytes(0);
  }
  world_.RunFor(seconds(1));
  QR_CHECK(node(id)->state().applied_term() < node(id)->shards().system().term());
}

void SimCluster::FreeAllDisks() {
  for (const NodeId id : ids_) process(id).disk().set_capacity_bytes(sim::SimDiskOptions().capacity_bytes);
}

void SimCluster::Isolate(NodeId id) {
  for (const NodeId other : ids_) {
    if (other == id) continue;
    world_.network().Cut(id, other);
    world_.network().Cut(other, id);
  }
}

void SimCluster::Reconnect(NodeId id) {
  for (const NodeId other : ids_) {
    if (other == id) continue;
    world_.network().Heal(id, other);
    world_.network().Heal(other, id);
  }
}

bool SimCluster::IsSettled() {
  const std::optional<NodeId> system_leader = leader();
  if (!system_leader) return false;
  const placement::Directory& all = node(*system_leader)->shards().directory();
  const auto settled = [&](const placement::ShardRow& row) {
    bool led = false;
    for (const NodeId id : ids_) {
      if (node(id) == nullptr || !all.nodes.contains(id)) continue;
      const replica::ReplicaHost& replicas = node(id)->replicas();
      if (node(id)->shards().directory() != all) return false;
      if (replicas.HasGroup(row.group) != row.HasVoter(id)) return false;
      led |= replicas.is_leader(row.group);
    }
    return led && !row.move && !row.cut && row.configuration_index != LogIndex{};
  };
  return !all.shards.empty() && std::all_of(all.shards.begin(), all.shards.end(), settled);
}

// In a cluster with four founders, the last founder gives up its vote.
bool SimCluster::IsFounded() {
  if (!IsSettled()) return false;
  for (const NodeId id : founders_) {
    if (node(id) == nullptr) continue;
    QR_CHECK(id != kShardlessNode || node(id)->replicas().groups().size() == 1) << "node " << id << " holds a shard";
    const raft::Configuration& members = node(id)->replicas().raft(kSystemGroup).configuration();
    if (founders_.size() == kReplicas + 1 && !members.IsLearner(kExtraFounder)) return false;
  }
  return true;
}

bool SimCluster::WaitForLeader(Duration limit) {
  if (elastic_variant_ && !founded_) {
    founded_ = world_.RunUntilTrue([this] { return IsFounded(); }, limit);
    return founded_;
  }
  return world_.RunUntilTrue([this] { return leader().has_value(); }, limit);
}

void SimCluster::Send(NodeId node, http::Request request, Done done, Duration timeout) {
  SendWith(node, std::move(request), {.timeout = timeout}, std::move(done));
}

void SimCluster::Stream(NodeId node, http::Request request, absl::AnyInvocable<void(std::string_view)> on_body, Done done) {
  http::SendOptions options{.timeout = seconds(3600)};
  options.on_body = std::move(on_body);
  SendWith(node, std::move(request), std::move(options), std::move(done));
}

void SimCluster::SendWith(NodeId node, http::Request request, http::SendOptions options, Done done) {
  world_.RunUntilTrue([this] { return process(kClientId).program() != nullptr; }, seconds(1));
  auto& client = *static_cast<ClientProgram*>(process(kClientId).program());
  const uint64_t number = client.next++;
  auto& connection = client.clients[number];
  connection = std::make_unique<http::HttpClient>(client.env, HttpAddress(node), http::ClientOptions{});
  connection->Send(std::move(request), std::move(options),
                   [&client, number, done = std::move(done)](StatusOr<http::Response> response) mutable {
                     done(std::move(response));
                     client.env.executor().Post([&client, number] { client.clients.erase(number); });
                   });
}

StatusOr<http::Response> SimCluster::Call(NodeId node, http::Request request, Duration timeout) {
  std::optional<StatusOr<http::Response>> answer;
  Send(node, std::move(request), [&](StatusOr<http::Response> response) { answer = std::move(response); }, timeout);
  world_.RunUntilTrue([&] { return answer.has_value(); }, timeout + seconds(1));
  return answer.has_value() ? *std::move(answer) : Internal("the client gave no answer");
}

http::Request SimCluster::UpdateRequest(std::string text) {
  return {.method = "POST", .path = "/sparql", .headers = {{"content-type", "application/sparql-update"}}, .body = std::move(text)};
}

http::Request SimCluster::QueryRequest(std::string text, std::string parameters, std::string accept) {
  return {.method = "POST",
          .path = "/sparql",
          .query = std::move(parameters),
          .headers = {{"content-type", "application/sparql-query"}, {"accept", std::move(accept)}},
          .body = std::move(text)};
}

StatusOr<http::Response> SimCluster::Update(NodeId node, std::string text) { return Call(node, UpdateRequest(std::move(text))); }

std::string SimCluster::Select(NodeId node, std::string text, std::string parameters) {
  const auto response = Call(node, QueryRequest(std::move(text), std::move(parameters), "text/csv"));
  if (!response.ok()) return ToString(response.status());
  if (response->status != 200) return StrCat(response->status, " ", response->body);
  std::string rows = response->body.substr(response->body.find('\n') + 1);
  std::erase(rows, '\r');
  return rows;
}

}  // namespace quadraft::node
