// Two spellings of one query do about the same work on a real store. The work is counted at the
// view, so it includes that of the patterns which are planned while the query runs.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sparql/planner/filter_costs.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sim::oracle {
namespace {

constexpr uint64_t kEntries = 20'000, kSmallGraphs = 5000;

struct ViewWork {
  uint64_t scans = 0, rows = 0, terms = 0;
  uint64_t finds = 0;  // Each planning of a pattern finds the ids of its IRIs.

  // The weights are about the nanoseconds that each step takes.
  uint64_t total() const { return 1000 * (scans + finds) + 100 * terms + 4 * rows; }
};

// Unlike CountingView, it keeps the column scans and the statistics, and so the plans.
class MeteredView : public store::ForwardingView {
 public:
  MeteredView(StoreView base, ViewWork* work) : ForwardingView(std::move(base)), work_(work) {}

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return Metered(base()->Scan(spec));
  }
  std::unique_ptr<store::QuadScan> ScanColumns(const store::ScanSpec& spec,
                                               const store::ColumnNeed& need) const override {
    return Metered(base()->ScanColumns(spec, need));
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    ++(term.is_literal() ? work_->terms : work_->finds);
    return base()->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    ++work_->terms;
    return base()->Lookup(id);
  }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    QR_RETURN_IF_ERROR(base()->LookupAll(ids, out));
    for (const std::string_view term : out->terms) work_->terms += term.empty() ? 0 : 1;
    return OkStatus();
  }

 private:
  class MeteredScan : public store::QuadScan {
   public:
    MeteredScan(std::unique_ptr<store::QuadScan> base, ViewWork* work)
        : base_(std::move(base)), work_(work) {}
    StatusOr<size_t> Next(store::ColumnBatch* batch) override {
      StatusOr<size_t> rows = base_->Next(batch);
      work_->rows += rows.value_or(0);
      return rows;
    }
    Status SeekTo(const std::vector<TermId>& key) override { return base_->SeekTo(key); }

   private:
    const std::unique_ptr<store::QuadScan> base_;
    ViewWork* const work_;
  };

  std::unique_ptr<store::QuadScan> Metered(std::unique_ptr<store::QuadScan> scan) const {
    if (scan == nullptr) return nullptr;
    ++work_->scans;
    return std::make_unique<MeteredScan>(std::move(scan), work_);
  }

  ViewWork* const work_;
};

// Each entry has a key that 200 entries share, a parent, a text and a time. The first ones also
// have a small graph.
std::vector<rdf::Quad> EntriesAndGraphs() {
  std::vector<rdf::Quad> quads;
  const auto iri = [](const auto&... parts) { return rdf::Term::Iri(StrCat("e:", parts...)); };
  const auto number = [](uint64_t i) { return rdf::Term::Literal(StrCat(i), rdf::kXsdInteger); };
  for (uint64_t i = 1; i <= kEntries; ++i) {
    const rdf::Term entry = iri("n", i), next = iri("n", i + 1), graph = iri("g", i);
    const std::string time =
        StrCat(1900 + i % 121, "-01-01T", 10 + i % 13, ":", 10 + i % 47, ":00Z");
    quads.push_back({entry, iri("k"), number(i % (kEntries / 200)), {}});
    quads.push_back({entry, iri("up"), iri("n", i / 2), {}});
    quads.push_back(
        {entry,
         iri("text"),
         rdf::Term::Literal(StrCat("entry ", i, " of the list"), {}, i % 3 != 0 ? "en" : "de"),
         {}});
    quads.push_back({entry, iri("at"), rdf::Term::Literal(time, rdf::kXsdDateTime), {}});
    if (i <= 1000) quads.push_back({entry, iri("next"), next, {}});
    if (i > kSmallGraphs) continue;
    quads.push_back({entry, iri("p"), next, graph});
    quads.push_back({next, iri("q"), number(i % 7), graph});
    quads.push_back({graph, iri("about"), entry, graph});
  }
  return quads;
}

class SpellingsTest : public testing::Test {
 protected:
  struct Counted {
    std::string answer, plan;
    ViewWork work;
  };

  void SetUp() override {
    store_.Apply({.inserts = EntriesAndGraphs()});
    // The store folds its rows into blocks after the third version.
    while (store_.version() < 3) store_.Apply({});
  }

