// Finds the focus nodes that an update may have made invalid, by walking the paths of the shapes
// backwards from the changed triples.
//
// The walk reads only the new state. If the values of a path differ between the two states, one of
// them has a route with a changed triple, and the part before the first such triple is in both.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_AFFECTED_NODES_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_AFFECTED_NODES_H_

#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "sparql/shacl/commit/schema.h"
#include "sparql/shacl/validator.h"

namespace quadraft::sparql::shacl {

// A quad that an update writes. It may have been there, or absent, already.
struct WrittenQuad {
  const rdf::Quad* quad = nullptr;
  bool inserted = false;
};

struct NodeSet {
  void Add(const NodeSet& other);

  // The ids mean nothing if the set has all nodes.
  bool all = false;
  IdSet ids;
};

class AffectedNodes {
 public:
  // `old_hierarchy` is that of the scope before the update, and `written` has the quads of its
  // graphs. All arguments must outlive the object.
  AffectedNodes(const Scope& scope, const ClassHierarchy& old_hierarchy,
                std::span<const WrittenQuad> written, DataGraph* data, Validator* validator);

  // Returns the nodes that may have become targets of the shape. Unless the set has all nodes, each
  // of them is a target now.
  StatusOr<NodeSet> NewTargetsOf(const Shape& shape);
  // Returns the nodes that may have begun to violate the constraint, whether or not they are
  // targets.
  StatusOr<NodeSet> SuspectsOf(const Shape& shape, const Constraint& constraint) {
    return Turned(shape, constraint, /*to_valid=*/false);
  }

 private:
  // These return the nodes whose verdicts may have turned to valid, or to invalid.
  StatusOr<NodeSet> Turned(ShapeId shape, bool to_valid);
  StatusOr<NodeSet> Turned(const Shape& shape, const Constraint& constraint, bool to_valid);
  // Returns the value nodes that the constraint may now judge differently.
  StatusOr<NodeSet> TurnedValues(const Shape& shape, const Constraint& constraint, bool to_valid);
  StatusOr<NodeSet> TurnedByShapes(const Shape& shape, const Constraint& constraint, bool to_valid);
  // Returns the nodes from which the path may now lead elsewhere.
  StatusOr<IdSet> Origins(const Path& path, bool inverse);
  // Returns the nodes that may have become instances of the class, or ceased to be.
  StatusOr<IdSet> Retyped(const rdf::Term& type, bool gained);
  // Returns the subjects of the changes that a star reads, and all nodes for another query.
  StatusOr<NodeSet> ReadBy(const Query& query);

  std::span<const WrittenQuad> With(std::string_view predicate) const;
  Status AddEnds(std::span<const WrittenQuad> quads, bool objects,
                 absl::FunctionRef<bool(const WrittenQuad&)> counts, IdSet* nodes);

  const Scope& scope_;
  const ClassHierarchy& old_hierarchy_;
  DataGraph& data_;
  Validator& validator_;
  // These are ordered by their predicates.
  std::vector<WrittenQuad> written_;
  std::map<std::pair<ShapeId, bool>, NodeSet> turned_;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_AFFECTED_NODES_H_
