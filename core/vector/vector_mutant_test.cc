// Each check passes on the real code, and fails with its planted bug.
#include "core/base/mutant.h"
#include "core/vector/vector_testing.h"
#include "gtest/gtest.h"

namespace quadraft::vectors {
namespace {

// Returns how many of twenty searches differ from brute force. The vectors lie so close together
// that rounding changes their order.
int WrongExactAnswers(search::Metric metric) {
  ClusteredVectors vectors(1, 16, 2, 0.02F);
  // Under the dot product, the exact norms would decide among vectors in the wanted direction.
  ClusteredVectors elsewhere(2, 16, 20, 1);
  search::MemoryCorpus corpus;
  for (uint32_t i = 0; i < 600; ++i) corpus.Add(VectorTerm(vectors.NextText()), i % 3);
  const auto indexer = IndexerFor(16, metric);
  corpus.Index(*indexer, 2);
  int wrong = 0;
  for (int i = 0; i < 20; ++i) {
    const VectorRequest request{(i % 2 == 0 ? vectors : elsewhere).NextText(), metric};
    if (Searched(corpus, indexer.get(), request, 10) != BruteForce(corpus, request, 10)) ++wrong;
  }
  return wrong;
}

// Returns how many of twenty searches have fewer rows than brute force. Nine of ten vectors are
// deleted or hidden.
int ShortProbedAnswers(search::Metric metric) {
  ClusteredVectors vectors(2, 16, 30, 0.5);
  search::MemoryCorpus corpus;
  for (int i = 0; i < 900; ++i) corpus.Add(VectorTerm(vectors.NextText()), i % 10 == 0 ? 1 : 0);
  const auto indexer = IndexerFor(16, metric);
  corpus.Index(*indexer);
  int wrong = 0;
  for (int i = 0; i < 20; ++i) {
    const VectorRequest request{vectors.NextText(), metric, 1};
    const Answer probed = Searched(corpus, indexer.get(), request, 10);
    if (probed.size() < BruteForce(corpus, request, 10).size()) ++wrong;
  }
  return wrong;
}

void ExpectKilled(const std::string& bug, int (*wrong_answers)(search::Metric)) {
  for (const search::Metric metric : kAllMetrics) {
    EXPECT_EQ(wrong_answers(metric), 0) << NameOf(metric);
    SetActiveMutants({bug});
    EXPECT_GT(wrong_answers(metric), 0) << NameOf(metric);
    SetActiveMutants({});
  }
}

TEST(VectorMutantTest, ExactSearchAllowsForTheRoundingError) {
  ExpectKilled("error-bound-ignored", WrongExactAnswers);
}

TEST(VectorMutantTest, ProbingGoesOnUntilTheLimitIsFilled) {
  ExpectKilled("probes-return-too-few", ShortProbedAnswers);
}

}  // namespace
}  // namespace quadraft::vectors
