// Walks the table of state kinds through a backup, both restores and the drop of a dataset.
#include "node/cluster/state_kinds.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "node/cluster/dataset_records.h"
#include "node/feature/catalog.h"
#include "node/feature/feature.h"
#include "node/feature/internal_quads.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/erased_restores.h"
#include "node/testing/feature_pairs.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kProbe = "probe";

// The last of these rows has the holder that no feature of the product uses.
constexpr StateKind kProbeRows[] = {
    StateKind::Record("kept/", StateKind::kUnaffected, StateKind::kAnyRestore, StateKind::kDataset,
                      Holder::kNoTerms),
    StateKind::Record("local/", StateKind::kUnaffected, StateKind::kThisCluster,
                      StateKind::kCluster, Holder::kNoTerms),
    StateKind::Graph("plain", StateKind::kDataset, Holder::kPlainQuads)};
const Feature kProbeFeature = {.install = [](const FeatureContext&) {}, .state = kProbeRows};

void WithProbeFeature(NodeId, NodeOptions* options) {
  options->further_features = {&kProbeFeature};
}

// A whole backup, as a restore into a running cluster sends it.
struct SentBackup {
  explicit SentBackup(PrivacyBed& source) {
    EXPECT_EQ(ExtendChain(source, &chain), OkStatus());
    const ChainSnapshot snapshot = ReadBackupChain(chain).value();
    RestoreBatches batches(std::vector<uint32_t>{0});
    for (const std::string& chunk : snapshot.chunks) {
      EXPECT_EQ(contents.Add(chunk), OkStatus());
      EXPECT_EQ(batches.Add(chunk), OkStatus());
    }
    const RestoreBatches::Tables tables = batches.tables().value();
    records = txn::DecodeRecordChanges(tables.records).value();
    step = StrCat("/restore?index=", tables.end.index, "&quads=", tables.end.quad_count,
                  "&digest=", tables.end.digest.ToHex(), "&step=");
  }
  bool Has(const std::string& record) const {
    return std::ranges::count(records, record, &txn::RecordChange::name) > 0;
  }
  void SendTo(PrivacyBed& target) const {
    txn::WriteSet all;
    all.inserts.assign(contents.quads.begin(), contents.quads.end());
    ASSERT_TRUE(Says(target.Ask("POST", step + "begin"), 200));
    ASSERT_TRUE(Says(target.Ask("POST", step + "quads", txn::EncodeWriteSet(all)), 204));
    ASSERT_TRUE(Says(target.Ask("POST", step + "verify"), 204));
    ASSERT_TRUE(Says(target.Ask("POST", step + "finish", txn::EncodeRecordChanges(records)), 204));
  }

  ErasedChain chain;
  RestoredContents contents;
  RecordChanges records;
  std::string step;
};

