#include "node/saga/step_audit.h"

#include "node/audit/audit_log.h"
#include "node/saga/owners.h"

namespace quadraft::node::saga {

void AuditFiring(const FeatureContext& context, const TriggerRecord& trigger,
                 const audit::GraphSet& graphs, size_t matches) {
  audit::Record record;
  record.by = trigger.owner;
  record.by.dataset = FurtherDatasetName(context.access, trigger.dataset);
  record.from = "trigger";
  record.method = "FIRE";
  record.path = StrCat("/triggers/", trigger.name);
  record.right = auth::NameOf(auth::kReadData);
  record.read = graphs.Text();
  record.rows = matches;
  record.status = 200;
  context.Audit(std::move(record));
}

StepAudit::StepAudit(const FeatureContext& context, const SagaState& state, size_t step, bool undo,
                     const Action& action)
    : context_(context) {
  if (context.audit == nullptr) return;
  const bool calls = action.kind == Action::Kind::kCall;
  record_.time = context.WallNow();
  record_.node = context.self;
  record_.by = state.owner;
  record_.by.dataset = FurtherDatasetName(context.access, state.dataset);
  record_.from = "saga";
  record_.method = undo ? "UNDO" : "DO";
  record_.path = StrCat("/sagas/", state.name, "/", state.id, "/", state.steps[step].name);
  record_.right = calls ? "call" : auth::NameOf(auth::kWriteData);
  // The record of the definition has the text of an update.
  record_.SetText(action.text, calls ? audit::kIriBytesMax : 0);
}

Task<Status> StepAudit::Begin() {
  if (context_.audit == nullptr || !context_.audit->must()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(context_.audit->CheckRoom());
  co_return co_await context_.audit->Record(record_, context_.Deadline());
}

void StepAudit::End(int status, Timestamp committed) {
  if (context_.audit == nullptr) return;
  record_.status = status;
  record_.index = LogIndex(committed.value());
  context_.audit->Write(record_);
}

}  // namespace quadraft::node::saga
