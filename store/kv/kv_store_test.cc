#include "store/kv/kv_store.h"

#include <gtest/gtest.h>

#include <map>

#include "core/base/bytes.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

KvOptions Tiny() {
  return {.block_cache_bytes = 64u << 10, .write_buffer_bytes = 64u << 10, .table_bytes = 1u << 20};
}

std::unique_ptr<KvStore> OpenKv(MemoryEnv& env) {
  auto kv = KvStore::Open(env, "state", Tiny());
  EXPECT_TRUE(kv.ok()) << ToString(kv.status());
  return kv.ok() ? std::move(*kv) : nullptr;
}

Status PutOne(KvStore& kv, std::string_view key, std::string_view value, bool sync = false) {
  KvBatch batch;
  batch.Put(key, value);
  return kv.Write(&batch, sync);
}

std::map<std::string, std::string> Contents(const KvStore& kv) {
  std::map<std::string, std::string> out;
  const auto it = kv.NewIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) out.emplace(it->key(), it->value());
  EXPECT_TRUE(it->status().ok()) << ToString(it->status());
  return out;
}

TEST(KvStoreTest, PrefetchReadsNothingAndHarmsNothing) {
  MemoryEnv env;
  const auto kv = OpenKv(env);
  ASSERT_TRUE(PutOne(*kv, "key", "value").ok());
  ASSERT_TRUE(kv->BeginFlush().value_or(false));
  env.RunUntilIdle();
  const std::string keys[] = {"key", "missing"};
  env.memory_disk().ClearFault();
  kv->Snapshot()->Prefetch(keys);
  EXPECT_EQ(env.memory_disk().calls(), 0u);
  std::string value;
  EXPECT_TRUE(kv->Get("key", &value).value_or(false));
  EXPECT_GT(env.memory_disk().calls(), 0u);
  EXPECT_EQ(value, "value");
  EXPECT_TRUE(PutOne(*kv, "other", "value", /*sync=*/true).ok());
  EXPECT_FALSE(KvSnapshot::ShouldPrefetch()) << "no read has taken any time";
}

TEST(KvStoreTest, FailedReadDoesNotKeepOldLogsForEver) {
  MemoryEnv env;
  const auto kv = OpenKv(env);
  const auto write_and_flush = [&] {
    ASSERT_TRUE(PutOne(*kv, "key", "value").ok());
    ASSERT_TRUE(kv->BeginFlush().value_or(false));
    env.RunUntilIdle();
  };
  write_and_flush();
  std::string value;
  env.memory_disk().FailOnly(1);
  ASSERT_FALSE(kv->Get("key", &value).ok());
  write_and_flush();
  EXPECT_FALSE(kv->flushes());
}

TEST(KvStoreTest, PutGetDeleteIterateAndReopen) {
  MemoryEnv env;
  auto kv = OpenKv(env);
  KvBatch batch;
  batch.Put("a", "1");
  batch.Put("b", "2");
  ASSERT_TRUE(kv->Write(&batch, true).ok());
  batch.Clear();
  batch.Delete("a");
  batch.Put("c", std::string("\0x", 2));
  ASSERT_TRUE(kv->Write(&batch, false).ok());
  std::string value;
  EXPECT_FALSE(*kv->Get("a", &value));
  EXPECT_TRUE(*kv->Get("c", &value));
  EXPECT_EQ(value, std::string("\0x", 2));
  const auto before = Contents(*kv);
  EXPECT_EQ(before.size(), 2u);
  kv.reset();
  EXPECT_EQ(Contents(*OpenKv(env)), before);
}

TEST(KvStoreTest, SnapshotsAndIteratorsKeepTheirMomentAndTheStoreOpen) {
  MemoryEnv env;
  auto kv = OpenKv(env);
  ASSERT_TRUE(PutOne(*kv, "k", "old").ok());
  auto snapshot = kv->Snapshot();
  auto iterator = kv->NewIterator();
  ASSERT_TRUE(PutOne(*kv, "k", "new").ok());
  std::string value;
  ASSERT_TRUE(*snapshot->Get("k", &value));
  EXPECT_EQ(value, "old");
  kv.reset();
  iterator->SeekToFirst();
  ASSERT_TRUE(iterator->Valid());
  EXPECT_EQ(iterator->value(), "old");
}

TEST(KvStoreTest, AnEmptyStoreIsSmall) {
  MemoryEnv env;
  auto kv = OpenKv(env);
  EXPECT_LT(env.memory_disk().total_bytes(), 4096u);
}

