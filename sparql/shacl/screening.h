// Compiles targets and constraints into queries that find SUSPECTS: focus nodes that may violate a
// constraint. Tests of a node's own properties are stars, so shards evaluate them and send only
// the suspects. The validator then decides, so a screen may name valid nodes but may miss no other.
#ifndef QUADRAFT_SPARQL_SHACL_SCREENING_H_
#define QUADRAFT_SPARQL_SHACL_SCREENING_H_

#include <optional>

#include "sparql/fragment/algebra_builders.h"
#include "sparql/shacl/data_graph.h"
#include "sparql/shacl/shapes.h"

namespace quadraft::sparql::shacl {

class Screening {
 public:
  // The arguments must outlive the object. It reads only the class hierarchy from `data`.
  Screening(const Shapes& shapes, const Dataset& dataset, DataGraph* data, ExecContext* context)
      : shapes_(shapes), dataset_(dataset), data_(data), context_(context) {}

  // Returns the query for the focus nodes that classes and properties give the shape, or nullopt if
  // it has no such targets. If `only` is not null, the query asks for that node alone.
  StatusOr<std::optional<Query>> FocusNodesOf(const Shape& shape, const rdf::Term* only);
  // Returns the query for the suspects among them, or nullopt if every one is a suspect.
  StatusOr<std::optional<Query>> SuspectsOf(const Shape& shape, const Constraint& constraint);

 private:
  class Compiler;

  const Shapes& shapes_;
  const Dataset& dataset_;
  DataGraph* const data_;
  ExecContext* const context_;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_SCREENING_H_
