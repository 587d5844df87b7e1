#include "node/operations/usage_meter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/placement/placer.h"

namespace quadraft::node {
namespace {

double InSeconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

void UsageMeter::MeasureProcessors() {
  if (!context_.machine) return;
  const std::optional<MachineStats> before = std::exchange(machine_, context_.machine());
  const MonotonicTime now = context_.Now();
  const double elapsed_s = InSeconds(now - std::exchange(measured_, now));
  if (!before || !machine_ || machine_->cores == 0 || elapsed_s <= 0) return;
  const auto cores = static_cast<double>(machine_->cores);
  const auto& read_quota = machine_->read_processor_quota;
  const double quota = read_quota ? read_quota().value_or(cores) : cores;
  const double all_s = InSeconds(machine_->cpu - before->cpu) / std::min(cores, quota);
  const double busy_s =
      std::clamp(std::max(all_s, InSeconds(machine_->loop_cpu - before->loop_cpu)), 0.0, elapsed_s);
  busy_s_ += busy_s;
  measured_s_ += elapsed_s;
  // The average begins at zero, because the work of a start must not ask for more nodes.
  const double weight = std::min(1.0, elapsed_s / InSeconds(kSmoothedOver));
  const double share = share_.value_or(0) * (1 - weight) + weight * busy_s / elapsed_s;
  share_ = share;
  context_.controller.SetProcessorShare(share);
}

capacity::Usage UsageMeter::Levels() const {
  using enum capacity::Quantity;
  capacity::Usage usage;
  if (const uint64_t total = context_.disk_guard.space().total_bytes; total > 0)
    usage[kDisk] = static_cast<double>(total - std::min(total, context_.disk_guard.usable_bytes()));
  if (machine_) usage[kMemory] = static_cast<double>(machine_->resident_bytes);
  if (share_) usage[kProcessor] = *share_;
  if (const PlacementSummary& summary = context_.placement.summary(); summary.capacity_bytes > 0) {
    usage[kClusterDisk] = static_cast<double>(summary.data_bytes);
    usage[kClusterProcessor] = summary.busy_nodes;
  }
  return usage;
}

capacity::Usage UsageMeter::Limits() const {
  using enum capacity::Quantity;
  capacity::Usage limits;
  limits[kDisk] = static_cast<double>(context_.disk_guard.space().total_bytes);
  if (machine_) limits[kMemory] = static_cast<double>(machine_->memory_limit_bytes);
  limits[kProcessor] = 1;
  limits[kClusterDisk] = static_cast<double>(context_.placement.summary().capacity_bytes);
  limits[kClusterProcessor] =
      static_cast<double>(placement::CountHolders(context_.shards.directory()));
  return limits;
}

capacity::Usage UsageMeter::TakeSample() {
  using enum capacity::Quantity;
  capacity::Usage usage = Levels();
  if (measured_s_ > 0) usage[kProcessor] = busy_s_ / measured_s_;
  busy_s_ = measured_s_ = 0;
  const MonotonicTime now = context_.Now();
  const uint64_t requests =
      context_.metrics.queries_total.value() + context_.metrics.updates_total.value();
  if (sampled_ && now > *sampled_)
    usage[kRequests] = static_cast<double>(requests - requests_) / InSeconds(now - *sampled_);
  requests_ = requests;
  sampled_ = now;
  return usage;
}

}  // namespace quadraft::node
