// Measures the library alone, on 100,000 clustered vectors of 384 dimensions in memory.
// tools/bench/search_vectors.py compares a whole node with pgvector.
#include "benchmark/benchmark.h"
#include "core/vector/vector_testing.h"

namespace quadraft::vectors {
namespace {

constexpr size_t kVectors = 100'000, kDimensions = 384, kClusters = 1000;
constexpr size_t kQueries = 50, kLimit = 10;

struct Data {
  Data() {
    ClusteredVectors vectors(1, kDimensions, kClusters, 1);
    for (size_t i = 0; i < kVectors; ++i) corpus.Add(VectorTerm(vectors.NextText()));
    for (size_t i = 0; i < kQueries; ++i) queries.push_back(vectors.NextText());
  }
  std::unique_ptr<search::Indexer> indexer = IndexerFor(kDimensions, search::Metric::kCosine);
  search::MemoryCorpus corpus;
  std::vector<std::string> queries;
};

// The benchmarks run in order, and the later ones use the index that the first builds.
void Build(benchmark::State& state, Data* data) {
  while (state.KeepRunning()) data->corpus.Index(*data->indexer);
}

void Find(benchmark::State& state, Data* data, VectorRequest request) {
  const uint64_t read_before = data->corpus.literals_read();
  for (size_t i = 0; state.KeepRunning(); ++i) {
    request.vector = data->queries[i % kQueries];
    benchmark::DoNotOptimize(Searched(data->corpus, data->indexer.get(), request, kLimit));
  }
  state.counters["texts"] = {static_cast<double>(data->corpus.literals_read() - read_before),
                             benchmark::Counter::kAvgIterations};
  if (request.probes == 0) return;
  size_t found = 0;
  for (const std::string& query : data->queries) {
    request.vector = query;
    const Answer best = Searched(data->corpus, data->indexer.get(), {query}, kLimit);
    for (const auto& [literal, bits] : Searched(data->corpus, data->indexer.get(), request, kLimit))
      found += best.count(literal);
  }
  state.counters["recall"] = static_cast<double>(found) / (kQueries * kLimit);
}

}  // namespace
}  // namespace quadraft::vectors

int main(int argc, char** argv) {
  namespace vectors = quadraft::vectors;
  benchmark::Initialize(&argc, argv);
  vectors::Data data;
  const auto add = [&](const char* name, const vectors::VectorRequest& request) {
    benchmark::RegisterBenchmark(name, vectors::Find, &data, request)
        ->Iterations(2 * vectors::kQueries);
  };
  benchmark::RegisterBenchmark("build", vectors::Build, &data)->Iterations(1);
  add("exact", {});
  add("order-by", {.reports_errors = true});
  add("probes:1", {.probes = 1});
  add("probes:8", {.probes = 8});
  benchmark::RunSpecifiedBenchmarks();
}
