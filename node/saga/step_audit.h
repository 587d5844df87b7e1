// Records in the audit log what a saga does on its owner's behalf. No request stands for a step, so
// its record has the method DO or UNDO, and the path /sagas/NAME/ID/STEP.
#ifndef QUADRAFT_NODE_SAGA_STEP_AUDIT_H_
#define QUADRAFT_NODE_SAGA_STEP_AUDIT_H_

#include <cstddef>
#include <optional>
#include <string>

#include "core/audit/graph_set.h"
#include "core/audit/record.h"
#include "node/saga/catalog.h"
#include "node/saga/context.h"
#include "node/saga/definition.h"
#include "node/saga/state.h"

namespace quadraft::node::saga {

// Records that a trigger has read `matches` quads of `graphs` for its owner. The record has the
// method FIRE, and the path /triggers/NAME.
void AuditFiring(const FeatureContext& context, const TriggerRecord& trigger,
                 const audit::GraphSet& graphs, size_t matches);

class StepAudit {
 public:
  StepAudit(const FeatureContext& context, const SagaState& state, size_t step, bool undo,
            const Action& action);

  // If nothing may be done without a record, this returns OK once a record says that the action has
  // begun. After an error the action must wait.
  Task<Status> Begin();
  void NoteGraphs(const std::optional<std::string>& read,
                  const std::optional<std::string>& written) {
    record_.read = read;
    record_.written = written;
  }
  // `status` is an HTTP status. The reason is left out, because a service's answer may hold data.
  void End(int status, Timestamp committed = {});

 private:
  const FeatureContext& context_;
  audit::Record record_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_STEP_AUDIT_H_
