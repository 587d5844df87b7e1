#include "sim/applications/scenarios.h"

namespace quadraft::sim {

std::vector<ScenarioRow> FeedScenarios() { return {}; }

}  // namespace quadraft::sim
