// Answers the most common query, one triple pattern with a given subject in one graph, straight
// from the index. A planner would have nothing to choose. This is FastPaths::direct_lookups.
#ifndef QUADRAFT_SPARQL_EXEC_DIRECT_LOOKUP_H_
#define QUADRAFT_SPARQL_EXEC_DIRECT_LOOKUP_H_

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/exec/batch.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

class DirectLookup {
 public:
  // Returns nullopt if the pattern needs a plan. `pattern` must outlive the result.
  static std::optional<DirectLookup> Of(const Pattern& pattern, const Dataset& dataset,
                                        const std::vector<Var>& columns);

  Status Open(const store::ReadView& view);
  // Does the work of Solutions::Next.
  StatusOr<size_t> Next(Batch* batch);

 private:
  DirectLookup() = default;

  // The graph, the subject, and the predicate and the object as far as they are given. A null graph
  // is the default graph.
  std::array<const rdf::Term*, 4> given_{};
  size_t given_count_ = 2;
  // The column of the scan for each column of the answer, or -1 for an unbound one.
  std::vector<int> sources_;
  // This is null if the store lacks one of the terms.
  std::unique_ptr<store::QuadScan> scan_;
  store::ColumnBatch rows_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_DIRECT_LOOKUP_H_
