// Pins a node's threads to CPUs and its memory to NUMA nodes, with hwloc.
//
//   QR_ASSIGN_OR_RETURN(auto pinning, Pinning::Plan({.cpus = "numa:1", .loop_cpus = "16"}));
//   QR_RETURN_IF_ERROR(pinning.Apply());  // On the thread that will run the event loop.
//
// A list has items that are separated by commas. An item is a CPU or a range of CPUs, numbered as
// in taskset(1), or such numbers behind `core:`, `package:` or `numa:`, numbered as in lscpu(1).
#ifndef QUADRAFT_NET_ENV_PINNING_H_
#define QUADRAFT_NET_ENV_PINNING_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "core/base/status.h"

namespace quadraft::net {

enum class NumaMemory {
  // The process keeps the policy that it was started with.
  kDefault,
  // Memory comes from the NUMA nodes of the process's CPUs, and from others when those are full.
  kLocal,
  // Pages come from the NUMA nodes of the process's CPUs in turn.
  kInterleave,
};

struct PinningOptions {
  // The CPUs of the whole process. If this is empty, it has all that it was started with.
  std::string cpus;
  // The CPUs among those that the event loop has for itself. If this is empty, it shares all.
  std::string loop_cpus;
  NumaMemory memory = NumaMemory::kDefault;
};

class Pinning {
 public:
  // This one changes nothing.
  Pinning() = default;

  // Resolves the lists on this machine, and changes nothing. InvalidArgument names the flag, the
  // item and what the machine offers instead. The default options do not even load the topology.
  // Call it before the process has other threads, because it changes the environment briefly.
  static StatusOr<Pinning> Plan(const PinningOptions& options);

  // Moves the calling thread to the loop's CPUs, and all threads that exist or are started later
  // to the others. The memory policy covers the caller and the threads that descend from it.
  // Returns FailedPrecondition if the system refuses.
  Status Apply() const;

  // Returns the number of CPUs of the whole process, or nothing if nothing is pinned.
  std::optional<size_t> cpu_count() const;
  // Returns a line for the log, or "" if nothing is pinned.
  std::string Describe() const;

 private:
  struct Resolved;
  std::shared_ptr<const Resolved> resolved_;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_PINNING_H_
