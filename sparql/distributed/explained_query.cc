#include "sparql/distributed/explained_query.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sparql/exec/explain.h"

namespace quadraft::sparql {
namespace {

// A worker makes about this much of the answer before it lets other work have its turn.
constexpr size_t kDiscardedPieceBytes = 64u << 10;

ReportedOperator LineOfKeyIndex(const ShardSource& source, bool estimated) {
  ReportedOperator line{.name = "key index", .estimated = estimated};
  std::set<size_t> shards;
  for (const auto& [key, buckets] : *source.located_keys()) {
    line.rows = line.expected_rows += buckets.size();
    for (const uint32_t bucket : buckets) shards.insert(source.ShardOfBucket(bucket));
  }
  line.details = StrCat("keys ", source.located_keys()->size(), ", shards ", shards.size());
  return line;
}

class ExplainedQuery : public GatheredQuery, public std::enable_shared_from_this<ExplainedQuery> {
 public:
  ExplainedQuery(std::shared_ptr<GatheredQuery> query, ReportedOperator given,
                 GatherOptions options, ExplainForm form)
      : options_(std::move(options)),
        query_(std::move(query)),
        given_(std::move(given)),
        form_(form) {}

  std::string_view content_type() const override { return ContentTypeOfPlan(form_); }
  bool done() const override { return done_; }
  double cost() const override { return query_->cost(); }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    return query_->PlanText(edit);
  }

  // The whole query runs before the first piece, so that a failure still decides the HTTP status.
  Task<Status> Fill() override {
    const MonotonicTime start = Now();
    while (!query_->done()) {
      QR_CO_RETURN_IF_ERROR(co_await query_->Fill());
      quadraft::Closure discard = [self = shared_from_this()] {
        self->status_ = self->query_->NextPiece(kDiscardedPieceBytes).status();
      };
      co_await RunOffloaded(*options_.executor, std::move(discard));
      // The client gets no rows, so none may count against its limit.
      if (options_.limits.progress != nullptr) options_.limits.progress->rows = 0;
      QR_CO_RETURN_IF_ERROR(status_);
    }
    time_ += Now() - start;
    co_return OkStatus();
  }

  StatusOr<std::string> NextPiece(size_t) override {
    if (std::exchange(done_, true)) return std::string();
    ReportedOperator root{.name = "distributed",
                          .details = given_.details,
                          .time = time_,
                          .own_time = time_,
                          .estimated = options_.limits.estimate_only};
    query_->Describe(&root);
    if (options_.shards->located_keys() != nullptr)
      root.children.insert(root.children.begin(), LineOfKeyIndex(*options_.shards, root.estimated));
    root.children.append_range(given_.children);
    if (given_.expected_time) root.expected_time = given_.expected_time;
    for (const ReportedOperator& child : root.children)
      root.own_time -= std::min(root.own_time, child.time);
    return FormatPlan(root, form_);
  }

 private:
  MonotonicTime Now() const {
    return options_.limits.clock == nullptr ? MonotonicTime() : options_.limits.clock->Now();
  }

  const GatherOptions options_;
  const std::shared_ptr<GatheredQuery> query_;
  const ReportedOperator given_;
  const ExplainForm form_;
  Status status_;
  Duration time_{0};
  bool done_ = false;
};

}  // namespace

std::shared_ptr<GatheredQuery> ExplainGathered(std::shared_ptr<GatheredQuery> query,
                                               std::string method, GatherOptions options,
                                               ExplainForm form,
                                               std::optional<Duration> learned_time) {
  return ExplainWith(std::move(query),
                     {.details = std::move(method), .expected_time = learned_time},
                     std::move(options), form);
}

std::shared_ptr<GatheredQuery> ExplainWith(std::shared_ptr<GatheredQuery> query,
                                           ReportedOperator given, GatherOptions options,
                                           ExplainForm form) {
  return std::make_shared<ExplainedQuery>(std::move(query), std::move(given), std::move(options),
                                          form);
}

}  // namespace quadraft::sparql
