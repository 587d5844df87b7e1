// The walk behind rewrite.h. Its methods lie in rewrite.cc, rewrite_paths.cc, rewrite_searches.cc
// (text and vectors), rewrite_places.cc (relations and Jena's spatial searches) and
// rewrite_filters.cc (filters and sorts that an index can serve).
#ifndef QUADRAFT_SPARQL_SEARCH_REWRITER_H_
#define QUADRAFT_SPARQL_SEARCH_REWRITER_H_

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sparql/algebra/search_pattern.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/search/operands.h"
#include "sparql/search/rewrite.h"

namespace quadraft::sparql {

// Returns true if a row of the child affects only those rows of the pattern that contain it.
inline bool PassesRowsOn(const Pattern& pattern, size_t child) {
  using enum PatternKind;
  const PatternKind kind = pattern.kind;
  return kind == kJoin || kind == kGraph || kind == kExtend || kind == kFilter ||
         (kind == kLeftJoin && child == 0);
}

class SearchRewriter {
 public:
  SearchRewriter(const store::ReadView& view, const QueryLimits& limits, SearchSite site,
                 std::vector<std::string>* variables)
      : view_(view), limits_(limits), site_(site), variables_(variables) {}

  // Call this first, with the whole pattern.
  Status FindStoredPredicates(const Pattern& pattern);
  Status Rewrite(OwnedPattern* slot);

 private:
  // A pattern that is joined with the one at hand, and so may give values to its arguments.
  struct Neighbour {
    const Pattern* pattern;
    GraphOfPattern graph;
    bool precedes;
  };
  // The triples of a basic graph pattern, of which the searches use up some.
  struct Group {
    std::vector<TriplePattern> triples;
    std::vector<bool> used;
  };
  struct SpatialCondition;

  Status RewriteChildren(Pattern* pattern);
  Status RewriteExists(Expression* expression);
  Status RewriteGroup(OwnedPattern* slot);
  // Spells the paths with a searching step as triples and unions. Returns false if there is none.
  StatusOr<bool> ExpandPaths(OwnedPattern* slot);
  Status ExpandPath(TriplePattern triple, OwnedPattern* basic, OwnedPattern* unions);
  // These return false for what matches only stored quads.
  bool Searches(const rdf::Term& predicate) const;
  bool Searches(const Path& path) const;
  bool Searches(const TriplePattern& triple) const;
  bool HasUnreadSearch(const Pattern& pattern) const;
  StatusOr<OwnedPattern> RewriteTriple(Group* group, size_t number);
  // Returns a pattern with the distinct values that the neighbours give to `wanted`, or null if
  // they do not bind them all.
  StatusOr<OwnedPattern> SupplierOf(const VarSet& wanted);
  StatusOr<OwnedPattern> SupplierAmong(const VarSet& wanted, bool constant, bool following);
  // The same for the variables among `arguments`, but it returns the empty pattern if there are
  // none, and an error that names `search` instead of null.
  StatusOr<OwnedPattern> ArgumentSupplier(std::span<const VarOrTerm> arguments,
                                          std::string_view search);
  // Returns the members of the list at a position and uses up its triples, or the position itself.
  std::vector<VarOrTerm> TakeList(Group* group, const VarOrTerm& position) const;
  Var NewHiddenVariable() { return AddHiddenVariable(variables_); }
  // Gives the search its indexes, and checks its arguments if they are constants.
  StatusOr<OwnedPattern> NewSearch(SearchPattern search, OwnedPattern child) const;

  StatusOr<OwnedPattern> RewriteListSearch(Group* group, size_t number, SearchForm form);
  StatusOr<OwnedPattern> RewriteLiteralSearch(Group* group, size_t number, SearchForm form);
  // Returns the distinct literals that match, for a search whose triple is not in its own group.
  StatusOr<OwnedPattern> MatchingLiterals(SearchPattern search, OwnedPattern supplier);
  // Like NewSearch, but a search without predicates covers all, whichever of them have an index.
  StatusOr<OwnedPattern> NewLiteralSearch(SearchPattern search, OwnedPattern supplier);
  // Returns the operands of the joins that the pattern at hand is a part of.
  std::vector<const Pattern*> JoinedPatterns() const;
  Status TakeBlazegraphOptions(Group* group, const VarOrTerm& literal, SearchPattern* search) const;

  StatusOr<OwnedPattern> RewriteRelation(const Group& group, size_t number);
  // Returns the alternatives for one side of a relation, each of which binds `geometry`.
  StatusOr<std::vector<OwnedPattern>> GeometriesOf(const Group& group, const VarOrTerm& side,
                                                   Var geometry);
  StatusOr<OwnedPattern> RewriteJenaSearch(Group* group, size_t number, SearchForm form);
  // Returns the features whose latitude and longitude may match a Jena search, with those two and
  // with the values of the supplier.
  StatusOr<OwnedPattern> PointsOf(const VarOrTerm& feature, std::array<Var, 2> coordinates,
                                  const Pattern& supplier, SearchForm form,
                                  std::span<const VarOrTerm> arguments);

  Status UseSpatialIndexes(OwnedPattern* slot);
  // Returns true if the search makes the conjunct unnecessary.
  StatusOr<bool> UseSpatialIndex(const Expression& conjunct, OwnedPattern* slot);
  StatusOr<bool> SearchInJoin(const Expression& conjunct, const VarSet& loose,
                              const GraphOfPattern& graph, OwnedPattern* slot);
  // Returns nullopt if the condition cannot be a search in this join, or gains nothing from that.
  StatusOr<std::optional<double>> GainOf(SpatialCondition* condition, const Operands& operands,
                                         const VarSet& loose, const GraphOfPattern& graph) const;
  StatusOr<double> ExpectedRowsOf(const Operands& operands, const std::vector<bool>& chosen) const;
  Status UseRanks(Pattern* slice);
  bool HasIndex(search::IndexKind kind, std::span<const rdf::Term> predicates) const;

  const store::ReadView& view_;
  const QueryLimits& limits_;
  const SearchSite site_;
  std::vector<std::string>* const variables_;
  // For the predicates of the searches, this says whether quads have them.
  std::map<std::string, bool> is_stored_;

  // These describe the place of the pattern at hand.
  GraphOfPattern graph_;
  std::vector<Neighbour> neighbours_;
  // A solution cannot affect the result unless it is compatible with the neighbours from this on.
  size_t first_joined_neighbour_ = 0;
  // Every solution of the query passes these conditions, on variables that it is sure to bind.
  std::vector<const Expression*> filters_;
  bool in_exists_ = false;
  // A LIMIT above it takes the first rows as they come.
  bool order_matters_ = false;
  // This counts the nodes and the values that suppliers have copied.
  size_t copied_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_REWRITER_H_
