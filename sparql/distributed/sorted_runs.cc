#include "sparql/distributed/sorted_runs.h"

#include <algorithm>
#include <string>

#include "sparql/distributed/solution_writer.h"

namespace quadraft::sparql {
namespace {

class MergedAnswer : public RunningQuery {
 public:
  MergedAnswer(const Query& query, SortedRuns* runs, ResultFormat format, const QueryLimits& limits)
      : runs_(*runs),
        format_(format),
        charge_(runs->budget),
        heads_(runs->runs.size()),
        writer_(query, limits),
        inline_terms_(runs->columns.size()) {}

  Status Open() {
    for (size_t run = 0; run < heads_.size(); ++run) QR_RETURN_IF_ERROR(Enter(run));
    return writer_.Open(format_);
  }

  std::string_view content_type() const override { return ContentType(format_); }
  bool done() const override { return done_; }
  std::string PlanText(const std::function<std::string(std::string_view)>&) override {
    return "merge of sorted rows\n";
  }
  void Describe(ReportedOperator* parent) override {
    parent->children.push_back({.name = "merge", .details = "of sorted rows"});
    parent->children.back().SetRowsWithoutEstimate(rows_);
    parent->SetRowsWithoutEstimate(rows_);
  }

  StatusOr<std::string> NextPiece(size_t bytes_target) override {
    while (!heap_.empty() && writer_.pending_bytes() < bytes_target) {
      std::ranges::pop_heap(heap_, [this](size_t a, size_t b) { return ComesLater(a, b); });
      const size_t run = heap_.back();
      heap_.pop_back();
      QR_RETURN_IF_ERROR(WriteRow(&heads_[run]));
      QR_RETURN_IF_ERROR(Enter(run));
    }
    if (heap_.empty() && !std::exchange(done_, true)) writer_.End();
    return writer_.TakePending();
  }

 private:
  // The next row of a run.
  struct Head {
    size_t next_page = 0, page_bytes = 0, row = 0;
    RowPage page;
    RowKeys keys;
  };

  bool ComesLater(size_t a, size_t b) const {
    const auto order = heads_[a].keys.Compare(runs_.keys, heads_[b].keys);
    return std::is_eq(order) ? a > b : std::is_gt(order);
  }

  Status ReadPage(uint32_t number, Head* head) {
    QR_RETURN_IF_ERROR(runs_.budget->CheckInterrupted());
    QR_ASSIGN_OR_RETURN(const PageStore::Bytes bytes, runs_.pages.Get(number));
    QR_ASSIGN_OR_RETURN(head->page, RowPage::Decode(*bytes, runs_.columns.size()));
    head->row = 0;
    decoded_bytes_ -= head->page_bytes;
    head->page_bytes = head->page.rows() * runs_.columns.size() * sizeof(TermId);
    for (size_t term = 0; term < head->page.term_count(); ++term)
      head->page_bytes += head->page.encoded_term(term).size();
    return charge_.Set(decoded_bytes_ += head->page_bytes);
  }

  // Puts a run into the heap, unless it has ended.
  Status Enter(size_t run) {
    Head& head = heads_[run];
    while (head.row == head.page.rows()) {
      if (head.next_page == runs_.runs[run].size()) return OkStatus();
      QR_RETURN_IF_ERROR(ReadPage(runs_.runs[run][head.next_page++], &head));
    }
    QR_RETURN_IF_ERROR(head.keys.Read(runs_.keys, head.page, head.row));
    heap_.push_back(run);
    std::ranges::push_heap(heap_, [this](size_t a, size_t b) { return ComesLater(a, b); });
    return OkStatus();
  }

  Status WriteRow(Head* head) {
    solution_.clear();
    for (size_t column = 0; column < runs_.columns.size(); ++column) {
      const TermId cell = head->page.cell(head->row, column);
      if (cell == kNoTerm) continue;
      solution_.push_back({.variable = runs_.columns[column]});
      QR_RETURN_IF_ERROR(head->page.Read(cell, &inline_terms_[column], &solution_.back().term));
    }
    ++head->row;
    ++rows_;
    return writer_.Write(solution_);
  }

  SortedRuns& runs_;
  const ResultFormat format_;
  MemoryCharge charge_;
  size_t decoded_bytes_ = 0;
  std::vector<Head> heads_;
  std::vector<size_t> heap_;
  SolutionWriter writer_;
  std::vector<SolutionWriter::Binding> solution_;
  std::vector<rdf::Term> inline_terms_;
  uint64_t rows_ = 0;
  bool done_ = false;
};

}  // namespace

Status SortedRuns::AddPage(size_t site, std::string_view page) {
  QR_ASSIGN_OR_RETURN(runs[site].emplace_back(), pages.Add(std::string(page)));
  return OkStatus();
}

StatusOr<std::unique_ptr<RunningQuery>> StartMerge(const Query& query, SortedRuns* runs,
                                                   ResultFormat format, const QueryLimits& limits) {
  auto merged = std::make_unique<MergedAnswer>(query, runs, format, limits);
  QR_RETURN_IF_ERROR(merged->Open());
  return std::unique_ptr<RunningQuery>(std::move(merged));
}

}  // namespace quadraft::sparql
