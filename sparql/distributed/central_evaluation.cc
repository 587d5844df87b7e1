#include "sparql/distributed/central_evaluation.h"

#include <algorithm>

#include "sparql/distributed/page_cursor.h"
#include "sparql/distributed/row_partitioner.h"
#include "sparql/gather/gathered_view.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBufferedPageBytes = 32u << 10;

}  // namespace

CentralEvaluation::CentralEvaluation(const ShardSource& shards, const ExecContext& budget,
                                     GatheredTerms* terms)
    : shards_(shards), terms_(terms), limits_(budget.limits()) {
  HeldBytes().Add(budget).SubtractFrom(&limits_);
}

Status CentralEvaluation::Open(const Pattern& pattern, const std::vector<std::string>& variables,
                               const std::vector<Var>& columns) {
  columns_ = columns.size();
  const auto view = NewTermsView({std::shared_ptr<void>(), terms_}, shards_.timestamp());
  QR_ASSIGN_OR_RETURN(solutions_, Solutions::Open(pattern, variables, {}, view, limits_, columns));
  return OkStatus();
}

Status CentralEvaluation::OpenIn(const GatherRun& run, const Pattern& pattern,
                                 const std::vector<std::string>& variables, const Dataset& dataset,
                                 const std::vector<Var>& columns) {
  columns_ = columns.size();
  missed_ = run.missed;
  QR_ASSIGN_OR_RETURN(solutions_,
                      Solutions::Open(pattern, variables, dataset, run.view, limits_, columns));
  return OkStatus();
}

StatusOr<std::unique_ptr<StepOutput>> CentralEvaluation::Partition(const RowRouting& routing,
                                                                   size_t page_bytes,
                                                                   uint64_t bytes_max) {
  auto output = std::make_unique<StepOutput>(limits_, routing.partitions, page_bytes);
  RowPartitioner partitioner(solutions_.get(), columns_, routing, shards_.partitioner());
  QR_RETURN_IF_ERROR(partitioner.Fill(output.get(), bytes_max));
  if (!partitioner.ended()) output = nullptr;
  return output;
}

// The rows wait in pages, because a computed term must not get another id while the engine runs.
Status CentralEvaluation::FillTable(StageTable* table, ReportedOperator* report) {
  if (limits_.estimate_only) {
    solutions_->Describe(report);
    const double rows = std::max(1.0, static_cast<double>(report->expected_rows));
    table->Pretend({rows, std::vector<double>(columns_, rows)});
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const auto output, Partition({}, kBufferedPageBytes, kNeverPauses));
  if (limits_.measure) solutions_->Describe(report);
  solutions_ = nullptr;
  if (missed_ && missed_()) return OkStatus();
  PageCursor cursor{
      .source = {.rows = output->rows().front()},
      .add_page = [&](std::string_view page) { return table->AddPage(page, terms_); }};
  while (!cursor.ended()) {
    QR_ASSIGN_OR_RETURN(const std::string pages, output->Read(cursor.request, kBufferedPageBytes));
    QR_RETURN_IF_ERROR(cursor.Take(pages));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
