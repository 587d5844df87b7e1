// Random closures over random graphs against the oracle, with every way to read their edges.
// QUADRAFT_DIFFERENTIAL_CASES makes it longer.
#include <cstdlib>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/metered_view.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sim/oracle/oracle.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/failing_view.h"
#include "sparql/testing/memory_view.h"
#include "store/read/restricted_view.h"

namespace quadraft::sim::oracle {
namespace {

constexpr size_t kClosureStepsMax = 400'000;
constexpr uint64_t kClosuresPerGraph = 60;

// In these patterns, @ stands for a closure and # for a term. The first three have no other reads,
// so their counts show what the closure did.
constexpr size_t kBothConstant = 2;
constexpr std::string_view kClosureShapes[] = {
    "# @ ?y",
    "?x @ #",
    "# @ #",
    "?x @ ?y",
    "?x @ ?x",
    "?x :p0/@ #",
    "?x :p0 ?y . ?y @ ?z",
    "?x :p0 ?y . ?y @ ?x",
    "?x (@|:p1) ?y",
    "# @ ?x . ?x @ #",
    "VALUES ?x { # # # # } ?x @ #",
    "VALUES ?y { # # # # } # @ ?y",
    "VALUES ?y { # } ?x @ ?y",
    "VALUES (?x ?y) { (# #) } ?x @ ?y",
    "VALUES (?x ?y) { (# #) (# UNDEF) (:n0 :n0) (:none :none) (UNDEF #) (:n1 #) (:n1 #) } ?x @ ?y",
    "?x @ ?y FILTER(?y = #)",
    "?x @ ?y . ?x :p1 ?z FILTER(sameTerm(#, ?x))",
    "# ?x ?z . ?x @ ?y",
    "GRAPH :g1 { ?x :p0 ?z } ?x @ ?y",
    "GRAPH ?g { # @ ?y }",
    "?x :p0 ?z OPTIONAL { ?z :p1 ?y } ?y @ #",
    "?x :p0 ?z OPTIONAL { ?z @ ?y FILTER(?y = #) }",
    "?x :p0 ?y FILTER NOT EXISTS { ?y @ ?x }",
    "?x :p0 ?y MINUS { ?y @ # }",
};

class ClosureCase {
 public:
  explicit ClosureCase(uint64_t seed)
      : random_(seed, "closures"), nodes_(4 + random_.Below(24)), store_(/*block_rows=*/3) {
    // The store folds its rows into blocks after the third version.
    for (std::vector<rdf::Quad> written; store_.version() < 4;) {
      txn::WriteSet writes;
      for (const rdf::Quad& quad : written) {
        if (random_.OneIn(8)) writes.deletes.push_back(quad);
      }
      for (uint64_t i = 0; i < nodes_; ++i) writes.inserts.push_back(RandomEdge());
      written = writes.inserts;
      store_.Apply(writes);
    }
    const store::QuadSet all = store::ReadAll(*store_.ViewAt(store_.version(), false)).value();
    quads_.assign(all.begin(), all.end());
  }

  Random& random() { return random_; }

  // Returns a view, and sets *visible to its quads. A MemoryView lacks the orders by predicate and
  // subject.
  StoreView View(std::vector<rdf::Quad>* visible) {
    *visible = quads_;
    StoreView view = random_.OneIn(5) ? sparql::MemoryView::Of(quads_)
                                      : store_.ViewAt(store_.version(), random_.OneIn(2));
    if (!random_.OneIn(4)) return view;
    std::erase_if(*visible, [](const rdf::Quad& quad) { return quad.graph.value == "e:g2"; });
    return store::Restrict(view,
                           auth::GraphRights({auth::Grant::Parse("allow read dataset").value(),
                                              auth::Grant::Parse("deny read graph e:g2").value()}));
  }

  std::string Query(std::string_view shape) {
    std::string text = "PREFIX : <e:> SELECT * ";
    if (random_.OneIn(4)) text += "FROM :g0 FROM :g2 ";
    if (random_.OneIn(12)) text += "FROM NAMED :g1 ";
    text += "{ ";
    for (const char c : shape)
      text += c == '@' ? Closure(2) : c == '#' ? Term() : std::string(1, c);
    return text + " }";
  }

