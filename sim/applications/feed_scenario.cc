// The scenario `feed`: FeedWorkload on a classic or an elastic cluster. Some runs have erasures,
// and either logins or a restore or a recovery under load.
#include <memory>
#include <utility>

#include "sim/applications/feed_workload.h"
#include "sim/applications/scenarios.h"
#include "sim/explore/cluster_scenario.h"
#include "sim/workloads/rights_workload.h"

namespace quadraft::sim {
namespace {

// The operator who takes a backup has no login.
bool FeedRunHasLogins(const Settings& settings) {
  return settings["feed.logins"] != 0 && settings["new-cluster"] == 0;
}

class FeedScenario : public ClusterScenario {
 public:
  explicit FeedScenario(const ScenarioContext& context)
      : ClusterScenario(context, FeedRunHasLogins(*context.settings) ? kFirstAdminToken : "") {
    FeedOptions options;
    options.writers = static_cast<int>(settings()["feed.writers"]);
    options.subjects = static_cast<int>(settings()["feed.subjects"]);
    options.logins = FeedRunHasLogins(settings());
    options.clients.clients = options.writers + 1 + static_cast<int>(settings()["feed.mirrors"]);
    options.clients.think_max = milliseconds(settings()["feed.think-ms"]);
    Add<FeedWorkload>(options);
    LoseClusterUnderLoad(milliseconds(settings()["new-cluster.load-ms"]));
    // The cluster then gets its id when its formats are finalized, as a real one does.
    cluster().AdjustNodes([](node::NodeOptions* node) {
      node->formats_before_upgrade = node::kFormatsWithApplications - 1;
    });
  }

  // No older program can run in a cluster that has a feed.
  void Configure(NodeId node, const ServerConfig& server) override {
    ServerConfig current = server;
    current.older_version = false;
    ClusterScenario::Configure(node, current);
  }
};

const SettingTable& FeedSettings() {
  static const auto& table = *[] {
    auto* const rows = new SettingTable(WithClusterSettings({
        {"feed.writers", "clients that write", 1, 100, 2,
         [](Random& r) { return r.Between(1, 4); }},
        {"feed.mirrors", "clients that keep a mirror", 1, 100, 3,
         [](Random& r) { return r.Between(1, 4); }},
        {"feed.subjects", "subjects of the quads", 2, 1000, 12,
         [](Random& r) { return r.Between(3, 20); }},
        {"feed.think-ms", "between two operations of a client, at most", 1, 10'000, 60,
         [](Random& r) { return r.Between(10, 120); }},
        {"feed.logins", "1: an admin changes the consumers' rights, unless there is a new cluster",
         0, 1, 0, [](Random& r) { return int64_t{r.OneIn(3)}; }},
        {"new-cluster.load-ms", "how long clients work before the backup or the loss", 0, 10'000, 0,
         [](Random& r) { return r.OneIn(4) ? 0 : r.Between(50, 400); }},
    }));
    for (SettingRow& row : *rows) {
      if (row.name == "replicas") row.draw = [](Random& r) { return int64_t{r.OneIn(2) ? 0 : 3}; };
      if (row.name == "nodes") row.draw = [](Random& r) { return r.Between(4, 6); };
      if (row.name == "shards")
        row.draw = [](Random& r) { return r.OneIn(4) ? 1 : r.Between(2, 7); };
      if (row.name == "elastic.cuts") row.draw = [](Random& r) { return int64_t{r.OneIn(2)}; };
      if (row.name == "compaction") row.draw = DrawCompaction;
      if (row.name == "new-cluster")
        row.draw = [](Random& r) { return r.OneIn(5) ? r.Between(1, 2) : 0; };
    }
    return rows;
  }();
  return table;
}

std::unique_ptr<Scenario> MakeFeedScenario(const ScenarioContext& context) {
  return std::make_unique<FeedScenario>(context);
}

}  // namespace

std::vector<ScenarioRow> FeedScenarios() {
  return {
      {"feed",
       "whole nodes; mirrors of the change feed equal the dataset at every cursor, through cuts, "
       "changing rights, erasures and restores",
       3, 6, FeedSettings, MakeFeedScenario}};
}

}  // namespace quadraft::sim
