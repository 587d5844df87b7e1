// A store with several stamped groups that are split, merged and removed, for the tests of cuts.
#ifndef QUADRAFT_STORE_STATE_CUT_TESTING_H_
#define QUADRAFT_STORE_STATE_CUT_TESTING_H_

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/conversion/conversion.h"
#include "store/runs/shared_runs.h"
#include "store/state/range_counter.h"
#include "store/state/replica_testing.h"
#include "store/state/state_cut.h"
#include "store/state/store_compaction.h"
#include "store/state/term_collector.h"

namespace quadraft::store {

inline constexpr uint32_t kMiddleBucket = kShardBucketCount / 2;
inline constexpr BucketRange kLowerBuckets{0, kMiddleBucket};
inline constexpr BucketRange kUpperBuckets{kMiddleBucket, kShardBucketCount};

template <typename Quads>
QuadSet QuadsOfBuckets(const Quads& quads, BucketRange buckets) {
  QuadSet some;
  for (const Quad& quad : quads) {
    if (buckets.Contains(BucketOf(Fingerprint(rdf::EncodeTerm(quad.subject))))) some.insert(quad);
  }
  return some;
}

inline std::vector<Quad> ListOfQuads(const QuadSet& quads) { return {quads.begin(), quads.end()}; }

inline RangeSum ExpectedSum(const QuadSet& quads) {
  RangeSum sum{.quads = quads.size(), .digest = DigestOf(quads)};
  for (const Quad& quad : quads) {
    if (quad.object.is_iri() || quad.object.is_blank() || InlineId(quad.object)) continue;
    sum.literal_bytes += rdf::EncodeTerm(quad.object).size();
  }
  return sum;
}

inline std::string WritesAt(uint64_t at, const txn::WriteSet& writes) {
  return txn::EncodeStamped(Timestamp(at), txn::EncodeWriteSet(writes));
}

inline std::string ClearAt(uint64_t at, const txn::GraphClear& clear,
                           const txn::WriteSet& writes = {}) {
  return txn::EncodeStamped(Timestamp(at), txn::EncodeClear(clear, txn::EncodeWriteSet(writes)));
}

inline raft::Entry NextEntryOf(const GraphState& state, std::string payload,
                               raft::EntryKind kind = raft::EntryKind::kNormal) {
  return {RaftTerm{1}, state.applied_index().Next(), kind,
          std::make_shared<const std::string>(std::move(payload))};
}

// Applies the entry as a replica does, and returns its result.
inline Status ApplyInTurn(GraphState& state, const raft::Entry& entry) {
  for (bool ready = !state.IsMuchWork(entry); !ready;) {
    QR_ASSIGN_OR_RETURN(ready, state.WorkAhead(entry));
  }
  QR_ASSIGN_OR_RETURN(const auto results, state.Apply({&entry, 1}));
  return results.front().status();
}

inline Status ApplyNext(GraphState& state, std::string payload) {
  return ApplyInTurn(state, NextEntryOf(state, std::move(payload)));
}

// The first group stays empty and open, as the system group of a node does.
struct CutMachine : TestMachine {
  static constexpr int kEventsMax = 1'000'000;

  explicit CutMachine(Layout layout, uint64_t retention = 1'000'000)
      : TestMachine({.retention = retention,
                     .retention_of_few = retention,
                     .applied_items_per_slice = 16,
                     .moved_from = 20,
                     .stamped = true,
                     .index = {.recent_rows_max = 24,
                               .block_rows = 4,
                               .merged_rows_per_slice = 4,
                               .folded_rows_per_slice = 64},
                     .dictionary = {.dense_if_empty = layout == Layout::kDense}}) {}

  GraphState& Of(GroupId group) {
    if (others.contains(group)) return *others.at(group);
    GraphState& opened = OpenStamped(group);
    opened.AllowTimestampedSnapshots(true);
    return opened;
  }

  // Starts again, and opens every group that the store has.
  void Restart() {
    Stop();
    env.DropEvents();
    Start();
    const std::vector<GroupId> groups = *GraphState::GroupsIn(*kv);
    for (const GroupId group : groups) {
      if (group != kGroup) Of(group);
    }
  }

  void Crash(Random& random) {
    env.memory_disk().FailFrom(1);
    Stop();
    env.Crash(random);
    env.memory_disk().ClearFault();
    Restart();
  }

