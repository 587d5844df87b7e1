// One evaluation of a step of a distributed join at one site (join_site.h). It takes the pages of
// its inputs, and then writes its rows in slices. It waits for nothing, and runs on workers.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STEP_EVALUATION_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STEP_EVALUATION_H_

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "sparql/distributed/late_texts.h"
#include "sparql/distributed/page_cursor.h"
#include "sparql/distributed/row_partitioner.h"
#include "store/read/restricted_view.h"

namespace quadraft::sparql {

// What all steps of a site share.
struct SiteData {
  // This has the site's shards, and hides nothing.
  std::shared_ptr<const store::ReadView> view;
  Partitioner partitioner;
  uint64_t node = 0;
  std::atomic<bool> cancelled = false;
  IssuedTickets tickets;
  SiteDictionary dictionary;
};

class StepEvaluation {
 public:
  // `site` must outlive the result. That gets the lower of the node's `limits` and the request's,
  // less what the other steps hold.
  static StatusOr<std::unique_ptr<StepEvaluation>> Open(SiteData* site, const StepRequest& request,
                                                        QueryLimits limits, HeldBytes others);

  // All of these must have ended before the first call of Fill.
  std::vector<PageCursor>& cursors() { return cursors_; }
  // Works like RowPartitioner::Fill, and makes the output if *output is null.
  Status Fill(std::shared_ptr<StepOutput>* output, uint64_t pause_bytes);
  bool ended() const { return rows_ && rows_->ended(); }
  HeldBytes held() const;
  Status CheckInterrupted() const { return budget_.CheckInterrupted(); }

 private:
  StepEvaluation(SiteData* site, const StepRequest& request, const QueryLimits& limits,
                 Fragment fragment, size_t page_bytes);

  Status AddInputs(const std::vector<StepInput>& inputs);
  std::shared_ptr<const store::ReadView> View();
  Status StartEngine();
  Status Prepare(Batch* batch);

  SiteData* const site_;
  const RowRouting routing_;
  const std::vector<uint64_t> late_columns_;
  const uint64_t site_number_, rows_max_;
  const size_t page_bytes_;
  const bool reads_quads_, collects_;
  QueryLimits limits_;
  // The tables and their terms give their memory back to this.
  ExecContext budget_;
  PageStore texts_;
  const store::Restriction restriction_;
  GatheredTerms terms_;
  Fragment fragment_;
  std::vector<std::shared_ptr<StageTable>> tables_;
  std::vector<PageCursor> cursors_;
  std::unique_ptr<Solutions> solutions_;
  std::optional<RowPartitioner> rows_;
  uint64_t row_count_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STEP_EVALUATION_H_
