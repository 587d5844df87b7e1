// Generated vectors, and the answer by brute force that every search is compared with.
#ifndef QUADRAFT_CORE_VECTOR_VECTOR_TESTING_H_
#define QUADRAFT_CORE_VECTOR_VECTOR_TESTING_H_

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "core/env/random.h"
#include "core/search/testing/memory_corpus.h"
#include "core/vector/vector_search.h"

namespace quadraft::vectors {

inline constexpr std::array kAllMetrics = {search::Metric::kCosine, search::Metric::kDot,
                                           search::Metric::kEuclidean};

inline std::string TextOfVector(std::span<const float> components) {
  std::string text;
  for (const float component : components) {
    std::array<char, 32> digits{};
    text.push_back(text.empty() ? '[' : ',');
    text.append(digits.data(), std::to_chars(digits.begin(), digits.end(), component).ptr);
  }
  return text + "]";
}

inline rdf::Term VectorTerm(std::string_view text) {
  return rdf::Term::Literal(text, kVectorDatatype);
}

inline std::unique_ptr<search::Indexer> IndexerFor(size_t dimensions, search::Metric metric) {
  return NewVectorIndexer({.name = "embeddings",
                           .kind = search::IndexKind::kVector,
                           .dimensions = static_cast<uint32_t>(dimensions),
                           .metric = metric});
}

// Draws vectors around some centres, whose components lie between -1 and 1.
class ClusteredVectors {
 public:
  ClusteredVectors(uint64_t seed, size_t dimensions, size_t clusters, float spread)
      : random_(seed), centres_(clusters, std::vector<float>(dimensions)), spread_(spread) {
    for (std::vector<float>& centre : centres_)
      std::ranges::generate(centre, [&] { return Draw(); });
  }

  std::vector<float> Next(float scale = 1) {
    std::vector<float> vector = centres_[random_.Below(centres_.size())];
    for (float& component : vector) component = scale * (component + spread_ * Draw());
    return vector;
  }
  std::string NextText(float scale = 1) { return TextOfVector(Next(scale)); }

 private:
  float Draw() { return static_cast<float>(random_.Between(-(1 << 20), 1 << 20)) / (1 << 20); }

  Random random_;
  std::vector<std::vector<float>> centres_;
  const float spread_;
};

// The bits of each literal's score. A literal without a score has kNoScoreBits.
using Answer = std::map<TermId, uint64_t>;
inline constexpr uint64_t kNoScoreBits = std::numeric_limits<uint64_t>::max();

// Does what the engine does with hits. It drops those without quads, and keeps the best `limit`
// quads with their ties.
inline Answer AnswerOf(const search::MemoryCorpus& corpus, std::span<const search::Hit> hits,
                       search::Metric metric, std::optional<uint64_t> limit) {
  const double sign = metric == search::Metric::kEuclidean ? 1 : -1;
  std::vector<double> ranks;
  for (const search::Hit& hit : hits) {
    if (!std::isnan(hit.score))
      ranks.insert(ranks.end(), corpus.QuadsOf(hit.literal), sign * hit.score);
  }
  std::ranges::sort(ranks);
  Answer answer;
  for (const search::Hit& hit : hits) {
    if (corpus.QuadsOf(hit.literal) == 0) continue;
    if (limit && *limit <= ranks.size() && sign * hit.score > ranks[*limit - 1]) continue;
    const uint64_t bits = std::isnan(hit.score) ? kNoScoreBits : std::bit_cast<uint64_t>(hit.score);
    QR_CHECK(answer.emplace(hit.literal, bits).second) << "a literal was found twice";
  }
  return answer;
}

inline Answer BruteForce(search::MemoryCorpus& corpus, const VectorRequest& request,
                         std::optional<uint64_t> limit) {
  std::vector<float> wanted, components;
  QR_CHECK(ParseVector(request.vector, &wanted).ok());
  std::vector<search::Hit> hits;
  const std::vector<TermId> literals = corpus.AllLiterals().value();
  for (const TermId id : literals) {
    const double score = ReadVector(rdf::TermView::Of(corpus.TermOf(id)), &components)
                             ? Score(request.metric, components, wanted)
                             : std::numeric_limits<double>::quiet_NaN();
    if (request.reports_errors || !std::isnan(score)) hits.push_back({id, score});
  }
  return AnswerOf(corpus, hits, request.metric, limit);
}

inline Answer Searched(search::MemoryCorpus& corpus, const search::Indexer* indexer,
                       const VectorRequest& request, std::optional<uint64_t> limit) {
  const std::vector<search::Hit> hits =
      NewVectorSearch(indexer, request).value()->Find(corpus, {}, limit).value();
  return AnswerOf(corpus, hits, request.metric, limit);
}

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_VECTOR_TESTING_H_
