#include "sim/explore/elastic_trials.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "sim/checkers/elastic_checker.h"
#include "sim/explore/cluster_scenario.h"
#include "sim/explore/elastic_operator.h"
#include "sim/explore/operator_client.h"

namespace quadraft::sim {
namespace {

constexpr uint32_t kTrialReplicas = 3, kTrialShardsMin = 12;
constexpr Duration kTrialSlice = milliseconds(2), kTrialTimeout = seconds(5);
constexpr Duration kTrialReportInterval = milliseconds(500);
// The placer has had several rounds in this time, so a cluster that has begun no move is at rest.
constexpr Duration kStillFor = 4 * kTrialReportInterval, kPlacedBound = seconds(120);
// The nodes that are left of a cluster serve again within this time.
constexpr Duration kFailoverBound = seconds(5);
// An update has so many subjects for each shard, if it is to touch them all.
constexpr int kSubjectsPerShard = 8;

ClusterOptions TrialOptions(int founders, int joiners, uint32_t shards, uint64_t zones) {
  ClusterOptions options{.nodes = founders, .shards = shards};
  options.replica = Settings(&ServerSettings()).ReplicaOptions();
  options.elastic = {
      .replicas = kTrialReplicas, .zones = zones, .report_interval = kTrialReportInterval};
  options.spares = joiners;
  return options;
}

// A cluster with its operator and one client, who numbers the subjects that it writes.
class Trial : public RunClock {
 public:
  Trial(uint64_t seed, const ClusterOptions& options)
      : world_(seed),
        cluster_(&world_, options),
        operator_(&world_, &cluster_, {.joins_max = static_cast<size_t>(options.spares)}),
        client_(&world_) {
    cluster_.StartAll();
    operator_.Start();
  }

  World& world() { return world_; }
  Cluster& cluster() { return cluster_; }
  ElasticOperator& elastic_operator() { return operator_; }
  int subjects() const { return subjects_; }

  Status RunFor(Duration duration) override {
    world_.RunFor(duration);
    return cluster_.violation();
  }

  Status Await(Duration bound, std::string_view what,
               absl::AnyInvocable<bool()> condition) override {
    const Duration end = world_.now() + bound;
    while (!condition()) {
      if (world_.now() >= end) return Internal("progress: ", what);
      QR_RETURN_IF_ERROR(RunFor(kTrialSlice));
    }
    return OkStatus();
  }

  // Waits until all nodes have their replicas and the placer begins no further move.
  Status AwaitRest() {
    QR_RETURN_IF_ERROR(operator_.Finish(*this));
    const Duration end = world_.now() + kPlacedBound;
    Status placed;
    while (world_.now() < end) {
      const uint64_t next_move = operator_.directory().next_move;
      QR_RETURN_IF_ERROR(RunFor(kStillFor));
      placed = cluster_.CheckPlaced(cluster_.ids());
      if (placed.ok() && operator_.directory().next_move == next_move) return OkStatus();
    }
    return Internal("moves finish: ", placed.ok() ? "new ones keep beginning" : Message(placed));
  }

  // Writes the next `count` subjects in one update, and repeats that for up to `patience`.
  Status Write(NodeId node, int count, Duration patience = Duration(0)) {
    std::string text = "INSERT DATA { ";
    for (int i = subjects_; i < subjects_ + count; ++i)
      StrAppend(&text, "<urn:s:", i, "> <urn:n> ", i, " . ");
    const Duration end = world_.now() + patience;
    do {
      QR_RETURN_IF_ERROR(Send(node, "application/sparql-update", text + "}"));
    } while (!client_.succeeded() && world_.now() < end);
    if (!client_.succeeded())
      return Internal("node ", node, " refuses a write: ", client_.answer());
    subjects_ += count;
    return OkStatus();
  }

  Status ReadOne(NodeId node, int subject) {
    return Expect(node, StrCat("SELECT ?n { <urn:s:", subject, "> <urn:n> ?n }"), StrCat(subject));
  }

  Status ReadAll(NodeId node) {
    return Expect(node, "SELECT (COUNT(*) AS ?c) (SUM(?n) AS ?sum) { ?s <urn:n> ?n }",
                  StrCat(subjects_, ",", subjects_ * (subjects_ - 1) / 2));
  }

 private:
  Status Send(NodeId node, std::string type, std::string body) {
    http::Request request{.method = "POST", .path = "/sparql", .body = std::move(body)};
    request.headers = {{"content-type", std::move(type)}, {"accept", "text/csv, */*;q=0.1"}};
    return client_.Send(*this, cluster_.address(node), std::move(request), kTrialTimeout);
  }

  Status Expect(NodeId node, const std::string& query, const std::string& row) {
    QR_RETURN_IF_ERROR(Send(node, "application/sparql-query", query));
    if (client_.succeeded() && CsvRows(client_.answer()) == std::vector{row}) return OkStatus();
    return Internal("answers: node ", node, " answers ", query, " with ", client_.answer(),
                    " in place of ", row);
  }

