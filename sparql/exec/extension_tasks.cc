#include "sparql/exec/extension_tasks.h"

#include <utility>
#include <vector>

#include "sparql/algebra/walk.h"

namespace quadraft::sparql {
namespace {

// Evaluates a named subquery once, and then the WHERE with its rows in each place that includes it.
class NamedSubqueryTask : public ProcedureTask {
 public:
  NamedSubqueryTask(const ProcedureCall& call, ProcedureHost* host) : call_(call), host_(host) {}

  StatusOr<std::vector<Query>> Step(const std::vector<RowsPtr>& answers) override {
    std::vector<Query> queries;
    if (asked_ == kWhere + 1) {
      QR_RETURN_IF_ERROR(EmitAll(*answers.front()));
      return queries;
    }
    QR_ASSIGN_OR_RETURN(queries.emplace_back(), host_->PlainPatternOf(asked_));
    if (asked_++ == kWhere) QR_RETURN_IF_ERROR(Include(*answers.front(), *queries[0].pattern));
    return queries;
  }

 private:
  static constexpr size_t kWhere = 1;

  Status Include(const ChargedRows& rows, const Pattern& where) {
    std::vector<Pattern*> inclusions;
    AnyPattern(where, [&](const Pattern& part) {
      if (part.service_text == call_.name.value) inclusions.push_back(const_cast<Pattern*>(&part));
      return false;
    });
    for (Pattern* const inclusion : inclusions) {
      const Pattern* projection = inclusion;
      while (projection->kind != PatternKind::kProject) projection = projection->children[0].get();
      Pattern values{.kind = PatternKind::kValues, .value_variables = projection->variables};
      QR_RETURN_IF_ERROR(ListAsValues(rows, host_->context(), &values));
      *inclusion = std::move(values);
    }
    return OkStatus();
  }

  Status EmitAll(const ChargedRows& rows) {
    std::vector<TermId> result(rows.width());
    for (size_t row = 0; row < rows.size(); ++row) {
      for (size_t i = 0; i < result.size(); ++i) result[i] = rows.column(i)[row];
      QR_RETURN_IF_ERROR(host_->Emit(0, result));
    }
    return OkStatus();
  }

  const ProcedureCall& call_;
  ProcedureHost* const host_;
  // So many of the two patterns have been asked for.
  size_t asked_ = 0;
};

}  // namespace

Status ListAsValues(const ChargedRows& rows, ExecContext& context, Pattern* values) {
  for (size_t row = 0; row < rows.size(); ++row) {
    auto& terms = values->value_rows.emplace_back(rows.width());
    size_t bytes = sizeof(decltype(terms));
    for (size_t i = 0; i < rows.width(); ++i) {
      if (rows.column(i)[row] != kNoTerm) {
        QR_ASSIGN_OR_RETURN(terms[i], context.Lookup(rows.column(i)[row]));
      }
      bytes += terms[i] ? BytesInValues(*terms[i]) : sizeof(terms[i]);
    }
    QR_RETURN_IF_ERROR(context.Charge(bytes));
    QR_RETURN_IF_ERROR(context.CountWork(bytes));
  }
  return OkStatus();
}

std::unique_ptr<ProcedureTask> StartExtension(const ProcedureCall& call, ProcedureHost* host) {
  if (call.service == GraphService::kLateral) return StartLateral(call, host);
  if (call.service == GraphService::kLabels) return StartLabels(call, host);
  return std::make_unique<NamedSubqueryTask>(call, host);
}

}  // namespace quadraft::sparql
