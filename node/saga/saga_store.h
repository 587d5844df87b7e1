// Reads and writes the quads of sagas, on any node.
//
//   QR_CO_ASSIGN_OR_RETURN(StoredSaga saga, co_await store.Load(SubjectOf(name, id)));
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
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/shard/bucket.h"
#include "node/saga/catalog.h"
#include "node/saga/context.h"
#include "node/saga/state.h"
#include "node/txn/changes.h"
#include "node/update/optimistic_commit.h"

namespace quadraft::node::saga {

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

class SagaStore {
 public:
  SagaStore(const Context& context, Catalog& catalog) : context_(context), catalog_(catalog) {}

  Task<StatusOr<Timestamp>> Now() { return context_.changes.Now(context_.Deadline()); }
  // Returns the quads of one subject.
  Task<StatusOr<std::vector<Toggle>>> ReadSubject(rdf::Term subject, Timestamp at);
  // Both return NotFound if there is no such saga.
  Task<StatusOr<StoredSaga>> Load(rdf::Term subject);
  Task<StatusOr<StoredSaga>> LoadAt(rdf::Term subject, Timestamp at);

  // Returns the states on `shelves` at `at`, in any order. Without `buckets` it reads all shards.
  std::unique_ptr<ChangeStream> Scan(const std::vector<Shelf>& shelves, Timestamp at,
                                     std::optional<BucketRange> buckets = std::nullopt);
  // Calls `visit` for each of those states, and stops at the first error.
  using Visitor = std::function<Status(SagaState state)>;
  Task<Status> Visit(std::vector<Shelf> shelves, Timestamp at, Visitor visit);

  // Returns the first state of a saga.
  SagaState NewSaga(const DefinitionVersion& defined, std::string id, auth::Principal owner,
                    Parameters parameters);
  std::string NewNonce();

  // Commits `next` in place of `saga`, and then updates `saga`. After an error the caller must load
  // the saga again, unless the error is final for `effect`. IsChangedRead recognizes a conflict.
  Task<Status> Replace(StoredSaga* saga, SagaState next);
  Task<Status> Replace(StoredSaga* saga, SagaState next, Effect effect);
  // Commits internal writes without a user. Returns the commit's timestamp.
  Task<StatusOr<Timestamp>> Commit(OptimisticCommit commit);

  auth::Principal OwnerOf(const SagaState& state) const { return catalog_.OwnerOf(state); }

 private:
  // If `saga` is not null, it gets the graphs that the request has used.
  Task<StatusOr<Timestamp>> Run(proto::MutationRequest request, Duration timeout,
                                StoredSaga* saga = nullptr);

  const Context& context_;
  Catalog& catalog_;
};

// Adds the quads of a saga that does not exist yet.
void AddNewSaga(const SagaState& state, const ParsedDefinition& parsed, txn::WriteSet* writes);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_SAGA_STORE_H_
