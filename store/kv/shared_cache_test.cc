#include "store/kv/shared_cache.h"

#include <memory>

#include "gtest/gtest.h"
#include "leveldb/cache.h"

namespace quadraft::store {
namespace {

constexpr size_t kTestCacheBytes = 1u << 20, kTestValueBytes = 1000;

TEST(SharedCacheTest, KeepsWhatIsUsedAndStaysWithinItsSize) {
  SharedCache cache(kTestCacheBytes);
  constexpr uint64_t kHot = 100, kAll = 10'000;
  for (uint64_t i = 0; i < kAll; ++i) {
    cache.Put(1, i, std::make_shared<uint64_t>(i), kTestValueBytes);
    const auto hot = cache.Find<uint64_t>(1, i % kHot);
    ASSERT_NE(hot, nullptr) << i;
    ASSERT_EQ(*hot, i % kHot);
    ASSERT_LE(cache.leveldb_cache().TotalCharge(), kTestCacheBytes);
  }
  EXPECT_GT(cache.leveldb_cache().TotalCharge(), kTestCacheBytes * 9 / 10);
  EXPECT_EQ(cache.Find<uint64_t>(1, kAll / 2), nullptr);
  EXPECT_NE(cache.Find<uint64_t>(1, kAll - kHot), nullptr);
  EXPECT_EQ(cache.Find<uint64_t>(2, 0), nullptr);
}

TEST(SharedCacheTest, FreesAValueThatIsReplacedOrErased) {
  SharedCache cache(kTestCacheBytes);
  const auto first = std::make_shared<int>(1), second = std::make_shared<int>(2);
  for (const size_t bytes : {kTestValueBytes, kTestCacheBytes}) {
    cache.Put(1, 1, first, bytes);
    cache.Put(1, 1, second, bytes);
    EXPECT_EQ(first.use_count(), 1);
    EXPECT_EQ(cache.Find<int>(1, 1), second);
    cache.Erase(1, 1);
    EXPECT_EQ(second.use_count(), 1);
    EXPECT_EQ(cache.Find<int>(1, 1), nullptr);
    EXPECT_LT(cache.leveldb_cache().TotalCharge(), kTestValueBytes);
  }
}

TEST(SharedCacheTest, AHandleOfLevelDbOutlivesItsEntry) {
  for (const size_t bytes : {size_t{0}, kTestCacheBytes}) {
    SharedCache shared(bytes);
    leveldb::Cache& cache = shared.leveldb_cache();
    int deletions = 0;
    auto* const held = cache.Insert("key", &deletions, 1, [](const leveldb::Slice&, void* count) {
      ++*static_cast<int*>(count);
    });
    auto* const found = cache.Lookup("key");
    EXPECT_EQ(found != nullptr, bytes > 0);
    if (found != nullptr) cache.Release(found);
    cache.Prune();
    EXPECT_EQ(cache.Value(held), &deletions);
    EXPECT_EQ(deletions, 0);
    cache.Release(held);
    EXPECT_EQ(deletions, 1);
  }
}

}  // namespace
}  // namespace quadraft::store
