// Directed tests for planted bugs that need a failing or damaged disk at one exact moment. Each
// runs one schedule without its bug and with it.
#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "store/state/replica_testing.h"

namespace quadraft::store {
namespace {

void FlushIntoATable(MemoryEnv& env, KvStore& kv) {
  EXPECT_TRUE(kv.BeginFlush().value_or(false));
  env.RunUntilIdle();
}

// Applies an entry whose reads of the disk fail, and returns how many entries the state then claims
// beyond those that it has applied.
uint64_t EntriesClaimedAfterAFailedApply() {
  TestMachine machine({});
  TestLog log;
  log.Write({.inserts = NumberedQuads(0, 3000)});
  EXPECT_EQ(log.ApplyTo(*machine.state).status(), OkStatus());
  machine.env.RunUntilIdle();
  EXPECT_EQ(machine.state->MakeDurable(log.last()), OkStatus());
  const LogIndex applied = log.last();
  // After these two steps the terms and rows are no longer in memory.
  FlushIntoATable(machine.env, *machine.kv);
  machine.Start();
  machine.env.memory_disk().FailFrom(1);
  log.Write({.deletes = NumberedQuads(0, 3000)});
  EXPECT_FALSE(log.ApplyTo(*machine.state).ok());
  machine.env.memory_disk().ClearFault();
  return machine.state->applied_index().value() - applied.value();
}

TEST(DamageMutantTest, FailedApplyDoesNotAdvanceTheAppliedIndex) {
  EXPECT_EQ(EntriesClaimedAfterAFailedApply(), 0u);
  SetActiveMutants({"failed-apply-counts"});
  EXPECT_EQ(EntriesClaimedAfterAFailedApply(), 1u);
  SetActiveMutants({});
}

constexpr char kStoredValue[] = "the value that was written";

struct DamagedReads {
  StatusOr<std::string> by_key;
  StatusOr<std::string> by_iterator;
};

// Changes one letter of a value in its table, so that only the block's checksum shows the damage.
DamagedReads ReadDamagedValue() {
  MemoryEnv env;
  KvOptions options = Tiny();
  options.compress = false;
  KvBatch batch;
  batch.Put("key", kStoredValue);
  auto kv = *KvStore::Open(env, "state", options);
  EXPECT_EQ(kv->Write(&batch, /*sync=*/true), OkStatus());
  FlushIntoATable(env, *kv);
  kv.reset();
  size_t damaged = 0;
  const std::vector<std::string> names = *env.disk().List("state");
  for (const std::string& name : names) {
    std::string& bytes = *env.memory_disk().MutableBytes("state/" + name);
    const size_t at = bytes.find(kStoredValue);
    if (!name.ends_with(".ldb") || at == std::string::npos) continue;
    bytes[at] = 'T';
    ++damaged;
  }
  EXPECT_EQ(damaged, 1u);

  kv = *KvStore::Open(env, "state", options);
  DamagedReads reads;
  std::string value;
  const Status found = kv->Get("key", &value).status();
  reads.by_key = found.ok() ? StatusOr<std::string>(value) : found;
  const auto it = kv->NewIterator();
  it->Seek("key");
  reads.by_iterator = it->Valid() ? StatusOr<std::string>(std::string(it->value())) : it->status();
  return reads;
}

TEST(DamageMutantTest, DamagedBlockIsNotServed) {
  const DamagedReads checked = ReadDamagedValue();
  EXPECT_TRUE(absl::IsDataLoss(checked.by_key.status())) << checked.by_key.status();
  EXPECT_TRUE(absl::IsDataLoss(checked.by_iterator.status())) << checked.by_iterator.status();
  SetActiveMutants({"kv-checksum-ignored"});
  const DamagedReads unchecked = ReadDamagedValue();
  SetActiveMutants({});
  EXPECT_EQ(unchecked.by_key.value_or(""), "The value that was written");
  EXPECT_EQ(unchecked.by_iterator.value_or(""), "The value that was written");
}

// LevelDB begins a second log, and the power fails after a synced write to that one, before the
// first has become a table. Returns whether the store then opens with all writes.
bool SurvivesAPowerCutAfterANewLog(uint64_t seed) {
  MemoryEnv env(seed);
  const KvOptions options = Tiny();
  const std::string value(1000, 'v');
  constexpr int kWrites = 4;
  auto kv = *KvStore::Open(env, "state", options);
  for (int i = 1; i <= kWrites; ++i) {
    if (i == kWrites) {
      EXPECT_TRUE(kv->BeginFlush().value_or(false));
    }
    KvBatch batch;
    batch.Put(StrCat(i), value);
    EXPECT_EQ(kv->Write(&batch, /*sync=*/i == kWrites), OkStatus());
  }
  Random random(seed, "power cut");
  env.memory_disk().FailFrom(1);
  kv.reset();
  env.Crash(random);
  const auto opened = KvStore::Open(env, "state", options);
  std::string found;
  for (int i = 1; i <= kWrites; ++i) {
    if (!opened.ok() || !(*opened)->Get(StrCat(i), &found).value_or(false)) return false;
  }
  return true;
}

TEST(DamageMutantTest, ASyncedWriteCoversThoseInTheLogBefore) {
  constexpr uint64_t kPowerCuts = 8;
  const auto survived = [] {
    uint64_t count = 0;
    for (uint64_t seed = 1; seed <= kPowerCuts; ++seed)
      count += SurvivesAPowerCutAfterANewLog(seed) ? 1 : 0;
    return count;
  };
  EXPECT_EQ(survived(), kPowerCuts);
  SetActiveMutants({"kv-old-log-not-synced"});
  EXPECT_LT(survived(), kPowerCuts);
  SetActiveMutants({});
}

}  // namespace
}  // namespace quadraft::store
