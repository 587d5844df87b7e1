#include "sparql/search/rewrite.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/vector/vector.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/exec/context.h"
#include "sparql/search/rewriter.h"
#include "sparql/search/search_call.h"

namespace quadraft::sparql {
namespace {

// A search copies the patterns that bind its arguments, and those may hold earlier copies.
constexpr size_t kCopiedPartsMax = 4u << 20;
constexpr size_t kCopiedPartsOfNode = 64;

size_t PartsOf(const Pattern& pattern) {
  size_t parts = 0;
  AnyPattern(pattern, [&parts](const Pattern& part) {
    parts += kCopiedPartsOfNode * (1 + part.triples.size()) + part.value_rows.size();
    return false;
  });
  return parts;
}

// Returns the conditions that the rows of a child must pass, given those for the pattern's rows.
std::vector<const Expression*> FiltersOfChild(const Pattern& pattern, size_t child,
                                              std::vector<const Expression*> filters) {
  if (!PassesRowsOn(pattern, child)) return {};
  if (pattern.kind != PatternKind::kFilter) return filters;
  std::vector<const Expression*> own = {pattern.condition.get()};
  const VarSet certain = Certain(pattern);
  while (!own.empty()) {
    const Expression* const condition = own.back();
    own.pop_back();
    if (condition->kind == ExpressionKind::kAnd) {
      for (const OwnedExpression& operand : condition->args) own.push_back(operand.get());
    } else if (!HasExists(*condition) && IsDeterministic(*condition) &&
               IsSubset(VariablesOf(*condition), certain)) {
      filters.push_back(condition);
    }
  }
  return filters;
}

// FILTER(bif:contains(?text, "words")) asks whether the triple with these arguments matches.
void SpellCallsAsExists(Expression* expression) {
  if (expression == nullptr) return;
  for (const OwnedExpression& argument : expression->args) SpellCallsAsExists(argument.get());
  if (SearchFormOf(expression->function) != SearchForm::kVirtuosoContains) return;
  std::vector<VarOrTerm> positions;
  for (const OwnedExpression& argument : expression->args) {
    if (argument->kind == ExpressionKind::kVariable) positions.emplace_back(argument->variable);
    if (argument->kind == ExpressionKind::kTerm) positions.emplace_back(argument->term);
  }
  if (expression->args.size() != 2 || positions.size() != 2) return;
  OwnedPattern triple =
      PatternOfTriple({positions[0], rdf::Term::Iri(kContainsCall), positions[1]});
  *expression = Expression{.kind = ExpressionKind::kExists, .pattern = std::move(triple)};
}

// Returns the ordinary triples from `begin` up to `end`, but not the cells of lists.
OwnedPattern OrdinaryTriples(const Pattern& basic, const std::vector<bool>& special, size_t begin,
                             size_t end) {
  OwnedPattern copy = ClonePattern(basic);
  std::vector<TriplePattern> all = std::exchange(copy->triples, {});
  copy->hint = {};
  for (size_t i = begin; i < end; ++i) {
    if (!special[i]) copy->triples.push_back(std::move(all[i]));
  }
  return copy;
}

// A vector that a pattern supplies is not refused, because the other solutions may have matches.
Status CheckConstantVector(const SearchCall& call) {
  const auto* const nearest = std::get_if<vectors::VectorRequest>(&call.request);
  std::vector<float> wanted;
  if (nearest == nullptr || nearest->metric != search::Metric::kCosine ||
      !vectors::ParseVector(nearest->vector, &wanted).ok() ||
      std::ranges::count(wanted, 0.0F) < std::ssize(wanted))
    return OkStatus();
  return InvalidArgument(
      "the vector of qr:nearest has only zeros, so it has no cosine with any other and would match "
      "nothing; check how it was computed");
}

}  // namespace

Status SearchRewriter::FindStoredPredicates(const Pattern& pattern) {
  if (limits_.always_searches) return OkStatus();
  std::vector<ComputedPredicate> predicates;
  AnyPattern(pattern, [&predicates](const Pattern& part) {
    for (const TriplePattern& triple : part.triples)
      std::ranges::copy(ComputedPredicatesOf(triple), std::back_inserter(predicates));
    return false;
  });
  for (const ComputedPredicate& predicate : predicates) {
    const std::string& iri = predicate.iri->value;
    const SearchForm form = SearchFormOf(iri);
    if (form == SearchForm::kNone || form == SearchForm::kRelation || is_stored_.contains(iri))
      continue;
    QR_ASSIGN_OR_RETURN(is_stored_[iri], IsUsedInData(predicate, view_));
  }
  return OkStatus();
}

bool SearchRewriter::Searches(const rdf::Term& predicate) const {
  const SearchForm form = SearchFormOf(predicate.value);
  if (form == SearchForm::kRelation) {
    return limits_.indexes != nullptr &&
           std::ranges::any_of(limits_.indexes->indexes, &search::IndexDefinition::relations);
  }
  const auto stored = is_stored_.find(predicate.value);
  return form != SearchForm::kNone && (stored == is_stored_.end() || !stored->second);
}

bool SearchRewriter::Searches(const Path& path) const {
  if (path.kind == PathKind::kLink) return Searches(path.iri);
  return std::ranges::any_of(path.args, [this](const auto& step) { return Searches(*step); });
}

bool SearchRewriter::Searches(const TriplePattern& triple) const {
  if (!triple.terms.empty() || SearchFormIn(triple) == SearchForm::kNone) return false;
  return triple.path != nullptr ? Searches(*triple.path)
                                : Searches(std::get<rdf::Term>(triple.predicate));
}

bool SearchRewriter::HasUnreadSearch(const Pattern& pattern) const {
  return AnyPattern(pattern, [this](const Pattern& part) {
    return part.kind == PatternKind::kService ||
           std::ranges::any_of(part.triples, [this](const auto& one) { return Searches(one); });
  });
}

Status SearchRewriter::Rewrite(OwnedPattern* slot) {
  Pattern* const pattern = slot->get();
  if (pattern->kind == PatternKind::kService || pattern->kind == PatternKind::kSearch ||
      pattern->kind == PatternKind::kProcedure)
    return OkStatus();
  if (pattern->kind == PatternKind::kBasic) {
    QR_ASSIGN_OR_RETURN(const bool expanded, ExpandPaths(slot));
    return expanded ? Rewrite(slot) : RewriteGroup(slot);
  }
  const GraphOfPattern outer_graph = graph_;
  const std::vector<Neighbour> outer_neighbours = neighbours_;
  const bool outer_order = order_matters_;
  if (pattern->kind == PatternKind::kGraph) graph_ = pattern->graph;
  if (pattern->kind == PatternKind::kGraph && QR_MUTANT("argument-lost-in-graph"))
    neighbours_.clear();
  if (pattern->kind == PatternKind::kSlice || pattern->kind == PatternKind::kOrderBy)
    order_matters_ = pattern->kind == PatternKind::kSlice;
  QR_RETURN_IF_ERROR(RewriteChildren(pattern));
  graph_ = outer_graph;
  neighbours_ = outer_neighbours;
  order_matters_ = outer_order;
  if (in_exists_) return OkStatus();
  if (pattern->kind == PatternKind::kSlice) return UseRanks(pattern);
  const bool filters = pattern->kind == PatternKind::kFilter ||
                       (pattern->kind == PatternKind::kLeftJoin && pattern->condition != nullptr);
  return filters ? UseSpatialIndexes(slot) : OkStatus();
}

Status SearchRewriter::RewriteChildren(Pattern* pattern) {
  const size_t outer = neighbours_.size(), outer_joined = first_joined_neighbour_;
  const std::vector<const Expression*> outer_filters = filters_;
  SpellCallsAsExists(pattern->condition.get());
  for (size_t i = 0; i < pattern->children.size(); ++i) {
    filters_ = FiltersOfChild(*pattern, i, outer_filters);
    const bool stays_joined = PassesRowsOn(*pattern, i) || pattern->kind == PatternKind::kUnion;
    first_joined_neighbour_ = stays_joined ? outer_joined : outer;
    if (pattern->kind == PatternKind::kJoin && i == 0)
      neighbours_.push_back({pattern->children[1].get(), graph_, false});
    if (pattern->kind != PatternKind::kUnion && i == 1)
      neighbours_.push_back({pattern->children[0].get(), graph_, true});
    QR_RETURN_IF_ERROR(Rewrite(&pattern->children[i]));
    neighbours_.resize(outer);
  }
  filters_.clear();
  first_joined_neighbour_ = outer;
  if (pattern->kind != PatternKind::kUnion) {
    for (const OwnedPattern& child : pattern->children)
      neighbours_.push_back({child.get(), graph_, true});
  }
  QR_RETURN_IF_ERROR(RewriteExists(pattern->condition.get()));
  for (const auto& [variable, aggregate] : pattern->aggregates)
    QR_RETURN_IF_ERROR(RewriteExists(aggregate.get()));
  for (const OrderKey& key : pattern->order)
    QR_RETURN_IF_ERROR(RewriteExists(key.expression.get()));
  filters_ = outer_filters;
  first_joined_neighbour_ = outer_joined;
  return OkStatus();
}

Status SearchRewriter::RewriteExists(Expression* expression) {
  if (expression == nullptr) return OkStatus();
  for (const OwnedExpression& argument : expression->args)
    QR_RETURN_IF_ERROR(RewriteExists(argument.get()));
  if (expression->pattern == nullptr) return OkStatus();
  const bool outer = std::exchange(in_exists_, true);
  const Status status = Rewrite(&expression->pattern);
  in_exists_ = outer;
  return status;
}

Status SearchRewriter::RewriteGroup(OwnedPattern* slot) {
  const Pattern& written = **slot;
  const size_t count = written.triples.size();
  std::vector<size_t> searches, cells;
  std::vector<bool> special(count, false);
  for (size_t i = 0; i < count; ++i) {
    const TriplePattern& triple = written.triples[i];
    if (!Searches(triple)) continue;
    QR_RETURN_IF_ERROR(CheckInterrupted(limits_));
    if ((copied_ += 2 * PartsOf(written)) > kCopiedPartsMax) {
      return InvalidArgument(
          "the query has too many searches in one group: their number times that of the group's "
          "triples may be ",
          kCopiedPartsMax / (2 * kCopiedPartsOfNode),
          ", and each member of a list is two triples; split the query");
    }
    searches.push_back(i);
    special[i] = true;
    ListMembers(written.triples, variables_, triple.subject, &cells);
    ListMembers(written.triples, variables_, triple.object, &cells);
  }
  if (searches.empty()) return OkStatus();
  for (const size_t cell : cells) special[cell] = true;
  Group group{std::move(ClonePattern(written)->triples), std::vector<bool>(count, false)};
  OwnedPattern found = NewPattern(PatternKind::kBasic);
  for (const size_t number : searches) {
    const OwnedPattern before = OrdinaryTriples(written, special, 0, number);
    const OwnedPattern after = OrdinaryTriples(written, special, number, count);
    const size_t outer = neighbours_.size();
    neighbours_.insert(
        neighbours_.end(),
        {{before.get(), graph_, true}, {found.get(), graph_, true}, {after.get(), graph_, false}});
    QR_ASSIGN_OR_RETURN(OwnedPattern search, RewriteTriple(&group, number));
    neighbours_.resize(outer);
    group.used[number] = true;
    found = Conjoin(std::move(found), std::move(search));
  }
  (*slot)->triples.clear();
  for (size_t i = 0; i < count; ++i) {
    if (!group.used[i]) (*slot)->triples.push_back(std::move(group.triples[i]));
  }
  *slot = Conjoin(std::move(found), std::move(*slot));
  return OkStatus();
}

StatusOr<OwnedPattern> SearchRewriter::RewriteTriple(Group* group, size_t number) {
  const SearchForm form = SearchFormOf(group->triples[number]);
  if (form == SearchForm::kRelation) return RewriteRelation(*group, number);
  if (form == SearchForm::kCircle || form == SearchForm::kBox)
    return RewriteJenaSearch(group, number, form);
  if (form == SearchForm::kTextQuery || form == SearchForm::kNearest)
    return RewriteListSearch(group, number, form);
  return RewriteLiteralSearch(group, number, form);
}

std::vector<VarOrTerm> SearchRewriter::TakeList(Group* group, const VarOrTerm& position) const {
  std::vector<size_t> cells;
  std::optional<std::vector<VarOrTerm>> members =
      ListMembers(group->triples, variables_, position, &cells);
  for (const size_t cell : cells) group->used[cell] = true;
  return members ? *std::move(members) : std::vector{position};
}

StatusOr<OwnedPattern> SearchRewriter::SupplierAmong(const VarSet& wanted, bool constant,
                                                     bool following) {
  Operands operands;
  for (const Neighbour& neighbour : neighbours_) {
    if (!neighbour.precedes && (!following || HasUnreadSearch(*neighbour.pattern))) continue;
    if ((copied_ += PartsOf(*neighbour.pattern)) > kCopiedPartsMax) {
      return InvalidArgument(
          "the query has too many searches that take their arguments from each "
          "other; split it");
    }
    SplitIntoOperands(ClonePattern(*neighbour.pattern), neighbour.graph, variables_, &operands);
  }
  if (constant)
    std::erase_if(operands, [](const Operand& one) { return ReadsStore(*one.pattern); });
  const std::vector<bool> chosen = ConnectedOperands(operands, wanted);
  if (!IsSubset(wanted, ScopeOfOperands(operands, chosen))) return OwnedPattern();
  OwnedPattern supplier = JoinOperands(TakeOperands(chosen, &operands), graph_);
  if (!IsDeterministic(*supplier)) {
    return Unimplemented(
        "the arguments of a search cannot depend on RAND, UUID or BNODE; compute "
        "them in the client");
  }
  const VarSet certain = Certain(*supplier);
  for (const Expression* const filter : filters_) {
    const VarSet read = VariablesOf(*filter);
    if (!read.empty() && IsSubset(read, certain))
      supplier = NewFilter(std::move(supplier), CloneExpression(*filter));
  }
  return DistinctValues(std::move(supplier), wanted);
}

// Fewer neighbours give more values, which the join with the others then discards.
StatusOr<OwnedPattern> SearchRewriter::SupplierOf(const VarSet& wanted) {
  for (const auto& [constant, following] :
       {std::pair(true, true), std::pair(false, false), std::pair(false, true)}) {
    QR_ASSIGN_OR_RETURN(OwnedPattern supplier, SupplierAmong(wanted, constant, following));
    if (supplier != nullptr) return supplier;
  }
  return OwnedPattern();
}

StatusOr<OwnedPattern> SearchRewriter::ArgumentSupplier(std::span<const VarOrTerm> arguments,
                                                        std::string_view search) {
  std::vector<Var> wanted;
  for (const VarOrTerm& argument : arguments) {
    if (const Var* const variable = std::get_if<Var>(&argument)) wanted.push_back(*variable);
  }
  if (wanted.empty()) return NewPattern(PatternKind::kBasic);
  QR_ASSIGN_OR_RETURN(OwnedPattern supplier, SupplierOf(MakeSet(wanted)));
  for (const Var variable : wanted) {
    if (supplier != nullptr) return supplier;
    QR_ASSIGN_OR_RETURN(const OwnedPattern alone, SupplierOf({variable}));
    if (alone != nullptr) continue;
    return InvalidArgument("the argument ?", (*variables_)[variable.index], " of ", search,
                           " is unbound; give it a value with VALUES, BIND or a pattern before "
                           "the search");
  }
  return Internal("the arguments of a search are bound one by one, but not together");
}

StatusOr<OwnedPattern> SearchRewriter::NewSearch(SearchPattern search, OwnedPattern child) const {
  std::vector<rdf::Term> constants;
  for (const VarOrTerm& argument : search.arguments) {
    if (const auto* const term = std::get_if<rdf::Term>(&argument)) constants.push_back(*term);
  }
  if (limits_.indexes != nullptr) {
    // Only text:query has default predicates. In the other syntaxes, no predicate means all.
    const bool reads_all =
        search.predicates.empty() &&
        static_cast<text::TextSyntax>(search.syntax) != text::TextSyntax::kLucene;
    std::ranges::copy_if(limits_.indexes->indexes, std::back_inserter(search.indexes.indexes),
                         [reads_all, kind = IndexKindOf(search)](const auto& one) {
                           return one.kind == kind && (!reads_all || one.predicates.empty());
                         });
  }
  if (limits_.has_older_nodes) search.analyzer_version = search::kFirstAnalyzerVersion;
  search.separable = search.kind == SearchKind::kSpatial;
  const bool takes_text = search.kind == SearchKind::kText || search.kind == SearchKind::kNearest;
  if (takes_text && constants.size() == search.arguments.size()) {
    QR_ASSIGN_OR_RETURN(const std::optional<SearchCall> call, ParseCall(search, constants));
    if (!call) return Internal("a search by words or vectors has no call");
    QR_RETURN_IF_ERROR(CheckConstantVector(*call));
    search.separable = site_ == SearchSite::kShards && !order_matters_ && !call->limit;
    std::vector<search::IndexDefinition> used;
    for (const PredicateGroup& group : call->groups) {
      if (group.index != nullptr) used.push_back(*group.index);
      // Over a local view the operator reports a malformed search before its first row.
      if (site_ == SearchSite::kHere && !limits_.estimate_only && !in_exists_) continue;
      const auto indexer = call->NewIndexer(group);
      const auto parsed = call->NewSearch(indexer.get(), /*exact=*/true);
      QR_RETURN_IF_ERROR(Annotate(parsed.status(), NameOfSearch(search)));
      if ((*parsed)->statistic_count() > 0 && search.outputs[kFoundScore]) search.separable = false;
    }
    search.indexes.indexes = std::move(used);
  }
  OwnedPattern pattern = NewPattern(PatternKind::kSearch, std::move(child));
  pattern->search = std::make_shared<SearchPattern>(std::move(search));
  return pattern;
}

StatusOr<bool> IsUsedInData(const ComputedPredicate& predicate, const store::ReadView& view) {
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view.Find(*predicate.iri));
  if (!id) return false;
  const auto scan = view.Scan({.permutation = store::Permutation::kPosg,
                               .prefix = {*id},
                               .first_rows = 1,
                               .need = store::ScanNeed::kAnyRows});
  // The ids of literals come after those of IRIs and blank nodes.
  if (predicate.with_literal) {
    QR_RETURN_IF_ERROR(scan->SeekTo({store::MakeTermId(store::IdTag::kLiteral, 0)}));
  }
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
  return rows > 0;
}

Status RewriteSearches(const store::ReadView& view, const QueryLimits& limits, SearchSite site,
                       OwnedPattern* pattern, std::vector<std::string>* variables) {
  SearchRewriter rewriter(view, limits, site, variables);
  QR_RETURN_IF_ERROR(rewriter.FindStoredPredicates(**pattern));
  return rewriter.Rewrite(pattern);
}

}  // namespace quadraft::sparql
