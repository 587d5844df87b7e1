// The changes of the directory by which a cluster gets another partitioner
// (docs/adr/0050-repartitioning.md).
//
//   QR_RETURN_IF_ERROR(BeginRepartition(voters_of_each_target, now, &directory));
//
// The caller logs the changed directory, and node/placement/repartitioner.h does the rest. All
// functions are pure, and one that fails changes nothing.
#ifndef QUADRAFT_CORE_PLACEMENT_REPARTITIONS_H_
#define QUADRAFT_CORE_PLACEMENT_REPARTITIONS_H_

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/placement/directory.h"

namespace quadraft::placement {

// The directory keeps this much of the reason for a cancellation.
inline constexpr size_t kRepartitionErrorBytesMax = 1000;

// Adds one target with an even range of buckets for each element of `voters`, which is not empty.
// Returns FailedPrecondition while a cut or another such change is under way.
Status BeginRepartition(const std::vector<std::vector<NodeId>>& voters, int64_t unix_s,
                        Directory* directory);

// Rules out the decision. `error` is empty for an operator. Returns NotFound if no change is under
// way.
Status CancelRepartition(std::string_view error, Directory* directory);

// ---- The steps that the leader of the system group logs. Each returns Aborted if the change `id`
// is no longer in the state that the step needs.

Status SetRepartitionBase(uint64_t id, Timestamp base, Directory* directory);
// These three are as their counterparts in cuts.h.
Status BeginRepartitionAttempt(uint64_t id, Directory* directory);
Status AbandonRepartitionAttempt(uint64_t id, uint64_t attempt, Directory* directory);
Status EndRepartitionAttempt(uint64_t id, uint64_t attempt, Directory* directory);
// Removes a cancelled change that has no attempt under way, together with its targets.
Status DropRepartition(uint64_t id, int64_t unix_s, Directory* directory);

// What the driver has learned while the sources were frozen.
struct Seals {
  uint64_t attempt = 0;
  // The oracle has allocated this timestamp after the freeze.
  Timestamp at;
  // Each target had applied the seals of all sources at its index in this list.
  std::vector<LogIndex> filled_at;
};
// Replaces all shards by the targets.
Status DecideRepartition(uint64_t id, const Seals& seals, int64_t unix_s, Directory* directory);

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_REPARTITIONS_H_
