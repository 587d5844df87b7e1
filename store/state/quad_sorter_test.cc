#include "store/state/quad_sorter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "store/state/graph_state_testing.h"

namespace quadraft::store {
namespace {

constexpr uint32_t kPlaces = 50;
constexpr uint64_t kSubjects = 40'000, kTermBlocks = 2 * kSubjects / 64;

// Each subject has its own title and links to any other. The cache holds a few blocks of terms.
struct QuadSorterTest : testing::Test {
  void SetUp() override {
    kv = *KvStore::Open(env, "state", Tiny());
    terms = *DictionaryWriter::Of(*kv, {});
    const TermId has_title = *terms->IdOf(Term::Iri("http://example/title"));
    const TermId cites = *terms->IdOf(Term::Iri("http://example/cites"));
    std::vector<TermId> subjects;
    subjects.reserve(kSubjects);
    for (uint64_t i = 0; i < kSubjects; ++i)
      subjects.push_back(*terms->IdOf(Term::Iri(StrCat("http://example/work/", i))));
    Random random(3, "links");
    for (uint64_t i = 0; i < kSubjects; ++i) {
      const std::string padding(i % 1000 == 0 ? 2000 : 0, 'x');
      const TermId title = *terms->IdOf(Term::Literal(StrCat("the title of ", i, padding)));
      quads.push_back({subjects[i], has_title, title, kDefaultGraphId});
      quads.push_back({subjects[i], cites, subjects[random.Below(kSubjects)], kDefaultGraphId});
    }
    ASSERT_TRUE(terms->Flush().ok());
  }

  static uint32_t PlaceOfQuad(const IdQuad& quad) { return quad[0].value() * 7919 % kPlaces; }

  static Status Settle(QuadSorter* sorter) {
    while (sorter->busy()) QR_RETURN_IF_ERROR(sorter->Work().status());
    return OkStatus();
  }

  // Returns a write set for each place. `fills_disk_at` is the ordinal at which the space ends.
  StatusOr<std::vector<std::string>> Sort(SnapshotSortOptions options,
                                          size_t fills_disk_at = SIZE_MAX) {
    const Dictionary& dictionary = *terms->dictionary();
    const uint64_t misses_before = dictionary.cache_counts().misses;
    options.disk = &env.disk();
    ChunkBuilder chunk(TermsOf(dictionary));
    std::vector<std::string> writes;
    for (uint64_t from = 0, to = QuadSorter::KeyOf(kPlaces, 0); from < to; ++passes) {
      QuadSorter sorter(dictionary, options, from, to);
      for (size_t i = 0; i < quads.size(); ++i) {
        if (i == fills_disk_at) env.memory_disk().set_space({.total_bytes = 1u << 30});
        const uint64_t key = QuadSorter::KeyOf(PlaceOfQuad(quads[i]), i);
        if (sorter.Takes(key)) sorter.Add(key, quads[i], /*there=*/true, {});
        QR_RETURN_IF_ERROR(Settle(&sorter));
      }
      sorter.Finish();
      QR_RETURN_IF_ERROR(Settle(&sorter));
      while (const auto place = sorter.NextPlace()) {
        if (*place > writes.size()) writes.push_back(chunk.Take().writes);
        QR_RETURN_IF_ERROR(sorter.MoveNextTo(&chunk));
      }
      from = sorter.end();
    }
    writes.push_back(chunk.Take().writes);
    block_reads = dictionary.cache_counts().misses - misses_before;
    return writes;
  }

  void ExpectSorted(const StatusOr<std::vector<std::string>>& writes) {
    ASSERT_TRUE(writes.ok()) << ToString(writes.status());
    std::vector<ChunkBuilder> chunks(kPlaces, ChunkBuilder(TermsOf(*terms->dictionary())));
    for (const IdQuad& quad : quads) ASSERT_TRUE(chunks[PlaceOfQuad(quad)].Add({.ids = quad}).ok());
    ASSERT_EQ(writes->size(), kPlaces);
    for (size_t place = 0; place < kPlaces; ++place)
      EXPECT_TRUE((*writes)[place] == chunks[place].Take().writes) << "place " << place;
  }

  MemoryEnv env;
  std::unique_ptr<KvStore> kv;
  std::shared_ptr<DictionaryWriter> terms;
  std::vector<IdQuad> quads;
  uint64_t block_reads = 0, passes = 0;
};

TEST_F(QuadSorterTest, FarObjectsAreReadAtRandomIfTheCacheShouldHoldThem) {
  ExpectSorted(Sort({.memory_bytes = 256u << 10}));
  EXPECT_GT(block_reads, kSubjects / 2);
}

TEST_F(QuadSorterTest, SortedFarObjectsTakeAFewReadsOfEachBlock) {
  ExpectSorted(Sort({.memory_bytes = 256u << 10, .sorts_far_terms = true}));
  EXPECT_EQ(passes, 1u);
  EXPECT_LT(block_reads, 3 * kTermBlocks);
}

TEST_F(QuadSorterTest, DiskThatFillsDuringTheScanCostsOnlyFurtherPasses) {
  ExpectSorted(Sort({.memory_bytes = 512u << 10, .sorts_far_terms = true}, quads.size() / 2));
  EXPECT_GT(passes, 1u);
}

}  // namespace
}  // namespace quadraft::store
