#include "core/text/best_hits.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <queue>
#include <span>
#include <utility>

#include "core/base/mutant.h"
#include "core/text/literal_match.h"

namespace quadraft::text {
namespace {

// Each round takes so many times the candidates of the one before.
constexpr size_t kRoundGrowth = 4;
// Sums that round to the same score differ by less than this factor.
constexpr double kRoundingMargin = 1 - 4.0 * std::numeric_limits<float>::epsilon();

// Returns the sum of the candidate with this rank, counted from 1.
double SumAtRank(std::span<const Candidate> candidates, size_t rank) {
  std::priority_queue<double, std::vector<double>, std::greater<>> best;
  for (const Candidate& candidate : candidates.first(rank)) best.push(candidate.sum);
  for (const Candidate& candidate : candidates.subspan(rank)) {
    if (candidate.sum <= best.top()) continue;
    best.pop();
    best.push(candidate.sum);
  }
  return best.top();
}

class HitCollector {
 public:
  HitCollector(const Query& query, const Weights& weights, double mean_length,
               std::vector<Candidate> candidates, search::Corpus& corpus)
      : query_(query),
        weights_(weights),
        mean_length_(mean_length),
        corpus_(corpus),
        waiting_(std::move(candidates)) {}

  // After each round, all waiting candidates score strictly below `floor`.
  StatusOr<std::vector<search::Hit>> Collect(uint64_t limit) && {
    for (uint64_t rank = limit; limit > 0 && !waiting_.empty(); rank *= kRoundGrowth) {
      QR_RETURN_IF_ERROR(corpus_.CountWork(waiting_.size() * sizeof(Candidate)));
      const double sum = rank < waiting_.size() ? SumAtRank(waiting_, rank) : 0;
      const float floor = weights_.ScoreOf(sum);
      QR_RETURN_IF_ERROR(Take(sum, floor));
      if (waiting_.empty()) break;
      QR_ASSIGN_OR_RETURN(const bool filled, Fills(limit, floor));
      if (filled) break;
    }
    return std::move(hits_);
  }

 private:
  // Turns the waiting candidates that may reach `floor`, the score of `sum`, into hits.
  Status Take(double sum, float floor) {
    // Subnormal floats are coarser than the margin.
    const double sum_min = floor < std::numeric_limits<float>::min() ? 0 : sum * kRoundingMargin;
    std::vector<TermId> uncertain;
    uncounted_.clear();
    std::erase_if(waiting_, [&](const Candidate& candidate) {
      if (candidate.sum < sum_min) return false;
      const float score = weights_.ScoreOf(candidate.sum);
      if (score < floor) return false;
      (candidate.certain ? uncounted_ : uncertain).push_back(candidate.id);
      if (candidate.certain) hits_.push_back({candidate.id, score});
      return true;
    });
    const size_t held_bytes =
        waiting_.capacity() * sizeof(Candidate) + (hits_.size() + uncertain.size()) * kHitBytes;
    QR_RETURN_IF_ERROR(corpus_.Hold(held_bytes));
    if (uncertain.empty()) return OkStatus();
    WorkMeter meter(&corpus_);
    LiteralMatch match(query_, meter);
    const auto check = [&](TermId id, uint32_t quads, const rdf::TermView& text) {
      match.Load(text);
      if (const std::optional<double> exact = match.Sum(query_.root, weights_, mean_length_)) {
        hits_.push_back({id, weights_.ScoreOf(*exact)});
        checked_.emplace_back(weights_.ScoreOf(*exact), quads);
      }
      return meter.status();
    };
    return ReadVisibleTexts(uncertain, held_bytes, corpus_, check);
  }

  // Returns true if at least `limit` quads have hits that reach `floor`.
  StatusOr<bool> Fills(uint64_t limit, float floor) {
    std::erase_if(checked_, [&](const std::pair<float, uint32_t>& hit) {
      if (hit.first >= floor) quads_ += hit.second;
      return hit.first >= floor;
    });
    // Many hits may tie at the floor, and a few of them are usually enough.
    std::span<const TermId> rest = uncounted_;
    std::vector<uint32_t> counts;
    for (uint64_t step = limit; quads_ < limit && !rest.empty(); step *= kRoundGrowth) {
      const std::span<const TermId> some = rest.first(std::min<uint64_t>(step, rest.size()));
      rest = rest.subspan(some.size());
      QR_RETURN_IF_ERROR(corpus_.CountQuads(some, &counts));
      for (const uint32_t count : counts) quads_ += count;
      if (QR_MUTANT("deleted-quad-fills-limit")) quads_ += std::ranges::count(counts, 0U);
    }
    return quads_ >= limit;
  }

  // A hit also has an entry in `uncounted_` or `checked_`, and vectors grow by doubling.
  static constexpr size_t kHitBytes = 2 * (sizeof(search::Hit) + sizeof(TermId));

  const Query& query_;
  const Weights& weights_;
  const double mean_length_;
  search::Corpus& corpus_;

  std::vector<Candidate> waiting_;
  std::vector<search::Hit> hits_;
  // These are the certain hits of the current round.
  std::vector<TermId> uncounted_;
  // These are the scores and quads of hits whose text was read, until they count toward `quads_`.
  std::vector<std::pair<float, uint32_t>> checked_;
  uint64_t quads_ = 0;
};

}  // namespace

StatusOr<std::vector<search::Hit>> BestHits(const Query& query, const Weights& weights,
                                            double mean_length, std::vector<Candidate> candidates,
                                            std::optional<uint64_t> limit, search::Corpus& corpus) {
  return HitCollector(query, weights, mean_length, std::move(candidates), corpus)
      .Collect(limit.value_or(UINT64_MAX));
}

}  // namespace quadraft::text
