// Deals with the sagas and triggers that have a copy of what an erasure deletes, and could write it
// back afterwards.
//
// The triggers first catch up, so that no insert from before the erasure can start a saga later.
// The unfinished sagas that name an erased term must then end, or are cancelled. Whatever they
// write meanwhile conflicts with the erasure's transaction, which therefore begins again.
#ifndef QUADRAFT_NODE_SAGA_SAGA_COPIES_H_
#define QUADRAFT_NODE_SAGA_SAGA_COPIES_H_

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "core/privacy/selection.h"
#include "node/feature/term_holder.h"
#include "node/saga/state.h"

namespace quadraft::node {

class Sagas;

class SagaCopies {
 public:
  // A transaction deletes at most this many ended sagas. The compaction strips any further ones.
  static constexpr size_t kEndedMax = 100'000;
  static constexpr Duration kPollInterval = milliseconds(200);

  SagaCopies(Sagas& sagas, ErasureAttempt& attempt);

  // Adds the deletion of the ended sagas to the attempt. Returns Aborted if a trigger or a saga is
  // in the way. With `force`, sagas are cancelled at once, and a late trigger loses its history.
  Task<Status> Settle();

 private:
  struct Found {
    std::vector<saga::SagaRef> unfinished;
    std::vector<rdf::Quad> ended;
  };

  bool IsNamedIn(const std::string& state) const;
  Task<StatusOr<Found>> Find();
  Task<Status> Cancel(std::vector<saga::SagaRef> sagas);

  Sagas& sagas_;
  ErasureAttempt& attempt_;
  std::string iri_;
  // These are the blank nodes as a saga's parameters spell them.
  std::set<std::string> blank_nodes_;
};

Task<Status> EraseFromRestoredSagas(RestoredDataset& dataset);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SAGA_SAGA_COPIES_H_