class StateKindsTest : public testing::Test {
 protected:
  void SetUp() override {
    kinds_.Declare(kProbeRows);
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    ASSERT_TRUE(Says(bed_.Ask("POST", "/upgrade"), 200));
    ASSERT_TRUE(Says(bed_.Ask("POST", "/$/datasets?dbName=books"), 200));
    id_ = FindDataset(context().records(), "books").value().id;
  }
  const FeatureContext& context() {
    return cluster_.node(bed_.node)->services().Get<FeatureContext>();
  }
  template <typename T>
  bool Succeeds(Task<T> task) {
    std::optional<T> result;
    Spawn(KeepRestoreResult(std::move(task), &result));
    while (!result) cluster_.world().RunFor(milliseconds(5));
    return result->ok();
  }
  std::string RecordOf(const StateKind& row) const {
    if (!row.name.ends_with('/')) return std::string(row.name);
    return StrCat(row.name, rdf::KeyInDataset(row.owner == StateKind::kDataset ? id_ : "", kProbe));
  }
  rdf::Quad QuadOf(const StateKind& row) const {
    std::string name(row.name);
    if (const size_t brace = name.find('{'); brace != name.npos)
      name.replace(brace, name.find('}') + 1 - brace, kProbe);
    if (name.ends_with('@')) name += "member";
    const rdf::Term term = rdf::Term::Iri("urn:probe");
    return {term, term, term,
            rdf::InternalGraphIn(row.owner == StateKind::kDataset ? id_ : "", name)};
  }
  bool Store(const StateKind& row) {
    if (!row.is_graph) return Succeeds(SetRecord(context(), RecordOf(row), std::string(kProbe)));
    OptimisticCommit commit;
    commit.set_origin(Origin::kLeavingSite);
    commit.internal_writes.inserts.push_back(QuadOf(row));
    return Succeeds(InternalQuads(context()).Commit(commit));
  }
  // Returns the rows that have got a probe. A running cluster needs its single records as they are.
  std::vector<StateKind> StoreProbes() {
    std::vector<StateKind> stored;
    for (const StateKind& row : kinds_.rows()) {
      if (!row.is_graph && !row.name.ends_with('/')) continue;
      EXPECT_TRUE(Store(row)) << row.name;
      stored.push_back(row);
    }
    return stored;
  }
  RecordChanges AllRecords() const {
    RecordChanges all;
    for (const StateKind& row : kinds_.rows()) {
      if (!row.is_graph) all.push_back({RecordOf(row), std::string(kProbe)});
    }
    return all;
  }
  void ExpectReach(const txn::RecordTable& records, StateKind::Reach reach) const {
    for (const StateKind& row : kinds_.rows()) {
      if (row.is_graph) continue;
      const std::string* const value = records.Find(RecordOf(row));
      // Every restored cluster has an id of its own.
      EXPECT_EQ(value != nullptr && *value == kProbe, row.reach >= reach && row.name != "cluster")
          << row.name;
    }
  }

  StateKinds kinds_;
  ElasticCluster cluster_{1, {.nodes = 3, .shards = 2}, WithProbeFeature};
  PrivacyBed bed_{&cluster_};
  std::string id_;
};

TEST_F(StateKindsTest, EachKindTravelsAsFarAsItsRowSays) {
  const std::vector<StateKind> stored = StoreProbes();
  SentBackup backup(bed_);
  for (const StateKind& row : stored) {
    EXPECT_EQ(
        row.is_graph ? backup.contents.quads.contains(QuadOf(row)) : backup.Has(RecordOf(row)),
        row.reach != StateKind::kThisCluster)
        << row.name;
  }

  // The backup of a classic cluster has all records, so the restores must leave some out too.
  backup.records = AllRecords();
  sim::ScratchEnv scratch(1), folder(2);
  const auto restore = RestoreBackupChain(scratch, backup.chain).value();
  ASSERT_EQ(restore->Write(txn::EncodeRecordChanges(backup.records)), OkStatus());
  const RestoreOptions into{.kv = store::KvOptions::Small(), .kinds = kinds_};
  Restored restored;
  ASSERT_EQ(
      RunRestoreTask(CopyRestored(folder, into, restore->state(), &restored), folder, scratch),
      OkStatus());
  const auto storage =
      Storage::Open(folder, {.id = into.id, .shards = 1, .voters = {into.id}, .kv = into.kv})
          .value();
  const store::GraphState& state = storage->state(meta::MetaData::kFirstGroup);
  ExpectReach(state.records(), StateKind::kNewFolder);
  EXPECT_EQ(state.whole_content().quads, backup.contents.quads.size());

  ElasticCluster running(2, {.nodes = 3, .shards = 2}, WithProbeFeature);
  ASSERT_TRUE(running.WaitUntilSettled());
  PrivacyBed target(&running);
  ASSERT_NO_FATAL_FAILURE(backup.SendTo(target));
  ExpectReach(running.node(target.node)->shards().system().state().records(),
              StateKind::kAnyRestore);
}

TEST_F(StateKindsTest, ADropRemovesExactlyTheStateOfTheDataset) {
  const std::vector<StateKind> stored = StoreProbes();
  ASSERT_TRUE(Succeeds(SetRecord(context(), "kept/of-ds", "1")));
  ASSERT_EQ(bed_.Ask("DELETE", "/$/datasets/books").status / 100, 2);
  cluster_.world().RunFor(seconds(10));
  const SentBackup backup(bed_);
  EXPECT_TRUE(backup.Has("kept/of-ds"));
  for (const StateKind& row : stored) {
    if (row.is_graph) {
      EXPECT_EQ(backup.contents.quads.contains(QuadOf(row)), row.owner == StateKind::kCluster)
          << row.name;
    } else if (row.owner == StateKind::kDataset) {
      // A record that names graphs stays for an hour, to lead the sweeper to late writes.
      EXPECT_EQ(context().records().Find(RecordOf(row)) != nullptr, row.name == "merge/graph/")
          << row.name;
    }
  }
}

