// The scenario `slips` (docs/testing/simulator.md). An operator makes ordinary mistakes, one after
// the other, with a cluster of a drawn kind. The nodes are started with flags and folders that the
// other scenarios never give them, so the run has no tape.
//
// | slip | what must hold |
// | --- | --- |
// | A node of another cluster is added. | It is refused or ignored, and keeps its own data. |
// | A node is restarted with other `--peers`. | It goes by its folder, and serves again. |
// | A node is started on an older copy of its folder. | It stops, also at the next start. |
// | Logins are turned on while a node is down. | That node answers nothing without a login. |
//
// After each slip, every node has exactly the acknowledged updates.
#ifndef QUADRAFT_SIM_EXPLORE_SLIPS_RUN_H_
#define QUADRAFT_SIM_EXPLORE_SLIPS_RUN_H_

#include "sim/explore/run.h"

namespace quadraft::sim {

// Uses only the seed, the planted bugs and the logging of `options`.
RunReport RunSlipsScenario(const RunOptions& options);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_SLIPS_RUN_H_
