#include "sim/applications/scenarios.h"

namespace quadraft::sim {

std::vector<ScenarioRow> SagaScenarios() { return {}; }

}  // namespace quadraft::sim
