#include "sparql/gather/quad_stream.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

class QuadStream::StreamState {
 public:
  StreamState(const GatherOptions& options, QuadSelection selection, uint64_t page_rows_max)
      : question_{.grants = options.grants}, context_(nullptr, BudgetOf(options.limits)) {
    for (const size_t shard : ShardsOfSelection(*options.shards, selection)) {
      shards_.push_back({.number = shard,
                         .id = options.shards->IdOf(shard),
                         .local = options.shards->LocalView(shard) != nullptr});
    }
    std::stable_partition(shards_.begin(), shards_.end(), [](auto& shard) { return shard.local; });
    question_.requests.push_back({.selection = std::move(selection), .rows_max = page_rows_max});
  }

  bool ended() const { return shards_.empty(); }
  bool at_local_shard() const { return shards_.front().local; }

  // Returns the questions that must be answered before TakePage.
  std::vector<ShardMessage> Questions() {
    if (shards_.front().page) return {};
    std::optional<ShardCursor>& cursor = question_.requests.front().cursor;
    const size_t count = cursor || at_local_shard() ? 1 : std::min(kShardsAhead, shards_.size());
    std::vector<ShardMessage> questions;
    questions.reserve(count);
    for (size_t i = 0; i < count; ++i) {
      questions.push_back({shards_[i].number, EncodeQuestion(question_)});
    }
    return questions;
  }
  void SetPages(std::vector<ShardMessage> pages) {
    for (size_t i = 0; i < pages.size(); ++i) shards_[i].page = std::move(pages[i].bytes);
  }

  // Returns the new quads in the page of the current shard. It runs on a worker.
  StatusOr<std::vector<rdf::Quad>> TakePage() {
    Shard& shard = shards_.front();
    QR_ASSIGN_OR_RETURN(const ShardPage page,
                        DecodePage(std::exchange(shard.page, std::nullopt).value_or("")));
    const ShardResult& result = page.results.front();
    if (result.restarted) QR_RETURN_IF_ERROR(Restart(&shard));
    std::vector<rdf::Quad> quads;
    quads.reserve(page.quads.size());
    for (const auto& [subject, predicate, object, graph] : page.quads) {
      rdf::Quad quad{page.terms[subject], page.terms[predicate], page.terms[object],
                     page.terms[graph]};
      if (shard.local || IsNew(quad, &shard)) quads.push_back(std::move(quad));
    }
    question_.requests.front().cursor = result.rest;
    if (!result.rest) {
      shards_.pop_front();
      FreeFingerprints();
    }
    return quads;
  }

 private:
  struct Shard {
    size_t number = 0;
    uint64_t id = 0;
    bool local = false;
    std::optional<std::string> page;
    int restarts = 0;
    // True once a quad was returned whose fingerprint is not remembered.
    bool forgot = false;
  };

  static QueryLimits BudgetOf(const QueryLimits& limits) {
    return {.memory_bytes_max = limits.memory_bytes_max,
            .pool = limits.pool,
            .memory_source = limits.memory_source};
  }

  Status Restart(Shard* shard) {
    if (++shard->restarts > kRestartsMax) {
      return ShardFailure(shard->id, "its replicas keep failing in the middle of the read");
    }
    if (shard->forgot) {
      return ShardFailure(shard->id,
                          "its replica failed after more quads than the reader can remember");
    }
    std::sort(returned_.begin(), returned_.end());
    sorted_ = QR_MUTANT("range-read-twice") ? 0 : returned_.size();
    return OkStatus();
  }

  bool IsNew(const rdf::Quad& quad, Shard* shard) {
    if (shard->forgot && sorted_ == 0) return true;
    const Hash128 fingerprint = rdf::QuadFingerprint(quad);
    const auto earlier = returned_.begin() + static_cast<ptrdiff_t>(sorted_);
    if (std::binary_search(returned_.begin(), earlier, fingerprint)) return false;
    if (!shard->forgot && returned_.size() == returned_.capacity()) {
      const size_t capacity = std::max(2 * returned_.size(), store::kBatchRows);
      shard->forgot = capacity > kRememberedMax || !charge_.Set(capacity * sizeof(Hash128)).ok();
      if (!shard->forgot) returned_.reserve(capacity);
    }
    if (!shard->forgot) returned_.push_back(fingerprint);
    return true;
  }

  void FreeFingerprints() {
    returned_ = std::vector<Hash128>();
    sorted_ = 0;
    charge_.Set(0).IgnoreError();
  }

  // Its one request has the cursor in the current shard.
  ShardQuestion question_;
  // The first shard is the current one.
  std::deque<Shard> shards_;
  ExecContext context_;
  MemoryCharge charge_{&context_};
  // The fingerprints of the current shard. The first `sorted_` came from earlier replicas.
  std::vector<Hash128> returned_;
  size_t sorted_ = 0;
};

QuadStream::QuadStream(GatherOptions options, QuadSelection selection, uint64_t page_rows_max)
    : link_(std::move(options)),
      state_(std::make_shared<StreamState>(link_.options(), std::move(selection), page_rows_max)) {}

Task<StatusOr<std::vector<rdf::Quad>>> QuadStream::Next() {
  const auto quads = std::make_shared<StatusOr<std::vector<rdf::Quad>>>(std::vector<rdf::Quad>());
  while (!state_->ended() && (*quads)->empty()) {
    const bool local = state_->at_local_shard();
    std::vector<ShardMessage> questions = state_->Questions();
    QR_CO_ASSIGN_OR_RETURN(auto pages, co_await link_.Ask(std::move(questions)));
    state_->SetPages(std::move(pages));
    Closure take = [quads, state = state_] { *quads = state->TakePage(); };
    co_await RunOffloaded(*link_.options().executor, std::move(take));
    QR_CO_RETURN_IF_ERROR(quads->status());
    if (!local) link_.Report({.quads = (*quads)->size()});
  }
  co_return std::move(*quads);
}

}  // namespace quadraft::sparql
