// Runs the trials of sim/operations on a range of seeds, prints what went wrong and the totals, and
// returns true if the goals are met.
#ifndef QUADRAFT_TOOLS_SIM_SCORES_H_
#define QUADRAFT_TOOLS_SIM_SCORES_H_

#include <cstdint>

namespace quadraft::sim {

// The doctor must name at least 80 % of the faults first, and find something in at most 2 % of the
// healthy runs.
bool ScoreDoctor(uint64_t first_seed, uint64_t seeds);
// The median error must be at most 25 %, and at most 2 % of the disks that do not grow may get a
// forecast within kForecastAlarmSeconds.
bool ScoreForecasts(uint64_t first_seed, uint64_t seeds);

}  // namespace quadraft::sim

#endif  // QUADRAFT_TOOLS_SIM_SCORES_H_
