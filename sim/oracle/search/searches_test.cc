// Generated searches over views in memory, judged by the oracle. sim/answers/searches_test.cc asks
// the same of whole nodes, whose runs have companions.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/shard/testing.h"
#include "gtest/gtest.h"
#include "sim/oracle/search/search_oracle.h"
#include "sparql/gather/layered_shards.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"
#include "sparql/update/overlay_view.h"
#include "sparql/update/scan_recorder.h"
#include "store/read/restricted_view.h"

namespace quadraft::sim::oracle {
namespace {

using ViewPtr = std::shared_ptr<const store::ReadView>;

enum class Reader : uint8_t { kOneView, kHiddenGraph, kShards, kOwnWrites, kShardsAndOwnWrites };

// An overlay that owns its terms, as the view of a transaction does.
class ChangedView : public store::ForwardingView {
 public:
  ChangedView(std::shared_ptr<sparql::OverlayTerms> terms,
              const std::vector<sparql::NetWrites::Entry>& changes)
      : ForwardingView(sparql::OverlayView::Make(terms.get(), changes).value()),
        terms_(std::move(terms)) {}

 private:
  const std::shared_ptr<sparql::OverlayTerms> terms_;
};

StatusOr<std::string> AnswerOver(const ViewPtr& view, std::string_view text,
                                 const sparql::QueryLimits& limits) {
  QR_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
  return sparql::WholeAnswer(
      sparql::StartQuery(std::move(query), view, sparql::ResultFormat::kJson, limits));
}

// One dataset, as one kind of reader sees it.
class Bed {
 public:
  Bed(Reader reader, uint64_t seed) : random_(seed, "searches"), oracle_(&random_) {
    const std::vector<rdf::Quad> stored = oracle_.Quads(40 + random_.Below(200));
    std::set<rdf::Quad> quads(stored.begin(), stored.end());
    if (reader == Reader::kOwnWrites || reader == Reader::kShardsAndOwnWrites)
      Change(stored, &quads);
    const bool remote = reader == Reader::kShards || reader == Reader::kShardsAndOwnWrites;
    if (reader == Reader::kHiddenGraph || (remote && random_.OneIn(2))) {
      grants_ = {{*auth::Grant::Parse("allow read dataset"),
                  *auth::Grant::Parse("deny read graph urn:q:g1")}};
      const auto is_hidden = [](const rdf::Quad& quad) { return quad.graph.value == "urn:q:g1"; };
      std::erase_if(quads, is_hidden);
      std::erase_if(changes_, [&](const auto& change) { return is_hidden(change.quad); });
    }
    visible_.assign(quads.begin(), quads.end());
    if (random_.OneIn(2))
      limits_.indexes = std::make_shared<search::IndexCatalog>(SearchOracle::Indexes());
    limits_.fast_paths.eager = !random_.OneIn(4);
    if (!remote) {
      view_ = random_.OneIn(2) ? sparql::MemoryView::Of(stored) : sparql::MemoryView::Dense(stored);
      if (grants_) view_ = store::Restrict(view_, auth::GraphRights(*grants_));
      if (!changes_.empty()) view_ = Changed(view_);
      return;
    }
    const size_t shards = 2 + random_.Below(5);
    const sparql::ShardLayout layout{.shards = shards,
                                     .local = random_.Below(shards),
                                     .fails_one_in = random_.OneIn(3) ? 9u : 0u,
                                     .seed = seed,
                                     .partitioner = ExamplePartitioner(seed % kPartitionerKinds),
                                     .nodes = random_.Below(3)};
    shards_ = std::make_shared<sparql::MemoryShards>(stored, layout);
  }

  // Returns an error if the engine answers a generated search wrongly.
  Status Try(std::map<std::string, int>* not_empty) {
    const SearchCase one = oracle_.Case(visible_, limits_.indexes != nullptr);
    (*not_empty)[one.kind] += one.rows.empty() ? 0 : 1;
    const StatusOr<std::string> answer = Ask(one.query);
    return answer.ok() ? one.Check(*answer) : Annotate(answer.status(), one.where);
  }

