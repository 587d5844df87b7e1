#include "core/vector/vector_search.h"

#include "core/vector/code.h"
#include "core/vector/vector_testing.h"
#include "gtest/gtest.h"

namespace quadraft::vectors {
namespace {

using search::MemoryCorpus;
using search::Metric;

// A third of the literals are deleted or hidden, and a third have two quads.
void FillWithOddities(MemoryCorpus* corpus, ClusteredVectors* vectors, size_t dimensions) {
  for (uint32_t i = 0; i < 200; ++i) corpus->Add(VectorTerm(vectors->NextText()), i % 3);
  const std::string twin = vectors->NextText();
  for (uint32_t i = 0; i < 6; ++i) {
    corpus->Add(VectorTerm(twin + std::string(i, ' ')), i % 3);
    for (const float scale : {0.0F, 1e-43F, 1e38F})
      corpus->Add(VectorTerm(vectors->NextText(scale) + std::string(i, ' ')), i % 3);
    corpus->Add(VectorTerm(TextOfVector(std::vector(dimensions + 1, 1.0F + i))), i % 3);
    corpus->Add(VectorTerm(StrCat("[", i, ",")), i % 3);
    corpus->Add(rdf::Term::Literal(vectors->NextText()), i % 3);
  }
}

void ExpectExactAnswers(MemoryCorpus& corpus, const search::Indexer* indexer,
                        const std::string& wanted) {
  for (const Metric metric : kAllMetrics) {
    for (const std::optional<uint64_t> limit :
         std::initializer_list<std::optional<uint64_t>>{1, 10, 150, UINT64_MAX, std::nullopt}) {
      for (const bool reports_errors : {false, true}) {
        const VectorRequest request{wanted, metric, 0, reports_errors};
        ASSERT_EQ(Searched(corpus, indexer, request, limit), BruteForce(corpus, request, limit))
            << wanted << " " << NameOf(metric) << " " << limit.value_or(0) << " " << reports_errors;
      }
    }
  }
}

TEST(VectorSearchTest, ExactSearchEqualsBruteForce) {
  uint64_t seed = 0;
  for (const size_t dimensions : {1, 2, 19}) {
    for (const Metric metric : kAllMetrics) {
      ++seed;
      ClusteredVectors vectors(seed, dimensions, 5, seed % 2 == 0 ? 0.5F : 0.004F);
      MemoryCorpus corpus;
      FillWithOddities(&corpus, &vectors, dimensions);
      const auto indexer = IndexerFor(dimensions, metric);
      ExpectExactAnswers(corpus, nullptr, vectors.NextText());
      ExpectExactAnswers(corpus, indexer.get(), vectors.NextText());
      corpus.Index(*indexer, 1 + seed % 2);
      for (const float scale : {1.0F, 0.0F, 1e38F, 1e-43F})
        ExpectExactAnswers(corpus, indexer.get(), vectors.NextText(scale));
      ExpectExactAnswers(corpus, indexer.get(), TextOfVector(std::vector(dimensions + 1, 2.0F)));
    }
  }
}

TEST(VectorSearchTest, FindsTheFewVisibleAmongManyHidden) {
  ClusteredVectors vectors(1, 8, 20, 0.5);
  MemoryCorpus corpus;
  for (int i = 0; i < 12000; ++i) corpus.Add(VectorTerm(vectors.NextText()), i % 1000 == 0 ? 1 : 0);
  const auto indexer = IndexerFor(8, Metric::kCosine);
  corpus.Index(*indexer, 2);
  ExpectExactAnswers(corpus, indexer.get(), vectors.NextText());
  for (const uint64_t limit : {10, 20}) {
    const VectorRequest request{.vector = vectors.NextText(), .probes = 1};
    EXPECT_EQ(Searched(corpus, indexer.get(), request, limit).size(), std::min<size_t>(limit, 12));
  }
}

TEST(VectorSearchTest, ExactSearchReadsFewTexts) {
  ClusteredVectors vectors(2, 64, 30, 0.7F);
  MemoryCorpus corpus;
  for (int i = 0; i < 5000; ++i) corpus.Add(VectorTerm(vectors.NextText()));
  const auto indexer = IndexerFor(64, Metric::kCosine);
  corpus.Index(*indexer, 2);
  for (const Metric metric : kAllMetrics) {
    const uint64_t before = corpus.literals_read();
    const VectorRequest request{vectors.NextText(), metric, 0, true};
    EXPECT_EQ(Searched(corpus, indexer.get(), request, 10), BruteForce(corpus, request, 10));
    EXPECT_LE(corpus.literals_read() - before, 30U);
  }
}

TEST(VectorSearchTest, ProbesFindMostOfTheBestWithTheirTrueScores) {
  for (const Metric metric : kAllMetrics) {
    ClusteredVectors vectors(3, 32, 40, 0.7F);
    MemoryCorpus corpus;
    for (int i = 0; i < 2000; ++i) corpus.Add(VectorTerm(vectors.NextText()), i % 4 == 0 ? 0 : 1);
    const auto indexer = IndexerFor(32, metric);
    corpus.Index(*indexer, 2);
    size_t found = 0;
    for (int i = 0; i < 10; ++i) {
      const VectorRequest request{vectors.NextText(), metric, 3};
      const Answer all = BruteForce(corpus, request, {}), best = BruteForce(corpus, request, 10);
      const Answer probed = Searched(corpus, indexer.get(), request, 10);
      EXPECT_EQ(probed.size(), 10U);
      EXPECT_TRUE(std::ranges::includes(all, probed));
      for (const auto& [literal, bits] : probed) found += best.count(literal);
      // Without a limit, it returns all of the probed lists and nothing else.
      EXPECT_LT(Searched(corpus, indexer.get(), request, {}).size(), all.size() / 3);
    }
    EXPECT_GE(found, 95U) << NameOf(metric);
  }
}

TEST(VectorSearchTest, ProbesAreExactWhereTheListsCannotHelp) {
  ClusteredVectors vectors(4, 16, 1, 9);
  MemoryCorpus corpus;
  FillWithOddities(&corpus, &vectors, 16);
  const auto indexer = IndexerFor(16, Metric::kCosine);
  const auto is_exact = [&](const VectorRequest& request) {
    return Searched(corpus, indexer.get(), request, 20) == BruteForce(corpus, request, 20);
  };
  const std::string wanted = vectors.NextText();
  EXPECT_TRUE(is_exact({wanted, Metric::kCosine, 1})) << "a companion that was not regrouped";
  corpus.Index(*indexer);
  EXPECT_FALSE(is_exact({wanted, Metric::kCosine, 1}));
  EXPECT_TRUE(is_exact({wanted, Metric::kCosine, UINT32_MAX}));
  EXPECT_TRUE(is_exact({wanted, Metric::kEuclidean, 1}));
  EXPECT_TRUE(is_exact({wanted, Metric::kCosine, 1, true}));
}

TEST(VectorSearchTest, RefusesAMalformedVector) {
  const Status status = NewVectorSearch(nullptr, {.vector = "[1, x]"}).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_NE(Message(status).find("character 5"), std::string::npos);
}

TEST(VectorSearchTest, OnlyDistancesPreferLowScores) {
  for (const Metric metric : kAllMetrics) {
    EXPECT_EQ(NewVectorSearch(nullptr, {"[1]", metric}).value()->prefers_low_scores(),
              metric == Metric::kEuclidean);
  }
}

// Each literal gets a posting under `keys` keys, as after a merge of companions.
std::unique_ptr<search::PostingTable> PostingsOf(const search::Indexer& indexer, uint64_t keys) {
  ClusteredVectors vectors(5, indexer.definition().dimensions, 10, 0.5);
  search::PostingTable::Builder builder(indexer.payload_bytes());
  for (uint64_t id = 1000; id < 1400; ++id) {
    const rdf::Term term = VectorTerm(vectors.NextText());
    indexer.AddPostings(rdf::TermView::Of(term), [&](std::string_view, std::string_view payload) {
      for (uint64_t i = 0; i < keys; ++i) builder.Add(KeyOfList(id % 7 + i), TermId(id), payload);
    });
  }
  return std::move(builder).Finish();
}

std::string BytesOf(const search::PostingTable& table) {
  std::string bytes;
  for (size_t number = 0; number < table.key_count(); ++number) {
    const search::PostingList list = table.ListAt(number);
    for (size_t i = 0; i < list.ids.size(); ++i)
      StrAppend(&bytes, list.key, list.ids[i], std::string(list.payload(i), list.payload_bytes));
  }
  return bytes;
}

TEST(RegroupTest, ResultDoesNotDependOnFormerKeys) {
  const auto indexer = IndexerFor(12, Metric::kEuclidean);
  const auto go_on = [] { return OkStatus(); };
  const auto grouped = indexer->Regroup(*PostingsOf(*indexer, 1), go_on).value();
  ASSERT_EQ(grouped->ListAt(0).key, kCentroidsKey);
  const size_t centroids = grouped->ListAt(0).ids.size();
  EXPECT_GE(centroids, 15U);
  EXPECT_EQ(grouped->key_count(), centroids + 1);
  EXPECT_EQ(grouped->postings(), centroids + 400);
  EXPECT_TRUE(BytesOf(**indexer->Regroup(*PostingsOf(*indexer, 2), go_on)) == BytesOf(*grouped));
  EXPECT_TRUE(BytesOf(**indexer->Regroup(*grouped, go_on)) == BytesOf(*grouped));
}

TEST(RegroupTest, StopsAtEachInterruption) {
  const auto indexer = IndexerFor(4, Metric::kCosine);
  const auto postings = PostingsOf(*indexer, 1);
  for (int allowed = 0;; ++allowed) {
    int calls = 0;
    const auto interrupted = [&] { return calls++ < allowed ? OkStatus() : Cancelled("stop"); };
    const Status status = indexer->Regroup(*postings, interrupted).status();
    if (status.ok()) {
      EXPECT_GT(allowed, 100);
      break;
    }
    ASSERT_TRUE(absl::IsCancelled(status));
    ASSERT_EQ(calls, allowed + 1);
  }
}

// Passes calls on to a corpus, except that one of them fails.
class FailingCorpus final : public search::Corpus {
 public:
  FailingCorpus(MemoryCorpus* real, int allowed) : real_(real), allowed_(allowed) {}
  bool failed() const { return allowed_ < 0; }