  Counted Count(std::string_view pattern) {
    const std::string text = StrCat("PREFIX : <e:> SELECT (COUNT(*) AS ?n) { ", pattern, " }");
    const StoreView view = store_.ViewAt(store_.version(), /*sharded=*/false);
    Counted counted{.plan = PlanOf(text, view, {})};
    ViewWork& work = counted.work;
    counted.answer =
        AnswerOf(text, std::make_shared<MeteredView>(view, &work), {}, sparql::ResultFormat::kCsv)
            .value();
    EXPECT_FALSE(counted.answer.ends_with("\n0\r\n")) << pattern;
    std::puts(StrCat(work.scans, " scans, ", work.rows, " rows, ", work.terms, " terms, ",
                     work.finds, " finds: ", pattern)
                  .c_str());
    return counted;
  }

  void ExpectAlike(std::string_view first, std::string_view second) {
    const Counted a = Count(first), b = Count(second);
    EXPECT_EQ(a.answer, b.answer) << first;
    EXPECT_LE(a.work.total(), 3 * b.work.total()) << first << "\n" << a.plan << b.plan;
    EXPECT_LE(b.work.total(), 3 * a.work.total()) << second << "\n" << b.plan << a.plan;
  }

  VersionedStore store_{/*block_rows=*/512};
};

TEST_F(SpellingsTest, CostlyFilterRunsAboveASelectiveJoin) {
  ExpectAlike("?x :k 7 ; :text ?t FILTER(LANG(?t) = 'de')",
              "?x :k 7 ; :text ?t BIND(LANG(?t) AS ?l) FILTER(?l = 'de')");
  ExpectAlike("?x :k 7 ; :at ?t FILTER(YEAR(?t) > 2000)",
              "?x :k 7 ; :at ?t BIND(YEAR(?t) AS ?y) FILTER(?y > 2000)");
}

// The bound allows for the 200 rows of the key, and for the planner's samples of 96 terms each.
TEST_F(SpellingsTest, CostlyFilterReadsOnlyTheTermsOfJoinedRows) {
  for (const std::string_view pattern :
       {"?x :k 7 ; :up ?y . ?y :k ?v FILTER(CONTAINS(STR(?y), '1'))",
        "?x :k 7 ; :up ?y ; :at ?a . ?y :k ?v ; :up ?z . ?z :text ?t FILTER(CONTAINS(?t, '1'))",
        "?x :k 7 { ?x :text ?t FILTER(CONTAINS(?t, '1')) }",
        "?x :k 7 OPTIONAL { ?x :text ?t FILTER(CONTAINS(?t, '1')) }",
        "?x :k 7 OPTIONAL { ?x :up ?y } OPTIONAL { ?y :text ?t FILTER(CONTAINS(?t, '1')) }",
        "?x :k 7 FILTER EXISTS { ?x :text ?t FILTER(CONTAINS(?t, '1')) }",
        "?x :k 7 MINUS { ?x :text ?t FILTER(CONTAINS(?t, '1')) }"}) {
    const Counted counted = Count(pattern);
    EXPECT_LT(counted.work.terms, 600u) << pattern << "\n" << counted.plan;
  }
}

TEST_F(SpellingsTest, FilterOnIdsStaysAtItsScan) {
  const Counted counted = Count("?x :k ?v ; :up ?y FILTER(?v > 97)");
  EXPECT_LT(counted.plan.find(" join"), counted.plan.find("filter")) << counted.plan;
}

TEST_F(SpellingsTest, CostlyFilterRunsBelowAJoinThatMultipliesRows) {
  const Counted counted = Count("?x :text ?t ; :k ?v . ?y :k ?v FILTER(CONTAINS(?t, '777'))");
  EXPECT_LT(counted.plan.find(" join"), counted.plan.find("filter")) << counted.plan;
}

// The paths of length zero keep both EXISTS probes. Each end of the chain has at least 200 rows,
// and the comparison that needs the whole chain leaves 50.
TEST_F(SpellingsTest, ProbesWaitForTheLastSelectiveJoin) {
  const Counted counted = Count(
      "?x :k 7 ; :up ?y . ?y :up ?z . ?z :k ?w . ?x :k ?v FILTER(?v + ?w = 8) FILTER EXISTS { ?x "
      ":up/:next? ?a } FILTER EXISTS { ?z :up/:next? ?b }");
  EXPECT_GE(counted.work.finds, 100u) << "each solution needs two probes";
  EXPECT_LT(counted.work.finds, 200u) << counted.plan;
}

