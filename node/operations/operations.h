// The service that owns the parts of this room, and runs their one timer (README.md).
#ifndef QUADRAFT_NODE_OPERATIONS_OPERATIONS_H_
#define QUADRAFT_NODE_OPERATIONS_OPERATIONS_H_

#include <string>
#include <vector>

#include "node/base/service.h"
#include "node/feature/feature.h"
#include "node/operations/charts.h"
#include "node/operations/doctor.h"
#include "node/operations/events.h"
#include "node/operations/forecasts.h"
#include "node/operations/health_checks.h"
#include "node/operations/member_changes.h"
#include "node/operations/node_signs.h"
#include "node/operations/remote_control.h"

namespace quadraft::node {

extern const Feature kOperationsFeature;

class Operations : public Service {
 public:
  static constexpr Duration kTick = seconds(1);
  // The node takes a sample of its usage, and stores its history, once in so many ticks. It stores
  // new events within kEventTicks.
  static constexpr int kUsageTicks = 60, kSaveTicks = 600, kEventTicks = 10;

  Operations(const OperationsContext& context, Keys& keys)
      : context_(context), doctor_(context, calls_, keys) {}

  void Start() override;
  Task<void> Drain(MonotonicTime until) override;
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddTasks(proto::NodeReport* report) const override { member_changes_.AddTasks(report); }
  bool AddReadiness(std::string* lines) const override { return checks_.AddReadiness(lines); }

  MemberCalls& calls() { return calls_; }
  RemoteControl& remote() { return remote_; }
  Charts& charts() { return charts_; }
  Events& events() { return events_; }
  Forecasts& forecasts() { return forecasts_; }
  Doctor& doctor() { return doctor_; }
  MemberChanges& member_changes() { return member_changes_; }

 private:
  Task<void> KeepTicking();
  void Tick(int64_t number);

  const OperationsContext& context_;
  MemberCalls calls_{context_};
  LocalHistory history_{context_};
  UsageMeter meter_{context_};
  RemoteControl remote_{context_, calls_};
  Charts charts_{context_, calls_};
  Events events_{context_, calls_, history_};
  Forecasts forecasts_{context_, calls_, history_, meter_};
  NodeSigns signs_{context_, calls_, meter_};
  Doctor doctor_;
  HealthChecks checks_{context_, history_};
  MemberChanges member_changes_{context_, calls_};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_OPERATIONS_H_
