// The scenario `links` (docs/testing/simulator.md). Five nodes suffer a failure that never heals,
// while a client writes to every shard through every node. The run has no tape. The seed draws one
// of:
//
// - Up to three links break, each in one direction or in both. The cluster may be a classic one.
// - The link between the oracle and a shard's leader breaks, and the nodes take no detours.
// - Two nodes crash, so that a shard loses its majority. A link between the others may break too.
//
// These must hold afterwards:
//
// 1. In every five seconds, each shard with a majority takes a write through each running node.
//    Without detours, the two nodes at the broken link are excepted.
// 2. The cluster calls exactly those shards lost that are, and refuses to recover the others.
// 3. An update that needs a lost shard is refused and names it. One that does not need it succeeds.
//    Neither leaves a lock.
// 4. A move ends, although its target cannot reach the shard's leader directly.
// 5. Every node reads every acknowledged write.
#ifndef QUADRAFT_SIM_EXPLORE_LINKS_RUN_H_
#define QUADRAFT_SIM_EXPLORE_LINKS_RUN_H_

#include "sim/explore/run.h"

namespace quadraft::sim {

// Uses only the seed, the planted bugs and the logging of `options`.
RunReport RunLinksScenario(const RunOptions& options);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_LINKS_RUN_H_
