#include "store/read/restricted_view.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>

#include "store/index/union_view.h"
#include "store/read/characteristic_sets.h"
#include "store/read/term_id.h"
#include "store/state/graph_state_testing.h"

namespace quadraft::store {
namespace {

auth::GraphRights Rights(const std::vector<std::string>& grants) {
  std::vector<auth::Grant> parsed;
  parsed.reserve(grants.size());
  for (const std::string& text : grants) parsed.push_back(*auth::Grant::Parse(text));
  return auth::GraphRights(std::move(parsed));
}

// What different people may see, and how else one can say which graphs those are.
struct Reader {
  std::vector<std::string> grants;
  bool (*sees)(const Term& graph);
};
const Reader kReaders[] = {
    {{"allow read dataset", "deny read prefix http://secret/"},
     [](const Term& graph) { return !graph.value.starts_with("http://secret/"); }},
    {{"allow read default", "allow manage graph http://example/g1", "allow insert dataset"},
     [](const Term& graph) {
       return graph.is_default_graph() || graph.value == "http://example/g1";
     }},
    {{"allow read prefix http://example/g", "deny read graph http://example/g2"},
     [](const Term& graph) {
       return graph.value.starts_with("http://example/g") && graph.value != "http://example/g2";
     }},
    {{"allow read graph _:notes", "allow read graph http://example/nowhere"},
     [](const Term& graph) { return graph.is_blank(); }},
    {{}, [](const Term&) { return false; }},
};

class RestrictedViewTest : public GraphStateTest {
 protected:
  // Some thousand quads for all to see, and more of them in large and in many small graphs that few
  // may read.
  void Fill(size_t quads) {
    Random random(11, "quads");
    for (uint64_t index = 1; index <= 4; ++index) {
      txn::WriteSet writes;
      for (size_t i = 0; i < quads / 4; ++i) {
        Quad quad = RandomQuad(random, 300);
        quad.graph = Graph(random);
        writes.inserts.push_back(std::move(quad));
      }
      ASSERT_TRUE(state->Apply(std::vector{MakeEntry(index, writes)}).ok());
      if (index == 3) {
        ASSERT_TRUE(state->MakeDurable(LogIndex{index}).ok());
      }
      env.RunUntilIdle();
    }
    whole_ = state->LatestView();
  }
  static Term Graph(Random& random) {
    switch (random.Below(12)) {
      case 0:
        return Term::DefaultGraph();
      case 1:
        return Term::Iri(StrCat("http://example/g", random.Below(4)));
      case 2:
        return random.OneIn(3) ? Term::Blank("notes") : Term::Iri("http://example/g3");
      case 3:
        return Term::Iri(StrCat("http://secret/", random.Below(200)));
      default:
        return Term::Iri("http://secret/large");
    }
  }

  std::shared_ptr<const ReadView> ViewOf(const Reader& reader) const {
    return Restrict(whole_, Rights(reader.grants));
  }

  // The rows of the whole view that lie in graphs which the reader sees, without the prefix.
  std::vector<IdRow> Expected(const ScanSpec& spec, const Reader& reader) {
    const auto columns = PermutationColumns(spec.permutation);
    const auto graph = static_cast<size_t>(
        std::find(columns.begin(), columns.end(), Position::kGraph) - columns.begin());
    std::vector<IdRow>& all = rows_[spec.permutation];
    if (all.empty()) {
      all = RowsFrom(*whole_->Scan({.permutation = spec.permutation}));
      EXPECT_TRUE(std::ranges::is_sorted(all));
    }
    const auto prefix_of = [&spec](const IdRow& row) { return KeyOf(row, spec.prefix.size()); };
    std::vector<IdRow> out;
    for (const IdRow& row : std::ranges::equal_range(all, spec.prefix, {}, prefix_of)) {
      const auto [sees, fresh] = sees_.try_emplace({&reader, row[graph]}, false);
      if (fresh) sees->second = reader.sees(*whole_->Lookup(TermId(row[graph])));
      if (!sees->second) continue;
      out.emplace_back(row.begin() + static_cast<ptrdiff_t>(spec.prefix.size()), row.end());
    }
    return out;
  }

