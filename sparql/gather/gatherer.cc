#include "sparql/gather/gatherer.h"

#include <algorithm>
#include <map>
#include <vector>

#include "sparql/exec/explain.h"
#include "sparql/gather/frontier.h"
#include "sparql/gather/gathered_data.h"
#include "sparql/gather/gathered_view.h"
#include "sparql/gather/id_patterns.h"
#include "sparql/gather/request_batch.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {
namespace {

// Fetches the misses of one run, or of one level of a frontier.
class MissBatch : public RequestBatch {
 public:
  // `frontier` may be null.
  MissBatch(std::shared_ptr<GatheredData> data, std::shared_ptr<Frontier> frontier)
      : data_(std::move(data)), frontier_(std::move(frontier)) {}

  uint64_t fetched() const { return fetched_; }
  // Returns true if the frontier has noted the misses of another round.
  bool has_next_level() const { return has_next_level_; }

 private:
  StatusOr<std::vector<size_t>> ShardsOf(const Miss& miss) {
    std::vector<size_t> shards;
    if (const Coverage::Rests* const rests = RestsOf(miss)) {
      for (const auto& [shard, cursor] : *rests) shards.push_back(shard);
      return shards;
    }
    QR_ASSIGN_OR_RETURN(shards, data_->ShardsOf(miss.pattern));
    std::erase_if(shards, [this](size_t shard) { return data_->local.contains(shard); });
    if (miss.operation != ShardOperation::kEstimate) return shards;
    // The pattern spreads these questions over the shards. The timestamp would let writes to hidden
    // graphs change a user's estimates.
    uint64_t first = 0;
    for (const TermId id : miss.pattern) first += id.value();
    const bool even = data_->shards->partitioner().is_hash();
    std::vector<size_t> sample = SampleOfShards(
        shards, even ? GatheredData::kSampledShards : GatheredData::kSampledUnevenShards, first);
    samples_[miss.pattern] = {sample.size(), shards.size()};
    data_->estimates[miss.pattern] = 0;
    return sample;
  }

  const Coverage::Rests* RestsOf(const Miss& miss) const {
    if (miss.operation != ShardOperation::kQuads) return nullptr;
    return data_->coverage.RestsOf(miss.pattern);
  }

  Status Plan() override {
    const auto estimate = [this](const IdQuad& pattern) {
      const auto known = data_->estimates.find(pattern);
      return known == data_->estimates.end() ? 0 : known->second;
    };
    QR_ASSIGN_OR_RETURN(misses_, data_->coverage.TakeMisses(estimate));
    for (uint32_t number = 0; number < misses_.size(); ++number) {
      const Miss& miss = misses_[number];
      QR_ASSIGN_OR_RETURN(const std::vector<size_t> shards, ShardsOf(miss));
      QR_RETURN_IF_ERROR(
          data_->NamePattern(charge_.Add(shards.size() * sizeof(number)), miss.pattern));
      for (const size_t shard : shards) Add(shard, number);
    }
    return OkStatus();
  }

  StatusOr<ShardRequest> RequestOf(size_t shard, uint32_t number) override {
    const Miss& miss = misses_[number];
    ShardRequest request{.operation = miss.operation, .rows_max = miss.rows_max};
    QR_ASSIGN_OR_RETURN(request.selection, data_->SelectionOf(miss.pattern));
    if (const Coverage::Rests* const rests = RestsOf(miss)) {
      if (const auto rest = rests->find(shard); rest != rests->end()) request.cursor = rest->second;
    }
    return request;
  }

  Status TakeQuads(size_t, const ShardPage& page, uint32_t largest) override {
    return data_->NamePattern(AddQuads(page), misses_[largest].pattern);
  }

  Status AddQuads(const ShardPage& page) {
    std::vector<TermId> ids(page.terms.size());
    for (size_t i = 0; i < ids.size(); ++i) {
      QR_ASSIGN_OR_RETURN(ids[i], data_->terms.Intern(page.terms[i], /*assumed=*/false));
    }
    for (const auto& [subject, predicate, object, graph] : page.quads) {
      QR_RETURN_IF_ERROR(data_->quads.Add({ids[subject], ids[predicate], ids[object], ids[graph]}));
    }
    return OkStatus();
  }

  Status Finish(size_t shard, uint32_t number, uint64_t rows,
                const std::optional<ShardCursor>& rest) override {
    const Miss& miss = misses_[number];
    if (miss.operation == ShardOperation::kEstimate) {
      const auto [sampled, all] = samples_.at(miss.pattern);
      data_->estimates[miss.pattern] += rows * all / sampled;
    }
    if (miss.operation != ShardOperation::kQuads) return OkStatus();
    fetched_ += rows;
    data_->coverage.CountFetched(miss, rows);
    return data_->NamePattern(data_->coverage.SetRest(miss, shard, rest), miss.pattern);
  }

