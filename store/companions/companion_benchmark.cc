// What companions cost, on one core and over a disk in memory. The texts are WordNet's definitions,
// from Debian's package wordnet-base. Each pair of cases is to be read as a ratio.
//   bazel run //store/companions:companion_benchmark
#include <benchmark/benchmark.h>

#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/search/posting_table.h"
#include "core/text/text_search.h"
#include "core/txn/write_set.h"
#include "store/companions/companion_keeper.h"
#include "store/read/companion_request.h"
#include "store/state/graph_state.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

using rdf::Term;

const std::vector<std::string>& Definitions() {
  static const auto* const kAll = [] {
    auto* const all = new std::vector<std::string>();
    for (const char* const kind : {"adj", "adv", "noun", "verb"}) {
      std::ifstream file(StrCat("/usr/share/wordnet/data.", kind));
      for (std::string line; std::getline(file, line);) {
        if (const size_t bar = line.find(" | "); bar != line.npos)
          all->push_back(line.substr(bar + 3));
      }
    }
    QR_CHECK(!all->empty()) << "install wordnet-base";
    return all;
  }();
  return *kAll;
}

std::string KeyOfNumber(uint64_t number) {
  std::string key;
  PutBigEndian64(&key, number);
  return key;
}

// It gives each literal one posting with a random payload, under one of so many keys.
class ScatteringIndexer final : public search::Indexer {
 public:
  ScatteringIndexer(uint64_t keys, size_t payload_bytes)
      : Indexer({}, payload_bytes, "scattering"), keys_(keys) {}

  void AddPostings(const rdf::TermView& literal, search::PostingSink add) const override {
    const uint64_t hash = Fingerprint64(literal.value);
    std::string payload;
    while (payload.size() < payload_bytes())
      PutFixed(&payload, Fingerprint64("", hash + payload.size()));
    add(KeyOfNumber(hash % keys_), payload);
  }

 private:
  const uint64_t keys_;
};

struct Store {
  // Writes the definitions from `first` up to `end` in one entry.
  void Write(size_t first, size_t end) const {
    txn::WriteSet writes;
    for (size_t i = first; i < end; ++i) {
      writes.inserts.push_back({Term::Iri(StrCat("http://example/synset", i)),
                                Term::Iri("http://example/definition"),
                                Term::Literal(Definitions()[i], {}, "en"), Term::DefaultGraph()});
    }
    const raft::Entry entry{RaftTerm{1}, state->applied_index().Next(), raft::EntryKind::kNormal,
                            std::make_shared<const std::string>(txn::EncodeWriteSet(writes))};
    QR_CHECK(state->Apply({&entry, 1}).ok());
  }
  void Settle() {
    QR_CHECK(state->MakeDurable(state->applied_index()).ok());
    env.RunUntilIdle();
  }
  void Load() {
    Write(0, Definitions().size());
    Settle();
  }
  void Index(std::shared_ptr<const search::Indexer> indexer) {
    CompanionKeeper::Of(*kv)->SetIndexers({std::move(indexer)});
    env.RunUntilIdle();
  }

  MemoryEnv env;
  std::unique_ptr<KvStore> kv = *KvStore::Open(env, "state", {});
  std::unique_ptr<GraphState> state = *GraphState::Open(*kv, GroupId{1}, {});
};

search::Companions CompanionsIn(const ReadView& view, const search::Indexer& indexer) {
  const auto needed = [](std::string_view, std::string_view) { return true; };
  const auto progress = [](size_t) { return OkStatus(); };
  search::Companions companions;
  QR_CHECK(view.CompanionsOf({indexer, {}, needed, progress}, &companions).ok());
  return companions;
}

// Case 0 makes a text companion in memory, 1 builds a stored one, and 2 merges that.
void BM_MakeText(benchmark::State& bench) {
  Store store;
  store.Load();
  const std::shared_ptr<const search::Indexer> indexer = text::NewTextIndexer({});
  if (bench.range(0) == 2) store.Index(indexer);
  for (auto _ : bench) {
    if (bench.range(0) == 0)
      benchmark::DoNotOptimize(CompanionsIn(*store.state->LatestView(), *indexer));
    if (bench.range(0) == 2) store.state->for_compaction().quad_index().MergeAll();
    if (bench.range(0) > 0) store.Index(indexer);
  }
  const CompanionProgress progress =
      CompanionKeeper::Of(*store.kv)->ProgressOf(indexer->fingerprint());
  bench.counters["bytes"] = static_cast<double>(progress.stored_bytes);
}
BENCHMARK(BM_MakeText)->DenseRange(0, 2)->Unit(benchmark::kMillisecond)->Iterations(1);

// The time includes the workers' work. Case 1 has a text index.
void BM_SingleWrites(benchmark::State& bench) {
  constexpr size_t kWrites = 50'000;
  Store store;
  if (bench.range(0) == 1) store.Index(text::NewTextIndexer({}));
  for (auto _ : bench) {
    for (size_t i = 0; i < kWrites; ++i) {
      store.Write(i, i + 1);
      bool waited = false;
      store.env.executor().RunAfter(std::chrono::microseconds(100), [&waited] { waited = true; });
      while (!waited) store.env.RunOne();
    }
  }
  bench.SetItemsProcessed(kWrites);
}
BENCHMARK(BM_SingleWrites)->DenseRange(0, 1)->Unit(benchmark::kMillisecond)->Iterations(1);

// Visits each key once, in a scattered order, and reads all payloads. The first argument is 0 for a
// companion in memory and 1 for a stored one. The others are the keys and the payload's size.
void BM_VisitKeys(benchmark::State& bench) {
  constexpr uint64_t kPrime = 7919;
  const auto keys = static_cast<uint64_t>(bench.range(1));
  const auto indexer = std::make_shared<ScatteringIndexer>(keys, bench.range(2));
  Store store;
  store.Load();
  if (bench.range(0) == 1) store.Index(indexer);
  const auto view = store.state->LatestView();
  const search::Companions companions = CompanionsIn(*view, *indexer);
  std::vector<search::KeyRange> ranges(keys);
  for (uint64_t i = 0; i < keys; ++i)
    ranges[i] = search::KeyRange::Only(KeyOfNumber(i * kPrime % keys));
  const auto read = [](const search::PostingList& list) {
    benchmark::DoNotOptimize(Fingerprint64({list.payloads, list.ids.size() * list.payload_bytes}));
    return OkStatus();
  };
  for (auto _ : bench) {
    for (const auto& companion : companions) {
      for (const search::KeyRange& range : ranges) QR_CHECK(companion->Visit(range, read).ok());
    }
  }
}
BENCHMARK(BM_VisitKeys)
    ->ArgsProduct({{0, 1}, {100'000}, {16}})
    ->ArgsProduct({{0, 1}, {256}, {400}})
    ->Unit(benchmark::kMillisecond)
    ->Iterations(20);

}  // namespace
}  // namespace quadraft::store
