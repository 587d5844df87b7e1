// What it costs that some graphs may not be read: the same scans and lookups in turn on the whole
// view and on the restricted one. `speed` is how many rows or lookups a second the restricted view
// gives, as a part of what the whole view does; `time`, how long the same call takes there, as a
// part of what it takes on the whole view.
//   bazel run -c opt //store/read:restricted_view_benchmark
#include <benchmark/benchmark.h>

#include <ctime>
#include <memory>
#include <vector>

#include "core/txn/write_set.h"
#include "store/read/restricted_view.h"
#include "store/state/graph_state.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

using rdf::Term;

constexpr uint64_t kSubjects = 40'000, kQuadsOfSubject = 10, kEntries = 40, kGraphs = 16;

// A subject's quads lie in one graph, or in two.
rdf::Quad QuadNumber(uint64_t subject, uint64_t n) {
  const uint64_t mixed = (subject * kQuadsOfSubject + n) * 0x9e3779b97f4a7c15u >> 32;
  const uint64_t graph = (subject * 0x9e3779b97f4a7c15u >> 40) + (n < 7 ? 0 : 5);
  return {Term::Iri(StrCat("http://example/product", subject)),
          Term::Iri(StrCat("http://example/property", n)),
          n % 2 == 0 ? Term::Literal(StrCat(mixed % 2000), rdf::kXsdInteger)
                     : Term::Iri(StrCat("http://example/type", mixed % 500)),
          Term::Iri(StrCat("http://example/graph", graph % kGraphs))};
}

struct Store {
  Store() {
    for (uint64_t entry = 0; entry < kEntries; ++entry) {
      txn::WriteSet writes;
      for (uint64_t subject = entry; subject < kSubjects; subject += kEntries) {
        for (uint64_t n = 0; n < kQuadsOfSubject; ++n)
          writes.inserts.push_back(QuadNumber(subject, n));
      }
      const raft::Entry one{RaftTerm{1}, LogIndex{entry + 1}, raft::EntryKind::kNormal,
                            std::make_shared<const std::string>(txn::EncodeWriteSet(writes))};
      ok = ok && state->Apply({&one, 1}).ok();
      env.RunUntilIdle();
    }
    ok = ok && state->MakeDurable(state->applied_index()).ok();
    env.RunUntilIdle();
    whole = state->LatestView();
  }

  MemoryEnv env;
  std::unique_ptr<KvStore> kv = std::move(*KvStore::Open(env, "state", {}));
  std::unique_ptr<GraphState> state = *GraphState::Open(*kv, GroupId{1}, {});
  std::shared_ptr<const ReadView> whole;
  bool ok = true;
};

const Store& TheStore() {
  static const Store store;
  return store;
}

auth::GraphRights RightsTo(int64_t graphs) {
  std::vector<auth::Grant> grants;
  for (int64_t graph = 0; graph < static_cast<int64_t>(kGraphs); ++graph) {
    if (graph >= graphs)
      grants.push_back(*auth::Grant::Parse(StrCat("deny read graph http://example/graph", graph)));
  }
  grants.push_back(*auth::Grant::Parse("allow read dataset"));
  return auth::GraphRights(std::move(grants));
}

// Of this thread, so that others on the machine do not count.
double CpuSeconds() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) + 1e-9 * static_cast<double>(now.tv_nsec);
}

// `work` on a view says how much it did.
template <typename Work>
void Compare(benchmark::State& bench, const Work& work) {
  const Store& store = TheStore();
  if (!store.ok) return bench.SkipWithError("the store could not be filled");
  struct Side {
    double seconds = 0, done = 0;
  } whole, restricted;
  const auto run = [&](const ReadView& view, Side* side) {
    const double start = CpuSeconds();
    side->done += static_cast<double>(work(view));
    side->seconds += CpuSeconds() - start;
  };
  for (auto _ : bench) {
    const auto view = Restrict(store.whole, RightsTo(bench.range(0)));
    run(*store.whole, &whole);
    run(*view, &restricted);
  }
  bench.counters["whole/s"] = whole.done / whole.seconds;
  bench.counters["restricted/s"] = restricted.done / restricted.seconds;
  bench.counters["time"] = restricted.seconds / whole.seconds;
  bench.counters["speed"] = restricted.done / restricted.seconds / (whole.done / whole.seconds);
}

