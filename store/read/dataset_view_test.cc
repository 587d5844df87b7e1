#include "store/read/dataset_view.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/rdf/dataset_graph.h"
#include "store/read/forwarding_view.h"
#include "store/read/restricted_view.h"
#include "store/read/term_id.h"
#include "store/state/graph_state_testing.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kBooks = "00000000000000b0", kFilms = "00000000000000f1";

class ViewThatCountsCalls : public ForwardingView {
 public:
  using ForwardingView::ForwardingView;
  std::unique_ptr<QuadScan> Scan(const ScanSpec& spec) const override {
    ++scans;
    rows += base()->EstimateRows(spec).value();
    return base()->Scan(spec);
  }
  StatusOr<Term> Lookup(TermId id) const override {
    ++lookups;
    return base()->Lookup(id);
  }

  mutable uint64_t scans = 0, rows = 0, lookups = 0;
};

class DatasetViewTest : public GraphStateTest {
 protected:
  // All datasets have the same graph names. Some of them are also subjects, and one triple is in
  // more graphs than a batch has rows.
  void Fill(uint64_t graphs = 20, uint64_t copies = kBatchRows + 100) {
    Random random(5, "quads");
    txn::WriteSet writes;
    const auto add = [&](std::string_view dataset, const Quad& own) {
      own_[std::string(dataset)].insert(own);
      writes.inserts.emplace_back(own).graph = rdf::StoredGraph(dataset, own.graph);
    };
    for (const std::string_view dataset : {std::string_view(), kBooks, kFilms}) {
      for (int i = 0; i < 3000; ++i) {
        Quad quad = RandomQuad(random, 12);
        quad.graph = random.OneIn(3) ? Term::DefaultGraph() : Named(random.Below(graphs));
        if (random.OneIn(20)) quad.subject = Named(random.Below(10));
        add(dataset, quad);
      }
      for (uint64_t i = 0; i < (dataset == kFilms ? kBatchRows + 100 : copies); ++i)
        add(dataset, {Named(0), Named(1), Named(2), Named(i)});
    }
    add(kFilms, {Term::Iri("urn:secret"), Named(1), Named(2), Term::Iri("urn:secret:graph")});
    ASSERT_TRUE(state->Apply(std::vector{MakeEntry(1, writes)}).ok());
  }

  static Term Named(uint64_t number) {
    return number == 19 ? Term::Blank("notes") : Term::Iri(StrCat("urn:g", number));
  }

  std::shared_ptr<const ReadView> ViewOf(std::string_view dataset,
                                         std::shared_ptr<const ReadView> store = nullptr) const {
    auth::GraphRights rights({auth::Grant{.actions = auth::kRead}});
    rights.ConfineTo(std::string(dataset));
    return Restrict(store ? store : state->LatestView(), auth::GraphRights(rights.ForShards()));
  }

  // Returns the rows that the dataset's quads have by the ids of the view.
  std::vector<IdRow> Expected(const ReadView& view, std::string_view dataset, Permutation order) {
    std::vector<IdRow> rows;
    for (const Quad& quad : own_[std::string(dataset)]) {
      const Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
      IdRow& row = rows.emplace_back();
      for (const Position position : PermutationColumns(order)) {
        const Term& term = *terms[static_cast<size_t>(position)];
        const TermId id = view.Find(term).value().value_or(kNoTerm);
        EXPECT_EQ(view.Lookup(id).value_or(Term()), term);
        row.push_back(id.value());
      }
    }
    std::ranges::sort(rows);
    return rows;
  }

  static std::vector<IdRow> Below(const std::vector<IdRow>& all, const std::vector<TermId>& key) {
    std::vector<IdRow> rows;
    for (const IdRow& row : all) {
      if (KeyOf(row, key.size()) == key)
        rows.emplace_back(row.begin() + static_cast<ptrdiff_t>(key.size()), row.end());
    }
    return rows;
  }

  void CompareScansAndSeeks();

  std::map<std::string, std::set<Quad>> own_;
};

