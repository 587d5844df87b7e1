#include "sparql/gather/shard_counts.h"

#include <memory>
#include <numeric>
#include <utility>

#include "sparql/gather/request_batch.h"

namespace quadraft::sparql {
namespace {

using SelectionAt = std::function<QuadSelection(size_t)>;

struct Matches {
  std::vector<uint64_t> by_shard;
  // For each selection, whether it has a match.
  std::vector<bool> any;
};

class CountBatch : public RequestBatch {
 public:
  CountBatch(std::shared_ptr<const ShardSource> shards, size_t count, SelectionAt selection_at)
      : shards_(std::move(shards)),
        selection_at_(std::move(selection_at)),
        matches_{std::vector<uint64_t>(shards_->shard_count()), std::vector<bool>(count)} {}

  Matches TakeMatches() { return std::move(matches_); }

 private:
  Status Plan() override {
    for (uint32_t number = 0; number < matches_.any.size(); ++number) {
      for (const size_t shard : ShardsOfSelection(*shards_, selection_at_(number))) {
        Add(shard, number);
      }
    }
    return OkStatus();
  }
  StatusOr<ShardRequest> RequestOf(size_t, uint32_t number) override {
    return ShardRequest{.operation = ShardOperation::kCount, .selection = selection_at_(number)};
  }
  Status Finish(size_t shard, uint32_t number, uint64_t rows,
                const std::optional<ShardCursor>&) override {
    matches_.by_shard[shard] += rows;
    if (rows > 0) matches_.any[number] = true;
    return OkStatus();
  }

  const std::shared_ptr<const ShardSource> shards_;
  const SelectionAt selection_at_;
  Matches matches_;
};

Task<StatusOr<Matches>> CountMatches(GatherOptions options, size_t count, SelectionAt at) {
  const auto batch = std::make_shared<CountBatch>(options.shards, count, std::move(at));
  ShardLink link(std::move(options));
  QR_CO_RETURN_IF_ERROR(co_await RequestBatch::Run(batch, link));
  co_return batch->TakeMatches();
}

}  // namespace

Task<StatusOr<std::vector<uint64_t>>> CountByShard(GatherOptions options, QuadSelection selection) {
  SelectionAt at = [selection = std::move(selection)](size_t) { return selection; };
  QR_CO_ASSIGN_OR_RETURN(Matches matches,
                         co_await CountMatches(std::move(options), 1, std::move(at)));
  co_return std::move(matches.by_shard);
}

Task<StatusOr<uint64_t>> CountSelected(GatherOptions options,
                                       std::vector<QuadSelection> selections) {
  const size_t count = selections.size();
  SelectionAt at = [selections = std::move(selections)](size_t i) { return selections[i]; };
  QR_CO_ASSIGN_OR_RETURN(const Matches matches,
                         co_await CountMatches(std::move(options), count, std::move(at)));
  co_return std::accumulate(matches.by_shard.begin(), matches.by_shard.end(), uint64_t{0});
}

Task<StatusOr<std::vector<bool>>> FindPresent(GatherOptions options, size_t count,
                                              std::function<const rdf::Quad&(size_t)> quad_at) {
  SelectionAt at = [quad_at = std::move(quad_at)](size_t i) {
    const rdf::Quad& quad = quad_at(i);
    return QuadSelection{.terms = {quad.subject, quad.predicate, quad.object, quad.graph}};
  };
  QR_CO_ASSIGN_OR_RETURN(Matches matches,
                         co_await CountMatches(std::move(options), count, std::move(at)));
  co_return std::move(matches.any);
}

}  // namespace quadraft::sparql
