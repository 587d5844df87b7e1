// Holds the reading of shapes to the deadline and the memory of a request. Shapes may share lists,
// paths, queries and subclasses, and each gets its own copy, so few triples can become very much.
//
//   ReadingBudget budget(limits);
//   QR_RETURN_IF_ERROR(budget.Charge(BytesOfTerm(member)));   // For each copy.
#ifndef QUADRAFT_SPARQL_SHACL_READING_BUDGET_H_
#define QUADRAFT_SPARQL_SHACL_READING_BUDGET_H_

#include <cstddef>
#include <span>

#include "sparql/exec/context.h"

namespace quadraft::sparql::shacl {

// This includes the slack of a vector, or the node of a set.
inline size_t BytesOfTerm(const rdf::Term& term) { return 3 * sizeof(term) / 2 + HeapBytes(term); }

class ReadingBudget {
 public:
  explicit ReadingBudget(const QueryLimits& limits) : context_(nullptr, limits) {}

  // After the first error, these three always return that error. Memory is held until the budget
  // ends, and also counts as work.
  Status CountWork(size_t work) {
    if (status_.ok()) status_ = context_.CountWork(work);
    return status_;
  }
  Status Charge(size_t bytes) {
    if (status_.ok()) status_ = context_.Charge(bytes);
    return CountWork(bytes);
  }
  Status ChargeCopies(std::span<const rdf::Term> terms) {
    size_t bytes = 0;
    for (const rdf::Term& term : terms) bytes += BytesOfTerm(term);
    return Charge(bytes);
  }

  // This tells an error of the limits from one of the shapes.
  const Status& status() const { return status_; }
  size_t used_bytes() const { return context_.used_bytes(); }

 private:
  ExecContext context_;
  Status status_;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_READING_BUDGET_H_
