// Finds the best literals among candidates of which only a range of merits is known.
//
//   if (best >= ranking.cutoff()) ranking.Offer(id, best, worst);   // For each posting.
//   QR_RETURN_IF_ERROR(ranking.Check());
//   QR_ASSIGN_OR_RETURN(std::vector<search::Hit> hits, ranking.Finish());
//
// Only literals with quads raise the cutoff, so deleted and hidden ones never use up the limit. It
// looks at the most promising candidates first, so that it counts and reads few of the others.
#ifndef QUADRAFT_CORE_VECTOR_RANKING_H_
#define QUADRAFT_CORE_VECTOR_RANKING_H_

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/search/search.h"

namespace quadraft::vectors {

// The k-th highest of some merits, each of which counts once for each of its quads.
class KthMerit {
 public:
  explicit KthMerit(uint64_t k) : k_(k) {}
  void Add(double merit, uint32_t quads);
  bool is_known() const { return quads_ >= k_; }
  // Returns minus infinity until k quads have been added.
  double value() const {
    return is_known() ? heap_.front().merit : -std::numeric_limits<double>::infinity();
  }

 private:
  struct Entry {
    double merit;
    uint32_t quads;
  };
  const uint64_t k_;
  // The lowest merit is at the front. Without it, fewer than k quads would remain.
  std::vector<Entry> heap_;
  uint64_t quads_ = 0;
};

class Ranking {
 public:
  // The corpus and the wanted vector must outlive the ranking. `limit` is above zero.
  Ranking(search::Corpus* corpus, search::Metric metric, std::span<const float> wanted,
          uint64_t limit)
      : corpus_(corpus), metric_(metric), wanted_(wanted), limit_(limit), worst_(limit) {}

  // A literal whose merit is certainly below this is not among the best.
  double cutoff() const { return worst_.value(); }
  // Returns true if the checked candidates have at least `limit` quads.
  bool is_full() const { return worst_.is_known(); }
  size_t unchecked() const { return unchecked_.size(); }
  // Returns how many checked candidates had no quad.
  size_t misses() const { return misses_; }
  size_t bytes() const;

  // The literal must have a score. It may be offered more than once, and need not have a quad.
  void Offer(TermId literal, double best, double worst) {
    unchecked_.push_back({literal, best, worst});
  }
  // Asks the corpus which of the offered literals have quads, and raises the cutoff.
  Status Check();
  // Scores the checked candidates from their texts. Returns the best, with all that tie with them.
  StatusOr<std::vector<search::Hit>> Finish();

 private:
  struct Candidate {
    TermId literal;
    double best, worst;
    uint32_t quads = 0;
  };
  using BatchVisitor = absl::FunctionRef<Status(std::span<Candidate>, std::span<const TermId>)>;

  Status DrainBestFirst(std::vector<Candidate>* candidates, const KthMerit& kth,
                        BatchVisitor visit) const;

  search::Corpus* const corpus_;
  const search::Metric metric_;
  const std::span<const float> wanted_;
  const uint64_t limit_;
  KthMerit worst_;
  std::vector<Candidate> unchecked_, checked_;
  // These literals have counted toward the cutoff.
  absl::flat_hash_set<TermId> counted_;
  size_t misses_ = 0;
};

// Visits the score of each of `literals`, which must have quads. It is NaN if there is none.
Status ScoreLiterals(search::Corpus& corpus, search::Metric metric, std::span<const float> wanted,
                     std::span<const TermId> literals,
                     absl::FunctionRef<void(size_t index, double score)> visit);

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_RANKING_H_
