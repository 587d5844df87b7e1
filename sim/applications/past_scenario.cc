#include "sim/applications/scenarios.h"

namespace quadraft::sim {

std::vector<ScenarioRow> PastScenarios() { return {}; }

}  // namespace quadraft::sim
