#include "sim/explore/scenario.h"

#include "sim/applications/scenarios.h"
#include "sim/everything/scenarios.h"
#include "sim/protection/scenarios.h"

namespace quadraft::sim {
namespace {

std::vector<ScenarioRow> AllScenarios() {
  std::vector<ScenarioRow> table{
      {"log", "Raft, replica host and write-ahead log under a list in memory: quick", 5, 30,
       LogSettings, MakeLogScenario},
      {"register", "whole nodes; quad registers and sets over HTTP and SPARQL", 4, 12,
       RegisterSettings, MakeRegisterScenario},
      {"sparql", "whole nodes; random queries and updates, each judged by an independent evaluator",
       3, 8, SparqlSettings, MakeSparqlScenario},
      {"bank", "whole nodes; transfers between accounts in several graphs: the sum stays", 4, 12,
       BankSettings, MakeBankScenario},
      {"set", "whole nodes; unique triples: none lost, none twice, every index counts the same", 4,
       12, SetSettings, MakeSetScenario},
      {"graphs", "whole nodes; CLEAR, DROP, COPY, MOVE and ADD against inserts, linearizable", 4,
       12, GraphsSettings, MakeGraphsScenario},
      {"append",
       "whole nodes; transactions that append to lists and read them, strictly serializable", 4, 12,
       AppendSettings, MakeAppendScenario},
      {"heavy", "whole nodes with little memory, and queries that want far more", 3, 6, HeavySettings, MakeHeavyScenario},
      {"rights", "whole nodes with logins; users write and read while an admin gives them rights and takes them back", 3, 8,
       RightsSettings, MakeRightsScenario},
      {"mixed", "whole nodes; two or three of these at once, drawn", 3, 8, MixedSettings,
       MakeMixedScenario},
      {"passing", "as mixed, and updates of some quads are large: they take many turns, and small ones pass them", 3, 8, PassingSettings,
       MakeMixedScenario},
      {"extremes", "as mixed, mostly with many shards, one leader for all, high log indexes, full disks and nodes that join", 2, 4,
       ExtremesSettings, MakeMixedScenario},
      {"restore", "whole nodes; counters in sessions and transfers, through a restore or a recovery under load", 1, 3,
       RestoreSettings, MakeRestoreScenario},
      {"bulk", "as set, and then an update of megabytes over slow links: it commits without an election", 1, 2, BulkSettings,
       MakeSetScenario},
      {"elastic", "as mixed, on an elastic cluster whose shards move, split and merge; some runs begin with a classic cluster and grow it", 3, 6,
       ElasticSettings, MakeElasticScenario},
      {"upkeep", "as set, on an elastic cluster; then a rolling restart stops no shard, and the verdicts on a lost one are true", 1, 3,
       UpkeepSettings, MakeUpkeepScenario},
      {"elastic-rights", "as rights, on such a cluster", 3, 6, ElasticRightsSettings, MakeRightsScenario},
      {"backups", "as elastic, or with classic shards, while increments are taken; restores at drawn moments equal the history", 3, 6,
       BackupsSettings, MakeBackupsScenario},
  };
  for (const auto& more : {PastScenarios(), InteractiveScenarios(), FeedScenarios(), SagaScenarios(), EraseScenarios(), ProofsScenarios(),
                           BatchScenarios(), ShapesScenarios(), DatasetsScenarios(), EverythingScenarios()})
    table.insert(table.end(), more.begin(), more.end());
  return table;
}

}  // namespace

const std::vector<ScenarioRow>& ScenarioTable() {
  static const auto& table = *new std::vector<ScenarioRow>(AllScenarios());
  return table;
}

const ScenarioRow* FindScenario(std::string_view name) {
  for (const ScenarioRow& row : ScenarioTable()) {
    if (row.name == name) return &row;
  }
  return nullptr;
}

}  // namespace quadraft::sim
