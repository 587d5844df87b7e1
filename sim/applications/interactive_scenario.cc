#include "sim/applications/scenarios.h"

namespace quadraft::sim {

std::vector<ScenarioRow> InteractiveScenarios() { return {}; }

}  // namespace quadraft::sim
