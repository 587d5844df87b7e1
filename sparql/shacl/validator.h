// Validates focus nodes against shapes, and collects the results. It works on many nodes at a time,
// so that one run over remote shards finds all quads that it lacks at each depth.
//
//   Validator validator(shapes, data);
//   QR_RETURN_IF_ERROR(validator.Validate(shape, constraint, focus_nodes));
//   validator.TakeResults();
//
// SHACL leaves recursive shapes undefined. Here a node conforms unless a violation follows without
// assuming one, so a shape that meets itself on the same node conforms there.
#ifndef QUADRAFT_SPARQL_SHACL_VALIDATOR_H_
#define QUADRAFT_SPARQL_SHACL_VALIDATOR_H_

#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/shacl/checks.h"
#include "sparql/shacl/post_order.h"
#include "sparql/shacl/sparql_checks.h"

namespace quadraft::sparql::shacl {

struct Result {
  const Shape* shape = nullptr;
  const Constraint* constraint = nullptr;
  TermId focus;
  // These are as in Failure.
  TermId value, path;
  std::vector<rdf::Term> messages;
};

class Validator {
 public:
  // The arguments must outlive the validator.
  Validator(const Shapes& shapes, DataGraph* data);

  // Adds the results of one constraint of the shape. `focus` must be distinct.
  Status Validate(ShapeId shape, const Constraint& constraint, std::span<const TermId> focus);
  // The results count against the query's memory until the validator is reset or destroyed.
  std::vector<Result> TakeResults() { return std::move(results_); }
  // Returns for each node whether it conforms. Nodes may repeat.
  StatusOr<std::vector<bool>> Conforming(ShapeId shape, std::span<const TermId> nodes);
  // Forgets all results and verdicts, so that later calls read the data again.
  void Reset();

 private:
  using Visit = std::pair<ShapeId, TermId>;
  using Verdicts = absl::flat_hash_map<Visit, bool>;
  // The nodes whose results a property shape has yet to report.
  struct Pending {
    ShapeId shape;
    std::vector<TermId> focus;
  };
  // The visits of recursive shapes that depend on each other.
  struct Web {
    std::vector<Visit> visits;
    Successors needs;
  };

  Status Report(const Shape& shape, std::span<const Constraint> constraints,
                std::span<const TermId> focus, std::vector<Pending>* pending);
  StatusOr<ValueNodes> ValueNodesOf(const Shape& shape, std::span<const TermId> focus,
                                    MemoryCharge* charge);
  Status Check(const Shape& shape, const Constraint& constraint, const ValueNodes& nodes,
               Failures* failures);
  Status CheckShapes(const Constraint& constraint, const ValueNodes& nodes, Failures* failures);

  // Is like Conforming, but neither looks at the verdicts of this shape nor records any.
  StatusOr<std::vector<bool>> Evaluate(ShapeId shape, std::span<const TermId> nodes);
  // Records the verdicts of a recursive shape, and of all visits that they depend on.
  Status Solve(ShapeId shape, std::span<const TermId> nodes);
  // Finds the undecided visits that those of `nodes` depend on, and assumes that all conform.
  StatusOr<Web> Discover(ShapeId shape, std::span<const TermId> nodes, MemoryCharge* charge);
  StatusOr<std::vector<bool>> EvaluateAll(std::span<const Visit> visits);
  Status UpdateCharge();

  const Shapes& shapes_;
  DataGraph* const data_;
  ExecContext& context_;
  CoreChecks core_;
  SparqlChecks sparql_;
  MemoryCharge charge_;
  // The verdicts of other than recursive shapes are only a cache. Neither map is ever iterated.
  Verdicts cached_, recursive_;
  std::vector<Result> results_;
  size_t result_bytes_ = 0;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_VALIDATOR_H_
