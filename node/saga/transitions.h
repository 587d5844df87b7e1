// The state machine of a saga, as pure functions. The caller applies some of them to a copy of the
// state, calls Advance, and commits the copy in place of the state that it has read.
//
//   waiting --> done ------------------+
//      |          ^                    +--> undone, or skipped by an operator
//      +-----> calling --> unknown ----+
//      |          |
//      +----------+------> failed
//
// Invariants:
// 1. A step begins only when all steps that it waits for are done, and never after a failure or a
//    cancel.
// 2. Undoing begins when no call is open, so every copy of an undo has the same parameters.
// 3. A step is undone only after all steps that wait for it.
// 4. A saga ends with every step done, or with no step that has or may have an effect.
#ifndef QUADRAFT_NODE_SAGA_TRANSITIONS_H_
#define QUADRAFT_NODE_SAGA_TRANSITIONS_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/env/time.h"
#include "node/saga/definition.h"
#include "node/saga/state.h"

namespace quadraft::node::saga {

// A stored error message is cut to this length, and then ends with three dots.
inline constexpr size_t kErrorBytesMax = 400;

// What can be done next about one step.
enum class Work : uint8_t {
  kNothing,
  // Commit the step's update, or record its call, together with its requirement.
  kBegin,
  // Send the recorded call. In a saga that is being undone, give it up instead.
  kCall,
  kUndo,
};
Work WorkOf(const Definition& definition, const SagaState& state, size_t step);

// The step's work must be kBegin. An update is then done, and a call is recorded.
void BeginStep(const Definition& definition, size_t step, WallTime now, SagaState* state);
// The step's call has succeeded. Its answer adds the parameters whose names are new, and fails the
// saga if they do not fit.
void FinishCall(size_t step, const Parameters& answer, SagaState* state);
// `may_be_done` says whether the step must be undone.
void FailStep(size_t step, bool may_be_done, std::string_view error, SagaState* state);
void FinishUndo(size_t step, SagaState* state);
void FailUndo(size_t step, std::string_view error, SagaState* state);

// The commands of users and operators. Each returns AlreadyExists, which is 409, if the saga's
// phase does not allow it. A repeated cancel changes nothing.
Status CancelSaga(std::string_view reason, SagaState* state);
Status RetryUndos(SagaState* state);
// Gives up the undo of the stuck step `name`, or those of all stuck steps if `name` is empty.
Status SkipUndos(std::string_view name, SagaState* state);

// Removes every text that came from a user or a service. An unfinished saga can then run no further
// action, so it is cancelled, and its undos are left to an operator.
void EraseTexts(SagaState* state);

// Counts the steps without an undo as undone once it is their turn, and raises the revision.
// `definition` may be null for a saga that has ended.
void Advance(const Definition* definition, WallTime now, SagaState* state);

// Returns the Idempotency-Key of a step's call, or of its undo.
std::string KeyOf(const SagaState& state, size_t step, bool undo);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_TRANSITIONS_H_
