// Restores a moment of a run into a new elastic cluster, as `quadraft backup restore --into` does,
// and holds that cluster against the model:
//
// 1. Each dataset has its quads of that moment, without those of the later erasures.
// 2. Its shapes are enforced.
// 3. Sagas are paused, a ledger has a new origin, and a cursor of the old cluster is refused.
//
// The new cluster runs in a world of its own, without faults.
#ifndef QUADRAFT_SIM_EVERYTHING_RESTORE_H_
#define QUADRAFT_SIM_EVERYTHING_RESTORE_H_

#include <string>

#include "sim/checkers/increment_checker.h"
#include "sim/everything/judge.h"

namespace quadraft::sim::everything {

// What the admin has kept from the old cluster. Either may be empty.
struct Keepsakes {
  std::string cursor, ledger_origin;
};

Status CheckRestoreIntoCluster(const IncrementChecker::Moment& moment, const Judge& judge,
                               const MetadataLog& metadata, const Keepsakes& kept);

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_RESTORE_H_
