#include "sim/everything/scenarios.h"

#include <algorithm>
#include <memory>
#include <set>

#include "node/cluster/departures.h"
#include "sim/applications/scenarios.h"
#include "sim/everything/workload.h"
#include "sim/explore/cluster_scenario.h"
#include "sim/workloads/rights_workload.h"

namespace quadraft::sim {
namespace everything {
namespace {

constexpr Duration kUpgradeStep = milliseconds(400), kUpgradeDowntime = milliseconds(50);
constexpr Duration kAbandonedWorkMax = seconds(60);

class EverythingScenario : public ClusterScenario {
 public:
  EverythingScenario(const ScenarioContext& context, std::string_view clients_setting)
      : ClusterScenario(context, (*context.settings)["with.logins"] != 0 ? kFirstAdminToken : "") {
    WorkloadOptions options;
    for (size_t i = 0; i < kEncryption; ++i)
      options.features[i] = settings()[RowOf(i).setting] != 0;
    // The last release has these features only in `ds`.
    if (options.features[kDatasets] && !options.features[kUpgrade]) {
      for (const auto& [feature, setting] : kHomeSettings)
        options.away[feature] = options.features[feature] && settings()[setting] != 0;
    }
    cluster().AdjustNodes([this, features = options.features](node::NodeOptions* node) {
      const bool audits = features[kAudit];
      if (features[kUpgrade]) node->formats_before_upgrade = kLastReleasedVersion;
      if (older_.contains(node->id)) node->replica.wire_version = kLastReleasedVersion;
      // A store in the older layout refuses a compaction.
      if (features[kPurge]) node->state.dictionary.dense_if_empty = node->conversion.enabled = true;
      node->batches = {};
      if (audits) node->audit.of = node::AuditTrailOptions::Of::kChanges;
      node->audit.log.must = audits;
    });
    auto metadata = std::make_unique<MetadataLog>([this](NodeId id) { return RaftOf(id); });
    options.metadata = metadata.get();
    checkers().Add(std::move(metadata));
    if (options.features[kBackups]) TakeIncrements(seconds(2));
    options.increments = increments();
    options.cluster = &cluster();
    options.clients.clients = static_cast<int>(settings()[clients_setting]);
    options.clients.think_max = milliseconds(settings()["everything.think-ms"]);
    Add<Workload>(options);
    if (!options.features[kUpgrade]) return;
    older_.insert(cluster().ids().begin(), cluster().ids().end());
    world().After(milliseconds(settings()["everything.upgrade-ms"]), [this] { UpgradeNextNode(); });
  }

  // No older program can run in a cluster with these features.
  void Configure(NodeId node, const ServerConfig& server) override {
    ServerConfig current = server;
    current.older_version = false;
    ClusterScenario::Configure(node, current);
  }

  // A compaction needs every member.
  size_t broken_max() const override {
    return settings()["with.purge"] != 0 ? 0 : ClusterScenario::broken_max();
  }

  // The remote reads of a node that has crashed or left delay a compaction until they expire.
  Duration final_reads_allowance() const override {
    return settings()["with.purge"] != 0 ? kAbandonedWorkMax : Duration(0);
  }

  Status FinishOperatorWork(RunClock& clock) override {
    QR_RETURN_IF_ERROR(
        clock.Await(kProgressBound, "the upgrade does not end", [this] { return older_.empty(); }));
    return ClusterScenario::FinishOperatorWork(clock);
  }

  bool ChangeMembers(NodeId leader, Random& random, MemberStep step) override {
    for (const NodeId id : cluster().ids()) ProposeDeparture(leader, id);
    return ClusterScenario::ChangeMembers(leader, random, step);
  }

  bool Replace(NodeId leader, NodeId lost, NodeId spare) override {
    if (!cluster().elastic()) ProposeDeparture(leader, lost);
    return ClusterScenario::Replace(leader, lost, spare);
  }

 private:
  // The nemesis changes the members directly in Raft, so this takes the first step of /members.
  void ProposeDeparture(NodeId leader, NodeId member) {
    node::Node* const node = cluster().node(leader);
    if (node == nullptr) return;
    node::ProposeDeparture(node->shards().system(), member,
                           cluster().process(leader).env()->clock().WallNow());
  }

