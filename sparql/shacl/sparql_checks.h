// Checks the constraints of SHACL-SPARQL. A query runs once for many focus nodes where that gives
// the same solutions as running it for each.
#ifndef QUADRAFT_SPARQL_SHACL_SPARQL_CHECKS_H_
#define QUADRAFT_SPARQL_SHACL_SPARQL_CHECKS_H_

#include <memory>

#include "absl/container/flat_hash_map.h"
#include "sparql/shacl/checks.h"

namespace quadraft::sparql::shacl {

class SparqlChecks {
 public:
  // Both must outlive the object.
  SparqlChecks(const Shapes& shapes, DataGraph* data) : shapes_(shapes), data_(data) {}

  // Returns InvalidArgument if a solution binds ?failure to true.
  Status Check(const Shape& shape, const ConstraintQuery& constraint, const ValueNodes& nodes,
               Failures* failures);

 private:
  // Returns the query with the patterns on the shapes graph replaced by their solutions.
  StatusOr<const Query*> Prepared(const ConstraintQuery& constraint);

  const Shapes& shapes_;
  DataGraph* const data_;
  // It is never iterated.
  absl::flat_hash_map<const ConstraintQuery*, std::unique_ptr<Query>> prepared_;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_SPARQL_CHECKS_H_
