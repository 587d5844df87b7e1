// The erasures of a mergeable graph, which its sites pass on to each other (node/merge).
//
// They form a set that only grows, in an internal graph of their own. An entry has keyed hashes, as
// in the erasure list, but a key that is used for this graph alone. An entry from another site is
// pending until this site has performed it. One further quad sums up the set, so that a round need
// not read it.
#ifndef QUADRAFT_NODE_MERGE_SHARED_ERASURES_H_
#define QUADRAFT_NODE_MERGE_SHARED_ERASURES_H_

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "core/privacy/selection.h"
#include "node/update/mergeable_graphs.h"
#include "node/update/optimistic_commit.h"

namespace quadraft::node {

class SharedErasures {
 public:
  struct Summary {
    uint64_t count = 0;
    // The sum of the entries' ids.
    Hash128 digest;
    // This is the stored quad, if there is one.
    std::vector<rdf::Quad> quads = {};
  };

  explicit SharedErasures(const MergeableName& name);
  explicit SharedErasures(std::string_view iri)
      : SharedErasures(MergeableName{"", std::string(iri)}) {}

  const rdf::Term& graph() const { return graph_; }
  txn::ReadPattern PatternOfSummary() const;
  txn::ReadPattern PatternOfEntries(bool pending) const;
  txn::ReadPattern PatternOfEntry(const Hash128& id) const;
  rdf::Quad QuadOf(const privacy::Erasure& entry, bool pending) const;
  // Takes the matches of PatternOfSummary.
  static StatusOr<Summary> DecodeSummary(std::vector<rdf::Quad> quads);

  // Returns the entry by which other sites learn of an erasure of this site. `terms` are erased.
  privacy::Erasure Share(const privacy::Erasure& erasure, const privacy::TermSet& terms) const;
  // Makes the commit add new entries. `summary` is that of its snapshot. Returns FailedPrecondition
  // if the set is full.
  Status Add(const Summary& summary, const privacy::ErasureList& entries, bool pending,
             OptimisticCommit* commit) const;

 private:
  rdf::Term NameOf(std::string_view name) const;

  const rdf::Term graph_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MERGE_SHARED_ERASURES_H_
