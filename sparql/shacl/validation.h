// A validation is a CONSTRUCT query whose answer is the report, so it has the timestamp, the rights
// and the limits of any query.
//
//   QR_ASSIGN_OR_RETURN(auto shapes, ReadShapes(triples));
//   StartQuery(ValidationQuery(shapes, {.dataset = dataset}), view, format, limits);
#ifndef QUADRAFT_SPARQL_SHACL_VALIDATION_H_
#define QUADRAFT_SPARQL_SHACL_VALIDATION_H_

#include <memory>
#include <optional>

#include "sparql/algebra/algebra.h"
#include "sparql/shacl/shapes.h"

namespace quadraft::sparql::shacl {

struct ValidationOptions {
  // Its default graph is the data graph.
  Dataset dataset;
  // If this is set, only this node is validated, against the shapes that target it.
  std::optional<rdf::Term> focus = std::nullopt;
  // The query ends with NotFound if the data graph has no triple, as after a mistyped name.
  bool requires_data = false;
  // The query ends with FailedPrecondition if no constraint has a focus node.
  bool requires_targets = false;
};

Query ValidationQuery(std::shared_ptr<const Shapes> shapes, ValidationOptions options);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_VALIDATION_H_
