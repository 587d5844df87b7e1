// What must hold for any bytes given to sagas as a definition, as parameters, as a service's answer
// or as a stored state: nothing crashes, the steps of a definition can all run, and parameters and
// states read back the same once written.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "node/saga/definition.h"
#include "node/saga/parameters.h"
#include "node/saga/state.h"
#include "node/saga/transitions.h"

namespace quadraft::node::saga {
namespace {

void CheckStateReadsBack(const SagaState& state) {
  const StatusOr<SagaState> back = DecodeState(EncodeState(state));
  QR_CHECK(back.ok() && *back == state) << "another state after writing and reading";
}

void CheckAllStepsCanRun(const Definition& definition) {
  CheckNeedsAtStart(definition, {}).IgnoreError();
  SagaState state;
  for (const Step& step : definition.steps) state.steps.emplace_back().name = step.name;
  for (size_t round = 0; round < definition.steps.size(); ++round) {
    for (size_t step = 0; step < definition.steps.size(); ++step) {
      if (WorkOf(definition, state, step) == Work::kBegin)
        BeginStep(definition, step, WallTime(), &state);
      if (WorkOf(definition, state, step) == Work::kCall) FinishCall(step, {}, &state);
    }
  }
  QR_CHECK(state.phase() == Phase::kDone) << "a step can never begin";
  CheckStateReadsBack(state);
}

void CheckOne(std::string_view text) {
  if (const StatusOr<Definition> definition = ParseDefinition(text); definition.ok())
    CheckAllStepsCanRun(*definition);
  if (const StatusOr<Parameters> parameters = ParseParameters(text); parameters.ok()) {
    const StatusOr<Parameters> back = ParseParameters(ParametersJson(*parameters));
    QR_CHECK(back.ok() && *back == *parameters) << "other parameters after writing and reading";
  }
  for (const Parameter& parameter : ParametersInAnswer(text))
    QR_CHECK(TermOfText(parameter.value).ok()) << "an answer gave a parameter that is no term";
  if (const StatusOr<SagaState> state = DecodeState(text); state.ok()) CheckStateReadsBack(*state);
}

}  // namespace
}  // namespace quadraft::node::saga

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::node::saga::CheckOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