  World world_;
  Cluster cluster_;
  ElasticOperator operator_;
  OperatorClient client_;
  int subjects_ = 0;
};

// Returns the fewest and the most replicas that any node has.
std::pair<size_t, size_t> SharesIn(const placement::Directory& directory) {
  std::vector<size_t> shares;
  for (const auto& entry : directory.nodes) {
    const auto holds = [&entry](const placement::ShardRow& row) {
      return row.HasVoter(entry.first);
    };
    shares.push_back(static_cast<size_t>(std::ranges::count_if(directory.shards, holds)));
  }
  return {std::ranges::min(shares), std::ranges::max(shares)};
}

// Each node writes, the next one reads that write, and at the end each node reads everything.
Status ServeFromAll(Trial& trial) {
  const std::vector<NodeId>& nodes = trial.cluster().ids();
  for (size_t i = 0; i < nodes.size(); ++i) {
    QR_RETURN_IF_ERROR(trial.Write(nodes[i], 2));
    QR_RETURN_IF_ERROR(trial.ReadOne(nodes[(i + 1) % nodes.size()], trial.subjects() - 1));
  }
  for (const NodeId node : nodes) QR_RETURN_IF_ERROR(trial.ReadAll(node));
  return OkStatus();
}

}  // namespace

StatusOr<std::string> RunScaleTrial(uint64_t seed, int nodes) {
  const int founders = std::max<int>(kTrialReplicas, std::min<int>(nodes / 5, raft::kVotersMax));
  const uint32_t shards = std::max(kTrialShardsMin, static_cast<uint32_t>(nodes));
  Trial trial(seed, TrialOptions(founders, nodes - founders, shards, /*zones=*/0));
  ElasticOperator& elastic_operator = trial.elastic_operator();
  QR_RETURN_IF_ERROR(trial.AwaitRest());
  QR_RETURN_IF_ERROR(trial.Write(NodeId{1}, kSubjectsPerShard * static_cast<int>(shards)));

  while (elastic_operator.Join() != NodeId{}) continue;
  QR_RETURN_IF_ERROR(trial.AwaitRest());
  const Duration placed_at = trial.world().now();
  const placement::Directory placed = elastic_operator.directory();
  const auto [least, most] = SharesIn(placed);
  if (std::ssize(placed.nodes) != nodes || least == 0 || most > least + 2)
    return Internal("balance: ", placed.nodes.size(), " nodes hold ", least, " to ", most,
                    " shards");

  QR_RETURN_IF_ERROR(ServeFromAll(trial));
  QR_RETURN_IF_ERROR(trial.RunFor(kStillFor));
  if (elastic_operator.directory() != placed)
    return Internal("balance: the directory has changed after the cluster came to rest");
  QR_RETURN_IF_ERROR(ElasticChecker(&trial.cluster(), nullptr).AtEnd());
  return StrCat("nodes=", nodes, " founders=", founders, " shards=", shards,
                " moves=", placed.next_move - 1, " replicas_per_node=", least, "..", most,
                " at_rest_after_s=", placed_at / seconds(1), " quads=", trial.subjects(),
                " events=", trial.world().events());
}

StatusOr<std::string> RunZoneLossTrial(uint64_t seed) {
  constexpr int kNodes = 6, kZones = 3;
  Trial trial(seed, TrialOptions(kNodes, /*joiners=*/0, kTrialShardsMin, kZones));
  Cluster& cluster = trial.cluster();
  Duration longest{0};
  for (uint64_t zone = 1; zone <= kZones; ++zone) {
    QR_RETURN_IF_ERROR(trial.AwaitRest());
    std::vector<NodeId> left;
    for (const NodeId node : cluster.ids()) {
      if (cluster.LocalityOf(node).zone == cluster.LocalityOf(NodeId{zone}).zone) {
        cluster.process(node).Crash(CrashKind::kPower);
      } else {
        left.push_back(node);
      }
    }
    const Duration lost_at = trial.world().now();
    constexpr int kSubjects = kSubjectsPerShard * kTrialShardsMin;
    QR_RETURN_IF_ERROR(trial.Write(left.front(), kSubjects, kFailoverBound));
    longest = std::max(longest, trial.world().now() - lost_at);
    for (const NodeId node : left) {
      QR_RETURN_IF_ERROR(trial.Write(node, kSubjects));
      QR_RETURN_IF_ERROR(trial.ReadAll(node));
    }
  }
  QR_RETURN_IF_ERROR(trial.AwaitRest());
  QR_RETURN_IF_ERROR(ServeFromAll(trial));
  return StrCat("nodes=", kNodes, " zones=", kZones, " shards=", kTrialShardsMin,
                " moves=", trial.elastic_operator().directory().next_move - 1,
                " longest_failover_ms=", longest / milliseconds(1), " quads=", trial.subjects(),
                " events=", trial.world().events());
}

}  // namespace quadraft::sim
