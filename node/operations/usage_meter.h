// Measures what a node uses: how busy its processors are, for the placer, and one sample a minute
// of all its resources, for forecasts.
#ifndef QUADRAFT_NODE_OPERATIONS_USAGE_METER_H_
#define QUADRAFT_NODE_OPERATIONS_USAGE_METER_H_

#include <cstdint>
#include <optional>

#include "core/capacity/usage_history.h"
#include "node/operations/context.h"

namespace quadraft::node {

class UsageMeter {
 public:
  // The processor share is averaged over about this time.
  static constexpr Duration kSmoothedOver = seconds(60);

  explicit UsageMeter(const OperationsContext& context) : context_(context) {}

  // Call this every few seconds.
  void MeasureProcessors();
  // Returns the present levels, and the mean rates since the last call.
  capacity::Usage TakeSample();
  // Returns the present levels, and the smoothed processor share.
  capacity::Usage Levels() const;
  // Returns the most of each quantity that the node, or the cluster, can use.
  capacity::Usage Limits() const;

  // This is the busier of all the node's cores and of its event loop, which has one thread. It is
  // from 0 to 1, and absent if the node cannot measure it.
  std::optional<double> processor_share() const { return share_; }
  const std::optional<MachineStats>& machine() const { return machine_; }

 private:
  const OperationsContext& context_;
  std::optional<MachineStats> machine_;
  MonotonicTime measured_;
  std::optional<double> share_;
  // These count since the last sample.
  double busy_s_ = 0, measured_s_ = 0;
  std::optional<MonotonicTime> sampled_;
  uint64_t requests_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_USAGE_METER_H_
