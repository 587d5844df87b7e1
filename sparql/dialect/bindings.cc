#include "sparql/dialect/bindings.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "sparql/algebra/walk.h"
#include "sparql/dialect/visit.h"

namespace quadraft::sparql {
namespace {

// Replaces `*pattern` by its join with one solution.
void JoinWithRow(std::vector<Var> variables, std::vector<std::optional<rdf::Term>> row,
                 std::unique_ptr<Pattern>* pattern) {
  auto values = std::make_unique<Pattern>();
  values->kind = PatternKind::kValues;
  values->value_variables = std::move(variables);
  values->value_rows.push_back(std::move(row));
  auto join = std::make_unique<Pattern>();
  join->kind = PatternKind::kJoin;
  join->children.push_back(std::move(*pattern));
  join->children.push_back(std::move(values));
  *pattern = std::move(join);
}

// What one request has used of the limits in bindings.h.
struct BindingCosts {
  size_t bytes = 0;
  size_t minus_operators = 0;
};

// Substitutes in one query or one update operation. Afterwards no triple pattern or expression
// mentions a bound variable. Projections and group keys still do, and see it as unbound in every
// row, which groups and deduplicates as the constant would.
class Binder {
 public:
  Binder(const Bindings& bindings, std::vector<std::string>* names, BindingCosts* costs)
      : names_(names), costs_(costs) {
    for (const std::string& name : *names) {
      const auto found = name.starts_with('.') ? bindings.end() : bindings.find(name);
      values_.push_back(found == bindings.end() ? nullptr : &found->second);
    }
  }

  const Status& status() const { return status_; }

  void BindPattern(Pattern* root) {
    VisitPatterns(root, [this](Pattern* pattern) {
      BindNode(pattern);
      return status_.ok();
    });
  }

  void BindTemplates(std::vector<QuadTemplate>* templates) {
    for (QuadTemplate& quad : *templates) {
      BindTriple(&quad);
      BindPosition(&quad.graph);
    }
  }

  void BindPosition(VarOrTerm* position) {
    const Var* const variable = std::get_if<Var>(position);
    if (variable == nullptr) return;
    if (auto value = CopyOfValue(*variable)) *position = *std::move(value);
  }

  // Gives the projected variables of a SELECT their values back, below its solution modifiers.
  void RestoreProjection(Query* query) {
    std::vector<Var> variables;
    std::vector<std::optional<rdf::Term>> row;
    for (const Var variable : query->projection) {
      if (!IsBound(variable)) continue;
      variables.push_back(variable);
      row.push_back(CopyOfValue(variable));
    }
    if (variables.empty()) return;
    std::unique_ptr<Pattern>* at = &query->pattern;
    while ((*at)->kind != PatternKind::kProject) at = (*at)->children.data();
    at = (*at)->children.data();
    if ((*at)->kind == PatternKind::kOrderBy) at = (*at)->children.data();
    JoinWithRow(std::move(variables), std::move(row), at);
  }

 private:
  bool IsBound(Var variable) const { return values_[variable.index] != nullptr; }

  std::optional<rdf::Term> CopyOfValue(Var variable) {
    if (!IsBound(variable) || !status_.ok()) return std::nullopt;
    const rdf::Term& value = *values_[variable.index];
    costs_->bytes += value.value.size() + value.datatype.size() + value.language.size();
    if (costs_->bytes <= kSubstitutedBytesMax) return value;
    status_ = InvalidArgument("the bound values take more than ", kSubstitutedBytesMax >> 20,
                              " MiB when they replace their variables; use VALUES for long ones");
    return std::nullopt;
  }

  template <typename Triple>
  void BindTriple(Triple* triple) {
    for (VarOrTerm* part : {&triple->subject, &triple->predicate, &triple->object}) {
      BindPosition(part);
    }
    for (TripleTermPattern& term : triple->terms) {
      for (VarOrTerm* part : {&term.subject, &term.predicate, &term.object}) BindPosition(part);
    }
  }

  void BindNode(Pattern* pattern) {
    for (TriplePattern& triple : pattern->triples) {
      // A path leaves the predicate at its default, which is the first variable.
      if (triple.path != nullptr) triple.predicate = rdf::Term();
      BindTriple(&triple);
    }
    for (Expression* expression : OwnExpressions(pattern)) CollectLeaf(expression);
    ReplaceLeaves();
    const PatternKind kind = pattern->kind;
    if (kind == PatternKind::kGraph || kind == PatternKind::kService) BindPosition(&pattern->graph);
    if (kind == PatternKind::kValues) FilterValues(pattern);
    if (kind == PatternKind::kMinus) KeepSharedDomain(pattern);
    if (kind == PatternKind::kService) RefuseInService(pattern->children[0].get());
    if (kind == PatternKind::kExtend && IsBound(pattern->variable)) {
      const std::string& name = (*names_)[pattern->variable.index];
      status_.Update(InvalidArgument("the parameter $", name, " binds ?", name,
                                     ", which the text assigns with AS; leave one of them out"));
    }
  }