 private:
  void Change(const std::vector<rdf::Quad>& stored, std::set<rdf::Quad>* quads) {
    std::map<rdf::Quad, bool> net;
    for (const rdf::Quad& quad : oracle_.Quads(30)) net[quad] = !random_.OneIn(8);
    for (int i = 0; i < 30; ++i) {
      rdf::Quad quad = stored[random_.Below(stored.size())];
      if (random_.OneIn(4)) quad.graph = rdf::Term::Iri("urn:q:g0");
      net[quad] = random_.OneIn(3);
    }
    for (const auto& [quad, inserted] : net) {
      changes_.push_back({.quad = quad, .inserted = inserted});
      quads->erase(quad);
      if (inserted) quads->insert(quad);
    }
  }

  ViewPtr Changed(ViewPtr view) const {
    return std::make_shared<ChangedView>(std::make_shared<sparql::OverlayTerms>(std::move(view)),
                                         changes_);
  }

  StatusOr<std::string> Ask(const std::string& text) {
    if (shards_ == nullptr) return AnswerOver(view_, text, limits_);
    sparql::GatherOptions options = shards_->Options(limits_);
    options.grants = grants_;
    options.pushes = changes_.empty() && !random_.OneIn(4);
    options.searches_at_shards = options.pushes || !random_.OneIn(4);
    if (!changes_.empty()) {
      options.shards = std::make_shared<sparql::LayeredShards>(
          shards_, [this](ViewPtr view) { return Changed(std::move(view)); });
    }
    QR_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
    return shards_->Answer(std::move(query), options);
  }

  Random random_;
  SearchOracle oracle_;
  std::vector<rdf::Quad> visible_;
  std::vector<sparql::NetWrites::Entry> changes_;
  std::optional<std::vector<auth::Grant>> grants_;
  sparql::QueryLimits limits_;
  ViewPtr view_;
  std::shared_ptr<sparql::MemoryShards> shards_;
};

// Returns the first wrong answer, or else checks that each kind of search has often found rows.
Status TrySearches(Reader reader, uint64_t datasets = 40) {
  constexpr int kSearchesPerDataset = 25, kKinds = 7;
  std::map<std::string, int> not_empty;
  for (uint64_t seed = 1; seed <= datasets; ++seed) {
    Bed bed(reader, seed);
    for (int i = 0; i < kSearchesPerDataset; ++i)
      QR_RETURN_IF_ERROR(Annotate(bed.Try(&not_empty), StrCat("dataset ", seed)));
  }
  EXPECT_EQ(not_empty.size(), kKinds);
  for (const auto& [kind, count] : not_empty) EXPECT_GE(count, 20) << kind;
  return OkStatus();
}

class SearchesTest : public testing::Test {
 protected:
  void TearDown() override { SetActiveMutants({}); }

  static void ExpectKilled(const std::string& bug, Reader reader) {
    SetActiveMutants({bug});
    EXPECT_FALSE(TrySearches(reader).ok()) << bug;
  }

