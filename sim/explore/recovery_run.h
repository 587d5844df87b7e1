// The scenario `recovery` (docs/testing/simulator.md). An elastic cluster loses the majority of a
// shard while clients write to several shards at once, and an operator recovers it. Acknowledged
// updates may be lost then, so the checkers of the other scenarios do not apply, and the run has no
// tape.
//
// The seed draws the number of copies, how far the survivors lag, a move or a cut under way,
// a crash during the recovery, and whether the lost nodes return. These must hold at the end:
//
// 1. An update that is there in part was named as torn, unless the report calls itself incomplete.
// 2. An acknowledged update below the report's bound is whole.
// 3. A returning node answers no query from its old replica.
// 4. No transaction stays prepared, no move or cut stays, and the copies are restored.
#ifndef QUADRAFT_SIM_EXPLORE_RECOVERY_RUN_H_
#define QUADRAFT_SIM_EXPLORE_RECOVERY_RUN_H_

#include "sim/explore/run.h"

namespace quadraft::sim {

// Uses only the seed, the planted bugs and the logging of `options`.
RunReport RunRecoveryScenario(const RunOptions& options);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_RECOVERY_RUN_H_
