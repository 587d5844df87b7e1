// Fixed trials of an elastic cluster, without random faults (docs/testing/simulator.md). Each
// returns one line with what it has measured, or the first thing that was wrong.
#ifndef QUADRAFT_SIM_EXPLORE_ELASTIC_TRIALS_H_
#define QUADRAFT_SIM_EXPLORE_ELASTIC_TRIALS_H_

#include <cstdint>
#include <string>

#include "core/base/status.h"

namespace quadraft::sim {

inline constexpr int kScaleNodesMin = 4, kScaleNodesMax = 200;

// A fifth of `nodes`, and at least three, found a cluster with data, and the others join it. All
// nodes must then hold shards, within two of each other, and answer writes and reads correctly.
// Afterwards nothing may move.
StatusOr<std::string> RunScaleTrial(uint64_t seed, int nodes);

// Six nodes in three zones lose each zone in turn. The other four must go on answering writes and
// reads of all shards, before any replica is rebuilt.
StatusOr<std::string> RunZoneLossTrial(uint64_t seed);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_ELASTIC_TRIALS_H_