  void RunFor(Duration duration) {
    bool over = false;
    env.executor().RunAfter(duration, [&over] { over = true; });
    while (!over) env.RunOne();
  }

  std::optional<RangeSum> AwaitSum(const RangeCounter& counter) {
    for (int i = 0; i < kEventsMax && !counter.sum() && env.RunOne();) ++i;
    return counter.sum();
  }

  // Returns the entry that freezes `group`. A bucket of zero asks for a merge.
  std::string FreezeOf(GroupId group, uint64_t attempt, uint32_t bucket) {
    if (bucket == 0) return EncodeFreeze({.attempt = attempt});
    const RangeCounter counter(Of(group), bucket);
    return EncodeFreeze({attempt, bucket, AwaitSum(counter).value_or(RangeSum())});
  }

  Status Freeze(GroupId group, uint32_t bucket, uint64_t attempt = 1) {
    QR_RETURN_IF_ERROR(ApplyNext(Of(group), FreezeOf(group, attempt, bucket)));
    return Of(group).MakeDurable(Of(group).applied_index());
  }

  // Cuts frozen sources, and opens the targets durably.
  Status Cut(const std::vector<CutSource>& sources, const std::vector<CutTarget>& targets) {
    QR_RETURN_IF_ERROR(CutStates(sources, targets, /*grown_at=*/LogIndex{}));
    for (const CutTarget& target : targets)
      QR_RETURN_IF_ERROR(Of(target.group).MakeDurable(LogIndex(1)));
    return OkStatus();
  }

  // Removes the group and closes it at once.
  Status Remove(GroupId group) {
    QR_RETURN_IF_ERROR(Of(group).Remove());
    others.erase(group);
    return OkStatus();
  }

  void CollectTerms() { (*TermCollector::Of(*kv, nullptr))->BeginRound(); }

  Status Erase() {
    StoreCompaction compaction(*kv, /*erase=*/true);
    for (int i = 0; i < kEventsMax; ++i) {
      QR_ASSIGN_OR_RETURN(const CompactionProgress progress, compaction.Advance());
      if (progress.finished) return OkStatus();
      env.RunOne();
    }
    return Internal("the compaction does not end");
  }

  // Converts the store to the dense layout, and starts again.
  Status Convert() {
    QR_RETURN_IF_ERROR(kv->Sync());
    others.clear();
    state.reset();
    env.DropEvents();
    kv.reset();
    QR_ASSIGN_OR_RETURN(kv, KvStore::Open(env, "state", Tiny()));
    const Conversion::Options with{.index = options.index, .dictionary = options.dictionary};
    QR_ASSIGN_OR_RETURN(auto conversion, Conversion::Begin(*kv, with));
    for (bool done = false; !done; env.RunOne()) {
      QR_ASSIGN_OR_RETURN(done, conversion->Step());
    }
    conversion.reset();
    Restart();
    return OkStatus();
  }

  // Lets all background work end. Then no share and no marker is left, every key is in the space of
  // an open state, and every block, fence and filter belongs to a run.
  void ExpectTidy() {
    // A fold that was given up leaves the dictionary's flush, and its marker, to the next fold.
    ASSERT_TRUE((*DictionaryWriter::Of(*kv, options.dictionary))->Flush().ok());
    env.RunUntilIdle();
    std::set<SpaceId> spaces = {kDictionarySpace, kDenseDictionarySpace};
    const std::vector<GroupId> groups = *GraphState::GroupsIn(*kv);
    EXPECT_EQ(groups.size(), others.size() + 1);
    for (const GroupId group : groups)
      spaces.insert(ReadGraphMeta(*kv, group)->value_or(GraphMeta()).space);
    const auto it = kv->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      const std::string_view key = it->key();
      const auto is_one_of = [key](std::string_view kinds) {
        return kinds.find(key.front()) != std::string_view::npos;
      };
      ASSERT_FALSE(is_one_of("opvwxy")) << "a key of kind " << key.front();
      if (!is_one_of("abfikrsu")) continue;
      const SpaceId space = LoadBigEndian32(key.data() + 1);
      ASSERT_TRUE(spaces.contains(space)) << key.front() << " in space " << space;
      if (!is_one_of("bfi")) continue;
      const RunId run = LoadBigEndian32(key.data() + 1 + sizeof(SpaceId));
      ASSERT_TRUE(*IsNamed(*kv, {space, run})) << key.front() << " of run " << run;
    }
  }
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_CUT_TESTING_H_