TEST_F(StateKindsTest, PlainQuadsAreErasedInTheirDatasetAndInRestores) {
  ASSERT_TRUE(Store(kProbeRows[2]));
  const rdf::Quad quad = QuadOf(kProbeRows[2]);
  const SentBackup before(bed_);
  EXPECT_TRUE(Says(bed_.Ask("POST", before.step + "begin"), 412, "'plain' in the dataset books"));
  for (const std::string dataset : {"ds", "books"}) {
    ASSERT_TRUE(Says(bed_.Erase("subject=urn:probe", "dataset=" + dataset), 200));
    EXPECT_EQ(SentBackup(bed_).contents.quads.contains(quad), dataset == "ds");
    RestoreErasureOptions options;
    options.newest = bed_.List();
    options.further_features = {&kProbeFeature};
    EXPECT_EQ(RestoreErasedStream(before.chain, UINT64_MAX, options).value().quads.contains(quad),
              dataset == "ds");
  }
}

TEST(StateKindTable, NamesWhatHasNoRowAndTreatsItWithCare) {
  const StateKinds kinds;
  txn::RecordTable records;
  ASSERT_EQ(records.Apply({{"ledger/a", "1"}, {"ledgers", "1"}}), OkStatus());
  EXPECT_NE(Message(kinds.CheckDeclared(records)).find("'ledgers'"), std::string::npos);
  EXPECT_EQ(kinds.OfRecord("ledgers").updates, StateKind::kRights);
  EXPECT_EQ(kinds.OfRecord("ledgers").reach, StateKind::kAnyRestore);
  for (const char* const name : {"merge/7", "merge/7/erasures", "dots/7@a:1", "schema"})
    EXPECT_EQ(kinds.CheckDeclared(rdf::InternalGraph(name)), OkStatus());
  for (const char* const name : {"merge/7/other", "dots/7", "dataset/00112233445566ff/schema"})
    EXPECT_NE(kinds.CheckDeclared(rdf::InternalGraph(name)), OkStatus()) << name;
}

TEST(RestoredShapes, AnEmptiedTargetTakesABackupWhoseLostShapesStillStopUpdates) {
  ElasticCluster old(1, {.nodes = 4, .shards = 4, .replicas = 1});
  ASSERT_TRUE(old.WaitUntilSettled());
  old.world().RunFor(seconds(3));
  PrivacyBed source(&old);
  const size_t position = old.node(source.node)->shards().map().Of(rdf::Term::Iri("urn:S"));
  ASSERT_TRUE(Says(source.Update(InsertionOf(kOneValueShape)), 200));
  ASSERT_EQ(source.Insert(old.SubjectIn((position + 1) % 4) + " :v 1"), 200);
  const placement::ShardRow lost = old.directory().shards[position];
  source.node = NodeId(lost.voters.front().value() % 4 + 1);
  old.process(lost.voters.front()).Crash();
  old.world().RunFor(seconds(10));
  ASSERT_TRUE(Says(source.Ask("POST", StrCat("/shards/", lost.id, "/recover?empty=true")), 200));
  old.world().RunFor(seconds(15));
  const SentBackup backup(source);

  ElasticCluster running(2, {.nodes = 3, .shards = 2});
  ASSERT_TRUE(running.WaitUntilSettled());
  PrivacyBed target(&running);
  ASSERT_TRUE(Says(target.Update(InsertionOf(kOneValueShape)), 200));
  ASSERT_TRUE(Says(target.Update("DROP ALL"), 200));
  ASSERT_NO_FATAL_FAILURE(backup.SendTo(target));
  EXPECT_TRUE(Says(target.Update(InsertionOf(":a :v 1, 2")), 412, "store them again"));
  EXPECT_TRUE(Says(target.Update(InsertionOf(kOneValueShape)), 200));
  EXPECT_TRUE(Says(target.Update(InsertionOf(":a :v 1, 2")), 409));
}

}  // namespace
}  // namespace quadraft::node
