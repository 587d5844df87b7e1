// Checks one constraint on the value nodes of several focus nodes.
#ifndef QUADRAFT_SPARQL_SHACL_CHECKS_H_
#define QUADRAFT_SPARQL_SHACL_CHECKS_H_

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/functions/expression.h"
#include "sparql/shacl/data_graph.h"
#include "sparql/shacl/shapes.h"

namespace quadraft::sparql::shacl {

// The value nodes of focus[i] are those from values[begins[i]] up to values[begins[i + 1]].
struct ValueNodes {
  std::span<const TermId> focus;
  std::vector<TermId> values;
  std::vector<size_t> begins = {0};

  std::span<const TermId> Of(size_t index) const {
    return std::span(values).subspan(begins[index], begins[index + 1] - begins[index]);
  }
};

// One violation of a constraint.
struct Failure {
  // This is an index into ValueNodes::focus.
  size_t focus = 0;
  // This is kNoTerm if the constraint blames no single value.
  TermId value = {};
  // If this is not kNoTerm, it replaces the path of the shape.
  TermId path = {};
  // If there are any, they replace the messages of the shape.
  std::vector<rdf::Term> messages = {};
};
using Failures = std::vector<Failure>;

// Checks the constraints of SHACL Core that refer to no other shape.
class CoreChecks {
 public:
  // Both must outlive the object, as must the constraints that it checks.
  CoreChecks(DataGraph* data, ExecContext* context) : data_(data), environment_(context) {}

  Status Check(const Constraint& constraint, const ValueNodes& nodes, Failures* failures);

 private:
  Status CheckTerms(const Constraint& constraint, const ValueNodes& nodes, Failures* failures);
  // The following methods check the values of one focus node. They leave Failure::focus zero.
  Status CheckFocus(const Constraint& constraint, TermId focus, std::span<const TermId> values,
                    Failures* failures);
  Status CheckValue(const Constraint& constraint, TermId value, Failures* failures);
  Status CheckLanguages(std::span<const TermId> values, Failures* failures);
  Status CheckPairs(const Constraint& constraint, TermId focus, std::span<const TermId> values,
                    Failures* failures);
  // Returns the ids of the constraint's terms.
  StatusOr<const IdSet*> IdsOf(const Constraint& constraint);

  DataGraph* const data_;
  EvaluationEnvironment environment_;
  // Neither map is ever iterated.
  absl::flat_hash_map<const Constraint*, std::unique_ptr<BoundExpression>> tests_;
  absl::flat_hash_map<const Constraint*, std::unique_ptr<IdSet>> ids_;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_CHECKS_H_
