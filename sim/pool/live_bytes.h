// How much memory this thread holds, in programs that link //sim/pool; a run is one thread.
//
//   if (&TakePeakBytes != nullptr) most = TakePeakBytes();  // Elsewhere there is no such function.
#ifndef QUADRAFT_SIM_POOL_LIVE_BYTES_H_
#define QUADRAFT_SIM_POOL_LIVE_BYTES_H_

#include <cstdint>

namespace quadraft::sim {

// The most that was held at once since the last call: what was asked for and not given back, in
// bytes, rounded up as the pool does.
[[gnu::weak]] int64_t TakePeakBytes();

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_POOL_LIVE_BYTES_H_
