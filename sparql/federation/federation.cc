#include "sparql/federation/federation.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/rdf/syntax.h"
#include "sparql/entailment/inferred_view.h"
#include "sparql/exec/solutions.h"
#include "sparql/own_limit.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kRowsMax = kServiceBatchRows * kServiceCallsMax;

bool HasService(const Expression& expression) {
  if (expression.pattern != nullptr && sparql::HasService(*expression.pattern)) return true;
  return std::any_of(expression.args.begin(), expression.args.end(), [](const auto& arg) { return HasService(*arg); });
}

// Whether evaluating it twice over one view gives the same solutions, whatever plan it becomes part of.
bool IsRepeatable(const Pattern& pattern) {
  if (pattern.kind == PatternKind::kSlice) return false;
  if (pattern.condition != nullptr && !IsDeterministic(*pattern.condition)) return false;
  return std::all_of(pattern.children.begin(), pattern.children.end(), [](const auto& child) { return IsRepeatable(*child); }) &&
         std::all_of(pattern.aggregates.begin(), pattern.aggregates.end(), [](const auto& item) { return IsDeterministic(*item.second); });
}

size_t BytesOf(const rdf::Term& term) { return sizeof(term) + term.value.size() + term.datatype.size(); }

}  // namespace

bool HasService(const Pattern& pattern) {
  if (pattern.kind == PatternKind::kService) return true;
  if (pattern.condition != nullptr && HasService(*pattern.condition)) return true;
  const auto in = [](const auto& expression) { return HasService(*expression); };
  return std::any_of(pattern.children.begin(), pattern.children.end(), in) ||
         std::any_of(pattern.aggregates.begin(), pattern.aggregates.end(), [&](const auto& item) { return in(item.second); }) ||
         std::any_of(pattern.order.begin(), pattern.order.end(), [&](const OrderKey& key) { return in(key.expression); });
}

Federation::Federation(Pattern* pattern, const std::vector<std::string>& variables, const Dataset& dataset,
                       std::shared_ptr<const store::ReadView> view, const QueryLimits& limits)
    : root_(pattern), variables_(variables), dataset_(dataset), view_(std::move(view)), limits_(limits) {}

std::optional<Federation::Place> Federation::FindInside(Expression* expression) {
  if (expression->pattern != nullptr) {
    if (auto place = Find(expression->pattern.get(), {})) return place;
  }
  for (const auto& arg : expression->args) {
    if (auto place = FindInside(arg.get())) return place;
  }
  return std::nullopt;
}

// The first SERVICE below. Values of what stands before may select from its answer only where a row that they reject could not
// have had an effect: through joins, unions, filters and BIND, not out of the right side of OPTIONAL or MINUS, nor out of
// a subquery, whose LIMIT or COUNT would see the difference, nor out of GRAPH, where the same triples mean others.
std::optional<Federation::Place> Federation::Find(Pattern* pattern, const std::vector<Pattern*>& before) {
  if (pattern->kind == PatternKind::kService) return Place{pattern, before};
  for (size_t i = 0; i < pattern->children.size(); ++i) {
    std::vector<Pattern*> partners;
    switch (pattern->kind) {
      case PatternKind::kJoin:
        partners = before;
        if (i == 1) partners.push_back(pattern->children[0].get());
        break;
      case PatternKind::kLeftJoin:
        partners = i == 0 ? before : std::vector<Pattern*>{pattern->children[0].get()};
        break;
      case PatternKind::kMinus:
        if (i == 0) partners = before;
        break;
      case PatternKind::kUnion:
      case PatternKind::kFilter:
      case PatternKind::kExtend:
        partners = before;
        break;
      default:
        break;
    }
    if (auto place = Find(pattern->children[i].get(), partners)) return place;
  }
  if (pattern->condition != nullptr) {
    if (auto place = FindInside(pattern->condition.get())) return place;
  }
  for (const auto& [variable, aggregate] : pattern->aggregates) {
    if (auto place = FindInside(aggregate.get())) return place;
  }
  for (const OrderKey& key : pattern->order) {
    if (auto place = FindInside(key.expression.get())) return place;
  }
  return std::nullopt;
}

