#include "sparql/exec/explain.h"

#include <algorithm>
#include <utility>

#include "core/rdf/syntax.h"
#include "sparql/algebra/print.h"
#include "sparql/exec/explain_picture.h"
#include "sparql/exec/solution_table.h"
#include "sparql/results/escape.h"

namespace quadraft::sparql {
namespace {

uint64_t Rounded(double rows) { return WholeEstimate(rows + 0.5); }

std::string TermName(ExecContext* context, TermId id) {
  const StatusOr<rdf::Term> term = context->Lookup(id);
  if (!term.ok()) return StrCat("#", id);
  if (term->is_default_graph()) return "DEFAULT";
  std::string text;
  rdf::AppendNTerm(&text, *term);
  return text;
}

ReportedOperator ReportOf(const Plan& plan, const std::vector<std::string>& variables, const PlanMeasures& measures,
                          ExecContext* context) {
  const OperatorMeasure measure = measures.Find(plan);
  ReportedOperator out;
  out.name = PlanKindName(plan);
  out.details = PlanDetails(plan, variables, [context](TermId id) { return TermName(context, id); });
  out.expected_rows = Rounded(plan.rows);
  out.expected_cost = Rounded(plan.cost);
  out.estimated = context->limits().estimate_only;
  out.rows = measure.plan.rows;
  out.time = out.own_time = measure.plan.time;
  out.memory_bytes = measure.usage.memory_bytes_peak;
  out.spilled_bytes = measure.usage.spilled_bytes;
  for (const PlanPtr& child : plan.children) {
    out.children.push_back(ReportOf(*child, variables, measures, context));
    out.own_time -= out.children.back().time;
  }
  out.own_time = std::max(out.own_time, Duration(0));
  if (plan.table != nullptr) plan.table->Describe(&out);
  return out;
}

void AppendPrediction(const ReportedOperator& op, std::string* out) {
  if (op.expected_time) StrAppend(out, ", expected time ", SecondsText(*op.expected_time), " s");
  if (op.replaced_plans > 0) StrAppend(out, ", replaced plans ", op.replaced_plans);
}

void AppendText(const ReportedOperator& op, size_t depth, std::string* out) {
  out->append(depth * 2, ' ');
  StrAppend(out, op.name, " ", op.details, "  rows ", op.rows, op.has_estimate ? StrCat(" (expected ", op.expected_rows, "), ") : " (not estimated), ",
            Milliseconds(op.time), " ms, itself ", Milliseconds(op.own_time), " ms");
  if (op.memory_bytes > 0) StrAppend(out, ", memory ", ShortBytes(op.memory_bytes));
  if (op.spilled_bytes > 0) StrAppend(out, ", to disk ", ShortBytes(op.spilled_bytes));
  AppendPrediction(op, out);
  *out += "\n";
  for (const ReportedOperator& child : op.children) AppendText(child, depth + 1, out);
}

void AppendExpected(const ReportedOperator& op, size_t depth, std::string* out) {
  out->append(depth * 2, ' ');
  StrAppend(out, op.name, " ", op.details, "  rows expected ", op.expected_rows);
  if (op.estimated) StrAppend(out, ", cost ", op.expected_cost);
  AppendPrediction(op, out);
  *out += "\n";
  for (const ReportedOperator& child : op.children) AppendExpected(child, depth + 1, out);
}

void EditDetails(const std::function<std::string(std::string_view)>& edit, ReportedOperator* op) {
  op->details = edit(op->details);
  for (ReportedOperator& child : op->children) EditDetails(edit, &child);
}

void AppendJson(const ReportedOperator& op, std::string* out) {
  StrAppend(out, "{\"operator\": \"", op.name, "\", \"details\": ");
  AppendJsonString(out, op.details);
  StrAppend(out, ", \"expected_rows\": ", op.expected_rows);
  if (op.estimated) {
    StrAppend(out, ", \"expected_cost\": ", op.expected_cost);
  } else {
    StrAppend(out, ", \"rows\": ", op.rows, ", \"ms\": ", Milliseconds(op.time), ", \"own_ms\": ", Milliseconds(op.own_time),
              ", \"memory_bytes\": ", op.memory_bytes, ", \"spilled_bytes\": ", op.spilled_bytes);
    if (!op.has_estimate) *out += ", \"has_estimate\": false";
  }
  if (op.expected_time) StrAppend(out, ", \"expected_seconds\": ", SecondsText(*op.expected_time));
  if (op.replaced_plans > 0) StrAppend(out, ", \"replaced_plans\": ", op.replaced_plans);
  if (op.shard) {
    StrAppend(out, ", \"shard\": ", op.shard->id, ", \"node\": ", op.shard->node, ", \"bytes\": ", op.shard->bytes, ", \"retries\": ", op.shard->retries);
  }
  *out += ", \"children\": [";
  for (size_t i = 0; i < op.children.size(); ++i) {
    if (i > 0) *out += ", ";
    AppendJson(op.children[i], out);
  }
  *out += "]}";
}

void AddOnce(Var variable, std::vector<Var>* variables) {
  if (std::find(variables->begin(), variables->end(), variable) == variables->end()) variables->push_back(variable);
}

// A variable that stands for a triple term of the template is made of its parts, and is not read.
void AddTemplateVariables(const QuadTemplate& quad, const VarOrTerm& position, std::vector<Var>* variables) {
  const Var* const variable = std::get_if<Var>(&position);
  if (variable == nullptr) return;
  const TripleTermPattern* const triple = quad.FindTerm(*variable);
  if (triple == nullptr) return AddOnce(*variable, variables);
  for (const VarOrTerm* part : {&triple->subject, &triple->predicate, &triple->object}) AddTemplateVariables(quad, *part, variables);
}

}  // namespace

std::vector<Var> VariablesOfAnswer(const Query& query) {
  if (query.form == QueryForm::kSelect) return query.projection;
  std::vector<Var> variables;
  for (const QuadTemplate& quad : query.construct) {
    for (const VarOrTerm* position : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
      AddTemplateVariables(quad, *position, &variables);
    }
  }
  for (const VarOrTerm& resource : query.describe) {
    if (const Var* const variable = std::get_if<Var>(&resource)) AddOnce(*variable, &variables);
  }
  return variables;
}

Status MeasuredOperator::Produce(Batch* out) {
  const Clock* clock = context().limits().clock;
  const MonotonicTime start = clock == nullptr ? MonotonicTime() : clock->Now();
  OperatorUsage* const outer = context().usage();
  context().set_usage(&measure_->usage);
  const StatusOr<size_t> rows = child_->Next(out);
  context().set_usage(outer);
  if (clock != nullptr) measure_->plan.time += clock->Now() - start;
  if (!rows.ok()) return rows.status();
  measure_->plan.rows += *rows;
  measure_->plan.compared += child_->compared() - compared_;
  compared_ = child_->compared();
  return OkStatus();
}

std::string ReportPlan(const Plan& plan, const std::vector<std::string>& variables, const PlanMeasures& measures,
                       ExecContext* context, ExplainForm form) {
  return FormatPlan(ReportOf(plan, variables, measures, context), form);
}

void DescribePlan(const Plan& plan, const std::vector<std::string>& variables, const PlanMeasures& measures,
                  ExecContext* context, ReportedOperator* parent) {
  const ReportedOperator& top = parent->children.emplace_back(ReportOf(plan, variables, measures, context));
  parent->rows = top.rows;
  parent->expected_rows = top.expected_rows;
  parent->expected_cost = top.expected_cost;
}

std::string_view ContentTypeOfPlan(ExplainForm form) {
  switch (form) {
    case ExplainForm::kText: return "text/plain; charset=utf-8";
    case ExplainForm::kJson: return "application/json";
    case ExplainForm::kSvg: return "image/svg+xml";
    case ExplainForm::kHtml: return "text/html; charset=utf-8";
  }
  return {};
}

std::string FormatPlan(const ReportedOperator& root, ExplainForm form) {
  std::string out;
  switch (form) {
    case ExplainForm::kText: root.estimated ? AppendExpected(root, 0, &out) : AppendText(root, 0, &out); return out;
    case ExplainForm::kJson: AppendJson(root, &out); return out + "\n";
    case ExplainForm::kSvg: return PlanPicture(root);
    case ExplainForm::kHtml: return PlanPage(root);
  }
  return out;
}

std::string PlanForLog(const Plan& plan, const std::vector<std::string>& variables, const PlanMeasures* measures, ExecContext* context,
                       const std::function<std::string(std::string_view)>& edit) {
  const PlanMeasures none;
  ReportedOperator root = ReportOf(plan, variables, measures == nullptr ? none : *measures, context);
  EditDetails(edit, &root);
  std::string out;
  measures == nullptr || root.estimated ? AppendExpected(root, 0, &out) : AppendText(root, 0, &out);
  return out;
}

}  // namespace quadraft::sparql