  std::shared_ptr<const ReadView> whole_;
  std::map<Permutation, std::vector<IdRow>> rows_;
  std::map<std::pair<const Reader*, uint64_t>, bool> sees_;  // By graph.
};

TEST_F(RestrictedViewTest, WhoMayReadEverythingGetsTheViewItself) {
  Fill(40);
  EXPECT_EQ(Restrict(whole_, Rights({"allow read dataset"})), whole_);
  EXPECT_EQ(Restrict(whole_, Rights({"allow manage dataset", "deny insert graph http://a"})),
            whole_);
  EXPECT_NE(Restrict(whole_, Rights({"allow read dataset", "deny read graph http://a"})), whole_);
}

TEST_F(RestrictedViewTest, EveryScanIsThatOfTheRowsToBeSeen) {
  Fill(12'000);
  for (const Reader& reader : kReaders) {
    const auto view = ViewOf(reader);
    for (int permutation = 0; permutation < kOrderCount; ++permutation) {
      ScanSpec spec{.permutation = static_cast<Permutation>(permutation)};
      const std::vector<IdRow> seen = Expected(spec, reader);
      EXPECT_EQ(RowsFrom(*view->Scan(spec)), seen) << permutation;
      const std::vector<IdRow> all = rows_[spec.permutation];
      for (const std::vector<IdRow>* rows : {&all, &seen}) {
        for (size_t at = 0; at < rows->size(); at += 1 + rows->size() / 20) {
          for (size_t length = 1; length <= 4; ++length) {
            spec.prefix = KeyOf((*rows)[at], length);
            spec.first_rows = at % 2 == 0 ? kBatchRows : 1;
            const std::vector<IdRow> expected = Expected(spec, reader);
            ASSERT_EQ(RowsFrom(*view->Scan(spec)), expected) << permutation << " " << length;
            if (expected.size() <= kExactCountRows) {
              EXPECT_EQ(*view->EstimateRows(spec), expected.size());
            }
          }
        }
        spec.prefix.clear();
      }
    }
  }
}

TEST_F(RestrictedViewTest, SeeksGoToTheNextRowToBeSeen) {
  Fill(12'000);
  Random random(3, "seeks");
  for (const Reader& reader : kReaders) {
    const auto view = ViewOf(reader);
    for (int round = 0; round < 300; ++round) {
      ScanSpec spec{.permutation = static_cast<Permutation>(random.Below(kPermutationCount))};
      Expected(spec, reader);
      const std::vector<IdRow>& all = rows_[spec.permutation];
      const size_t length = random.Below(4);
      spec.prefix = KeyOf(all[random.Below(all.size())], length);
      const size_t columns = 4 - spec.prefix.size();
      const std::vector<IdRow> seen = Expected(spec, reader);
      const auto scan = view->Scan(spec);
      ColumnBatch batch;
      for (size_t at = 0; at < seen.size();) {
        // To a row of any kind, perhaps one that was passed, and then on for some batches.
        IdRow key = seen[std::min(at + random.Below(seen.size()), seen.size() - 1)];
        if (random.OneIn(3)) ++key[random.Below(columns)];
        key.resize(1 + random.Below(columns));
        ASSERT_TRUE(scan->SeekTo(KeyOf(key, key.size())).ok());
        const auto next = std::lower_bound(seen.begin(), seen.end(), key);
        at = std::max(at, static_cast<size_t>(next - seen.begin()));
        for (uint64_t batches = random.Below(4); batches > 0; --batches) {
          const size_t rows = *scan->Next(&batch);
          ASSERT_EQ(rows == 0, at == seen.size());
          for (size_t row = 0; row < rows; ++row, ++at) {
            for (size_t i = 0; i < columns; ++i)
              ASSERT_EQ(batch.columns[i][row].value(), seen[at][i]);
          }
          if (rows == 0) break;
        }
      }
    }
  }
}

// The scan begins to merge in the midst of rows whose last ids follow each other.
TEST_F(RestrictedViewTest, LosesNoRowWhereItGoesOnOtherwise) {
  txn::WriteSet writes;
  const Term node = Term::Iri("http://example/node");
  for (uint64_t i = 0; i < 1900; ++i)
    writes.inserts.push_back({node, node, node, Term::Iri(StrCat("http://secret/", i))});
  for (uint64_t i = 0; i < 3000; ++i)
    writes.inserts.push_back(
        {node, node, Term::Literal(StrCat(i), rdf::kXsdInteger), Term::Blank("notes")});
  ASSERT_TRUE(state->Apply(std::vector{MakeEntry(1, writes)}).ok());
  whole_ = state->LatestView();
  const ScanSpec spec{.permutation = Permutation::kGspo};
  EXPECT_EQ(RowsFrom(*ViewOf(kReaders[3])->Scan(spec)), Expected(spec, kReaders[3]));
}

TEST_F(RestrictedViewTest, KnowsTheTermsOfQuadsToBeSeen) {
  Fill(3000);
  const QuadSet quads = *ReadAll(*whole_);
  for (const Reader& reader : kReaders) {
    const auto view = ViewOf(reader);
    std::set<Term> all, seen;
    for (const Quad& quad : quads) {
      for (const Term& term : {quad.subject, quad.predicate, quad.object, quad.graph}) {
        all.insert(term);
        if (reader.sees(quad.graph)) seen.insert(term);
      }
    }
    for (const Term& term : all) {
      const bool no_secret = InlineId(term).has_value() || term.is_blank();
      EXPECT_EQ(view->Find(term)->has_value(), no_secret || seen.contains(term)) << term.value;
    }
    EXPECT_FALSE(view->Find(Term::Iri("http://example/unheard-of"))->has_value());
  }
}

// Hidden quads come, and what is said of the others stays as it was.
TEST_F(RestrictedViewTest, EstimatesDoNotTellOfHiddenQuads) {
  const Reader& reader = kReaders[0];
  Random random(5, "quads");
  txn::WriteSet shown, hidden;
  for (int i = 0; i < 20'000; ++i) {
    Quad quad = RandomQuad(random, 4000);
    if (quad.predicate.value.ends_with("0") && !random.OneIn(8)) continue;
    quad.graph = Term::Iri(StrCat("http://example/g", random.Below(4)));
    shown.inserts.push_back(quad);
    quad.graph = Term::Iri(StrCat("http://secret/", random.Below(4)));
    quad.predicate = Term::Iri("http://example/p0");
    hidden.inserts.push_back(quad);
  }
  ASSERT_TRUE(state->Apply(std::vector{MakeEntry(1, shown)}).ok());
  whole_ = state->LatestView();
  const auto before = ViewOf(reader);
  ASSERT_TRUE(state->Apply(std::vector{MakeEntry(2, hidden)}).ok());
  whole_ = state->LatestView();
  const auto after = ViewOf(reader);
  for (int permutation = 0; permutation < kOrderCount; ++permutation) {
    ScanSpec spec{.permutation = static_cast<Permutation>(permutation)};
    const std::vector<IdRow> seen = Expected(spec, reader);
    for (size_t at = 0; at < seen.size(); at += seen.size() / 50) {
      for (size_t length = 0; length <= 3; ++length) {
        spec.prefix = KeyOf(seen[at], length);
        const auto truth = static_cast<double>(Expected(spec, reader).size());
        const uint64_t rows = *after->EstimateRows(spec);
        EXPECT_EQ(rows, *before->EstimateRows(spec)) << permutation << " " << length;
        if (truth > kExactCountRows) {
          EXPECT_NEAR(static_cast<double>(rows), truth, truth / 4);
        }
      }
    }
  }
  const TermId secret = **whole_->Find(Term::Iri("http://secret/1"));
  EXPECT_GT(*whole_->EstimateRows({Permutation::kGspo, {secret}}), 0u);
  EXPECT_EQ(*after->EstimateRows({Permutation::kGspo, {secret}}), 0u);
  EXPECT_FALSE(after->EstimateDistinct({Permutation::kGspo, {secret}})->has_value());
  EXPECT_EQ(*after->SetsOf(secret), nullptr);
  EXPECT_NE(*after->SetsOf(**whole_->Find(Term::Iri("http://example/g1"))), nullptr);
}

// States that share a dictionary, each with the subjects of an equal range of buckets.
class HiddenQuadsTest : public RestrictedViewTest, public testing::WithParamInterface<uint32_t> {
 protected:
  // Returns what the first reader sees after the writes.
  std::shared_ptr<const ReadView> Write(const txn::WriteSet& writes) {
    const uint32_t width = kBucketCount / GetParam() + 1;
    const auto shard_of = [width](const Quad& quad) {
      return BucketOf(rdf::TermFingerprint(quad.subject)) / width;
    };
    std::vector<txn::WriteSet> parts(GetParam());
    for (const Quad& quad : writes.inserts) parts[shard_of(quad)].inserts.push_back(quad);
    for (const Quad& quad : writes.deletes) parts[shard_of(quad)].deletes.push_back(quad);
    ++index_;
    std::vector<UnionView::Part> views;
    for (uint32_t i = 0; i < GetParam(); ++i) {
      if (index_ == 1) shards_.push_back(*GraphState::Open(*kv, GroupId{10 + i}, {}));
      EXPECT_TRUE(shards_[i]->Apply(std::vector{MakeEntry(index_, parts[i])}).ok());
      EXPECT_TRUE(shards_[i]->MakeDurable(LogIndex{index_}).ok());
      env.RunUntilIdle();
      views.push_back({shards_[i]->LatestView(), i * width});
    }
    whole_ = std::make_shared<UnionView>(std::move(views), Timestamp(index_));
    return ViewOf(kReaders[0]);
  }

  // Every number that a plan can take from the view, for the prefixes of one quad.
  static std::vector<uint64_t> NumbersOf(const ReadView& view, const Quad& quad) {
    const TermId ids[] = {**view.Find(quad.subject), **view.Find(quad.predicate),
                          **view.Find(quad.object), **view.Find(quad.graph)};
    std::vector<uint64_t> numbers;
    for (int permutation = 0; permutation < kOrderCount; ++permutation) {
      ScanSpec spec{.permutation = static_cast<Permutation>(permutation)};
      for (const Position position : PermutationColumns(spec.permutation)) {
        numbers.push_back(*view.EstimateRows(spec));
        numbers.push_back(view.EstimateDistinct(spec)->value_or(0));
        const auto scan = view.Scan(spec);
        ColumnBatch batch;
        do {
          numbers.push_back(*scan->Next(&batch));
        } while (numbers.back() > 0);
        spec.prefix.push_back(ids[static_cast<size_t>(position)]);
      }
    }
    const auto sets = *view.SetsOf(ids[3]);
    for (uint32_t set = 0; set < sets->size(); ++set) numbers.push_back(sets->subjects(set));
    return numbers;
  }

  std::vector<std::unique_ptr<GraphState>> shards_;
  uint64_t index_ = 0;
};

TEST_P(HiddenQuadsTest, ChangeNoEstimateAndNoBatchSize) {
  Random random(5, "quads");
  txn::WriteSet shown, hidden, dropped;
  for (int i = 0; i < 12'000; ++i) {
    Quad quad = RandomQuad(random, 3000);
    quad.graph = Term::Iri("http://example/g1");
    shown.inserts.push_back(quad);
    quad.graph = Term::Iri("http://secret/1");
    if (random.OneIn(2)) hidden.inserts.push_back(quad);
  }
  dropped.deletes = hidden.inserts;
  const Quad& quad = shown.inserts[0];
  const std::vector<uint64_t> alone = NumbersOf(*Write(shown), quad);
  EXPECT_EQ(NumbersOf(*Write(hidden), quad), alone);
  const auto view = Write(dropped);
  EXPECT_EQ(NumbersOf(*view, quad), alone);
  // The estimates for one graph are still of use.
  const TermId graph = **view->Find(quad.graph), predicate = **view->Find(quad.predicate);
  EXPECT_NEAR(static_cast<double>(*view->EstimateRows({Permutation::kGspo, {graph}})), 12'000,
              3000);
  EXPECT_NEAR(static_cast<double>(*view->EstimateRows({Permutation::kGpos, {graph, predicate}})),
              4000, 1000);
}

INSTANTIATE_TEST_SUITE_P(Shards, HiddenQuadsTest, testing::Values(1u, 3u));

TEST_F(RestrictedViewTest, CanBeInterruptedWhileThereIsNothingToShow) {
  Fill(12'000);
  int asked = 0;
  const auto interrupted = [&asked]() -> Status {
    if (++asked == 3) return Cancelled("enough");
    return OkStatus();
  };
  const auto view = Restrict(whole_, Rights({"allow read prefix http://nobody/"}), interrupted);
  const auto scan = view->Scan({.permutation = Permutation::kPosg});
  ColumnBatch batch;
  EXPECT_TRUE(absl::IsCancelled(scan->Next(&batch).status()));
  EXPECT_EQ(asked, 3);
}

}  // namespace
}  // namespace quadraft::store
