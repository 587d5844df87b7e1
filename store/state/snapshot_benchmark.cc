// What a snapshot costs a follower that has most of it: bytes sent, and time for both ends on one core, over a disk in
// memory. 200,000 quads, of which some are replaced after the follower left (docs/adr/0009-incremental-snapshots.md).
//   bazel run -c opt //store/state:snapshot_benchmark
#include <benchmark/benchmark.h>

#include <set>

#include "core/base/hash.h"
#include "core/txn/write_set.h"
#include "store/state/graph_state.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

using rdf::Term;

constexpr uint64_t kQuads = 200'000, kPerEntry = 500;

rdf::Quad QuadNumber(uint64_t n, uint64_t version) {
  const uint64_t subject = n / 10;
  return {Term::Iri(StrCat("http://example.org/instances/Product", subject)),
          Term::Iri(StrCat("http://example.org/vocabulary/property", n % 10)),
          Term::Literal(StrCat("a label of ", n, " in version ", version), {}, "en"),
          {}};
}

struct Node {
  explicit Node(bool dense = true)
      : state(*GraphState::Open(*kv, GroupId{1}, {.dictionary = {.dense_if_empty = dense}})) {}
  MemoryEnv env;
  std::unique_ptr<KvStore> kv = std::move(*KvStore::Open(env, "state", {}));
  std::unique_ptr<GraphState> state;
  void Apply(const txn::WriteSet& writes) {
    const raft::Entry entry{RaftTerm{1}, state->applied_index().Next(), raft::EntryKind::kNormal,
                            std::make_shared<const std::string>(txn::EncodeWriteSet(writes))};
    if (!state->Apply({&entry, 1}).ok()) std::abort();
    while (env.RunOne()) {
    }
  }
  void Fill() {
    for (uint64_t n = 0; n < kQuads; n += kPerEntry) {
      txn::WriteSet writes;
      for (uint64_t i = n; i < n + kPerEntry; ++i) writes.inserts.push_back(QuadNumber(i, 0));
      Apply(writes);
    }
  }
};

uint64_t Send(Node& from, Node& to, std::string_view base) {
  uint64_t bytes = 0;
  auto reader = *from.state->OpenSnapshot(base);
  auto writer = *to.state->BeginSnapshot(reader->index(), reader->term(), {});
  while (true) {
    const std::string chunk = *reader->NextChunk(256u << 10);
    if (chunk.empty()) break;
    bytes += chunk.size();
    if (!writer->AddChunk(chunk).ok()) std::abort();
  }
  if (!writer->Commit().ok()) std::abort();
  return bytes;
}

// Digests per range instead: so many quads lie in ranges that differ.
double ShareOfRanges(const std::set<uint64_t>& changed, uint64_t ranges) {
  const auto range_of = [ranges](uint64_t n) {
    return Fingerprint(QuadNumber(n, 0).subject.value).low % ranges;
  };
  std::set<uint64_t> differ;
  for (const uint64_t n : changed) differ.insert(range_of(n));
  uint64_t quads = 0;
  for (uint64_t n = 0; n < kQuads; n += 10) quads += 10 * differ.contains(range_of(n));
  return static_cast<double>(quads) / kQuads;
}

// range(0): per mille that changed. range(1): 1 when the follower says what it has.
void BM_Snapshot(benchmark::State& bench) {
  double bytes = 0;
  std::set<uint64_t> changed;
  for (auto _ : bench) {
    bench.PauseTiming();
    auto leader = std::make_unique<Node>(), follower = std::make_unique<Node>();
    leader->Fill();
    follower->Fill();
    Random random(1, "changes");
    const uint64_t count = kQuads * static_cast<uint64_t>(bench.range(0)) / 1000;
    txn::WriteSet writes;
    while (changed.size() < count) {
      const uint64_t n = count == kQuads ? changed.size() : random.Below(kQuads);
      if (!changed.insert(n).second) continue;
      writes.deletes.push_back(QuadNumber(n, 0));
      writes.inserts.push_back(QuadNumber(n, 1));
      if (writes.inserts.size() < kPerEntry && changed.size() < count) continue;
      leader->Apply(writes);
      writes = {};
    }
    const std::string base = bench.range(1) == 0 ? "" : *follower->state->SnapshotBase();
    bench.ResumeTiming();
    bytes = static_cast<double>(Send(*leader, *follower, base));
    bench.PauseTiming();
    if (follower->state->content_digest() != leader->state->content_digest()) std::abort();
    leader.reset(), follower.reset();
    bench.ResumeTiming();
  }
  bench.counters["bytes"] = bytes;
  for (const uint64_t ranges : {1024u, 4096u, 16384u})
    bench.counters[StrCat("share_of_", ranges, "_ranges")] = ShareOfRanges(changed, ranges);
}
BENCHMARK(BM_Snapshot)
    ->ArgsProduct({{10, 100, 1000}, {0, 1}})
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);

std::vector<std::string> ReadWhole(Node& from) {
  const auto reader = *from.state->OpenSnapshot(EncodeSnapshotBase(NoBase()));
  std::vector<std::string> chunks;
  for (std::string chunk; !(chunk = *reader->NextChunk(256u << 10)).empty();) chunks.push_back(chunk);
  return chunks;
}

// Measures the sender of a whole snapshot. range(0) is 1 for a dense store.
void BM_ReadWhole(benchmark::State& bench) {
  Node leader(bench.range(0) == 1);
  leader.Fill();
  for (auto _ : bench) benchmark::DoNotOptimize(ReadWhole(leader));
  bench.SetItemsProcessed(bench.iterations() * static_cast<int64_t>(kQuads));
}
BENCHMARK(BM_ReadWhole)->Arg(0)->Arg(1)->Iterations(3)->Unit(benchmark::kMillisecond);

// Measures its receiver, with folds and merges.
void BM_StageWhole(benchmark::State& bench) {
  Node leader(bench.range(0) == 1), follower(bench.range(0) == 1);
  leader.Fill();
  const std::vector<std::string> chunks = ReadWhole(leader);
  for (auto _ : bench) {
    const auto writer = *follower.state->BeginSnapshot(leader.state->applied_index(), RaftTerm{1}, {});
    for (const std::string& chunk : chunks) {
      if (!writer->AddChunk(chunk).ok()) std::abort();
    }
    if (!writer->Commit().ok()) std::abort();
    follower.env.RunUntilIdle();
  }
  bench.SetItemsProcessed(bench.iterations() * static_cast<int64_t>(kQuads));
}
BENCHMARK(BM_StageWhole)->Arg(0)->Arg(1)->Iterations(1)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace quadraft::store
