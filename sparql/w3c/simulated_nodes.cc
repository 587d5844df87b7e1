#include "sparql/w3c/simulated_nodes.h"

#include <cstdlib>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/shard/testing.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::sparql::w3c {
namespace {

constexpr uint64_t kCallsBetweenCrashes = 9, kCallsBetweenMoves = 16, kCallsBetweenCuts = 5;
constexpr uint64_t kCutHeadStarts = 23;
constexpr Duration kCutHeadStartStep = milliseconds(2);
constexpr Duration kRestartDelay = milliseconds(200), kSimulatedTimeout = seconds(20);

std::unique_ptr<node::ElasticCluster> StartNodes(const SimulatedNodes::Options& options) {
  using Layout = SimulatedNodes::Layout;
  node::ElasticCluster::Shape shape{.nodes = 3, .shards = options.shards, .replicas = 0};
  if (options.layout == Layout::kElastic)
    shape = {.nodes = 5, .shards = options.shards, .empty_node = SimulatedNodes::kEmptyNode};
  const auto configure = [options](NodeId, node::NodeOptions* node) {
    node->transactions.gather_unless_leading = options.layout == Layout::kGathering;
    node->placement.partitioner = ExamplePartitioner(options.partitioner);
    node->auth_required = options.logins;
    node->logins.first_admin_token = SimulatedNodes::kFirstAdminToken;
    node->remote.service_allow = {std::string(SimulatedNodes::kService)};
    if (options.query_memory_bytes == 0) return;
    node->query_memory_bytes_max = options.query_memory_bytes;
    node->slow_query = Duration(0);
  };
  return std::make_unique<node::ElasticCluster>(options.seed, shape, configure);
}

StatusOr<uint64_t> CounterIn(const std::string& metrics, std::string_view name) {
  const std::string start = StrCat("\n", name, " ");
  const size_t at = metrics.find(start);
  if (at == std::string::npos) return Internal("/metrics has no ", name, ": ", metrics);
  return uint64_t{std::strtoull(metrics.c_str() + at + start.size(), nullptr, 10)};
}

}  // namespace

SimulatedNodes::SimulatedNodes(const Options& options)
    : options_(options), cluster_(StartNodes(options)) {
  set_retries(options.faults);
  set_uses_sessions(options.faults);
  QR_CHECK(cluster_->WaitForLeader());
  QR_CHECK(options.layout != Layout::kElastic || cluster_->WaitUntilSettled());
  cluster_->world().RunFor(seconds(2));  // All groups find their leaders, and agree on formats.
  if (!options.faults) return;
  cluster_->world().network().AddConditions(
      {.jitter = milliseconds(1), .loss_ppm = 10'000, .duplicate_ppm = 10'000});
}

SimulatedNodes::~SimulatedNodes() = default;

std::string SimulatedNodes::address() const {
  return StrCat("node", receiver_ == NodeId{} ? NodeId{1} : receiver_, ":8000");
}

void SimulatedNodes::CrashDuringNextCall(NodeId node, Duration delay) {
  victim_ = node;
  victim_delay_ = delay;
}

// This counts Raft groups, so it does not rely on what the directory says.
size_t SimulatedNodes::ShardsHeldBy(NodeId node) {
  node::Node* const running = cluster_->node(node);
  return running == nullptr ? 0 : running->replicas().groups().size() - 1;
}

NodeId SimulatedNodes::NodeWithSomeShards() {
  for (const NodeId node : cluster_->Running()) {
    if (ShardsHeldBy(node) > 0 && ShardsHeldBy(node) < cluster_->directory().shards.size())
      return node;
  }
  return {};
}

StatusOr<http::Response> SimulatedNodes::Send(const http::Request& request) {
  ++calls_;
  if (options_.faults && calls_ % kCallsBetweenCrashes == 0)
    Crash(NodeId(1 + calls_ / kCallsBetweenCrashes % node_count()), calls_ % 2 == 0);
  if (options_.faults && calls_ % kCallsBetweenMoves == 0) MoveShard(request);
  if (options_.cuts && calls_ % kCallsBetweenCuts == 0) CutShard(request);
  // Such a path names its graph together with the node's address, so it goes to address().
  const uint64_t turn = request.path.starts_with("/store/") ? 0 : calls_ % node_count();
  const NodeId node = receiver_ == NodeId{} ? NodeId(1 + turn) : receiver_;
  if (node == kEmptyNode) {
    if (ShardsHeldBy(node) > 0) return Internal("node ", node, " holds a shard");
    ++calls_to_empty_node_;
  }
  sim::World& world = cluster_->world();
  const Duration start = world.now();
  const auto answer = std::make_shared<std::optional<StatusOr<http::Response>>>();
  const auto keep = [answer](StatusOr<http::Response> response) { *answer = std::move(response); };
  cluster_->Send(node, request, keep, kSimulatedTimeout);
  if (victim_ != NodeId{}) {
    world.RunFor(victim_delay_);
    Crash(std::exchange(victim_, NodeId{}), /*loses_power=*/false);
  }
  world.RunUntilTrue([answer] { return answer->has_value(); }, 2 * kSimulatedTimeout);
  last_call_time_ = world.now() - start;
  return std::move(*answer).value_or(Internal("the client gave no answer"));
}

void SimulatedNodes::Pause() { cluster_->world().RunFor(milliseconds(50)); }

