// What the classes of sagas and triggers share.
#ifndef QUADRAFT_NODE_SAGA_CONTEXT_H_
#define QUADRAFT_NODE_SAGA_CONTEXT_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/auth/principal.h"
#include "node/feature/context.h"

namespace quadraft::node::saga {

// How long a read, or a commit without a step's update, may take.
inline constexpr Duration kRequestTimeout = kFeatureStepTimeout;
inline constexpr Duration kBackoffMin = milliseconds(100);
inline constexpr Duration kBackoffMax = seconds(60);

using Context = FeatureContext;

// The pointer is null in `ds` if no login was required.
using User = std::shared_ptr<const auth::Principal>;
// This room names a dataset by its id, which is empty for `ds`.
using DatasetIds = std::vector<std::string>;

// Returns the pause after the given number of failures in a row, which doubles up to `most`.
inline Duration Backoff(uint32_t failures, Duration most = kBackoffMax) {
  return std::min(most, kBackoffMin * (int64_t{1} << (std::clamp(failures, 1u, 20u) - 1)));
}

inline WallTime Later(WallTime time, Duration by) { return {time.unix_us + by / microseconds(1)}; }
inline Duration Between(WallTime from, WallTime to) {
  return microseconds(to.unix_us - from.unix_us);
}

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_CONTEXT_H_
