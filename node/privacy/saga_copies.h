// Deals with the sagas and triggers that have a copy of what an erasure deletes, and could write it
// back afterwards.
//
// The triggers first catch up, so that no insert from before the erasure can start a saga later.
// The unfinished sagas that name an erased term must then end, or are cancelled. Whatever they
// write meanwhile conflicts with the erasure's transaction, which therefore begins again.
#ifndef QUADRAFT_NODE_PRIVACY_SAGA_COPIES_H_
#define QUADRAFT_NODE_PRIVACY_SAGA_COPIES_H_

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "core/privacy/selection.h"
#include "node/privacy/privacy_store.h"

namespace quadraft::node {

class SagaCopies {
 public:
  // A transaction deletes at most this many ended sagas. The compaction strips any further ones.
  static constexpr size_t kEndedMax = 100'000;
  static constexpr Duration kPollInterval = milliseconds(200);

  struct Options {
    // Triggers and unfinished sagas may take until then.
    MonotonicTime until;
    // Unfinished sagas are cancelled at once, and a trigger that is late loses its history.
    bool force = false;
    // Nothing is changed, and nothing is waited for.
    bool dry_run = false;
  };

  // `terms` has the erased blank nodes, and at most one IRI.
  SagaCopies(PrivacyStore& store, const privacy::TermSet& terms, Options options);

  // The caller has chosen the snapshot of `commit` before. This adds the deletion of the ended
  // sagas to it, and returns their number. It returns Aborted if a trigger or a saga is in the way.
  Task<StatusOr<size_t>> Settle(OptimisticCommit* commit);

 private:
  struct Found {
    std::vector<rdf::Term> unfinished;
    std::vector<rdf::Quad> ended;
  };

  bool IsNamedIn(const std::string& state) const;
  Task<StatusOr<Found>> Find();
  Task<Status> Cancel(std::vector<rdf::Term> sagas);

  PrivacyStore& store_;
  const Options options_;
  std::string iri_;
  // These are the blank nodes as a saga's parameters spell them.
  std::set<std::string> blank_nodes_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_SAGA_COPIES_H_
