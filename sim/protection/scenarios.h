// The scenarios of the features for privacy. They are rows of ScenarioTable.
#ifndef QUADRAFT_SIM_PROTECTION_SCENARIOS_H_
#define QUADRAFT_SIM_PROTECTION_SCENARIOS_H_

#include <vector>

#include "sim/explore/scenario.h"

namespace quadraft::sim {

std::vector<ScenarioRow> EraseScenarios();
std::vector<ScenarioRow> ProofsScenarios();

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_PROTECTION_SCENARIOS_H_
