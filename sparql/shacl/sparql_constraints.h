// Reads SHACL-SPARQL: sh:sparql, the constraint components that a shapes graph defines, and
// sh:SPARQLTarget of SHACL's advanced features.
#ifndef QUADRAFT_SPARQL_SHACL_SPARQL_CONSTRAINTS_H_
#define QUADRAFT_SPARQL_SHACL_SPARQL_CONSTRAINTS_H_

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "sparql/shacl/shapes.h"
#include "sparql/shacl/shapes_graph.h"

namespace quadraft::sparql::shacl {

// The variable $shapesGraph is bound to this IRI.
inline constexpr std::string_view kShapesGraphName = "urn:quadraft:shapes";

// The methods return errors as ReadShapes does.
class SparqlReader {
 public:
  // `graph` must outlive the reader.
  explicit SparqlReader(const ShapesGraph& graph) : graph_(graph) {}

  // Call this first.
  Status ReadComponents();
  // Appends the constraints of a shape, which must have its node and its path.
  Status AddConstraints(Shape* shape, std::vector<std::string>* warnings);
  // `target` is a value of sh:target.
  StatusOr<Query> ReadTarget(const rdf::Term& target) const;

  // Returns true if the predicate is a parameter of a component that the graph defines.
  bool Defines(const rdf::Term& predicate) const {
    return std::ranges::any_of(components_, [&](const DefinedComponent& component) {
      return std::ranges::count(component.parameters, predicate, &Parameter::predicate) > 0;
    });
  }
  bool reads_shapes_graph() const { return reads_shapes_graph_; }

 private:
  struct Parameter {
    rdf::Term predicate;
    std::string variable;
    bool optional = false;
  };
  struct DefinedComponent {
    rdf::Term node;
    std::vector<Parameter> parameters;
  };
  using Constants = std::vector<std::pair<std::string, rdf::Term>>;

  StatusOr<Parameter> ReadParameter(const rdf::Term& node) const;
  // Returns the values of the parameters for each constraint that the shape has of the component.
  StatusOr<std::vector<Constants>> UsesOf(const DefinedComponent& component,
                                          const Shape& shape) const;
  Status AddUse(const DefinedComponent& component, Constants constants, Shape* shape,
                std::vector<std::string>* warnings);
  StatusOr<std::shared_ptr<ConstraintQuery>> ReadQuery(const rdf::Term& node, const Shape& shape,
                                                       Constants constants);
  StatusOr<Query> Parse(const rdf::Term& node, const rdf::Term& predicate, const Path* path) const;

  const ShapesGraph& graph_;
  std::vector<DefinedComponent> components_;
  bool reads_shapes_graph_ = false;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_SPARQL_CONSTRAINTS_H_
