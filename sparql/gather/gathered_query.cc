#include "sparql/gather/gathered_query.h"

#include <string>
#include <utility>

#include "sparql/exec/context.h"
#include "sparql/gather/clone_query.h"
#include "sparql/gather/page_store.h"
#include "sparql/gather/shard_counts.h"
#include "sparql/gather/simple_patterns.h"
#include "sparql/gather/streamed_query.h"

namespace quadraft::sparql {
namespace {

// A worker makes about this much of the answer before it lets other work have its turn.
constexpr size_t kAnswerPageBytes = 64u << 10;
// An answer goes to the spill space when it takes this part of the memory.
constexpr size_t kAnswerShare = 8;

class QueryInRounds : public GatheredQuery, public std::enable_shared_from_this<QueryInRounds> {
 public:
  QueryInRounds(Query query, std::shared_ptr<Gatherer> gatherer, ResultFormat format,
                std::optional<ExplainForm> explain)
      : query_(std::move(query)),
        gatherer_(std::move(gatherer)),
        budget_(gatherer_->budget()),
        format_(format),
        explain_(explain) {}

  std::string_view content_type() const override { return content_type_; }
  bool done() const override { return done_; }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    return running_ == nullptr ? std::string() : running_->PlanText(edit);
  }
  void Rest() override {
    if (running_ != nullptr) running_->Rest();
  }

  // It plans with the estimates that are at hand, so call it before Fill.
  double cost() const override {
    const auto running = Start(gatherer_->BeginRun());
    return running.ok() ? (*running)->cost() : 0;
  }

  Task<Status> Fill() override {
    if (counts_) co_return OkStatus();
    if (!explain_) QR_CO_RETURN_IF_ERROR(co_await CountOnShards());
    while (!counts_) {
      run_ = gatherer_->BeginRun();
      for (run_ended_ = false; !run_ended_;) {
        Closure step = [self = shared_from_this()] { self->Step(); };
        co_await RunOffloaded(*gatherer_->options().executor, std::move(step));
      }
      QR_CO_ASSIGN_OR_RETURN(counts_, co_await gatherer_->EndRun());
    }
    co_return run_status_;
  }

  StatusOr<std::string> NextPiece(size_t bytes_target) override {
    QR_RETURN_IF_ERROR(CheckInterrupted(run_.limits));
    std::string piece;
    while (piece.size() < bytes_target && next_page_ < answer_->size()) {
      QR_ASSIGN_OR_RETURN(const PageStore::Bytes page, answer_->Get(next_page_++));
      piece += *page;
    }
    done_ = next_page_ == answer_->size();
    return piece;
  }

 private:
  Task<Status> CountOnShards() {
    std::optional<CountedGroup> counted = FindCountedGroup(&query_);
    if (!counted) co_return OkStatus();
    Pattern* const group = counted->group;
    GatherOptions options = gatherer_->options();
    std::vector<QuadSelection> selections = std::move(counted->selections);
    QR_CO_ASSIGN_OR_RETURN(const uint64_t count,
                           co_await CountSelected(std::move(options), std::move(selections)));
    SetCount(group, count);
    co_return OkStatus();
  }

  StatusOr<std::unique_ptr<RunningQuery>> Start(const GatherRun& run) const {
    if (explain_) return StartExplain(CloneQuery(query_), run.view, *explain_, run.limits);
    return StartQuery(CloneQuery(query_), run.view, format_, run.limits);
  }

  // Takes the current run one piece further.
  void Step() {
    run_status_ = AddPiece();
    run_ended_ = !run_status_.ok() || running_->done();
    if (!run_.missed()) return;
    answer_ = nullptr;
    if (run_ended_) running_ = nullptr;
  }

  Status AddPiece() {
    if (running_ == nullptr) {
      QR_ASSIGN_OR_RETURN(running_, Start(run_));
      content_type_ = running_->content_type();
      answer_ = std::make_unique<PageStore>(budget_.get(),
                                            budget_->limits().memory_bytes_max / kAnswerShare);
    }
    QR_ASSIGN_OR_RETURN(std::string piece, running_->NextPiece(kAnswerPageBytes));
    if (piece.empty() || run_.missed()) return OkStatus();
    return answer_->Add(std::move(piece)).status();
  }

  Query query_;
  const std::shared_ptr<Gatherer> gatherer_;
  const std::shared_ptr<ExecContext> budget_;
  const ResultFormat format_;
  const std::optional<ExplainForm> explain_;
  std::string content_type_;

  // The current run. The one that counts is kept for its plan.
  GatherRun run_;
  std::unique_ptr<RunningQuery> running_;
  std::unique_ptr<PageStore> answer_;
  Status run_status_;
  bool run_ended_ = false;
  bool counts_ = false;

  uint32_t next_page_ = 0;
  bool done_ = false;
};

}  // namespace

bool IsStreamed(const Query& query) {
  if (!StreamedPatterns(query)) return false;
  const Pattern& root = *query.pattern;
  return root.kind != PatternKind::kSlice || root.limit.value_or(kAllRows) > kFilledQuads;
}

StatusOr<std::shared_ptr<GatheredQuery>> StartGathered(Query query,
                                                       std::shared_ptr<Gatherer> gatherer,
                                                       ResultFormat format,
                                                       std::optional<ExplainForm> explain) {
  std::optional<std::vector<SimplePattern>> patterns = StreamedPatterns(query);
  if (patterns && !explain) {
    return StartStreamed(std::move(query), *std::move(patterns), gatherer->options(), format);
  }
  return std::shared_ptr<GatheredQuery>(
      std::make_shared<QueryInRounds>(std::move(query), std::move(gatherer), format, explain));
}

}  // namespace quadraft::sparql
