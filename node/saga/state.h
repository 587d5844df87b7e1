// The state of one saga, and the quads in which the cluster keeps it.
//
// A saga is one subject of an internal graph. One quad holds its whole state as a literal, and its
// predicate says whether the saga is open, stuck or ended, so that a scan for unfinished sagas
// passes over no ended one. Until the saga ends, a second quad holds the text of its definition.
// The dictionary stores that text once for all sagas of the version. Each dataset has one graph.
#ifndef QUADRAFT_NODE_SAGA_STATE_H_
#define QUADRAFT_NODE_SAGA_STATE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/principal.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/txn/write_set.h"
#include "node/saga/parameters.h"

namespace quadraft::node::saga {

// A saga is stuck once one of its undos has failed this often.
inline constexpr uint32_t kFailuresUntilStuck = 10;
inline constexpr size_t kIdBytesMax = 200;

// The numbers are stored.
enum class StepPhase : uint8_t {
  kWaiting = 0,
  // The step's call is recorded, and may have been sent.
  kCalling = 1,
  kDone = 2,
  // The step has certainly had no effect.
  kFailed = 3,
  // The step's call has got no final answer, so it may have had its effect.
  kUnknown = 4,
  kUndone = 5,
  // An operator has given up the step's undo.
  kSkipped = 6,
};

struct StepState {
  std::string name;
  StepPhase phase = StepPhase::kWaiting;
  // When the call was recorded, and how many parameters the saga had then. Each copy of the call
  // posts exactly those.
  WallTime called;
  size_t parameter_count = 0;
  // How often the undo has failed. The count stops at kFailuresUntilStuck.
  uint32_t undo_failures = 0;
  // Why the step has failed, followed by the last error of an undo that has not succeeded.
  std::string error;

  bool has_effect() const { return phase == StepPhase::kDone || phase == StepPhase::kUnknown; }
  bool is_stuck() const { return has_effect() && undo_failures >= kFailuresUntilStuck; }
  friend bool operator==(const StepState&, const StepState&) = default;
};

enum class Phase : uint8_t { kRunning, kUndoing, kStuck, kDone, kUndone };

struct SagaState {
  // The name of the definition, and the id that the client or the trigger chose. An erasure
  // replaces a client's id by ErasedId.
  std::string name, id;
  // Every transition raises this, so no state of a saga equals an earlier one.
  uint64_t revision = 1;
  uint64_t version = 0;
  std::string definition_digest;
  // The idempotency keys begin with this. It differs between two sagas that have had the same id.
  std::string nonce;
  // This tells a repeated start from one with other parameters.
  std::string start_digest;
  // If a trigger has started the saga, this is a digest of the trigger's name and the quad.
  std::string match;
  // The name is empty if no login was required.
  auth::Principal owner;
  WallTime started, changed;
  // Why the saga is being undone or was undone. It is empty until a step fails or a user cancels.
  std::string reason;
  // An erasure has removed the parameters and the error messages.
  bool erased = false;
  // Parameters are only ever appended.
  Parameters parameters;
  // These are in the order of the definition's steps.
  std::vector<StepState> steps;
  // How many accounts of the owner's name had been removed at the start (Catalog::OwnerOf).
  uint64_t owner_generation = 0;
  // The id of the saga's dataset. It is not encoded, because the graph's name has it.
  std::string dataset = {};

  Phase phase() const;
  bool has_ended() const { return phase() == Phase::kDone || phase() == Phase::kUndone; }
  friend bool operator==(const SagaState&, const SagaState&) = default;
};

std::string_view NameOf(Phase phase);
std::optional<Phase> PhaseNamed(std::string_view name);

std::string EncodeState(const SagaState& state);
// Returns DataLoss if `encoded` is malformed.
StatusOr<SagaState> DecodeState(std::string_view encoded);
// Reverses StateQuad.
StatusOr<SagaState> StateIn(const rdf::Quad& quad);

// Checks an id by which a client names a saga. Ids with a tilde are those of triggers and erasures,
// so a client can name such a saga but cannot start one.
Status CheckId(std::string_view id, bool to_start);
// Returns a tilde and the digest of `id`, which names the same saga as `id`.
std::string ErasedId(std::string_view id);

// The predicate of a saga's state.
enum class Shelf : uint8_t { kOpen, kStuck, kEnded };
Shelf ShelfOf(Phase phase);

// Returns the IRI `name` below the prefix of internal graphs.
rdf::Term InternalIri(std::string_view name);
rdf::Term SagaGraph(std::string_view dataset = {});
rdf::Term SubjectOf(std::string_view name, std::string_view id);
rdf::Term PredicateOf(Shelf shelf);
rdf::Quad StateQuad(const SagaState& state);
rdf::Quad DefinitionQuad(const rdf::Term& subject, std::string_view text,
                         std::string_view dataset = {});
bool IsDefinitionQuad(const rdf::Quad& quad);
txn::ReadPattern PatternOfSubject(const rdf::Term& subject, std::string_view dataset = {});
txn::ReadPattern PatternOf(Shelf shelf, std::string_view dataset = {});

// Names a saga, or the cursor of a trigger, in the whole cluster.
struct SagaRef {
  std::string dataset, subject;

  static SagaRef Of(const rdf::Quad& quad);
  static SagaRef Of(const SagaState& state) {
    return {state.dataset, SubjectOf(state.name, state.id).value};
  }
  txn::ReadPattern pattern() const { return PatternOfSubject(rdf::Term::Iri(subject), dataset); }
  friend auto operator<=>(const SagaRef&, const SagaRef&) = default;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_STATE_H_
