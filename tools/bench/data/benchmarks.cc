#include "tools/bench/data/benchmarks.h"

#include "tools/bench/data/bsbm.h"
#include "tools/bench/data/knowledge.h"
#include "tools/bench/data/lubm.h"
#include "tools/bench/data/scattered.h"
#include "tools/bench/data/sp2bench.h"
#include "tools/bench/data/sparqloscope.h"
#include "tools/bench/data/tpch.h"
#include "tools/bench/data/watdiv.h"

namespace quadraft::bench {
namespace {

DrawParameters None(uint64_t, uint64_t) {
  return [](Random*) { return Parameters(); };
}

constexpr Benchmark kBenchmarks[] = {
    {"lubm", "universities, with what its queries expect to be inferred", GenerateLubm, None},
    {"sp2bench", "a bibliography", GenerateSp2Bench, None},
    {"sparqloscope", "a bibliography in DBLP's vocabulary", GenerateSparqloscope, None},
    {"bsbm", "products, offers and reviews", GenerateBsbm, BsbmParameters},
    {"tpch", "orders, parts and suppliers in the shape of TPC-H", GenerateTpch, TpchParameters},
    {"watdiv", "users and what they like, of no regular shape", GenerateWatdiv, WatdivParameters},
    {"knowledge", "a knowledge graph, as N-Quads", GenerateKnowledge, KnowledgeParameters},
    {"scattered", "works with opaque IRIs and links that go anywhere", GenerateScattered, None},
    {"scattered-by-predicate", "the same in another order", GenerateScatteredByPredicate, None},
    {"scattered-skewed", "the same with popular targets", GenerateScatteredSkewed, None},
};

}  // namespace

std::span<const Benchmark> Benchmarks() { return kBenchmarks; }

const Benchmark* FindBenchmark(std::string_view name) {
  for (const Benchmark& benchmark : kBenchmarks) {
    if (benchmark.name == name) return &benchmark;
  }
  return nullptr;
}

}  // namespace quadraft::bench
