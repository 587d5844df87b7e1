// A search by words, places or similarity in the algebra. The parser leaves searches as triples,
// and sparql/search/rewrite.h turns those into patterns of the kind kSearch.
//
//   (?s ?score) text:query (rdfs:label ?words 10)
//   becomes  search(outputs ?s ?score; arguments rdfs:label ?words 10; the child binds ?words)
#ifndef QUADRAFT_SPARQL_ALGEBRA_SEARCH_PATTERN_H_
#define QUADRAFT_SPARQL_ALGEBRA_SEARCH_PATTERN_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/search/definition.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

enum class SearchKind : uint8_t {
  // The arguments are those of text:query, and `syntax` says how the query string is read.
  kText,
  // The arguments are those of qr:nearest.
  kNearest,
  // It matches the geometries for which `function` is true with the only argument. For a distance
  // function, the arguments are the other geometry, the radius, and the function's unit.
  kSpatial,
  // It matches nothing, but drops the child's solutions that cannot be among the first `rows` in
  // the order of `function`. That is called with the output kFoundLiteral and the arguments.
  kRank,
};

// The members of the left list of text:query, in their order.
enum SearchOutput : uint8_t {
  kFoundSubject,
  kFoundScore,
  kFoundLiteral,
  kFoundGraph,
  kFoundProperty
};
inline constexpr size_t kSearchOutputs = 5;

// Says which graphs a search reads. `Name` is a term or an id.
template <typename Name>
struct SearchedGraphs {
  // Without a list, all graphs count, or with `named_only` all but the default graph.
  std::optional<std::vector<Name>> listed;
  bool named_only = false;
  // A triple that several of the graphs have gives one row.
  bool merged = false;
  // The limit applies to each graph by itself.
  bool each = false;
};

// A shard's part of a search whose statistics and limit span several shards.
struct ShardPart {
  // With `counts`, each solution of the child gets the shard's statistics as its score. Without it,
  // the last argument holds the sums of all shards, and the scores are doubles.
  bool counts = false;
  SearchedGraphs<rdf::Term> graphs;
  // The shard acts as if it lacked these quads, because the asking node has changed them.
  std::vector<rdf::Quad> ignored;
};

struct SearchPattern {
  SearchKind kind = SearchKind::kText;
  std::array<std::optional<VarOrTerm>, kSearchOutputs> outputs;
  std::vector<VarOrTerm> arguments;
  // These are searched besides those that the arguments name.
  std::vector<rdf::Term> predicates;
  // This is a text::TextSyntax.
  uint8_t syntax = 0;
  std::string function;
  // The stored literal is the first argument of `function`.
  bool indexed_first = true;
  // A distance may equal the radius.
  bool inclusive = true;
  uint64_t rows = 0;
  // The matches of each shard are final, so the search can be a part of its subject's star.
  bool separable = false;
  // These are the indexes of its kind that the asking node knew.
  search::IndexCatalog indexes;
  std::optional<ShardPart> part;
  // A text search has this version of the analyzer for the predicates without an index.
  uint8_t analyzer_version = search::kAnalyzerVersion;

  // Returns the variables of the outputs that the search binds, which may repeat.
  std::vector<Var> BoundVariables() const {
    std::vector<Var> bound;
    for (const std::optional<VarOrTerm>& output : outputs) {
      if (output && kind != SearchKind::kRank && std::holds_alternative<Var>(*output))
        bound.push_back(std::get<Var>(*output));
    }
    return bound;
  }
  // Calls `visit` with a pointer to each output and argument. `Self` may be const.
  template <typename Self, typename Visit>
  static void VisitPositions(Self& self, Visit visit) {
    for (auto& output : self.outputs) {
      if (output) visit(&*output);
    }
    for (auto& argument : self.arguments) visit(&argument);
  }
};

// In GRAPH, this term names the default graph of the query's dataset, which only a rewritten search
// refers to from inside another GRAPH. It contains spaces, so no parser produces it.
inline constexpr std::string_view kQueryDefaultGraphName = "the default graph of the query";

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_SEARCH_PATTERN_H_
