// Keeps the rows of a hub (local_joins.h) that link to a subject which the shard does not have.
//
// It looks at the shard's quads and not at its buckets. A term that is nobody's subject therefore
// counts as outward, which costs a row and changes no answer.
#ifndef QUADRAFT_SPARQL_FRAGMENT_OUTWARD_LINKS_H_
#define QUADRAFT_SPARQL_FRAGMENT_OUTWARD_LINKS_H_

#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/algebra/algebra.h"
#include "sparql/exec/batch.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

class OutwardLinks {
 public:
  // `view` must outlive the object. Without links among the columns, all rows are kept.
  OutwardLinks(const store::ReadView& view, const std::vector<Var>& columns,
               const std::vector<Var>& links);

  Status Filter(Batch* batch);

 private:
  static constexpr size_t kRememberedMax = 1u << 15;

  StatusOr<bool> IsSubjectHere(TermId id);

  const store::ReadView& view_;
  std::vector<size_t> columns_;
  absl::flat_hash_map<TermId, bool> remembered_;  // Never iterated.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_OUTWARD_LINKS_H_
