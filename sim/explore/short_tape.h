// A tape for a search (tools/sim/explorer.h): over soon, cheap for what happens in it, and full of
// turns. Few nodes, quick elections, small files, logs that are compacted all the time, an
// operation now and then; from the first leader on one fault after the other, of some of the kinds
// only, and half of them not at a drawn time but when a node has just done something (moment.h).
//
//   Tape tape = DrawShortTape(FindScenario("log"), {"commit-old-term"}, kinds, random);
#ifndef QUADRAFT_SIM_EXPLORE_SHORT_TAPE_H_
#define QUADRAFT_SIM_EXPLORE_SHORT_TAPE_H_

#include <string>
#include <vector>

#include "core/env/random.h"
#include "sim/explore/tape.h"

namespace quadraft::sim {

// The kinds of faults with these names, in the order of their table; all of them if there is no name.
std::vector<const FaultRow*> KindsNamed(const std::vector<std::string>& names);

// `kinds`: those that it may use, at least one. Everything is drawn from `random`, the seed too.
Tape DrawShortTape(const ScenarioRow* scenario, const std::vector<std::string>& mutants,
                   const std::vector<const FaultRow*>& kinds, Random& random);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_SHORT_TAPE_H_
