// The scenarios of the features for applications. They are rows of ScenarioTable.
#ifndef QUADRAFT_SIM_APPLICATIONS_SCENARIOS_H_
#define QUADRAFT_SIM_APPLICATIONS_SCENARIOS_H_

#include <vector>

#include "sim/explore/scenario.h"

namespace quadraft::sim {

std::vector<ScenarioRow> PastScenarios();
std::vector<ScenarioRow> InteractiveScenarios();
std::vector<ScenarioRow> FeedScenarios();
std::vector<ScenarioRow> SagaScenarios();
std::vector<ScenarioRow> BatchScenarios();
std::vector<ScenarioRow> ShapesScenarios();
// This is a subset of `everything`, whose folder defines it.
std::vector<ScenarioRow> DatasetsScenarios();

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_SCENARIOS_H_