  // Returns whether a new label would conflict with an update whose search has found nothing.
  static bool LocksUnmatchedLabels() {
    const rdf::Term label = rdf::Term::Iri("urn:q:label");
    const auto shards = std::make_shared<sparql::MemoryShards>(
        std::vector<rdf::Quad>{{rdf::Term::Iri("urn:q:s"), label, rdf::Term::Literal("a dog"), {}}},
        sparql::ShardLayout{});
    const sparql::Update update =
        *sparql::ParseUpdate(StrCat(SearchOracle::kPrefixes,
                                    "INSERT { :new :label 'a fox' } WHERE { FILTER NOT EXISTS "
                                    "{ ?s text:query (:label 'fox') } }"),
                             {});
    sparql::Gatherer gatherer(shards->Options());
    std::vector<txn::ReadPattern> locks;
    const Status status =
        shards->Await(gatherer.Evaluate([&](const sparql::GatherRun& run) -> Status {
          const auto recorder = std::make_shared<sparql::ScanRecorder>(run.view);
          QR_ASSIGN_OR_RETURN(sparql::UpdateEffect effect,
                              sparql::EvaluateUpdate(update, recorder, "b", run.limits));
          locks = recorder->Narrow(std::move(effect.reads));
          return OkStatus();
        }));
    EXPECT_EQ(status, OkStatus());
    return std::ranges::any_of(locks, [&label](const txn::ReadPattern& lock) {
      return !lock.subject && !lock.object && lock.predicate == label;
    });
  }
};

TEST_F(SearchesTest, OneViewAgreesWithTheOracle) {
  EXPECT_EQ(TrySearches(Reader::kOneView), OkStatus());
}
TEST_F(SearchesTest, HiddenQuadsChangeNoRowAndNoScore) {
  EXPECT_EQ(TrySearches(Reader::kHiddenGraph), OkStatus());
}
TEST_F(SearchesTest, RemoteShardsAgreeWithTheOracle) {
  EXPECT_EQ(TrySearches(Reader::kShards), OkStatus());
}
TEST_F(SearchesTest, SearchesSeeOwnWrites) {
  EXPECT_EQ(TrySearches(Reader::kOwnWrites), OkStatus());
  EXPECT_EQ(TrySearches(Reader::kShardsAndOwnWrites), OkStatus());
}

TEST_F(SearchesTest, UpdateLocksTheWholeSearchedPredicate) {
  EXPECT_TRUE(LocksUnmatchedLabels());
  SetActiveMutants({"search-locks-only-hits"});
  EXPECT_FALSE(LocksUnmatchedLabels());
}

TEST_F(SearchesTest, RelationMatchesEachPairOnce) {
  const auto geo = [](std::string_view name) {
    return rdf::Term::Iri(StrCat("http://www.opengis.net/ont/geosparql#", name));
  };
  const rdf::Term well = rdf::Term::Iri("urn:q:well"), park = rdf::Term::Iri("urn:q:park");
  const ViewPtr view = sparql::MemoryView::Of(
      {{well, geo("asWKT"), rdf::Term::Literal("POINT(1 1)", geo("wktLiteral").value), {}},
       {park,
        geo("asWKT"),
        rdf::Term::Literal("POLYGON((0 0,3 0,0 3,0 0))", geo("wktLiteral").value),
        {}},
       {well, geo("sfWithin"), park, {}}});
  const sparql::QueryLimits limits{
      .indexes = std::make_shared<search::IndexCatalog>(
          search::IndexCatalog{{{.kind = search::IndexKind::kGeo, .relations = true}}})};
  const SearchCase one{
      .query = StrCat(SearchOracle::kPrefixes, "SELECT ?a { ?a geo:sfWithin :park }"),
      .rows = {{well.value, 0}, {park.value, 0}}};
  EXPECT_EQ(one.Check(AnswerOver(view, one.query, limits).value()), OkStatus());
  SetActiveMutants({"relation-found-twice"});
  EXPECT_FALSE(one.Check(AnswerOver(view, one.query, limits).value()).ok());
}

TEST_F(SearchesTest, OracleKillsThePlantedBugs) {
  ExpectKilled("tie-by-id", Reader::kOneView);
  ExpectKilled("argument-lost-in-graph", Reader::kOneView);
  ExpectKilled("limit-before-rights", Reader::kHiddenGraph);
  ExpectKilled("own-write-not-found", Reader::kShardsAndOwnWrites);
  ExpectKilled("only-local-shards-searched", Reader::kShards);
  ExpectKilled("weights-of-one-shard", Reader::kShards);
}

}  // namespace
}  // namespace quadraft::sim::oracle