StatusOr<std::unique_ptr<Solutions>> Federation::Evaluate(const Pattern& pattern, const std::vector<Var>& columns) const {
  if (!IsOnDemand(entailment_)) return Solutions::Open(pattern, variables_, dataset_, view_, limits_, columns);
  Dataset dataset = dataset_;
  QR_ASSIGN_OR_RETURN(auto inferred, InferredView::Open(view_, {entailment_, &pattern}, &dataset, limits_));
  return Solutions::Open(pattern, variables_, dataset, std::move(inferred), limits_, columns);
}

StatusOr<bool> Federation::Settle(Pattern* pattern) const {
  if (pattern->kind == PatternKind::kValues || IsRepeatable(*pattern)) return true;
  Pattern table;
  table.kind = PatternKind::kValues;
  for (const Var var : InScope(*pattern)) {
    if (!variables_[var.index].starts_with('.')) table.value_variables.push_back(var);
  }
  QR_ASSIGN_OR_RETURN(const auto solutions, Evaluate(*pattern, table.value_variables));
  sparql::Batch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t count, solutions->Next(&batch));
    if (count == 0) break;
    if (table.value_rows.size() + count > kRowsMax) return false;
    for (size_t i = 0; i < count; ++i) {
      auto& row = table.value_rows.emplace_back(batch.columns.size());
      for (size_t c = 0; c < row.size(); ++c) {
        if (batch.columns[c][i] == kNoTerm) continue;
        QR_ASSIGN_OR_RETURN(row[c], solutions->Lookup(batch.columns[c][i]));
      }
    }
  }
  if (missed_()) return Aborted("the solutions before a SERVICE lack quads of other nodes");
  *pattern = std::move(table);
  return true;
}

StatusOr<std::optional<std::vector<Federation::Row>>> Federation::Values(const Pattern& pattern,
                                                                         const std::vector<Var>& columns) const {
  std::set<Row> rows;
  Row row(columns.size());
  if (pattern.kind == PatternKind::kValues) {
    for (const auto& given : pattern.value_rows) {
      for (size_t c = 0; c < columns.size(); ++c) {
        const auto at = std::find(pattern.value_variables.begin(), pattern.value_variables.end(), columns[c]);
        const auto& cell = given[static_cast<size_t>(at - pattern.value_variables.begin())];
        row[c] = cell.value_or(rdf::Term());
      }
      rows.insert(row);
      if (rows.size() > kRowsMax) return std::optional<std::vector<Row>>();
    }
    return std::optional(std::vector<Row>(rows.begin(), rows.end()));
  }
  QR_ASSIGN_OR_RETURN(const auto solutions, Evaluate(pattern, columns));
  std::set<std::vector<TermId>> seen;
  std::vector<TermId> ids(columns.size());
  sparql::Batch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t count, solutions->Next(&batch));
    if (count == 0) break;
    for (size_t i = 0; i < count; ++i) {
      for (size_t c = 0; c < columns.size(); ++c) ids[c] = batch.columns[c][i];
      if (!seen.insert(ids).second) continue;
      if (seen.size() > kRowsMax) return std::optional<std::vector<Row>>();
      for (size_t c = 0; c < columns.size(); ++c) {
        row[c] = {};
        if (ids[c] != kNoTerm) {
          QR_ASSIGN_OR_RETURN(row[c], solutions->Lookup(ids[c]));
        }
      }
      rows.insert(row);
    }
  }
  return std::optional(std::vector<Row>(rows.begin(), rows.end()));
}

std::vector<std::string> Federation::Queries(const Pattern& service, const std::vector<Var>& columns,
                                             const std::vector<Row>& rows, size_t first) const {
  if (first == columns.size()) return {service.service_text + "}"};
  std::string head = service.service_text + "VALUES (";
  for (size_t c = first; c < columns.size(); ++c) StrAppend(&head, " ?", variables_[columns[c].index]);
  head += " ) {\n";
  std::vector<std::string> queries;
  size_t count = kServiceBatchRows;
  for (const Row& row : rows) {
    // A blank node of ours is none of theirs: such a row matches nothing there.
    if (std::any_of(row.begin() + static_cast<ptrdiff_t>(first), row.end(), [](const rdf::Term& term) { return term.is_blank(); })) continue;
    if (count == kServiceBatchRows || queries.back().size() > head.size() + kServiceBatchBytesMax) {
      queries.push_back(head);
      count = 0;
    }
    std::string& text = queries.back();
    text += "(";
    for (size_t c = first; c < row.size(); ++c) {
      text += " ";
      rdf::AppendNTerm(&text, row[c]);
    }
    text += " )\n";
    ++count;
  }
  for (std::string& query : queries) query += "}}";
  return queries;
}

