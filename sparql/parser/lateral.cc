// LATERAL, as the SPARQL Extension Proposal 6 has it. sparql/exec/lateral_task.cc evaluates it.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

// Returns true if to give the pattern values is the same as to join it with them.
bool OnlyMatches(const Pattern& pattern) {
  using enum PatternKind;
  return !AnyPattern(pattern, [](const Pattern& part) {
    return part.kind != kBasic && part.kind != kJoin && part.kind != kUnion &&
           part.kind != kGraph && part.kind != kValues;
  });
}

// Returns a variable of `outer` that the pattern assigns with AS, or with VALUES at its top level.
std::optional<Var> FindAssigned(const Pattern& pattern, const std::set<Var>& outer) {
  using enum PatternKind;
  std::optional<Var> found;
  AnyPattern(pattern, [&](const Pattern& part) {
    if (part.kind == kExtend && outer.contains(part.variable)) found = part.variable;
    return found.has_value();
  });
  const auto look_at = [&](const Pattern& part) {
    for (const Var variable : part.value_variables) {
      if (outer.contains(variable)) found = variable;
    }
  };
  for (const Pattern* part = &pattern;; part = part->children[0].get()) {
    look_at(part->kind == kJoin ? *part->children[1] : *part);
    if (part->kind != kJoin && part->kind != kLeftJoin && part->kind != kMinus &&
        part->kind != kFilter && part->kind != kExtend)
      return found;
  }
}

}  // namespace

Status Parser::ParseLateral(Group* group) {
  const size_t begin = token_.begin;
  QR_RETURN_IF_ERROR(AllowExtension("LATERAL", "join with a subquery that has GROUP BY"));
  Advance();
  const bool was_in_context = std::exchange(in_context_, true);
  QR_ASSIGN_OR_RETURN(PatternPtr right, ParseGroupPattern());
  in_context_ = was_in_context;
  group->pattern = OrUnit(std::move(group->pattern));
  if (const std::optional<Var> assigned = FindAssigned(*right, ScopeOf(*group->pattern))) {
    return ErrorAt(begin, StrCat("found LATERAL that assigns ?", NameOf(*assigned),
                                 ", which the group already uses, expected a new variable"));
  }
  if (in_service_ || OnlyMatches(*right)) return JoinInto(group, std::move(right));
  if (AnyPattern(*right, [](const Pattern& part) { return part.kind == PatternKind::kService; })) {
    return Unimplemented(source_->Where(begin), ": SERVICE is not supported inside LATERAL; write ",
                         "it before or after LATERAL, where it gets the values of its group");
  }
  // A call evaluates its input as a query of its own, which takes as much stack as a group.
  QR_RETURN_IF_ERROR(Deepen());
  ProcedureCall call{.name = rdf::Term::Iri("urn:quadraft:lateral"),
                     .service = GraphService::kLateral};
  std::set<Var> mentioned;
  VisitVariables(right.get(), [&mentioned](const Var* variable) { mentioned.insert(*variable); });
  call.parameters.assign(mentioned.begin(), mentioned.end());
  const std::set<Var> scope = ScopeOf(*right);
  call.positions.assign(scope.begin(), scope.end());
  right = MakeProjection(std::move(right), {scope.begin(), scope.end()});
  right->variables.push_back(InternalVariable());
  group->pattern =
      MakePattern(PatternKind::kProcedure, std::move(group->pattern), std::move(right));
  group->pattern->call = std::make_shared<const ProcedureCall>(std::move(call));
  has_procedures_ = true;
  return OkStatus();
}

}  // namespace quadraft::sparql
