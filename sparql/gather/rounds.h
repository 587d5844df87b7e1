// Fetches what a run or a search has missed, and the levels of closures that lie behind it.
#ifndef QUADRAFT_SPARQL_GATHER_ROUNDS_H_
#define QUADRAFT_SPARQL_GATHER_ROUNDS_H_

#include <memory>

#include "core/base/task.h"
#include "sparql/gather/frontier.h"
#include "sparql/gather/gatherer.h"

namespace quadraft::sparql {

// Returns the gatherer's data, for work that may outlive the gatherer.
inline std::shared_ptr<GatheredData> SharedDataOf(Gatherer& gatherer) {
  return {gatherer.budget(), &gatherer.data()};
}

// Takes rounds until no miss is noted. `frontier` notes those of further levels, and may be null.
// Call it on the event loop, while no scan is open.
Task<Status> FetchInRounds(Gatherer& gatherer, std::shared_ptr<Frontier> frontier);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_ROUNDS_H_
