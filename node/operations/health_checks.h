// Runs an operator's health checks, which can make this node not ready (docs/health-checks.md).
//
// /readyz needs no login, so it only names a check that fails. The log has the reason, which may
// say something about the data. Use it on the event loop only.
#ifndef QUADRAFT_NODE_OPERATIONS_HEALTH_CHECKS_H_
#define QUADRAFT_NODE_OPERATIONS_HEALTH_CHECKS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "node/alerts/config.h"
#include "node/operations/local_history.h"

namespace quadraft::node {

class HealthChecks {
 public:
  // A check that fails is repeated after this time, so that the node soon returns to service.
  static constexpr Duration kRetryAfter = seconds(1);

  HealthChecks(const OperationsContext& context, LocalHistory& history)
      : context_(context), history_(history) {}

  // Follows the configuration, and begins the checks that are due. Call this once a second.
  void RunDue();
  // Appends a line for each check, and returns false if any fails.
  bool AddReadiness(std::string* lines) const;
  size_t failing() const;

 private:
  struct State {
    bool passes = true, running = false;
    // The check has not passed since the node started.
    bool is_new = false;
    std::optional<MonotonicTime> failing_since;
    MonotonicTime due;
    // The last failure, so that each is logged once.
    Status failure;
  };

  Task<void> Run(alerts::HealthCheck check, std::shared_ptr<State> state);
  // These two return OK if the check passes.
  Task<Status> RunAsk(alerts::HealthCheck check) const;
  Task<Status> RunRule(alerts::Rule rule) const;
  void NoteOutcome(const alerts::HealthCheck& check, const Status& outcome, State* state);

  const OperationsContext& context_;
  LocalHistory& history_;
  std::map<std::string, std::shared_ptr<State>> states_;
  bool started_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_HEALTH_CHECKS_H_
