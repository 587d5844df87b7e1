#include "sparql/gather/rounds.h"

#include <map>
#include <utility>
#include <vector>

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

 private:
  bool IsLevel() const { return frontier_ != nullptr && frontier_->searching(); }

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
      return data_->ExpectedRemoteRows(pattern).value_or(0);
    };
    QR_ASSIGN_OR_RETURN(misses_, data_->coverage.TakeMisses(estimate));
    if (!IsLevel()) QR_RETURN_IF_ERROR(data_->look_ahead.Extend(data_.get(), &misses_));
    for (uint32_t number = 0; number < misses_.size(); ++number) {
      const Miss& miss = misses_[number];
      QR_ASSIGN_OR_RETURN(const std::vector<size_t> shards, ShardsOf(miss));
      QR_RETURN_IF_ERROR(
          data_->NamePattern(charge_.Add(shards.size() * sizeof(number)), miss.pattern));
      if (miss.operation == ShardOperation::kQuads && RestsOf(miss) == nullptr) {
        AddByNode(shards, number);
      } else {
        for (const size_t shard : shards) Add(shard, number);
      }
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
    data_->fetched_quads += fetched_;
    if (IsLevel()) {
      ++data_->frontier_rounds;
      data_->frontier_quads += fetched_;
    }
    if (frontier_ != nullptr) QR_RETURN_IF_ERROR(frontier_->Advance(misses_, fetched_));
    // The last reference to the batch may go while a worker is at the next run.
    return charge_.Set(0);
  }

  const std::shared_ptr<GatheredData> data_;
  const std::shared_ptr<Frontier> frontier_;
  uint64_t fetched_ = 0;
  MemoryCharge charge_{&data_->budget};
  std::vector<Miss> misses_;
  // For each estimate, this has how many remote shards are asked, and for how many they stand.
  std::map<IdQuad, std::pair<size_t, size_t>> samples_;
};

}  // namespace

Task<Status> FetchInRounds(Gatherer& gatherer, std::shared_ptr<Frontier> frontier) {
  const std::shared_ptr<GatheredData> data = SharedDataOf(gatherer);
  gatherer.link().ChooseNodes();
  do {
    if (data->coverage.rounds() >= Gatherer::kRoundsMax) {
      co_return OverOwnLimit(
          "the query has fetched quads from other nodes in ", Gatherer::kRoundsMax,
          " rounds and needs more; shorten its paths, or raise --query-memory-mb "
          "so that their predicates fit into memory");
    }
    gatherer.link().Report({.rounds = 1});
    const auto batch = std::make_shared<MissBatch>(data, frontier);
    const Status fetched = co_await RequestBatch::Run(batch, gatherer.link());
    gatherer.ShowProgress();
    QR_CO_RETURN_IF_ERROR(fetched);
  } while (frontier != nullptr && frontier->searching());
  co_return OkStatus();
}

}  // namespace quadraft::sparql