  StatusOr<search::Companions> CompanionsOf(const search::Indexer& indexer,
                                            search::PostingTest needed) override {
    QR_RETURN_IF_ERROR(Step());
    return real_->CompanionsOf(indexer, needed);
  }
  StatusOr<uint64_t> CountAll() override { return real_->CountAll(); }
  Status CountQuads(std::span<const TermId> literals, std::vector<uint32_t>* counts) override {
    QR_RETURN_IF_ERROR(Step());
    return real_->CountQuads(literals, counts);
  }
  StatusOr<std::vector<TermId>> AllLiterals() override {
    QR_RETURN_IF_ERROR(Step());
    return real_->AllLiterals();
  }
  Status ReadLiterals(std::span<const TermId> literals, LiteralVisitor visit) override {
    QR_RETURN_IF_ERROR(Step());
    return real_->ReadLiterals(literals, visit);
  }
  Status CountWork(size_t) override { return Step(); }
  Status Hold(size_t) override { return Step(); }

 private:
  Status Step() { return allowed_-- == 0 ? Cancelled("stop") : OkStatus(); }

  MemoryCorpus* const real_;
  int allowed_;
};

TEST(VectorSearchTest, ReturnsEachErrorOfTheCorpus) {
  ClusteredVectors vectors(6, 4, 5, 0.5);
  MemoryCorpus corpus;
  FillWithOddities(&corpus, &vectors, 4);
  const auto indexer = IndexerFor(4, Metric::kCosine);
  corpus.Index(*indexer);
  for (const VectorRequest& request : {VectorRequest{.vector = "[1,2,3,4]", .probes = 1},
                                       VectorRequest{.vector = "[1,2,3,4]", .reports_errors = true},
                                       VectorRequest{.vector = "[0,0,0,0]", .reports_errors = true},
                                       VectorRequest{.vector = "[1,2,3,4,5]"}}) {
    for (int allowed = 0;; ++allowed) {
      FailingCorpus failing(&corpus, allowed);
      const auto hits = NewVectorSearch(indexer.get(), request).value()->Find(failing, {}, 5);
      ASSERT_EQ(hits.ok(), !failing.failed()) << request.vector << " " << allowed;
      if (hits.ok()) break;
    }
  }
}

}  // namespace
}  // namespace quadraft::vectors
