#include "sparql/shacl/sparql_checks.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/pre_binding.h"
#include "sparql/algebra/walk.h"
#include "sparql/exec/procedure_runner.h"
#include "sparql/exec/solutions.h"
#include "sparql/federation/virtual_graph.h"
#include "sparql/fragment/algebra_builders.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/reading_budget.h"
#include "sparql/shacl/sparql_constraints.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// The values of variables, by their names.
using Bindings = std::map<std::string, rdf::Term, std::less<>>;

constexpr size_t kBytesPerSolution = 512;

std::optional<Var> VariableNamed(const Query& query, std::string_view name) {
  const auto found = std::ranges::find(query.variables, name);
  if (found == query.variables.end()) return std::nullopt;
  return Var{static_cast<uint32_t>(found - query.variables.begin())};
}

// Replaces {?name} and {$name} by the values that are bound.
StatusOr<rdf::Term> FillIn(rdf::Term message, const Bindings& bindings, MemoryCharge* charge) {
  std::string text;
  std::string_view rest = message.value;
  for (size_t open = rest.find('{'); open != rest.npos; open = rest.find('{')) {
    const size_t close = rest.find_first_of("{}", open + 1);
    const bool is_variable = close != rest.npos && rest[close] == '}' &&
                             (rest[open + 1] == '?' || rest[open + 1] == '$');
    const auto value =
        is_variable ? bindings.find(rest.substr(open + 2, close - open - 2)) : bindings.end();
    if (value == bindings.end()) {
      text += rest.substr(0, open + 1);
      rest.remove_prefix(open + 1);
      continue;
    }
    const rdf::Term& term = value->second;
    QR_RETURN_IF_ERROR(charge->Add(2 * term.value.size()));
    StrAppend(&text, rest.substr(0, open), term.is_literal() ? term.value : Spell(term));
    rest.remove_prefix(close + 1);
  }
  message.value = StrCat(text, rest);
  return message;
}

// Runs one constraint's query for some focus nodes.
class ConstraintRun {
 public:
  ConstraintRun(const Shape& shape, const ConstraintQuery& constraint, const Query& prepared,
                const ValueNodes& nodes, DataGraph* data, Failures* failures)
      : shape_(shape),
        constraint_(constraint),
        prepared_(prepared),
        asks_(prepared.form == QueryForm::kAsk),
        nodes_(nodes),
        data_(data),
        context_(data->context()),
        charge_(&context_),
        failures_(failures) {}

  Status Run() {
    // LIMIT and aggregates over all solutions would see those of the other focus nodes.
    const bool runs_alone = AnyPattern(*prepared_.pattern, [](const Pattern& part) {
      return part.kind == PatternKind::kSlice ||
             (part.kind == PatternKind::kGroup && part.group_keys.empty());
    });
    for (size_t i = 0; i < nodes_.focus.size(); ++i) {
      const TermId none[] = {kNoTerm};
      for (const TermId value : asks_ ? nodes_.Of(i) : std::span<const TermId>(none)) {
        cases_[{nodes_.focus[i], value}].push_back(i);
        if (runs_alone || cases_.size() == kBatchRows) QR_RETURN_IF_ERROR(RunCases());
      }
    }
    return RunCases();
  }

 private:
  // A focus node with a value node, or with kNoTerm for a SELECT.
  using Case = std::pair<TermId, TermId>;

  // Returns the query with all cases pre-bound. Its projection begins with their variables.
  StatusOr<Query> BoundQuery(MemoryCharge* charge) const {
    Query query = CloneQuery(prepared_);
    Pattern values{.kind = PatternKind::kValues};
    for (const std::string_view name : {"this", "value"}) {
      if (!VariableNamed(query, name)) query.variables.emplace_back(name);
      values.value_variables.push_back(*VariableNamed(query, name));
      if (!asks_) break;
    }
    query.projection.insert(query.projection.begin(), values.value_variables.begin(),
                            values.value_variables.end());
    std::vector<std::optional<rdf::Term>> constants;
    for (const auto& [name, value] : constraint_.constants) {
      if (const std::optional<Var> variable = VariableNamed(query, name)) {
        values.value_variables.push_back(*variable);
        constants.emplace_back(value);
      }
    }
    for (const auto& [one, indexes] : cases_) {
      auto& row = values.value_rows.emplace_back();
      for (const TermId id : {one.first, one.second}) {
        if (id == kNoTerm) continue;
        QR_ASSIGN_OR_RETURN(row.emplace_back(), context_.Lookup(id));
      }
      row.insert(row.end(), constants.begin(), constants.end());
      for (const auto& value : row)
        QR_RETURN_IF_ERROR(charge->Add(value ? BytesOfTerm(*value) : 0));
    }
    PreBind(values, &query.pattern);
    if (!asks_) return query;
    query.pattern = NewPattern(PatternKind::kDistinct,
                               NewProjection(std::move(query.pattern), query.projection));
    return query;
  }

