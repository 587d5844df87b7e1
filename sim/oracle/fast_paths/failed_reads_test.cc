// Makes each read of a request fail in turn. The request must end with that error, and must read
// nothing more. QUADRAFT_DIFFERENTIAL_CASES makes the test longer.
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sim/oracle/generator.h"
#include "sim/oracle/oracle.h"
#include "sparql/testing/failing_view.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sim::oracle {
namespace {

using sparql::FailingView;

// Each of the first reads fails in turn. The later ones repeat those, so only some of them fail.
constexpr uint64_t kEachReadMax = 150;

// The generator makes none of these.
constexpr std::string_view kOtherQueries[] = {
    "SELECT ?d { ?b <urn:q:p0> ?d } ORDER BY (EXISTS { ?c <urn:q:p0> ?c . ?c <urn:q:p1> ?b })",
    "SELECT (MEDIAN(IF(EXISTS { ?s ?q ?s }, 1, STRLEN(STR(?s)))) AS ?m) { ?s ?p ?o }",
    ("SELECT ?p (STDEV(DISTINCT STRLEN(STR(?o))) AS ?d) (SAMPLE(STR(?s)) AS ?x) "
     "(GROUP_CONCAT(DISTINCT ?o) AS ?t) { ?s ?p ?o } GROUP BY ?p"),
    "SELECT ?o { ?s ?p ?o } ORDER BY ?o DESC(EXISTS { ?o ?q ?r }) LIMIT 2",
    "SELECT * { ?s <urn:q:p0> ?o . ?t <urn:q:p1> ?v FILTER(STR(?o) = STR(?v)) }",
    "SELECT * { ?s <urn:q:p0> ?o FILTER(STRLEN(STR(?o)) > 3) ?s <urn:q:p1> ?v }",
    "SELECT * { ?s <urn:q:p0> ?o FILTER(STR(?o) > UCASE('a') && LANG(?o) != 'de') }",
    "SELECT ?t { ?s ?p ?o BIND(TRIPLE(?s, ?p, ?o) AS ?t) } ORDER BY ?t",
    "CONSTRUCT { [] <urn:q:says> <<( ?s ?p ?o )>> } { ?s ?p ?o }",
    "ENTAILMENT <http://www.w3.org/ns/entailment/RDFS> SELECT * { ?s a ?o }",
};

class FailedReadsTest : public testing::Test {
 protected:
  using Request = std::function<Status(const StoreView&)>;

  void FailEachRead(const StoreView& view, const std::string& text, const Request& request) {
    const auto reads = std::make_shared<FailingView::Reads>();
    const auto failing = std::make_shared<FailingView>(view, reads);
    ASSERT_EQ(request(failing), OkStatus()) << text;
    const uint64_t all = reads->count;
    for (uint64_t at = 1; at <= all; at += at < kEachReadMax ? 1 : at / 4) {
      *reads = {.fail_at = at};
      const Status status = request(failing);
      ASSERT_TRUE(absl::IsDataLoss(status) &&
                  Message(status).find(Message(reads->failure)) != std::string::npos)
          << "read " << at << " of " << all << " gave " << ToString(status) << "\n"
          << text;
      ASSERT_EQ(reads->count, at) << "the request read on after a failure\n" << text;
      ++failures_;
    }
  }

  void FailQuery(const StoreView& view, const std::string& text) {
    const bool graph = text.starts_with("CONSTRUCT") || text.starts_with("DESCRIBE");
    const auto format = graph ? sparql::ResultFormat::kNQuads : sparql::ResultFormat::kJson;
    FailEachRead(view, text, [&](const StoreView& failing) {
      return AnswerOf(text, failing, limits_, format).status();
    });
  }

  void FailUpdate(const StoreView& view, const std::string& text) {
    const auto update = sparql::ParseUpdate(text, {});
    ASSERT_TRUE(update.ok()) << ToString(update.status()) << "\n" << text;
    // Some updates are refused, such as the CREATE of a graph that exists.
    if (!sparql::EvaluateUpdate(*update, view, "e", limits_).ok()) return;
    FailEachRead(view, text, [&](const StoreView& failing) {
      return sparql::EvaluateUpdate(*update, failing, "e", limits_).status();
    });
  }

  // The seeds take turns with the general path, spilling, the fast paths and morsels.
  void ChooseLimits(uint64_t seed) {
    limits_ = seed % 4 == 1 ? disk_.SpillAtOnce() : sparql::QueryLimits();
    if (seed % 4 == 0) limits_.fast_paths = sparql::FastPaths::None();
    limits_.fast_paths.eager = seed % 4 >= 2;
    if (seed % 4 == 3) limits_.helpers = std::make_shared<NoHelperThreads>(3);
  }

  sparql::SpillDisk disk_;
  sparql::QueryLimits limits_;
  uint64_t failures_ = 0;
};

TEST_F(FailedReadsTest, ARequestEndsWithItsFirstFailedRead) {
  const char* const wanted = std::getenv("QUADRAFT_DIFFERENTIAL_CASES");
  const uint64_t cases = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 48;
  for (uint64_t seed = 1; seed <= cases && !HasFailure(); ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    Random random(seed, "failed reads");
    Generator generator({}, &random);
    VersionedStore store(/*block_rows=*/3);
    // The store folds its rows into blocks after the third version.
    while (store.version() < 3) {
      const auto insert = sparql::ParseUpdate(generator.InsertData(14), {});
      store.Apply({.inserts = Apply(insert.value(), Dataset(), "x").value().Quads()});
    }
    const StoreView view = store.ViewAt(store.version(), /*sharded=*/random.OneIn(2));
    ChooseLimits(seed);
    for (int i = 0; i < 3; ++i) {
      FailQuery(view, generator.NestedQuery());
      FailQuery(view, i == 0 ? generator.OtherQuery() : generator.Query());
    }
    FailUpdate(view, generator.Update());
    FailUpdate(view, generator.NestedUpdate());
    if (seed > 4) continue;
    for (const std::string_view text : kOtherQueries) FailQuery(view, std::string(text));
  }
  std::puts(StrCat(failures_, " reads were made to fail").c_str());
  EXPECT_GT(failures_, 50 * cases);
}

}  // namespace
}  // namespace quadraft::sim::oracle