// Many memtables and compactions on one thread: LevelDB must never wait for work that only we can
// do.
TEST(KvStoreTest, CompactionsRunOnTheLoopAndTheSameBytesComeOut) {
  std::map<std::string, std::string> first_contents;
  std::vector<uint64_t> sizes;
  for (int run = 0; run < 2; ++run) {
    MemoryEnv env;
    auto kv = OpenKv(env);
    Random random(7, "kv");
    std::map<std::string, std::string> model;
    for (int i = 0; i < 30000; ++i) {
      const std::string key = StrCat("key", random.Below(5000));
      const size_t length = random.Below(120);
      const std::string value(length, static_cast<char>('a' + random.Below(26)));
      model[key] = value;
      ASSERT_TRUE(PutOne(*kv, key, value).ok());
      if (random.OneIn(4)) env.RunOne();
    }
    env.RunUntilIdle();
    EXPECT_EQ(Contents(*kv), model);
    sizes.push_back(env.memory_disk().total_bytes());
    EXPECT_LT(sizes.back(), 4u << 20) << "compactions drop what was overwritten";
  }
  EXPECT_EQ(sizes[0], sizes[1]);
}

TEST(KvStoreTest, ABatchLargerThanTheWriteBufferGoesThrough) {
  MemoryEnv env;
  auto kv = OpenKv(env);
  for (int round = 0; round < 40; ++round) {
    KvBatch batch;
    for (int i = 0; i < 3000; ++i) batch.Put(StrCat(round, "/", i), std::string(100, 'v'));
    ASSERT_TRUE(kv->Write(&batch, false).ok());  // Without a turn of the loop in between.
  }
  EXPECT_EQ(Contents(*kv).size(), 40u * 3000u);
  EXPECT_GT(kv->ApproximateBytes("0", "9"), kv->ApproximateBytes("0", "1"));
}

TEST(KvStoreTest, AFlippedBitInATableIsDataLoss) {
  MemoryEnv env;
  auto kv = OpenKv(env);
  for (int i = 0; i < 3000; ++i)
    ASSERT_TRUE(PutOne(*kv, StrCat("k", i), std::string(100, 'v')).ok());
  env.RunUntilIdle();
  kv.reset();
  int flipped = 0;
  const auto names = env.disk().List("state");
  for (const std::string& name : *names) {
    if (!name.ends_with(".ldb")) continue;
    std::string* bytes = env.memory_disk().MutableBytes("state/" + name);
    (*bytes)[bytes->size() / 3] ^= 4;
    ++flipped;
  }
  ASSERT_GT(flipped, 0);
  auto again = KvStore::Open(env, "state", Tiny());
  Status status = again.status();
  for (int i = 0; status.ok() && i < 3000; ++i) {
    std::string value;
    status = (*again)->Get(StrCat("k", i), &value).status();
  }
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss) << ToString(status);
}

TEST(KvStoreTest, MissingFilesAreDataLoss) {
  MemoryEnv env;
  auto kv = OpenKv(env);
  for (int i = 0; i < 3000; ++i)
    ASSERT_TRUE(PutOne(*kv, StrCat("k", i), std::string(100, 'v')).ok());
  env.RunUntilIdle();
  kv.reset();
  const auto names = env.disk().List("state");
  for (const std::string& name : *names) {
    if (name.ends_with(".log")) continue;
    if (!name.ends_with(".ldb") && name != "CURRENT" && !name.starts_with("MANIFEST")) continue;
    const std::string path = "state/" + name;
    const std::string bytes = *env.memory_disk().MutableBytes(path);
    ASSERT_TRUE(env.disk().Remove(path).ok());
    EXPECT_EQ(KvStore::Open(env, "state", Tiny()).status().code(), absl::StatusCode::kDataLoss)
        << name;
    ASSERT_TRUE((*env.disk().Open(path, OpenMode::kCreate))->Append(bytes).ok());
  }
}

// --- Crashes
// --------------------------------------------------------------------------------------------------------------

// Batch number n puts "n" -> n and overwrites "last"; big enough that memtables turn over.
Status WriteNumbered(KvStore& kv, uint64_t n, bool sync) {
  KvBatch batch;
  std::string key;
  PutBigEndian64(&key, n);
  batch.Put(key, std::string(300 + n % 700, static_cast<char>('a' + n % 26)));
  batch.Put("last", StrCat(n));
  return kv.Write(&batch, sync);
}

// The store holds exactly the batches 1..n for some n; returns it.
uint64_t ExpectNumberedPrefix(const KvStore& kv) {
  auto contents = Contents(kv);
  uint64_t last = 0;
  if (contents.contains("last")) last = std::stoull(contents["last"]);
  contents.erase("last");
  EXPECT_EQ(contents.size(), last);
  uint64_t n = 0;
  for (const auto& [key, value] : contents) {
    ++n;
    EXPECT_EQ(LoadBigEndian64(key.data()), n);
    EXPECT_EQ(value, std::string(300 + n % 700, static_cast<char>('a' + n % 26)));
  }
  return last;
}