  void UpgradeNextNode() {
    const NodeId id = older_.extract(older_.begin()).value();
    if (Process& process = cluster().process(id); process.running()) {
      process.Crash(CrashKind::kKill);
      cluster().Restart(id, kUpgradeDowntime);
    }
    if (!older_.empty()) world().After(kUpgradeStep, [this] { UpgradeNextNode(); });
  }

  // These nodes are held back to the protocol of the last release.
  std::set<NodeId> older_;
};

SettingTable MakeSettings() {
  SettingTable rows = WithClusterSettings({
      {"everything.clients", "clients", 1, 100, 4, [](Random& r) { return r.Between(4, 7); }},
      {"everything.think-ms", "between two operations of a client, at most", 1, 10'000, 100,
       [](Random& r) { return r.Between(40, 160); }},
      {"everything.upgrade-ms", "the rolling upgrade begins at this time", 0, 20'000, 2000,
       [](Random& r) { return r.Between(1500, 4000); }},
  });
  for (SettingRow& row : rows) {
    if (row.name == "replicas") row.draw = [](Random& r) { return int64_t{r.OneIn(3) ? 0 : 3}; };
    if (row.name == "nodes") row.draw = [](Random& r) { return r.Between(3, 5); };
    if (row.name == "shards") row.draw = [](Random& r) { return r.OneIn(2) ? 1 : r.Between(2, 4); };
    if (row.name == "elastic.cuts") row.draw = [](Random& r) { return int64_t{r.OneIn(2)}; };
    if (row.name == "elastic.repartitions")
      row.draw = [](Random& r) { return int64_t{r.OneIn(4)}; };
    if (row.name == "compaction") row.draw = DrawCompaction;
    // The workload has its own sessions, and the model follows one cluster from its first entry on.
    if (row.name == "session.of-ten" || row.name == "new-cluster" ||
        row.name == "log.first-index") {
      row.max = 0;
      row.draw = nullptr;
    }
  }
  for (size_t i = 0; i < kEncryption; ++i)
    rows.push_back(
        {RowOf(i).setting, RowOf(i).what, 0, 1, 0, [](Random& r) { return int64_t{!r.OneIn(3)}; }});
  // Most runs must have nodes that stay broken, and features in further datasets from the start.
  for (const Feature rare : {kPurge, kUpgrade}) {
    std::ranges::find(rows, RowOf(rare).setting, &SettingRow::name)->draw = [](Random& r) {
      return int64_t{r.OneIn(3)};
    };
  }
  for (const auto& [feature, setting] : kHomeSettings) {
    rows.push_back({setting, "1: with datasets and without an upgrade, it works in the dataset a",
                    0, 1, 0, [](Random& r) { return int64_t{!r.OneIn(3)}; }});
  }
  return rows;
}

const SettingTable& AllSettings() {
  static const auto& table = *new SettingTable(MakeSettings());
  return table;
}

std::unique_ptr<Scenario> Make(const ScenarioContext& context) {
  return std::make_unique<EverythingScenario>(context, "everything.clients");
}

const SettingTable& DatasetsSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(MakeSettings());
    for (SettingRow& row : *rows) {
      if (row.name == "everything.clients") row.name = "datasets.clients";
      if (row.name == RowOf(kDatasets).setting) row.plain = 1;
      if (row.name.starts_with("with.")) row.draw = nullptr;
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeDatasets(const ScenarioContext& context) {
  return std::make_unique<EverythingScenario>(context, "datasets.clients");
}

}  // namespace
}  // namespace everything

std::vector<ScenarioRow> DatasetsScenarios() {
  return {{"datasets", "as everything, with only the datasets, which clients fill, empty and drop",
           3, 8, everything::DatasetsSettings, everything::MakeDatasets}};
}

std::vector<ScenarioRow> EverythingScenarios() {
  return {{"everything",
           "whole nodes with their default batching; a drawn subset of the features works on the "
           "same data, and one model judges it",
           5, 9, everything::AllSettings, everything::Make}};
}

}  // namespace quadraft::sim
