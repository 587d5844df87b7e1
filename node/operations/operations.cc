#include "node/operations/operations.h"

#include "core/base/build_info.h"
#include "core/env/executor.h"

namespace quadraft::node {

void Operations::Start() {
  if (!context_.remembers) return;
  history_.Load();
  history_.AddEvent("node", StrCat("Node ", context_.id, " has started, with version ",
                                   ThisBuild().version, "."));
  context_.tasks.Spawn(KeepTicking());
}

Task<void> Operations::KeepTicking() {
  for (int64_t number = 0;; ++number) {
    Tick(number);
    co_await Sleep(context_.env.executor(), kTick);
  }
}

void Operations::Tick(int64_t number) {
  // The first measurement of the processors needs two readings.
  if (number % (kSampleInterval / kTick) == 0 || number == 1) meter_.MeasureProcessors();
  if (number % (kSampleInterval / kTick) == 0) signs_.SampleShards();
  if (number % kUsageTicks == 1) history_.usage().Add(context_.UnixSeconds(), meter_.TakeSample());
  events_.Look();
  checks_.RunDue();
  const int64_t period = history_.has_unsaved_events() ? kEventTicks : kSaveTicks;
  if (number % period == period - 1) context_.tasks.Spawn(history_.Save());
}

Task<void> Operations::Drain(MonotonicTime /*until*/) {
  if (!context_.remembers) co_return;
  history_.AddEvent("node", StrCat("Node ", context_.id, " is stopping."));
  co_await history_.Save();
}

void Operations::AddGauges(std::vector<Gauge>* out) const {
  out->push_back(GaugeOf("quadraft_health_checks_failing",
                         "Health checks that keep this node from being ready.",
                         static_cast<double>(checks_.failing())));
  out->push_back(GaugeOf("quadraft_processor_share",
                         "Use of the cores or of the event loop's thread in the last minute, "
                         "whichever is higher, from 0 to 1.",
                         meter_.processor_share().value_or(0)));
}

}  // namespace quadraft::node