void DatasetViewTest::CompareScansAndSeeks() {
  Random random(3, "scans");
  for (const std::string_view dataset : {std::string_view(), kBooks}) {
    const auto view = ViewOf(dataset);
    for (int order = 0; order < kPermutationCount; ++order) {
      ScanSpec spec{.permutation = static_cast<Permutation>(order)};
      const std::vector<IdRow> all = Expected(*view, dataset, spec.permutation);
      for (int round = 0; round < 30; ++round) {
        spec.prefix = KeyOf(all[random.Below(all.size())], round == 0 ? 0 : random.Below(4));
        spec.first_rows = random.OneIn(2) ? kBatchRows : 1;
        const std::vector<IdRow> rows = Below(all, spec.prefix);
        ASSERT_EQ(RowsFrom(*view->Scan(spec)), rows) << order << " " << spec.prefix.size();

        const auto scan = view->Scan(spec);
        ColumnBatch batch;
        const size_t passed = random.OneIn(2) ? scan->Next(&batch).value() : 0;
        IdRow key = rows[random.Below(rows.size())];
        if (random.OneIn(3)) ++key.back();
        key.resize(1 + random.Below(key.size()));
        ASSERT_TRUE(scan->SeekTo(KeyOf(key, key.size())).ok());
        const auto next = std::max(std::ranges::lower_bound(rows, key),
                                   rows.begin() + static_cast<ptrdiff_t>(passed));
        ASSERT_EQ(RowsFrom(*scan), std::vector(next, rows.end())) << order;
      }
    }
  }
}

TEST_F(DatasetViewTest, ScansAndSeeksAreThoseOfTheDatasetAlone) {
  Fill();
  CompareScansAndSeeks();
}

TEST_F(DatasetViewTest, ScansAndSeeksOfListedGraphs) {
  Fill(20, 20);
  CompareScansAndSeeks();
}

TEST_F(DatasetViewTest, ScansAndSeeksOfGraphsThatAreMergedAtOnce) {
  Fill(2, 2);
  CompareScansAndSeeks();
}

TEST_F(DatasetViewTest, ScanAcrossGraphsReadsNothingOfOtherDatasets) {
  Fill(2, 2);
  for (const uint64_t graphs : {2u, 3u}) {
    const auto store = std::make_shared<ViewThatCountsCalls>(state->LatestView());
    ScanSpec spec;
    for (uint64_t i = 0; i < 3; ++i) spec.prefix.push_back(**store->Find(Named(i)));
    EXPECT_EQ(RowsFrom(*ViewOf(kBooks, store)->Scan(spec)).size(), graphs);
    EXPECT_EQ(store->rows, graphs);
    EXPECT_EQ(store->lookups, graphs);
    // The next view must find a graph that the cached lists lack.
    txn::WriteSet writes;
    writes.inserts = {{Named(0), Named(1), Named(2), rdf::StoredGraph(kBooks, Named(graphs))}};
    ASSERT_TRUE(state->Apply(std::vector{MakeEntry(graphs, writes)}).ok());
  }
}

TEST_F(DatasetViewTest, LookupFindsTermsWithoutScansAndStaysInItsDataset) {
  Fill(2, 2);
  const auto store = std::make_shared<ViewThatCountsCalls>(state->LatestView());
  const auto view = ViewForLookup(ViewOf("", store).get());
  const TermId stored = **view->Find(rdf::StoredGraph(kFilms, Named(1)));
  EXPECT_TRUE(RowsFrom(*view->Scan({Permutation::kGspo, {stored}})).empty());
  EXPECT_EQ(store->scans, 0u);
  auth::GraphRights none;
  none.ConfineTo("");
  EXPECT_EQ(ViewForLookup(Restrict(store, none).get()), nullptr);
}

TEST_F(DatasetViewTest, TermsAndStoredNamesOfOtherDatasetsAreUnknown) {
  Fill();
  const Term stored = rdf::StoredGraph(kFilms, Named(1));
  const TermId stored_id = state->LatestView()->Find(stored).value().value_or(kNoTerm);
  for (const std::string_view dataset : {std::string_view(), kBooks}) {
    const auto view = ViewOf(dataset);
    for (const Term& term : {Term::Iri("urn:secret"), Term::Iri("urn:secret:graph"), stored})
      EXPECT_EQ(view->Find(term).value(), std::nullopt) << term.value;
    EXPECT_TRUE(RowsFrom(*view->Scan({Permutation::kGspo, {stored_id}})).empty());
  }
  EXPECT_NE(ViewOf(kFilms)->Find(Term::Iri("urn:secret:graph")).value(), std::nullopt);
}

TEST(DatasetGraphTest, StoredNamesLeadBackToTheirDatasetAndName) {
  for (const Term& own : {Term::DefaultGraph(), Term::Iri("urn:g"), Term::Blank("b")}) {
    EXPECT_EQ(rdf::StoredGraph("", own), own);
    EXPECT_EQ(rdf::DatasetOfGraph(rdf::StoredGraph(kBooks, own)), kBooks);
    EXPECT_EQ(rdf::OwnGraphName(rdf::StoredGraph(kBooks, own)), own);
  }
  for (const char* rest : {"", "1:urn:g", "00000000000000b0", "00000000000000b00:urn:g"})
    EXPECT_EQ(rdf::DatasetOfGraph(Term::Iri(StrCat(rdf::kDatasetGraphPrefix, rest))), "");
}

}  // namespace
}  // namespace quadraft::store