Status Federation::AskNamed(const Place& place, const rdf::Term& endpoint, std::vector<ServiceCall>* calls) {
  const VarSet own = Certain(*place.service->children[0]);
  std::vector<std::string> queries = Queries(*place.service, {}, {}, 0);
  for (auto partner = place.before.rbegin(); partner != place.before.rend(); ++partner) {
    if (view_ == nullptr && (*partner)->kind != PatternKind::kValues) continue;
    std::vector<Var> shared = Intersection(own, Certain(**partner));
    std::erase_if(shared, [this](Var var) { return variables_[var.index].starts_with('.'); });
    if (shared.empty()) continue;
    QR_ASSIGN_OR_RETURN(const bool settled, Settle(*partner));
    if (!settled) continue;
    QR_ASSIGN_OR_RETURN(const auto rows, Values(**partner, shared));
    if (!rows) continue;
    std::vector<std::string> selected = Queries(*place.service, shared, *rows, 0);
    if (selected.size() <= kServiceCallsMax) queries = std::move(selected);
    break;
  }
  for (std::string& query : queries) {
    endpoints_.push_back(endpoint);
    calls->push_back({endpoint.value, std::move(query)});
  }
  return OkStatus();
}

Status Federation::AskVariable(const Place& place, Var endpoint, std::vector<ServiceCall>* calls) {
  const std::string& name = variables_[endpoint.index];
  const auto partner = std::find_if(place.before.rbegin(), place.before.rend(), [&](const Pattern* pattern) {
    return (view_ != nullptr || pattern->kind == PatternKind::kValues) && Contains(InScope(*pattern), endpoint);
  });
  if (partner == place.before.rend()) {
    return InvalidArgument("SERVICE ?", name, ": nothing before it in its group binds ?", name,
                           view_ == nullptr ? "; in an update only VALUES can" : "");
  }
  QR_ASSIGN_OR_RETURN(const bool settled, Settle(*partner));
  if (!settled) return OverOwnLimit("SERVICE ?", name, ": what binds ?", name, " has more than ", kRowsMax, " solutions");
  std::vector<Var> columns = {endpoint};
  for (const Var var : Intersection(Certain(*place.service->children[0]), Certain(**partner))) {
    if (var != endpoint && !variables_[var.index].starts_with('.')) columns.push_back(var);
  }
  QR_ASSIGN_OR_RETURN(auto rows, Values(**partner, columns));
  if (!rows) {
    columns.resize(1);
    QR_ASSIGN_OR_RETURN(rows, Values(**partner, columns));
  }
  if (!rows) return OverOwnLimit("SERVICE ?", name, " names more than ", kRowsMax, " endpoints");
  for (size_t begin = 0, end = 0; begin < rows->size(); begin = end) {  // Sorted: those of one endpoint stand together.
    const rdf::Term iri = (*rows)[begin][0];
    while (end < rows->size() && (*rows)[end][0] == iri) ++end;
    if (!iri.is_iri()) {
      if (place.service->silent) continue;
      return InvalidArgument("SERVICE ?", name, ": ?", name, " is ", iri.is_default_graph() ? "unbound in" : "no IRI in",
                             " one of the solutions");
    }
    for (std::string& query : Queries(*place.service, columns, {rows->begin() + static_cast<ptrdiff_t>(begin),
                                                               rows->begin() + static_cast<ptrdiff_t>(end)}, 1)) {
      endpoints_.push_back(iri);
      calls->push_back({iri.value, std::move(query)});
    }
    if (calls->size() > kServiceCallsMax) {
      return OverOwnLimit("SERVICE ?", name, " would take more than ", kServiceCallsMax, " requests; narrow what binds ?", name);
    }
  }
  return OkStatus();
}

