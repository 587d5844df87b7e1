// A call of a procedure in the algebra. A procedure computes rows that no operator can, such as
// paths, ranks or a validation report (docs/adr/0052-procedures.md).
//
//   ?x ex:cites ?from . SERVICE qr:hops { [] qr:source ?a ; qr:target ?b ; qr:from ?from ; ... }
//
// becomes a pattern of the kind kProcedure. Its first child is `?x ex:cites ?from`, whose solutions
// supply the arguments. Each further child is a projection that the procedure evaluates, such as
// the edges. The children do not depend on the active graph, because the parser has wrapped them
// in it. The planner never sees such a pattern: a table of its results replaces it first.
#ifndef QUADRAFT_SPARQL_ALGEBRA_PROCEDURE_CALL_H_
#define QUADRAFT_SPARQL_ALGEBRA_PROCEDURE_CALL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

class Procedure;  // sparql/exec/procedure.h

// The procedures that a query calls with SERVICE (docs/graphs.md).
enum class GraphService : uint8_t {
  // These are searches. Their pattern has the start, the end and the property of an edge, and then
  // the variables that the search exports.
  kShortestPaths,
  kAllPaths,
  kDistance,
  kCycles,
  kBreadthFirst,
  // These are algorithms on a whole graph. Their pattern has the source and the target of an edge,
  // then the weight for kDistances, and then optionally a vertex.
  kPageRank,
  kComponents,
  kCommunities,
  kClustering,
  kHops,
  kDistances,
  // The others are extensions of SPARQL's syntax (docs/adr/0057-syntax-of-other-stores.md).
  // LATERAL has a position for each variable in the scope of its pattern. The pattern's projection
  // lists these variables and then a hidden one, which can hold the number of a call.
  kLateral,
  // Wikibase's label service has a label_position and a pattern for each variable that it fills.
  // Its last position is the namespace of the entities.
  kLabels,
  // The first pattern is a named subquery, and the second is a WHERE that includes it. Each
  // inclusion is a copy whose root has the call's name as its `service_text`.
  kNamedSubquery,
};

constexpr bool IsExtension(GraphService service) { return service >= GraphService::kLateral; }
constexpr bool IsSearch(GraphService service) { return service <= GraphService::kBreadthFirst; }

// The positions of a search. kBreadthFirst gives a vertex as kEnd, its predecessor as kStart and
// its depth as kLength.
namespace path_position {
enum Position : uint8_t {
  kSource,
  kDestination,
  kMinLength,
  kMaxLength,
  kMaxVisited,
  kBidirectional,
  // This is the property of the edges for which the pattern binds none.
  kFixedProperty,
  kArguments,
  kPathIndex = kArguments,
  kEdgeIndex,
  kEdge,
  kLength,
  // From here on, the positions follow the columns of the pattern.
  kStart,
  kEnd,
  kProperty,
  kFirstExport,
};
}  // namespace path_position

// The positions of an algorithm on a whole graph.
namespace algorithm_position {
enum Position : uint8_t {
  kFrom,
  kIterations,
  kDamping,
  kUndirected,
  kArguments,
  kNode = kArguments,
  kValue,
  kCount,
};
}  // namespace algorithm_position

// The positions of one variable that the label service fills. All of them are arguments. Its
// pattern has the columns subject and object.
namespace label_position {
enum Position : uint8_t {
  kSubject,
  kPredicate,
  // This is a string of tags in the order of preference, with commas between them.
  kLanguages,
  kTarget,
  kCount,
};
}  // namespace label_position

struct ProcedureCall {
  // Plans and errors show this name.
  rdf::Term name;
  // If this is null, the call is one of `service`.
  std::shared_ptr<const Procedure> procedure;
  GraphService service = GraphService::kShortestPaths;
  // The first `argument_count` positions are arguments, and the others are results. A result must
  // agree with a term or a bound variable in its position. An unused position is nullopt.
  std::vector<std::optional<VarOrTerm>> positions;
  size_t argument_count = 0;
  // These variables occur in the other children, which see the values that the first child gives
  // them. Those of LATERAL may come into the first child's scope later, by pre-binding.
  std::vector<Var> parameters;

  // Returns the variables in the positions, which may repeat.
  std::vector<Var> Variables() const {
    std::vector<Var> variables;
    for (const std::optional<VarOrTerm>& position : positions) {
      if (position && std::holds_alternative<Var>(*position))
        variables.push_back(std::get<Var>(*position));
    }
    return variables;
  }
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_PROCEDURE_CALL_H_