TEST_F(SpellingsTest, NestedExistsIsJoined) {
  ExpectAlike("?x :k 7 ; :up ?y FILTER EXISTS { ?y :k ?v FILTER NOT EXISTS { ?z :next ?y } }",
              "?x :k 7 ; :up ?y FILTER EXISTS { ?y :k ?v } FILTER NOT EXISTS { ?z :next ?y }");
}

TEST_F(SpellingsTest, NegationInManyGraphsIsJoined) {
  for (const std::string_view pattern :
       {"GRAPH ?g { ?x :p ?y FILTER NOT EXISTS { ?y :q 3 } }",
        "GRAPH ?g { ?x :p ?y } FILTER NOT EXISTS { GRAPH ?g { ?y :q 3 } }",
        "GRAPH ?g { ?x :p ?y MINUS { ?y :q 3 } }",
        "GRAPH ?g { ?x :p ?y FILTER NOT EXISTS { ?z :q 3 } }",
        "GRAPH ?g { ?x :p ?y } FILTER NOT EXISTS { GRAPH ?g { ?z :q 3 } }",
        "GRAPH ?g { ?x :p ?y FILTER NOT EXISTS { ?y :q 3 OPTIONAL { ?x :q ?w } } }"}) {
    ExpectAlike(pattern, "GRAPH ?g { ?x :p ?y } MINUS { GRAPH ?g { ?y :q 3 } }");
  }
}

// An EXISTS inside an expression makes a few probes before it evaluates its pattern once.
TEST_F(SpellingsTest, NoPatternIsPlannedForEachGraphOrRow) {
  for (const std::string_view pattern :
       {"GRAPH ?g { ?g :about ?x . ?x :p ?y }", "GRAPH ?g { ?x :p ?y GRAPH ?h { ?y :p ?z } }",
        "GRAPH ?g { ?x :p ?y BIND(EXISTS { ?y :q 3 } AS ?e) } FILTER(?e)",
        "GRAPH ?g { ?x :p ?y FILTER(?x = :n1 || EXISTS { ?z :q 3 }) }",
        "GRAPH ?g { ?x :p ?y OPTIONAL { ?y :q ?v FILTER NOT EXISTS { ?y :q 3 } } }",
        "GRAPH ?g { ?x :p ?y FILTER EXISTS { ?y :q ?v FILTER NOT EXISTS { ?x :q ?v } } }",
        "?x :k ?v FILTER EXISTS { GRAPH ?g { ?x :p ?y MINUS { ?y :q 3 } } }",
        "?x :k ?v FILTER EXISTS { ?x :up ?y OPTIONAL { ?y :next ?z } FILTER(!BOUND(?z)) }"}) {
    const Counted counted = Count(pattern);
    EXPECT_LT(counted.work.finds, 3 * sparql::kExistsProbesBeforeSemiJoin) << pattern << "\n"
                                                                           << counted.plan;
  }
}

TEST_F(SpellingsTest, OneGraphAmongManyIsLookedUp) {
  for (const std::string_view pattern :
       {"GRAPH ?g { ?x ?p ?y FILTER NOT EXISTS { ?y ?q ?z } } FILTER(?g = :g7)",
        "GRAPH ?g { ?x ?p ?y MINUS { ?y ?q ?z } } FILTER(?g IN (:g7, :g8))",
        "BIND(IRI('e:g7') AS ?g) GRAPH ?g { ?x ?p ?y FILTER NOT EXISTS { ?y ?q ?z } }",
        "BIND(:g7 AS ?g) OPTIONAL { GRAPH ?g { ?x ?p ?y MINUS { ?y ?q ?z } } }",
        "VALUES ?g { :g7 } GRAPH ?g { ?x ?p ?y FILTER EXISTS { ?a ?q ?z } }"}) {
    const Counted counted = Count(pattern);
    EXPECT_LT(counted.work.rows, kSmallGraphs) << pattern << "\n" << counted.plan;
  }
}

}  // namespace
}  // namespace quadraft::sim::oracle
