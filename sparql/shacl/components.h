// Reads the constraints of SHACL Core from the properties of one shape.
#ifndef QUADRAFT_SPARQL_SHACL_COMPONENTS_H_
#define QUADRAFT_SPARQL_SHACL_COMPONENTS_H_

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "sparql/shacl/shapes.h"
#include "sparql/shacl/shapes_graph.h"

namespace quadraft::sparql::shacl {

// A constraint with a negative maximum has this number, which it takes as its minimum.
inline constexpr uint64_t kUnreachableCount = uint64_t{1} << 50;

// Returns the number of the shape that a node is, and has it read later if it is new.
using ShapeNumbering = std::function<ShapeId(const rdf::Term&)>;

// The shape must have its node and its path.
StatusOr<std::vector<Constraint>> ReadCoreConstraints(const ShapesGraph& graph, const Shape& shape,
                                                      const ShapeNumbering& number_of);

// Returns true if `name` is the local name of a parameter of SHACL Core.
bool IsCoreParameter(std::string_view name);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMPONENTS_H_
