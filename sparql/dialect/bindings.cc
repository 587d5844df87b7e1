#include "sparql/dialect/bindings.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/algebra/procedure_call.h"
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

// Extends each solution of `*pattern` by a constant, below the pattern's solution modifiers.
void AssignConstant(Var variable, rdf::Term value, std::unique_ptr<Pattern>* pattern) {
  while ((*pattern)->kind == PatternKind::kSlice || (*pattern)->kind == PatternKind::kOrderBy) {
    pattern = (*pattern)->children.data();
  }
  auto extend = std::make_unique<Pattern>();
  extend->kind = PatternKind::kExtend;
  extend->variable = variable;
  extend->condition = std::make_unique<Expression>();
  extend->condition->kind = ExpressionKind::kTerm;
  extend->condition->term = std::move(value);
  extend->children.push_back(std::move(*pattern));
  *pattern = std::move(extend);
}

// Calls `visit` for the positions of a triple pattern or template, and of its triple terms.
template <typename Triple>
void ForEachPosition(Triple* triple, absl::FunctionRef<void(VarOrTerm*)> visit) {
  for (VarOrTerm* part : {&triple->subject, &triple->predicate, &triple->object}) visit(part);
  for (TripleTermPattern& term : triple->terms) {
    for (VarOrTerm* part : {&term.subject, &term.predicate, &term.object}) visit(part);
  }
}

// What one request has used of the limits in bindings.h.
struct BindingCosts {
  size_t bytes = 0;
  size_t minus_operators = 0;
  size_t blank_nodes = 0;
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

  // `where` is the pattern whose solutions fill the templates. It must be bound already.
  void BindTemplates(std::vector<QuadTemplate>* templates, std::unique_ptr<Pattern>* where) {
    const auto bind = [&](VarOrTerm* position) { BindTemplatePosition(position, where); };
    for (QuadTemplate& quad : *templates) {
      ForEachPosition(&quad, bind);
      bind(&quad.graph);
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

  Var NewVariable() {
    const Var variable{static_cast<uint32_t>(names_->size())};
    names_->push_back(StrCat(".bound", variable.index));
    values_.push_back(nullptr);
    return variable;
  }

  // A blank node that is written in a template is a new node in each solution. Such a value
  // therefore comes from a new variable, to which `where` assigns it.
  void BindTemplatePosition(VarOrTerm* position, std::unique_ptr<Pattern>* where) {
    const Var* const variable = std::get_if<Var>(position);
    if (variable == nullptr || !IsBound(*variable)) return;
    if (!HoldsBlankNode(*values_[variable->index])) return BindPosition(position);
    if (!stand_ins_.contains(*variable)) {
      if (++costs_->blank_nodes > kBoundBlankNodesMax) {
        return status_.Update(InvalidArgument("templates use more than ", kBoundBlankNodesMax,
                                              " bound blank nodes; split the request"));
      }
      stand_ins_[*variable] = NewVariable();
      AssignConstant(stand_ins_[*variable], CopyOfValue(*variable).value_or(rdf::Term()), where);
    }
    *position = stand_ins_[*variable];
  }

  void BindNode(Pattern* pattern) {
    for (TriplePattern& triple : pattern->triples) {
      // A path leaves the predicate at its default, which is the first variable.
      if (triple.path != nullptr) triple.predicate = rdf::Term();
      ForEachPosition(&triple, [this](VarOrTerm* position) { BindPosition(position); });
    }
    for (Expression* expression : OwnExpressions(pattern)) CollectLeaf(expression);
    ReplaceLeaves();
    const PatternKind kind = pattern->kind;
    if (kind == PatternKind::kGraph || kind == PatternKind::kService) BindPosition(&pattern->graph);
    if (kind == PatternKind::kValues) FilterValues(pattern);
    if (kind == PatternKind::kMinus) KeepSharedDomain(pattern);
    if (kind == PatternKind::kService) RefuseInService(pattern->children[0].get());
    if (kind == PatternKind::kProcedure) BindCall(pattern);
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
    const Var shared = NewVariable();
    for (auto& side : minus->children) {
      JoinWithRow({shared}, {rdf::Term::Literal("true", rdf::kXsdBoolean)}, &side);
    }
  }

  // A procedure reads the columns of its patterns, so those must stay variables.
  void BindCall(Pattern* pattern) {
    auto call = std::make_shared<ProcedureCall>(*pattern->call);
    for (std::optional<VarOrTerm>& position : call->positions) {
      if (position) BindPosition(&*position);
    }
    std::erase_if(call->parameters, [this](Var variable) { return IsBound(variable); });
    pattern->call = std::move(call);
    if (IsExtension(pattern->call->service)) return;
    for (size_t i = 1; i < pattern->children.size(); ++i) {
      for (const Var column : pattern->children[i]->variables) {
        if (!IsBound(column)) continue;
        status_.Update(Unimplemented("the parameter $", (*names_)[column.index],
                                     " cannot bind a part of the edges of a graph service; use a "
                                     "FILTER after the service"));
      }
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
  // The variable that carries the value of a bound variable into the templates.
  std::map<Var, Var> stand_ins_;
  Status status_;
};

}  // namespace

bool HoldsBlankNode(const rdf::Term& term) {
  if (!term.is_triple()) return term.is_blank();
  const rdf::TripleParts parts = term.Parts();
  return parts.subject.is_blank() || HoldsBlankNode(parts.object);
}

Status BindVariables(const Bindings& bindings, Query* query) {
  if (bindings.empty()) return OkStatus();
  BindingCosts costs;
  Binder binder(bindings, &query->variables, &costs);
  binder.BindPattern(query->pattern.get());
  binder.BindTemplates(&query->construct, &query->pattern);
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
    binder.BindTemplates(&operation.deletes, &operation.where);
    binder.BindTemplates(&operation.inserts, &operation.where);
    QR_RETURN_IF_ERROR(binder.status());
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
