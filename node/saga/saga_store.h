// Reads and writes the quads of sagas, on any node.
//
//   QR_CO_ASSIGN_OR_RETURN(StoredSaga saga, co_await store.Load(ref));
//   SagaState next = saga.state;
//   ...                                          // The functions of transitions.h.
//   Advance(saga.steps(), now, &next);
//   QR_CO_RETURN_IF_ERROR(co_await store.Replace(&saga, std::move(next)));
//
// A transition reads the state that it replaces. Of two transitions from one state only one
// commits, so any number of nodes may work on a saga at once, and an unknown outcome is settled by
// reading.
#ifndef QUADRAFT_NODE_SAGA_SAGA_STORE_H_
#define QUADRAFT_NODE_SAGA_SAGA_STORE_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/shard/bucket.h"
#include "node/feature/internal_quads.h"
#include "node/saga/catalog.h"
#include "node/saga/state.h"

namespace quadraft::node::saga {

// A subject has two quads. The bound leaves room for those of a later program.
inline constexpr size_t kQuadsOfSubjectMax = 64;

inline constexpr Shelf kAllShelves[] = {Shelf::kOpen, Shelf::kStuck, Shelf::kEnded};
inline constexpr Shelf kUnfinishedShelves[] = {Shelf::kOpen, Shelf::kStuck};
inline constexpr Shelf kEndedShelves[] = {Shelf::kEnded};

struct StoredSaga {
  // The saga had this state at that timestamp.
  Timestamp at;
  SagaState state;
  // The quad that holds the state.
  rdf::Quad quad;
  // This is null if the saga has ended.
  DefinitionPtr parsed;
  // The graphs that the last Replace has read and written, as audit::Record has them.
  std::optional<std::string> graphs_read = std::nullopt, graphs_written = std::nullopt;

  const Definition* steps() const { return parsed == nullptr ? nullptr : &parsed->definition; }
};

// What commits together with a transition, with the rights of the saga's owner.
struct Effect {
  // An ASK query and an update. Each may be empty.
  std::string require, update;
  Duration timeout = kRequestTimeout;
};

// Returns the request for the states on `shelves` at `at`. Without `buckets` it reads all shards.
ChangesRequest StatesOn(const DatasetIds& datasets, std::span<const Shelf> shelves, Timestamp at,
                        BucketRange buckets = {0, 0});

class SagaStore : public InternalQuads {
 public:
  SagaStore(const FeatureContext& context, Catalog& catalog)
      : InternalQuads(context, kRequestTimeout), context_(context), catalog_(catalog) {}

  // Both return NotFound if there is no such saga.
  Task<StatusOr<StoredSaga>> Load(SagaRef ref);
  Task<StatusOr<StoredSaga>> LoadAt(SagaRef ref, Timestamp at);

  // Calls `visit` for each present state on `shelves`, and stops at the first error.
  using StateVisitor = std::function<Status(SagaState state)>;
  Task<Status> VisitStates(DatasetIds datasets, std::span<const Shelf> shelves, StateVisitor visit);

  // Returns the first state of a saga.
  SagaState NewSaga(const DefinitionVersion& defined, std::string id, auth::Principal owner,
                    Parameters parameters);
  std::string NewNonce();

  // Commits `next` in place of `saga`, and then updates `saga`. After an error the caller must load
  // the saga again, unless the error is final for `effect`. IsChangedRead recognizes a conflict.
  Task<Status> Replace(StoredSaga* saga, SagaState next);
  Task<Status> Replace(StoredSaga* saga, SagaState next, Effect effect);

  auth::Principal OwnerOf(const SagaState& state) const { return catalog_.OwnerOf(state); }

 private:
  const FeatureContext& context_;
  Catalog& catalog_;
};

// Adds the quads of a saga that does not exist yet.
void AddNewSaga(const SagaState& state, const ParsedDefinition& parsed, txn::WriteSet* writes);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_SAGA_STORE_H_