void SimulatedNodes::Rest() { cluster_->world().RunFor(seconds(5)); }

void SimulatedNodes::Crash(NodeId node, bool loses_power) {
  sim::Process& process = cluster_->process(node);
  process.Crash(loses_power ? sim::CrashKind::kPower : sim::CrashKind::kKill);
  process.StartAfter(kRestartDelay);
  ++crashes_;
}

// Counts the moves that have ended, and asks for another one without waiting for the answer.
void SimulatedNodes::MoveShard(const http::Request& login) {
  const placement::Directory directory = cluster_->directory();
  if (!cluster_->leader() || directory.shards.empty()) return;
  for (const placement::ShardRow& row : directory.shards) {
    if (row.move) continue;
    const std::vector<NodeId> before = std::exchange(voters_[row.id], row.voters);
    if (!before.empty() && before != row.voters) ++moves_;
  }
  const uint64_t turn = calls_ / kCallsBetweenMoves;
  const placement::ShardRow& row = directory.shards[turn % directory.shards.size()];
  NodeId to{1};
  while (row.HasVoter(to)) to = to.Next();
  http::Request move{.method = "POST",
                     .path = StrCat("/shards/", row.id, "/move"),
                     .query = StrCat("from=", row.voters[turn % row.voters.size()], "&to=", to)};
  Command(std::move(move), login);
}

// Counts the cuts that have ended, and asks for one that keeps the number of shards near the first.
void SimulatedNodes::CutShard(const http::Request& login) {
  const std::vector<placement::ShardRow> rows = cluster_->directory().shards;
  if (rows.empty()) return;
  for (const placement::ShardRow& row : rows) {
    if (row.origin) (row.origin->sources.size() == 1 ? splits_ : merges_).insert(row.origin->cut);
  }
  const uint64_t turn = calls_ / kCallsBetweenCuts;
  const bool splits = rows.size() <= options_.shards;
  const size_t at = turn % (splits ? rows.size() : rows.size() - 1);
  Command({.method = "POST",
           .path = StrCat("/shards/", rows[at].id, splits ? "/split" : "/merge"),
           .query = splits ? "" : StrCat("with=", rows[at + 1].id)},
          login);
  // The delay varies, so that the next request meets each step of the cut in some turn.
  cluster_->world().RunFor(kCutHeadStartStep * static_cast<int64_t>(turn % kCutHeadStarts));
}

void SimulatedNodes::Command(http::Request command, const http::Request& login) {
  const std::optional<NodeId> leader = cluster_->leader();
  if (!leader) return;
  if (const auto by = http::Find(login.headers, "authorization"); !by.empty())
    command.headers.emplace_back("authorization", by);
  cluster_->Send(*leader, std::move(command), [](const StatusOr<http::Response>&) {});
}

StatusOr<SimulatedNodes::Gathered> SimulatedNodes::GatheredBy(NodeId node,
                                                              const std::string& authorization) {
  http::Request request{.method = "GET", .path = "/metrics"};
  if (!authorization.empty()) request.headers.emplace_back("authorization", authorization);
  QR_ASSIGN_OR_RETURN(const http::Response metrics, cluster_->Call(node, std::move(request)));
  Gathered gathered;
  QR_ASSIGN_OR_RETURN(gathered.quads, CounterIn(metrics.body, "quadraft_gathered_quads_total"));
  QR_ASSIGN_OR_RETURN(gathered.bytes, CounterIn(metrics.body, "quadraft_gathered_bytes_total"));
  QR_ASSIGN_OR_RETURN(gathered.rounds, CounterIn(metrics.body, "quadraft_gather_rounds_total"));
  return gathered;
}

StatusOr<std::string> SimulatedNodes::Summary(const std::string& authorization) {
  if (cluster_->fatal_errors() > 0) return Internal("a node had a fatal error");
  std::string text = StrCat(calls_, " requests to ", node_count(), " nodes with ", options_.shards,
                            " shards, ", crashes_, " crashes");
  if (options_.layout == Layout::kClassic) return text;
  if (options_.layout == Layout::kElastic) {
    if (calls_to_empty_node_ == 0) return Internal("no request went to the node without shards");
    if (options_.faults && moves_ == 0) return Internal("no shard has moved");
    StrAppend(&text, ", ", moves_, " completed moves; ", calls_to_empty_node_,
              " requests went to a node that held no shard");
    if (options_.cuts && (splits_.empty() || merges_.empty()))
      return Internal("no shard was split, or none was merged");
    if (options_.cuts)
      StrAppend(&text, "; ", splits_.size(), " splits, ", merges_.size(), " merges");
  }
  // A crash resets the counters.
  if (options_.faults) return text;
  Gathered sum;
  for (const NodeId node : cluster_->Running()) {
    if (options_.layout == Layout::kElastic && node != kEmptyNode) continue;
    QR_ASSIGN_OR_RETURN(const Gathered one, GatheredBy(node, authorization));
    if (one.bytes == 0) return Internal("node ", node, " has gathered nothing");
    sum = {sum.quads + one.quads, sum.bytes + one.bytes, sum.rounds + one.rounds};
  }
  return StrCat(text, "; gathered ", sum.quads, " quads and ", sum.bytes, " bytes in ", sum.rounds,
                " rounds");
}

}  // namespace quadraft::sparql::w3c
