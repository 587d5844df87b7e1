#include "sparql/distributed/join_report.h"

#include <algorithm>

#include "sparql/algebra/print.h"
#include "sparql/distributed/join_protocol.h"
#include "sparql/fragment/summary.h"

namespace quadraft::sparql {

ReportedOperator ReportOfStep(const JoinStep& step, size_t number,
                              const std::vector<std::string>& variables) {
  ReportedOperator report{.name = "step",
                          .details = StrCat(number + 1, " ", SummaryOf(*step.pattern, variables)),
                          .expected_rows = WholeEstimate(step.expected.rows)};
  for (const Pattern* const slot : ValuesIn(step.pattern.get())) {
    if (const PlannedTable* const input = PlannedTable::Of(*slot)) {
      StrAppend(&report.details, input->broadcast ? ", broadcast" : ", rows", " of step ",
                input->step + 1);
    } else if (slot->table != nullptr) {
      ReportedOperator& table = report.children.emplace_back();
      table.rows = table.expected_rows = WholeEstimate(slot->table->ExpectedRows());
      slot->table->Describe(&table);
      table.details.erase(0, 1);
    }
  }
  if (step.kind == JoinStep::Kind::kUpload) report.details += ", from the asking node";
  if (step.kind == JoinStep::Kind::kCollect) report.details += ", to the asking node";
  if (!step.placement.keys.empty())
    report.details += step.placement.family ? ", to the owners of" : ", hashed by";
  for (const Var key : step.placement.keys) StrAppend(&report.details, " ?", variables[key.index]);
  return report;
}

void MarkAsEstimated(ReportedOperator* report) {
  report->estimated = true;
  for (ReportedOperator& child : report->children) MarkAsEstimated(&child);
}

// The sites work at the same time, so a step takes as long as the slowest.
void ReportSites(const std::vector<Exchange::Unit>& sites, size_t step, ReportedOperator* join) {
  ReportedOperator& line = join->children[step];
  for (const Exchange::Unit& site : sites) {
    line.children.push_back(ReportOfUnit(site));
    line.time = std::max(line.time, site.time);
  }
  join->rows += line.rows;
  join->time += line.time;
}

}  // namespace quadraft::sparql