  void CollectLeaf(Expression* expression) {
    const bool tests = expression->kind == ExpressionKind::kFunction &&
                       expression->function == "BOUND" && IsBound(expression->args[0]->variable);
    if (tests || (expression->kind == ExpressionKind::kVariable && IsBound(expression->variable))) {
      leaves_.push_back(expression);
    }
  }

  // Goes backwards, because replacing BOUND destroys its argument, which was collected after it.
  void ReplaceLeaves() {
    for (; !leaves_.empty(); leaves_.pop_back()) {
      Expression* const leaf = leaves_.back();
      leaf->term = leaf->kind == ExpressionKind::kVariable
                       ? CopyOfValue(leaf->variable).value_or(rdf::Term())
                       : rdf::Term::Literal("true", rdf::kXsdBoolean);
      leaf->kind = ExpressionKind::kTerm;
      leaf->function.clear();
      leaf->args.clear();
    }
  }

  // Keeps the rows that are compatible with the bindings.
  void FilterValues(Pattern* values) {
    for (size_t column = 0; column < values->value_variables.size(); ++column) {
      const rdf::Term* const value = values_[values->value_variables[column].index];
      if (value == nullptr) continue;
      std::erase_if(values->value_rows,
                    [&](const auto& row) { return row[column] && row[column] != *value; });
      for (auto& row : values->value_rows) row[column].reset();
    }
  }

  // MINUS removes nothing when its sides share no variable. If they share a bound one, a new
  // variable takes its place on both sides.
  void KeepSharedDomain(Pattern* minus) {
    std::set<Var> left, right;
    CollectInScope(*minus->children[1], &right);
    std::erase_if(right, [this](Var variable) { return !IsBound(variable); });
    if (right.empty()) return;
    CollectInScope(*minus->children[0], &left);
    if (std::none_of(right.begin(), right.end(), [&](Var one) { return left.contains(one); })) {
      return;
    }
    if (++costs_->minus_operators > kBoundMinusMax) {
      return status_.Update(InvalidArgument("more than ", kBoundMinusMax,
                                            " MINUS operators use a bound variable; use VALUES"));
    }
    const Var shared{static_cast<uint32_t>(names_->size())};
    names_->push_back(StrCat(".bound", shared.index));
    values_.push_back(nullptr);
    for (auto& side : minus->children) {
      JoinWithRow({shared}, {rdf::Term::Literal("true", rdf::kXsdBoolean)}, &side);
    }
  }

  // The other endpoint receives the text of the pattern, which still has the variable.
  void RefuseInService(Pattern* body) {
    VisitVariables(body, [this](Var* variable) {
      if (!IsBound(*variable)) return;
      status_.Update(Unimplemented("the parameter $", (*names_)[variable->index],
                                   " cannot bind a variable inside SERVICE; use VALUES there"));
    });
  }

  std::vector<std::string>* const names_;
  BindingCosts* const costs_;
  std::vector<const rdf::Term*> values_;  // By variable; null when it is not bound.
  std::vector<Expression*> leaves_;
  Status status_;
};

}  // namespace

Status BindVariables(const Bindings& bindings, Query* query) {
  if (bindings.empty()) return OkStatus();
  BindingCosts costs;
  Binder binder(bindings, &query->variables, &costs);
  binder.BindPattern(query->pattern.get());
  binder.BindTemplates(&query->construct);
  for (VarOrTerm& resource : query->describe) binder.BindPosition(&resource);
  if (query->form == QueryForm::kSelect) binder.RestoreProjection(query);
  return binder.status();
}

Status BindVariables(const Bindings& bindings, Update* update) {
  if (bindings.empty()) return OkStatus();
  BindingCosts costs;
  for (UpdateOperation& operation : update->operations) {
    Binder binder(bindings, &operation.variables, &costs);
    binder.BindPattern(operation.where.get());
    binder.BindTemplates(&operation.deletes);
    binder.BindTemplates(&operation.inserts);
    QR_RETURN_IF_ERROR(binder.status());
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