  Status RunCases() {
    if (cases_.empty()) return OkStatus();
    MemoryCharge of_query(&context_);
    QR_ASSIGN_OR_RETURN(const Query query, BoundQuery(&of_query));
    QR_ASSIGN_OR_RETURN(const auto solutions,
                        Solutions::Open(*query.pattern, query.variables, data_->dataset(),
                                        data_->view(), LimitsWithin(context_), query.projection));
    Batch batch;
    do {
      QR_RETURN_IF_ERROR(solutions->Next(&batch).status());
      for (size_t row = 0; row < batch.rows; ++row) {
        Bindings solution;
        for (size_t i = 0; i < query.projection.size(); ++i) {
          if (batch.columns[i][row] == kNoTerm) continue;
          QR_ASSIGN_OR_RETURN(solution[query.variables[query.projection[i].index]],
                              solutions->Lookup(batch.columns[i][row]));
        }
        QR_RETURN_IF_ERROR(TakeSolution(std::move(solution)));
      }
    } while (batch.rows > 0);
    // The cases for which an ASK has no solution are left over.
    for (const auto& [one, indexes] : std::exchange(cases_, {})) {
      if (!asks_) break;
      Bindings bindings;
      QR_ASSIGN_OR_RETURN(bindings["this"], context_.Lookup(one.first));
      QR_ASSIGN_OR_RETURN(bindings["value"], context_.Lookup(one.second));
      QR_RETURN_IF_ERROR(AddFailures(indexes, {.value = one.second}, std::move(bindings)));
    }
    return OkStatus();
  }

  StatusOr<TermId> IdAt(const Bindings& solution, std::string_view name) {
    const auto found = solution.find(name);
    return found == solution.end() ? kNoTerm : context_.IdOf(found->second);
  }

  Status TakeSolution(Bindings solution) {
    QR_ASSIGN_OR_RETURN(const TermId focus, IdAt(solution, "this"));
    QR_ASSIGN_OR_RETURN(const TermId value, IdAt(solution, "value"));
    if (asks_) {
      cases_.erase({focus, value});
      return OkStatus();
    }
    if (const auto failure = solution.find("failure");
        failure != solution.end() && failure->second == Boolean(true)) {
      return InvalidArgument("a query of the shape ", Spell(shape_.node),
                             " has reported a failure for ", Spell(solution["this"]));
    }
    Failure failure{.value = value == kNoTerm && shape_.path == nullptr ? focus : value};
    if (const auto path = solution.find("path"); path != solution.end() && path->second.is_iri()) {
      QR_ASSIGN_OR_RETURN(failure.path, context_.IdOf(path->second));
    }
    if (const auto message = solution.find("message"); message != solution.end())
      failure.messages = {message->second};
    return AddFailures(cases_[{focus, kNoTerm}], std::move(failure), std::move(solution));
  }

  Status AddFailures(const std::vector<size_t>& indexes, Failure failure, Bindings bindings) {
    MemoryCharge of_values(&context_);
    if (failure.messages.empty()) {
      bindings.insert(constraint_.constants.begin(), constraint_.constants.end());
      if (shape_.path != nullptr)
        bindings.emplace("PATH", rdf::Term::Literal(PathText(*shape_.path, Spell)));
      for (const rdf::Term& message :
           constraint_.messages.empty() ? shape_.messages : constraint_.messages) {
        QR_ASSIGN_OR_RETURN(failure.messages.emplace_back(), FillIn(message, bindings, &of_values));
      }
    }
    size_t bytes = kBytesPerSolution;
    for (const rdf::Term& message : failure.messages) bytes += BytesOfTerm(message);
    for (const size_t index : indexes) {
      QR_RETURN_IF_ERROR(charge_.Add(bytes));
      QR_RETURN_IF_ERROR(context_.CountWork(bytes));
      failures_->emplace_back(failure).focus = index;
    }
    return OkStatus();
  }

  const Shape& shape_;
  const ConstraintQuery& constraint_;
  const Query& prepared_;
  const bool asks_;
  const ValueNodes& nodes_;
  DataGraph* const data_;
  ExecContext& context_;
  MemoryCharge charge_;
  Failures* const failures_;
  // A focus node may be listed several times, so each case has all its indexes.
  std::map<Case, std::vector<size_t>> cases_;
};

}  // namespace

StatusOr<const Query*> SparqlChecks::Prepared(const ConstraintQuery& constraint) {
  const std::optional<Var> shapes_graph = VariableNamed(constraint.query, "shapesGraph");
  if (!shapes_graph) return &constraint.query;
  std::unique_ptr<Query>& query = prepared_[&constraint];
  if (query != nullptr) return query.get();
  query = std::make_unique<Query>(CloneQuery(constraint.query));
  AnyPattern(*query->pattern, [&shapes_graph](const Pattern& part) {
    if (part.kind == PatternKind::kGraph && part.graph == VarOrTerm(*shapes_graph))
      const_cast<Pattern&>(part).graph = rdf::Term::Iri(kShapesGraphName);
    return false;
  });
  QR_RETURN_IF_ERROR(AnswerVirtualGraph(kShapesGraphName, shapes_.view,
                                        LimitsWithin(data_->context()), query.get())
                         .status());
  return query.get();
}

Status SparqlChecks::Check(const Shape& shape, const ConstraintQuery& constraint,
                           const ValueNodes& nodes, Failures* failures) {
  QR_ASSIGN_OR_RETURN(const Query* const prepared, Prepared(constraint));
  if (ReadObserver* const observer = data_->observer(); observer != nullptr && !nodes.focus.empty())
    QR_RETURN_IF_ERROR(observer->OnQuery(constraint.query, nodes.focus, nodes.values));
  return ConstraintRun(shape, constraint, *prepared, nodes, data_, failures).Run();
}

}  // namespace quadraft::sparql::shacl
