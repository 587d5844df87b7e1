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

// Puts so many values of the owner, and returns how many of them the cache has afterwards.
size_t FillAndCount(SharedCache& cache, uint64_t owner, uint64_t put, uint64_t counted) {
  for (uint64_t i = 0; i < put; ++i) cache.Put(owner, i, std::make_shared<int>(), kTestValueBytes);
  size_t found = 0;
  for (uint64_t i = 0; i < counted; ++i) found += cache.Find<int>(owner, i) != nullptr ? 1 : 0;
  return found;
}

TEST(SharedCacheTest, APartThatIsSetAsideBoundsAndProtectsItsGroup) {
  SharedCache cache(kTestCacheBytes);
  const uint64_t own = cache.NewOwner(GroupId{3}), other = cache.NewOwner(GroupId{4});
  cache.SetAside({{GroupId{3}, kTestCacheBytes / 4}});
  const size_t kept = FillAndCount(cache, own, 5000, 5000);
  EXPECT_NEAR(kept, 210, 15);
  EXPECT_NEAR(FillAndCount(cache, other, 5000, 5000), 650, 15);
  EXPECT_EQ(FillAndCount(cache, own, 0, 5000), kept);
  EXPECT_LE(cache.leveldb_cache().TotalCharge(), kTestCacheBytes);
}

TEST(SharedCacheTest, PartsChangeAtOnceAndLeaveAQuarterToTheRest) {
  SharedCache cache(kTestCacheBytes);
  const uint64_t own = cache.NewOwner(GroupId{3}), other = cache.NewOwner();
  FillAndCount(cache, other, 5000, 0);
  cache.SetAside({{GroupId{3}, 100 * kTestCacheBytes}});
  EXPECT_NEAR(FillAndCount(cache, other, 0, 5000), 210, 15);
  EXPECT_NEAR(FillAndCount(cache, own, 5000, 5000), 650, 15);
  // Each of many groups in turn gets the part that the last one has given up.
  for (uint64_t group = 10; group < 100; ++group) cache.SetAside({{GroupId{group}, 1}});
  EXPECT_LE(cache.leveldb_cache().TotalCharge(), kTestCacheBytes / 4);
  EXPECT_LE(FillAndCount(cache, cache.NewOwner(GroupId{99}), 5000, 5000), 16u);
  cache.SetAside({});
  EXPECT_NEAR(FillAndCount(cache, own, 5000, 5000), 870, 15);
}

}  // namespace
}  // namespace quadraft::store