StatusOr<std::vector<ServiceCall>> Federation::Next() {
  std::vector<ServiceCall> calls;
  while (calls.empty()) {
    const std::optional<Place> place = Find(root_, {});
    if (!place) break;
    service_ = place->service;
    endpoints_.clear();
    table_ = Pattern();
    table_.kind = PatternKind::kValues;
    for (const Var var : InScope(*service_)) {
      if (!variables_[var.index].starts_with('.')) table_.value_variables.push_back(var);
    }
    if (const Var* variable = std::get_if<Var>(&service_->graph)) {
      QR_RETURN_IF_ERROR(AskVariable(*place, *variable, &calls));
    } else {
      QR_RETURN_IF_ERROR(AskNamed(*place, std::get<rdf::Term>(service_->graph), &calls));
    }
    if (missed_()) break;
    if (calls.empty()) Replace();  // What it is joined with has no solution.
  }
  return calls;
}

StatusOr<std::vector<ServiceCall>> Federation::Next(std::shared_ptr<const store::ReadView> view,
                                                    std::function<bool()> missed) {
  view_ = std::move(view);
  missed_ = std::move(missed);
  return Next();
}

Status Federation::AddRows(const Results& results, const rdf::Term* endpoint) {
  const std::vector<Var>& columns = table_.value_variables;
  std::vector<size_t> sources(columns.size(), results.variables.size());
  for (size_t c = 0; c < columns.size(); ++c) {
    const auto found = std::find(results.variables.begin(), results.variables.end(), variables_[columns[c].index]);
    sources[c] = static_cast<size_t>(found - results.variables.begin());
  }
  std::map<std::string, std::string> labels;
  ++answers_;
  for (const auto& given : results.rows) {
    std::vector<std::optional<rdf::Term>> row(columns.size());
    bool fits = true;
    for (size_t c = 0; c < columns.size(); ++c) {
      if (sources[c] < given.size()) row[c] = given[sources[c]];
      if (row[c]) {
        rdf::RenameBlanks(&*row[c], [&](std::string_view remote) {
          const auto [label, fresh] = labels.try_emplace(std::string(remote));
          if (fresh) label->second = StrCat("s", limits_.random_seed, "a", answers_, "n", labels.size());
          return label->second;
        });
      }
      if (endpoint != nullptr && columns[c] == std::get<Var>(service_->graph)) {
        fits = !row[c] || *row[c] == *endpoint;
        row[c] = *endpoint;
      }
      if (row[c]) bytes_ += BytesOf(*row[c]);
    }
    bytes_ += sizeof(row);
    if (bytes_ > limits_.memory_bytes_max) {
      return OverOwnLimit("the answers of SERVICE need more than memory_bytes_max = ", limits_.memory_bytes_max, " bytes");
    }
    if (fits) table_.value_rows.push_back(std::move(row));
  }
  return OkStatus();
}

Status Federation::Take(std::vector<StatusOr<Results>> answers) {
  const bool named = std::holds_alternative<rdf::Term>(service_->graph);
  for (size_t begin = 0, end = 0; begin < answers.size(); begin = end) {
    const rdf::Term& endpoint = endpoints_[begin];
    Status failed;
    for (; end < answers.size() && endpoints_[end] == endpoint; ++end) {
      if (failed.ok()) failed = answers[end].status();
      if (failed.ok() && answers[end]->boolean) failed = InvalidArgument("the endpoint answered with a boolean");
    }
    if (!failed.ok() && !service_->silent) return failed;
    if (!failed.ok()) {  // Section 4: one solution that binds nothing.
      Results nothing;
      nothing.rows.emplace_back();
      QR_RETURN_IF_ERROR(AddRows(nothing, named ? nullptr : &endpoint));
      continue;
    }
    for (size_t i = begin; i < end; ++i) QR_RETURN_IF_ERROR(AddRows(*answers[i], named ? nullptr : &endpoint));
  }
  Replace();
  return OkStatus();
}

void Federation::Replace() {
  *service_ = std::move(table_);
  service_ = nullptr;
}

}  // namespace quadraft::sparql
