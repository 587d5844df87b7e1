#include "sparql/entailment/unfolded_pattern.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "core/base/mutant.h"

namespace quadraft::sparql {

void AddNodeTest(const VarOrTerm& term, OwnedExpression* condition) {
  const auto* const constant = std::get_if<rdf::Term>(&term);
  if ((constant != nullptr && constant->is_iri()) || QR_MUTANT("literal-in-range")) return;
  AddConjunct(NewExpression(ExpressionKind::kOr, NewCall("ISIRI", ExpressionOf(term)),
                            NewCall("ISBLANK", ExpressionOf(term))),
              condition);
}

OwnedPattern UnfoldedPatternBuilder::InGraph(OwnedPattern pattern) const {
  if (!graph_) return pattern;
  pattern = NewPattern(PatternKind::kGraph, std::move(pattern));
  pattern->graph = *graph_;
  return pattern;
}

const rdf::Term& UnfoldedPatternBuilder::TermOf(TermId id) const {
  return id == kClassOutsideOntology ? std::get<rdf::Term>(triple_->object)
                                     : terms_.ontology().TermOf(id);
}

OwnedPattern UnfoldedPatternBuilder::Members(const Unfolding& unfolding,
                                             const TriplePattern& triple) {
  unfolding_ = &unfolding;
  triple_ = &triple;
  OwnedPattern members = MembersOf(0, triple.subject, {});
  return is_too_large() ? nullptr : std::move(members);
}

OwnedPattern UnfoldedPatternBuilder::Pairs(const Unfolding& unfolding,
                                           const TriplePattern& triple) {
  unfolding_ = &unfolding;
  triple_ = &triple;
  OwnedPattern pairs = unfolding.is_transitive ? ChainsOf(triple.subject, triple.object)
                                               : PairsOf(0, triple.subject, triple.object);
  return is_too_large() ? nullptr : std::move(pairs);
}

std::vector<RuleRelation> UnfoldedPatternBuilder::TakeSources(
    uint32_t number, const std::vector<uint32_t>& enclosing) {
  const auto has = [this](uint32_t in, const RuleRelation& relation) {
    return std::ranges::binary_search(unfolding_->unions[in].sources, relation, {},
                                      &Unfolding::Source::relation);
  };
  std::vector<RuleRelation> taken;
  for (const Unfolding::Source& source : unfolding_->unions[number].sources) {
    const RuleRelation& relation = source.relation;
    const RuleRelation wider{relation.predicate, relation.other, relation.inverted};
    if ((relation.between_nodes && has(number, wider)) ||
        std::ranges::any_of(enclosing, [&](uint32_t outer) { return has(outer, relation); })) {
      continue;
    }
    taken.push_back(relation);
    if (stored_->context()->limits().measure && relation.other != kClassOutsideOntology)
      used_.push_back(source);
  }
  return taken;
}

OwnedPattern UnfoldedPatternBuilder::BranchOf(const RuleRelation& relation, const VarOrTerm& x,
                                              const VarOrTerm& y) {
  ++branches_;
  const rdf::Term& predicate = TermOf(relation.predicate);
  OwnedExpression condition;
  if (relation.inverted) AddNodeTest(x, &condition);
  if (relation.between_nodes && !relation.inverted) AddNodeTest(y, &condition);
  OwnedPattern triple =
      relation.inverted ? PatternOfTriple({y, predicate, x}) : PatternOfTriple({x, predicate, y});
  return NewFilter(InGraph(std::move(triple)), std::move(condition));
}

OwnedPattern UnfoldedPatternBuilder::DistinctUnion(Branches branches,
                                                   std::vector<VarOrTerm> shown) const {
  if (branches.empty()) return nullptr;
  if (graph_) shown.push_back(*graph_);
  std::set<Var> variables;
  for (const VarOrTerm& term : shown) {
    if (const Var* const variable = std::get_if<Var>(&term)) variables.insert(*variable);
  }
  OwnedPattern all = NewPattern(PatternKind::kUnion);
  all->children = std::move(branches);
  if (all->children.size() == 1) all = OwnedPattern(std::move(all->children[0]));
  return DistinctValues(std::move(all), {variables.begin(), variables.end()});
}

OwnedPattern UnfoldedPatternBuilder::MembersOf(uint32_t number, const VarOrTerm& x,
                                               std::vector<uint32_t> enclosing) {
  // Counting the union as a branch ends a recursion through the data.
  if (++branches_; is_too_large()) return nullptr;
  const auto share_branch = [](const RuleRelation& a, const RuleRelation& b) {
    return a.predicate == b.predicate && !a.inverted && !b.inverted && a.other != store::kNoTerm &&
           b.other != store::kNoTerm;
  };
  const std::vector<RuleRelation> sources = TakeSources(number, enclosing);
  Branches branches;
  for (const auto alike : sources | std::views::chunk_by(share_branch)) {
    if (is_too_large()) return nullptr;
    if (alike.size() == 1 && alike[0].other != store::kNoTerm) {
      branches.push_back(BranchOf(alike[0], x, TermOf(alike[0].other)));
      continue;
    }
    const Var y = AddHiddenVariable(variables_);
    branches.push_back(BranchOf(alike[0], x, y));
    if (alike.size() == 1) continue;
    OwnedPattern values = NewPattern(PatternKind::kValues);
    values->value_variables = {y};
    for (const RuleRelation& one : alike) values->value_rows.push_back({TermOf(one.other)});
    listed_terms_ += alike.size();
    branches.back() = Conjoin(std::move(branches.back()), std::move(values));
  }
  enclosing.push_back(number);
  for (const Unfolding::Join& join : unfolding_->unions[number].joins) {
    if (OwnedPattern joined = JoinOf(join, x, enclosing)) branches.push_back(std::move(joined));
  }
  return DistinctUnion(std::move(branches), {x});
}

OwnedPattern UnfoldedPatternBuilder::JoinOf(const Unfolding::Join& join, const VarOrTerm& x,
                                            const std::vector<uint32_t>& enclosing) {
  OwnedPattern first, second;
  if (join.follows) {
    const Var y = AddHiddenVariable(variables_);
    first = PairsOf(join.first, x, y);
    if (first != nullptr) second = MembersOf(join.second, y, {});
  } else if (!std::ranges::contains(enclosing, join.first) &&
             !std::ranges::contains(enclosing, join.second)) {
    first = MembersOf(join.first, x, enclosing);
    if (first != nullptr) second = MembersOf(join.second, x, enclosing);
  }
  return second == nullptr ? nullptr : Conjoin(std::move(first), std::move(second));
}

OwnedPattern UnfoldedPatternBuilder::PairsOf(uint32_t number, const VarOrTerm& x,
                                             const VarOrTerm& y) {
  Branches branches;
  for (const RuleRelation& relation : TakeSources(number, {})) {
    if (is_too_large()) return nullptr;
    branches.push_back(BranchOf(relation, x, y));
  }
  // The matches of one stored pattern are distinct already.
  if (branches.size() == 1) return std::move(branches[0]);
  return DistinctUnion(std::move(branches), {x, y});
}

// A path would pass through a literal from one link to an inverse one, which no rule does.
OwnedPattern UnfoldedPatternBuilder::ChainsOf(const VarOrTerm& x, const VarOrTerm& y) {
  auto links = std::make_unique<Path>(Path{PathKind::kAlternative});
  for (const RuleRelation& relation : TakeSources(0, {})) {
    if (relation.inverted || relation.between_nodes) return nullptr;
    ++branches_;
    links->args.push_back(
        std::make_unique<Path>(Path{PathKind::kLink, TermOf(relation.predicate)}));
  }
  auto chains = std::make_unique<Path>(Path{PathKind::kOneOrMore});
  chains->args.push_back(links->args.size() == 1 ? std::move(links->args[0]) : std::move(links));
  return InGraph(PatternOfTriple({x, {}, y, std::move(chains)}));
}

Status UnfoldedPatternBuilder::CountForAxioms() {
  for (const auto& [relation, axiom] : used_) {
    IdTriple pattern{};
    QR_ASSIGN_OR_RETURN(pattern[1], terms_.FromOntology(relation.predicate));
    if (relation.other != store::kNoTerm) {
      QR_ASSIGN_OR_RETURN(pattern[relation.inverted ? 0 : 2], terms_.FromOntology(relation.other));
    }
    QR_ASSIGN_OR_RETURN(const uint64_t triples, stored_->Estimate(GraphMerge::All(), pattern));
    QR_RETURN_IF_ERROR(stored_->CountForAxiom(terms_, axiom, triples));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
