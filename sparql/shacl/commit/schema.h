// The schema is what a node must know to validate an update without reading all shards: the shapes
// in the store, the graphs that they constrain, and the subclasses of the classes that they name.
// It holds terms and no ids, and never changes, so all updates of a node share it.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_SCHEMA_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_SCHEMA_H_

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/base/hash.h"
#include "core/txn/clear.h"
#include "sparql/shacl/commit/dependencies.h"
#include "sparql/shacl/commit/shapes_root.h"
#include "sparql/shacl/data_graph.h"

namespace quadraft::sparql::shacl {

// The shapes and the class hierarchy together may have this many quads.
inline constexpr size_t kSchemaQuadsMax = 1'000'000;

struct CompiledShapes {
  // This is empty if the shapes could not be read (Schema::fault).
  std::shared_ptr<const Shapes> shapes = std::make_shared<const Shapes>();
  Dependencies dependencies;
  Hash128 fingerprint;
};

// The shapes of one graph, together with the data that they constrain.
struct Scope {
  rdf::Term source;
  // Without a graph, the shapes constrain the merge of all graphs that Schema::IsData accepts.
  std::optional<rdf::Term> graph;
  std::shared_ptr<const CompiledShapes> compiled;
  ClassHierarchy hierarchy;
};

struct Schema {
  // Mergeable graphs are not validated, because a site cannot refuse what another has committed.
  bool IsData(const rdf::Term& graph) const;
  bool Constrains(const Scope& scope, const rdf::Term& graph) const {
    return scope.graph ? *scope.graph == graph : IsData(graph);
  }
  // Returns the scope of `other` that has the same shapes for the same graphs as `scope` of this
  // schema, or null.
  const Scope* SameScopeIn(const Schema& other, const Scope& scope) const;

  // Returns true if the update may leave another schema.
  bool IsChangedBy(const txn::WriteSet& writes, const std::optional<txn::GraphClear>& clear) const;
  // The following two return false if the quad or the update needs no validation.
  bool IsConcernedBy(const rdf::Term& predicate, const rdf::Term& graph) const;
  bool IsConcernedBy(const txn::WriteSet& writes,
                     const std::optional<txn::GraphClear>& clear) const;

  // This covers the shapes and their links, and is zero without any.
  Hash128 Digest() const;

  // They ascend by their sources, and then by their graphs.
  std::vector<Scope> scopes;
  // These graphs hold shapes. The root is among them if it has any quad.
  std::set<rdf::Term> sources;
  // These are all classes in the hierarchies, and the graphs whose triples have linked them.
  std::set<rdf::Term> classes, graphs_of_classes;
  // This says why the shapes cannot be enforced, for example because they are ill-formed.
  Status fault;
};

// Returns only the errors of the view and of `limits`. Those of the shapes become Schema::fault.
StatusOr<std::shared_ptr<const Schema>> ReadSchema(const store::ReadView& view,
                                                   const QueryLimits& limits);

// Returns patterns for all quads that ReadSchema has looked for.
std::vector<txn::ReadPattern> PatternsOfSchema(const Schema& schema);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_SCHEMA_H_
