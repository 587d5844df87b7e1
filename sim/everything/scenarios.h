// The rows of this folder for the table of scenarios.
#ifndef QUADRAFT_SIM_EVERYTHING_SCENARIOS_H_
#define QUADRAFT_SIM_EVERYTHING_SCENARIOS_H_

#include <vector>

#include "sim/explore/scenario.h"

namespace quadraft::sim {

std::vector<ScenarioRow> EverythingScenarios();

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EVERYTHING_SCENARIOS_H_
