// The scenario `sites` (docs/testing/simulator.md). One elastic cluster and three lone nodes write
// to mergeable graphs and merge them, under the load and the faults of site_load.h. Meanwhile an
// operator restores, clones, sets back, recovers and rejoins sites. At the end all sites meet, and
// the convergence checker judges every transaction of the run. Such a run has no tape.
#ifndef QUADRAFT_SIM_SITES_SITES_RUN_H_
#define QUADRAFT_SIM_SITES_SITES_RUN_H_

#include <string_view>

#include "sim/explore/run.h"

namespace quadraft::sim {

inline constexpr std::string_view kSitesScenario = "sites";

// Uses only the seed, the planted bugs and the logging of `options`.
RunReport RunSitesScenario(const RunOptions& options);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_SITES_SITES_RUN_H_
