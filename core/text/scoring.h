// BM25, divided by the sum of the weights (docs/text-search.md).
//
// Scores are equal bit for bit on all nodes. They use only the basic operations of IEEE 754, and
// every path adds the terms in the order of the query's clauses.
#ifndef QUADRAFT_CORE_TEXT_SCORING_H_
#define QUADRAFT_CORE_TEXT_SCORING_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/text/postings.h"
#include "core/text/query.h"

namespace quadraft::text {

// Returns the share of a word's weight that a literal earns, which lies between 0 and 1.
inline double Saturation(WordCounts counts, double mean_length) {
  const auto frequency = static_cast<double>(counts.frequency);
  const auto length = static_cast<double>(counts.length);
  return frequency / (frequency + 1.2 * (0.25 + 0.75 * length / mean_length));
}

// Returns the natural logarithm of a positive number. The C library's may differ between nodes.
double NaturalLog(double number);

// Returns the matchers whose quads must be counted. The statistics of a search are the number of
// all quads and then one count for each of these, or nothing if there are none.
std::vector<size_t> CountedMatchers(const Query& query);

class Weights {
 public:
  // `sums` holds the statistics that `counted` implies.
  Weights(const Query& query, std::span<const size_t> counted, std::span<const uint64_t> sums);

  double Of(const Clause& term) const { return term.boost * rarities_[*term.matcher]; }
  // Turns a sum of weighted saturations into a score.
  float ScoreOf(double sum) const { return total_ > 0 ? static_cast<float>(sum / total_) : 0; }

 private:
  std::vector<double> rarities_;
  double total_ = 0;
};

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_SCORING_H_