 private:
  rdf::Term Iri(std::string_view kind, uint64_t count) {
    return rdf::Term::Iri(StrCat("e:", kind, random_.Below(count)));
  }
  rdf::Quad RandomEdge() {
    return {Iri("n", nodes_), Iri("p", 2),
            random_.OneIn(16) ? rdf::Term::Literal("1", rdf::kXsdInteger) : Iri("n", nodes_),
            random_.OneIn(2) ? Iri("g", 3) : rdf::Term::DefaultGraph()};
  }
  std::string Term() {
    if (random_.OneIn(8)) return random_.OneIn(2) ? ":none" : ":p0";
    return StrCat(":n", random_.Below(nodes_));
  }
  std::string Closure(int depth) {
    const std::string inner = Path(depth);
    return StrCat("(", inner, ")", std::string(1, "**++?"[random_.Below(5)]));
  }
  std::string Path(int depth) {
    constexpr std::string_view kSteps[] = {":p0",  ":p1",  ":p0",         ":p1",
                                           "^:p0", "!:p0", "!(:p1|^:p0)", ":none"};
    if (depth == 0 || random_.OneIn(2))
      return std::string(kSteps[random_.Below(std::size(kSteps))]);
    if (random_.OneIn(4)) return Closure(depth - 1);
    const std::string first = Path(depth - 1), second = Path(depth - 1);
    const char* const open = random_.OneIn(4) ? "^(" : "(";
    return StrCat(open, first, random_.OneIn(2) ? "/" : "|", second, ")");
  }

  Random random_;
  const uint64_t nodes_;
  VersionedStore store_;
  std::vector<rdf::Quad> quads_;
};

TEST(ClosuresTest, AnswersAreThoseOfTheOracle) {
  const char* const wanted = std::getenv("QUADRAFT_DIFFERENTIAL_CASES");
  const uint64_t cases = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 100;
  uint64_t beyond = 0, merged = 0, listed = 0, from_both_ends = 0;
  for (uint64_t seed = 1; seed <= cases && !HasFailure(); ++seed) {
    ClosureCase one(seed);
    for (uint64_t i = 0; i < kClosuresPerGraph; ++i) {
      std::vector<rdf::Quad> quads;
      ReadCounts reads;
      const bool gathered = one.random().OneIn(10);
      const auto view = std::make_shared<MeteredView>(one.View(&quads), &reads, gathered);
      sparql::QueryLimits limits;
      limits.fast_paths.eager = !one.random().OneIn(4);
      if (one.random().OneIn(3)) limits.helpers = std::make_shared<NoHelperThreads>(3);
      const size_t shape = i % std::size(kClosureShapes);
      const std::string text = one.Query(kClosureShapes[shape]);
      sparql::Query query = sparql::ParseQuery(text, {}).value(),
                    run = sparql::ParseQuery(text, {}).value();
      query.dataset.union_default_graph = run.dataset.union_default_graph = one.random().OneIn(2);
      const auto json = WholeAnswer(
          sparql::StartQuery(std::move(run), view, sparql::ResultFormat::kJson, limits));
      ASSERT_TRUE(json.ok()) << ToString(json.status()) << "\n" << text;
      sparql::JsonResults results = sparql::ReadJsonResults(*json).value();
      const Answer answer{
          results.boolean, std::move(results.variables), std::move(results.rows), {}};
      const Judgement judged = JudgeAnswer(query, Dataset(quads), answer, kClosureStepsMax);
      EXPECT_NE(judged.verdict, Judgement::kWrong) << "seed " << seed << ": " << judged.why << "\n"
                                                   << text << "\n"
                                                   << PlanOf(text, view, limits);
      beyond += judged.verdict == Judgement::kBeyond ? 1 : 0;
      if (shape > kBothConstant || judged.verdict == Judgement::kBeyond) continue;
      merged += reads.seeking_scans > 0 ? 1 : 0;
      listed += reads.whole_scans > 0 ? 1 : 0;
      const bool one_way = text.find_first_of("^/") == std::string::npos;
      from_both_ends += shape == kBothConstant && one_way && reads.object_look_ups > 0 ? 1 : 0;
    }
  }
  EXPECT_LT(beyond * 10, cases * kClosuresPerGraph) << "more than a tenth is not judged";
  EXPECT_GT(merged, cases / 5);
  EXPECT_GT(listed, cases / 5);
  EXPECT_GT(from_both_ends, cases / 5);
}

// A search handles these two codes when they are its own, but not when they come from the view.
TEST(ClosuresTest, AFailedReadEndsTheQuery) {
  sparql::QueryLimits limits;
  limits.fast_paths.eager = true;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    const Status failure = seed % 2 == 0 ? Aborted("a read") : ResourceExhausted("a read");
    ClosureCase one(seed);
    std::vector<rdf::Quad> quads;
    const auto reads = std::make_shared<sparql::FailingView::Reads>();
    const auto view = std::make_shared<sparql::FailingView>(one.View(&quads), reads);
    for (const std::string_view shape : kClosureShapes) {
      const std::string text = one.Query(shape);
      *reads = {};
      ASSERT_EQ(AnswerOf(text, view, limits).status(), OkStatus()) << text;
      for (uint64_t at = 1, all = reads->count; at <= all; at += 1 + at / 20) {
        *reads = {.fail_at = at};
        reads->failure = failure;
        ASSERT_EQ(AnswerOf(text, view, limits).status().code(), failure.code())
            << at << ": " << text;
      }
    }
  }
}

}  // namespace
}  // namespace quadraft::sim::oracle