  Status End() override {
    if (!samples_.empty()) ++data_->estimate_rounds;
    for (const Miss& miss : misses_) {
      QR_RETURN_IF_ERROR(data_->NamePattern(data_->coverage.Settle(miss), miss.pattern));
    }
    if (frontier_ != nullptr) {
      QR_ASSIGN_OR_RETURN(has_next_level_, frontier_->Advance(misses_, fetched_));
    }
    // The last reference to the batch may go while a worker is at the next run.
    return charge_.Set(0);
  }

  const std::shared_ptr<GatheredData> data_;
  const std::shared_ptr<Frontier> frontier_;
  uint64_t fetched_ = 0;
  bool has_next_level_ = false;
  MemoryCharge charge_{&data_->budget};
  std::vector<Miss> misses_;
  // For each estimate, this has how many remote shards are asked, and for how many they stand.
  std::map<IdQuad, std::pair<size_t, size_t>> samples_;
};

}  // namespace

Gatherer::Gatherer(GatherOptions options)
    : link_(std::move(options)), data_(std::make_shared<GatheredData>(link_.options())) {}

std::shared_ptr<ExecContext> Gatherer::budget() const { return {data_, &data_->budget}; }

void Gatherer::FollowClosuresOf(const Pattern& pattern) {
  std::vector<ClosureStep> steps = ClosureStepsOf(pattern);
  frontier_ = steps.empty() ? nullptr : std::make_shared<Frontier>(data_, std::move(steps));
}

void Gatherer::DescribeFrontier(ReportedOperator* parent) const {
  if (frontier_rounds_ == 0) return;
  parent->children.push_back(
      {.name = "frontier",
       .details = StrCat("of closures, rounds ", frontier_rounds_, ", runs ", runs_),
       .expected_rows = frontier_quads_,
       .rows = frontier_quads_});
}

GatherRun Gatherer::BeginRun() {
  data_->coverage.BeginRun();
  GatherRun run{.view = NewGatheredView(data_, options().grants),
                .limits = options().limits,
                .missed = [data = data_] { return data->coverage.missed(); }};
  run.limits.memory_bytes_max =
      data_->budget.limits().memory_bytes_max - data_->budget.used_bytes();
  run.limits.spill_bytes_max -= data_->budget.spilled_bytes();
  if (QueryProgress* const progress = run.limits.progress) {
    progress->rows = progress->scan_rows_expected = progress->scan_rows_done = 0;
  }
  return run;
}

void Gatherer::ShowProgress() const {
  QueryProgress* const progress = options().limits.progress;
  if (progress == nullptr) return;
  const uint64_t memory = data_->budget.used_bytes(), spilled = data_->budget.spilled_bytes();
  progress->memory_bytes = memory;
  progress->spilled_bytes = spilled;
  progress->memory_bytes_peak = std::max(progress->memory_bytes_peak.load(), memory);
  progress->spilled_bytes_peak = std::max(progress->spilled_bytes_peak.load(), spilled);
}

Task<StatusOr<bool>> Gatherer::EndRun() {
  ++runs_;
  if (!data_->coverage.missed()) co_return true;
  // The rows of a run that does not count are no progress.
  if (options().limits.progress != nullptr) options().limits.progress->rows = 0;
  for (bool is_level = false;; is_level = true) {
    if (data_->coverage.rounds() >= kRoundsMax) {
      co_return OverOwnLimit(
          "the query has fetched quads from other nodes in ", kRoundsMax,
          " rounds and needs more; shorten its paths, or raise --query-memory-mb "
          "so that their predicates fit into memory");
    }
    link_.Report({.rounds = 1});
    const auto batch = std::make_shared<MissBatch>(data_, frontier_);
    const Status fetched = co_await RequestBatch::Run(batch, link_);
    ShowProgress();
    QR_CO_RETURN_IF_ERROR(fetched);
    if (is_level) {
      ++frontier_rounds_;
      frontier_quads_ += batch->fetched();
    }
    if (!batch->has_next_level()) co_return false;
  }
}

Task<Status> Gatherer::Evaluate(Work work) {
  struct Job {
    Work work;
    Status status;
  };
  const auto job = std::make_shared<Job>();
  job->work = std::move(work);
  while (true) {
    Closure step = [job, run = BeginRun()] { job->status = job->work(run); };
    co_await RunOffloaded(*options().executor, std::move(step));
    QR_CO_ASSIGN_OR_RETURN(const bool counts, co_await EndRun());
    if (counts) co_return job->status;
  }
}

}  // namespace quadraft::sparql