struct Progress {
  uint64_t written = 0, synced = 0;
  void Run(MemoryEnv& env, KvStore& kv, Random& random, int steps) {
    for (int i = 0; i < steps; ++i) {
      const bool sync = random.OneIn(20);
      const Status status = WriteNumbered(kv, ++written, sync);
      if (!status.ok()) return;
      if (sync) synced = written;
      if (random.OneIn(3)) env.RunOne();
    }
  }
};

TEST(KvStoreCrashTest, WhatIsLostIsASuffixOfWhatWasNotSynced) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    MemoryEnv env(seed);
    Random random(seed, "kv crash");
    Progress progress;
    for (int life = 0; life < 8; ++life) {
      auto kv = OpenKv(env);
      ASSERT_NE(kv, nullptr);
      const uint64_t found = ExpectNumberedPrefix(*kv);
      ASSERT_GE(found, progress.synced);
      ASSERT_LE(found, progress.written);
      progress.written = found;
      if (random.OneIn(2)) env.memory_disk().FailFrom(1 + random.Below(400));
      progress.Run(env, *kv, random, static_cast<int>(random.Below(250)));
      if (random.OneIn(2)) kv.reset();
      env.Crash(random);
    }
  }
}

TEST(KvStoreCrashTest, APowerCutAtEveryCall) {
  uint64_t calls = 0;
  {
    MemoryEnv env;
    Random random(5, "kv");
    env.memory_disk().ClearFault();
    auto kv = OpenKv(env);
    Progress().Run(env, *kv, random, 150);
    calls = env.memory_disk().calls();
  }
  ASSERT_GT(calls, 150u);
  for (uint64_t stop = 1; stop <= calls; ++stop) {
    SCOPED_TRACE(StrCat("stop ", stop));
    MemoryEnv env;
    Random random(5, "kv"), crash(stop, "crash");
    env.memory_disk().FailFrom(stop);
    Progress progress;
    if (auto kv = KvStore::Open(env, "state", Tiny()); kv.ok())
      progress.Run(env, **kv, random, 150);
    env.Crash(crash);
    auto kv = OpenKv(env);
    ASSERT_NE(kv, nullptr);
    const uint64_t found = ExpectNumberedPrefix(*kv);
    ASSERT_GE(found, progress.synced);
    ASSERT_LE(found, progress.written);
    ASSERT_TRUE(WriteNumbered(*kv, found + 1, true).ok());
  }
}

TEST(KvStoreCrashTest, EveryCallMadeToFailOnceEndsInAnErrorOrInNothingLost) {
  for (uint64_t at = 1; at < 400; ++at) {
    SCOPED_TRACE(StrCat("call ", at));
    MemoryEnv env;
    Random random(5, "kv"), crash(at, "crash");
    env.memory_disk().FailOnly(at);
    Progress progress;
    auto kv = KvStore::Open(env, "state", Tiny());
    if (kv.ok()) {
      progress.Run(env, **kv, random, 150);
      if (env.memory_disk().fault_hit()) {
        // Whatever failed, a synced write that returns OK is there after the crash.
        if (WriteNumbered(**kv, progress.written + 1, true).ok())
          progress.synced = ++progress.written;
      }
      kv->reset();
    }
    env.Crash(crash);
    auto again = OpenKv(env);
    ASSERT_NE(again, nullptr);
    ASSERT_GE(ExpectNumberedPrefix(*again), progress.synced);
  }
}

// Found by quadraft-sim (register, seed 213): the sync of the directory failed after CURRENT had
// been renamed, LevelDB removed the new manifest, and CURRENT named a file that was gone.
TEST(KvStoreCrashTest, AnyCallMayFailWhileTheStoreOpensAgain) {
  uint64_t hits = 0;
  for (const bool power_cut : {false, true}) {
    for (uint64_t at = 1; at < 60; ++at) {
      SCOPED_TRACE(StrCat("call ", at, power_cut ? ", then a power cut" : ""));
      MemoryEnv env;
      Random random(5, "kv"), crash(at, "crash");
      Progress progress;
      {
        auto kv = OpenKv(env);
        ASSERT_NE(kv, nullptr);
        progress.Run(env, *kv, random, 150);
        ASSERT_TRUE(WriteNumbered(*kv, ++progress.written, true).ok());
      }
      env.memory_disk().FailOnly(at);
      { auto failing = KvStore::Open(env, "state", Tiny()); }
      hits += env.memory_disk().fault_hit() ? 1 : 0;
      env.memory_disk().ClearFault();
      if (power_cut) env.Crash(crash);
      auto again = OpenKv(env);
      ASSERT_NE(again, nullptr);
      ASSERT_EQ(ExpectNumberedPrefix(*again), progress.written);
    }
  }
  EXPECT_GT(hits, 20u);
}

}  // namespace
}  // namespace quadraft::store