uint64_t RowsOf(const ReadView& view, const ScanSpec& spec) {
  const auto scan = view.Scan(spec);
  ColumnBatch batch;
  uint64_t rows = 0;
  while (true) {
    const auto more = scan->Next(&batch);
    if (!more.ok() || *more == 0) return rows;
    rows += *more;
    benchmark::DoNotOptimize(batch);
  }
}

TermId IdOf(std::string_view kind, uint64_t number) {
  return **TheStore().whole->Find(Term::Iri(StrCat("http://example/", kind, number)));
}

void BM_ScanAll(benchmark::State& bench) {
  const auto permutation = static_cast<Permutation>(bench.range(1));
  Compare(bench, [permutation](const ReadView& view) {
    return RowsOf(view, {.permutation = permutation});
  });
}

void BM_ScanPredicate(benchmark::State& bench) {
  const ScanSpec spec{.permutation = Permutation::kPosg, .prefix = {IdOf("property", 3)}};
  Compare(bench, [&spec](const ReadView& view) { return RowsOf(view, spec); });
}

void BM_ScanPredicateInGraph(benchmark::State& bench) {
  const ScanSpec spec{.permutation = Permutation::kGpos,
                      .prefix = {IdOf("graph", 0), IdOf("property", 3)}};
  Compare(bench, [&spec](const ReadView& view) { return RowsOf(view, spec); });
}

constexpr uint64_t kLookups = 1000;

std::vector<TermId> SomeSubjects() {
  std::vector<TermId> subjects;
  subjects.reserve(kLookups);
  for (uint64_t i = 0; i < kLookups; ++i) subjects.push_back(IdOf("product", i * 37 % kSubjects));
  return subjects;
}

// The quads of one subject, in whatever graph.
void BM_Lookup(benchmark::State& bench) {
  Compare(bench, [subjects = SomeSubjects()](const ReadView& view) {
    for (const TermId subject : subjects)
      benchmark::DoNotOptimize(
          RowsOf(view, {.permutation = Permutation::kSpog, .prefix = {subject}}));
    return kLookups;
  });
}

void BM_LookupInGraph(benchmark::State& bench) {
  Compare(bench, [subjects = SomeSubjects(), graph = IdOf("graph", 0)](const ReadView& view) {
    for (const TermId subject : subjects)
      benchmark::DoNotOptimize(
          RowsOf(view, {.permutation = Permutation::kGspo, .prefix = {graph, subject}}));
    return kLookups;
  });
}

// As for the constants of queries.
void BM_FindTerm(benchmark::State& bench) {
  std::vector<Term> terms;
  terms.reserve(kLookups);
  for (uint64_t i = 0; i < kLookups; ++i)
    terms.push_back(Term::Iri(StrCat("http://example/product", i * 37 % kSubjects)));
  Compare(bench, [&terms](const ReadView& view) {
    for (const Term& term : terms) benchmark::DoNotOptimize(view.Find(term));
    return kLookups;
  });
}

// How many of the 16 graphs may be read; of scans the order, too.
BENCHMARK(BM_ScanAll)->ArgsProduct({{14, 1}, {0, 1, 3}})->Unit(benchmark::kMillisecond);
BENCHMARK(BM_ScanPredicate)->Arg(14)->Arg(1)->Unit(benchmark::kMicrosecond);
BENCHMARK(BM_ScanPredicateInGraph)->Arg(14)->Unit(benchmark::kMicrosecond);
BENCHMARK(BM_Lookup)->Arg(14)->Unit(benchmark::kMicrosecond);
BENCHMARK(BM_LookupInGraph)->Arg(14)->Unit(benchmark::kMicrosecond);
BENCHMARK(BM_FindTerm)->Arg(14)->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace quadraft::store
