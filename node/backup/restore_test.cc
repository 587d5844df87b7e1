// What a new cluster has after a restore or a recovery: sessions, the archived log, transactions.
#include "node/backup/restore.h"

#include <gtest/gtest.h>

#include <optional>
#include <tuple>

#include "core/env/read_file.h"
#include "core/env/replace_file.h"
#include "core/replica/codec.h"
#include "node/backup/reshard.h"
#include "node/backup/restore_batches.h"
#include "node/recovery/quorum_loss_recovery.h"
#include "node/shard/format_guard.h"
#include "node/testing/sim_cluster.h"
#include "sim/world/scratch_env.h"
#include "store/backup/view_snapshot.h"
#include "store/index/union_view.h"

namespace quadraft::node {
namespace {

constexpr NodeId kRestoredNode{1};
constexpr GroupId kFirstShard = meta::MetaData::kFirstGroup;

template <typename T>
T RunInScratch(sim::ScratchEnv& env, Task<T> flow) {
  std::optional<T> result;
  Spawn([](Task<T> flow, std::optional<T>* result) -> Task<void> {
    *result = co_await std::move(flow);
  }(std::move(flow), &result));
  env.RunUntilIdle();
  return result ? *std::move(result) : T(Internal("the flow did not end"));
}

SimCluster::Configure FoundedWith(uint32_t shards) {
  return [shards](NodeId, NodeOptions* options) { options->shards = shards; };
}

// Starts a cluster of one node on a copy of `folder`.
std::unique_ptr<SimCluster> StartOnCopy(Disk& folder, uint32_t shards) {
  auto cluster = std::make_unique<SimCluster>(1, 1, sim::WorldOptions{}, 0, FoundedWith(shards));
  Disk& disk = cluster->process(kRestoredNode).disk();
  for (const char* const directory : {"log", "state"}) {
    QR_CHECK(disk.CreateDirectory(directory).ok());
    const auto names = folder.List(directory);
    for (const std::string& name : *names) {
      if (name.ends_with(kCopySuffix)) continue;  // The node makes the guard folder again.
      const std::string path = StrCat(directory, "/", name);
      QR_CHECK(ReplaceFile(disk, directory, path, *ReadFile(folder, path)).ok());
    }
  }
  EXPECT_TRUE(cluster->WaitForLeader());
  return cluster;
}

Status AddRecords(Restore& restore, std::string_view records) {
  while (!records.empty()) {
    store::BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&records, &record));
    if (!whole) return DataLoss("the stream ends within a record");
    QR_RETURN_IF_ERROR(restore.Add(record));
  }
  return OkStatus();
}

std::string BackupRecordsOf(replica::SnapshotReader& reader) {
  std::string records;
  const std::string head =
      store::EncodeBackupStream({.index = reader.index(), .term = reader.term()});
  store::PutBackupRecord(&records, {store::BackupRecordKind::kStream, head});
  for (std::string chunk = *reader.NextChunk(100); !chunk.empty(); chunk = *reader.NextChunk(100))
    store::PutBackupRecord(&records, {store::BackupRecordKind::kChunk, chunk});
  return records;
}

std::unique_ptr<Restore> BeginRestore(Env& env, RestoreOptions options = {}) {
  options.kv = store::KvOptions::Small();
  return *Restore::Begin(env, options);
}

std::unique_ptr<Storage> OpenFolder(Env& env, uint32_t shards) {
  return *Storage::Open(env, {.id = kRestoredNode,
                              .shards = shards,
                              .voters = {kRestoredNode},
                              .kv = store::KvOptions::Small()});
}

raft::Entry EntryAt(uint64_t index, std::string payload) {
  return {.term = RaftTerm{1},
          .index = LogIndex{index},
          .kind = raft::EntryKind::kNormal,
          .payload = std::make_shared<const std::string>(std::move(payload))};
}

std::string InsertAbout(std::string_view subject) {
  return txn::EncodeWriteSet(
      {.inserts = {
           {rdf::Term::Iri(subject), rdf::Term::Iri("urn:p"), rdf::Term::Literal("x"), {}}}});
}

txn::SessionCommand Registration(uint64_t key) {
  return {.kind = txn::SessionCommand::Kind::kRegister,
          .time_ms = 1,
          .session = {LogIndex{}, key},
          .timeout_ms = 1000,
          .sessions_max = 10};
}

// The parameters are the numbers of shards of the old and of the new cluster.
class RestoredSessionsTest : public testing::TestWithParam<std::tuple<uint32_t, uint32_t>> {
 protected:
  static constexpr int kSessions = 40;  // More registrations than the oracle gives timestamps.

  static txn::SessionId Register(SimCluster& cluster) {
    const auto response = cluster.Call(kRestoredNode, {.method = "POST", .path = "/sessions"});
    const size_t begin = response->body.find_first_of("0123456789");
    const std::string id = response->body.substr(begin, response->body.find('"', begin) - begin);
    return txn::ParseSessionId(id).value_or(txn::SessionId{});
  }
  static std::string Increment(SimCluster& cluster, const txn::SessionId& session, int sequence) {
    http::Request request = SimCluster::UpdateRequest(
        "DELETE { ?s <urn:v> ?o } INSERT { ?s <urn:v> ?n } "
        "WHERE { ?s <urn:v> ?o BIND(?o + 1 AS ?n) }");
    request.headers.emplace_back("quadraft-session", txn::FormatSessionId(session));
    request.headers.emplace_back("quadraft-sequence", StrCat(sequence));
    const auto response = cluster.Call(kRestoredNode, std::move(request));
    return StrCat(response->status, " ", http::Find(response->headers, "quadraft-outcome"));
  }
  static std::string Sum(SimCluster& cluster) {
    return cluster.Select(kRestoredNode, "SELECT (SUM(?o) AS ?sum) { ?s <urn:v> ?o }");
  }
  static Status RestoreInto(sim::ScratchEnv& folder, std::string_view backup, uint32_t shards) {
    sim::ScratchEnv undivided(2);
    const auto restore = BeginRestore(shards == 1 ? folder : undivided);
    QR_RETURN_IF_ERROR(AddRecords(*restore, backup));
    if (shards == 1) return RunInScratch(folder, restore->Finish()).status();
    const ReshardOptions options{
        .shards = shards, .kv = store::KvOptions::Small(), .cluster = "new"};
    return RunInScratch(folder, Reshard(folder, options, restore->state()));
  }
};

TEST_P(RestoredSessionsTest, OldUpdatesAreRepeatedAndNewSessionsGetHigherNumbers) {
  const auto [old_shards, new_shards] = GetParam();
  SimCluster old(1, 3, {}, 0, FoundedWith(old_shards));
  ASSERT_TRUE(old.WaitForLeader());
  ASSERT_EQ(
      old.Update(kRestoredNode, "INSERT DATA { <urn:a> <urn:v> 0 . <urn:b> <urn:v> 0 }")->status,
      200);
  std::vector<txn::SessionId> sessions(kSessions);
  for (txn::SessionId& session : sessions) session = Register(old);
  ASSERT_EQ(Increment(old, sessions.front(), 1), "200 done");
  ASSERT_EQ(Increment(old, sessions.back(), 1), "200 done");
  const auto backup = old.Call(old.follower(), {.method = "GET", .path = "/backup"});
  ASSERT_EQ(backup->status, 200);

  sim::ScratchEnv folder(1);
  const Status restored = RestoreInto(folder, backup->body, new_shards);
  ASSERT_TRUE(restored.ok()) << ToString(restored);
  EXPECT_TRUE(absl::IsFailedPrecondition(RestoreInto(folder, backup->body, 2)))
      << "a node's folder is never written into";
  const auto cluster = StartOnCopy(folder.disk(), new_shards);
  const http::Request past{.method = "GET", .path = "/query", .query = "query=ASK%7B%7D&at=1"};
  EXPECT_EQ(cluster->Call(kRestoredNode, past)->status, 410) << "the history begins at the backup";
  for (int i = 0; i < kSessions; ++i) EXPECT_GT(Register(*cluster).index, sessions.back().index);
  EXPECT_EQ(Increment(*cluster, sessions.front(), 1), "200 repeated");
  EXPECT_EQ(Increment(*cluster, sessions.back(), 1), "200 repeated");
  EXPECT_EQ(Increment(*cluster, sessions.back(), 2), "200 done");

  store::GraphState& state = cluster->node(kRestoredNode)->state();
  ASSERT_TRUE(state.MakeDurable(state.applied_index()).ok());
  cluster->process(kRestoredNode).Crash(sim::CrashKind::kKill);
  cluster->process(kRestoredNode).Start();
  ASSERT_TRUE(cluster->WaitForLeader());
  EXPECT_EQ(Increment(*cluster, sessions.back(), 2), "200 repeated");
  EXPECT_EQ(Sum(*cluster), "6\n");
  EXPECT_EQ(cluster->node(kRestoredNode)->state().sessions().summary().count, 2u * kSessions);
}

INSTANTIATE_TEST_SUITE_P(Shards, RestoredSessionsTest,
                         testing::Combine(testing::Values(1u, 3u), testing::Values(1u, 3u, 7u)));

TEST(ShardedBackupTest, OmitsLaterOutcomesAndReadsAMisplacedCopyOnce) {
  sim::ScratchEnv source(1), target(2);
  const auto storage = OpenFolder(source, 1);
  store::GraphState& state = storage->state(kFirstShard);
  const raft::Entry insert = EntryAt(1, InsertAbout("urn:a"));
  ASSERT_TRUE(state.Apply({&insert, 1}).ok());
  const auto twice = std::make_shared<store::UnionView>(
      std::vector<store::UnionView::Part>{{state.LatestView(), 0}, {state.LatestView(), 100}},
      Timestamp{20});
  txn::SessionTable sessions;
  sessions.Begin(Registration(7), LogIndex{5});
  const auto update = [](uint64_t sequence) {
    return txn::SessionCommand{.kind = txn::SessionCommand::Kind::kUpdate,
                               .session = {LogIndex{5}, 7},
                               .sequence = sequence};
  };
  sessions.Record(update(1), {.index = LogIndex{21}});
  sessions.Record(update(2), {.index = LogIndex{20}});

  const auto reader = store::ReadViewAsSnapshot(twice, Timestamp{20}, sessions, {});
  const auto restore = BeginRestore(target);
  const Status added = AddRecords(*restore, BackupRecordsOf(*reader));
  ASSERT_TRUE(added.ok()) << ToString(added);
  EXPECT_EQ(restore->state().applied_index(), LogIndex{20});
  EXPECT_EQ(restore->state().quad_count(), 1u);
  txn::SessionTable restored = restore->state().sessions();
  EXPECT_EQ(restored.Begin(update(1), LogIndex{30}).verdict, txn::SessionVerdict::kDone);
  EXPECT_EQ(restored.Begin(update(2), LogIndex{31}).verdict, txn::SessionVerdict::kRepeated);
}

TEST(ReleasedRestoreTest, RegistrationUnderATakenNumberChangesNothing) {
  txn::SessionTable sessions;
  sessions.Begin(Registration(7), LogIndex{5});
  const txn::SessionSummary before = sessions.summary();
  sessions.Begin(Registration(8), LogIndex{5});
  EXPECT_EQ(sessions.summary(), before);
  txn::SessionCommand later = Registration(9);
  later.time_ms = 5000;  // Both would expire now.
  sessions.Begin(later, LogIndex{6});
  EXPECT_EQ(sessions.Numbers(), std::vector<LogIndex>{LogIndex{6}});
}

TEST(ReleasedRestoreTest, MiscountedSessionsAreAcceptedOnlyInARestoredFolder) {
  sim::ScratchEnv env(1);
  {
    const auto storage = OpenFolder(env, 2);
    const raft::Entry entry = EntryAt(1, txn::EncodeSessionCommand(Registration(7)));
    ASSERT_TRUE(storage->state(kFirstShard).Apply({&entry, 1}).ok());
    ASSERT_TRUE(storage->state(kFirstShard).MakeDurable(entry.index).ok());
    std::string bytes;
    ASSERT_TRUE(*storage->kv().Get(store::GroupKey(kFirstShard), &bytes));
    store::GraphMeta meta = *store::DecodeGraphMeta(bytes);
    ++meta.sessions.count;
    meta.sessions.digest.Add(txn::SessionFingerprint({LogIndex{1}, 8}, 1000, 1001, 1));
    store::KvBatch batch;
    store::PutGraphMeta(kFirstShard, meta, &batch);
    ASSERT_TRUE(storage->kv().Write(&batch, true).ok());
  }
  const Storage::Options options{.id = kRestoredNode, .voters = {kRestoredNode}};
  EXPECT_TRUE(absl::IsDataLoss(Storage::Open(env, options).status()));
  ASSERT_TRUE(ReplaceFile(env.disk(), "", "cluster-name", "restored").ok());
  const auto storage = Storage::Open(env, options);
  ASSERT_TRUE(storage.ok()) << ToString(storage.status());
  EXPECT_EQ((*storage)->state(kFirstShard).sessions().summary().count, 1u);
  EXPECT_TRUE((*storage)->state(kFirstShard).CheckConsistency().ok());
}

std::string BackupWithFormats(uint32_t formats) {
  sim::ScratchEnv env(1);
  const auto storage = OpenFolder(env, 1);
  const raft::Entry entries[] = {
      EntryAt(1, InsertAbout("urn:1")),
      EntryAt(2, txn::EncodeRecordChanges({{"formats", StrCat(formats)}}))};
  QR_CHECK(storage->state(kFirstShard).Apply(entries).ok());
  return BackupRecordsOf(
      **storage->state(kFirstShard).OpenBackup(replica::StateMachine::kUnknownBase));
}

TEST(RestoredFormatsTest, FolderIsGuardedWithoutAPreview) {
  for (const uint32_t formats : {16u, replica::kWireVersion}) {
    sim::ScratchEnv folder(2);
    const auto restore = BeginRestore(folder);
    ASSERT_EQ(AddRecords(*restore, BackupWithFormats(formats)), OkStatus());
    ASSERT_EQ(RunInScratch(folder, restore->Finish()).status(), OkStatus());
    EXPECT_EQ(CheckGuardedFormats(folder.disk(), formats), OkStatus());
    EXPECT_TRUE(absl::IsFailedPrecondition(CheckGuardedFormats(folder.disk(), formats - 1)));
  }
}

TEST(RestoredFormatsTest, PreviewReportsAGuardThatCannotBeWritten) {
  const std::string backup = BackupWithFormats(replica::kWireVersion);
  sim::ScratchEnv folder(2);
  const auto restore = BeginRestore(folder);
  folder.sim_disk().FailNth(sim::kDiskName, 1);
  Status previewed;
  std::string_view in = backup;
  for (store::BackupRecord record; *store::GetBackupRecord(&in, &record);)
    previewed.Update(restore->Preview(record));
  EXPECT_TRUE(Message(previewed).contains("cannot be guarded")) << ToString(previewed);
}

TEST(RestoredFormatsTest, BackupOfALaterProgramIsRefused) {
  const std::string backup = BackupWithFormats(replica::kWireVersion + 1);
  sim::ScratchEnv folder(2);
  const auto restore = BeginRestore(folder);
  RestoreBatches batches(std::vector<uint32_t>{0});
  Status previewed, batched;
  std::string_view in = backup;
  for (store::BackupRecord record; *store::GetBackupRecord(&in, &record);) {
    previewed.Update(restore->Preview(record));
    if (record.kind == store::BackupRecordKind::kChunk) batched.Update(batches.Add(record.bytes));
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(previewed)) << ToString(previewed);
  EXPECT_TRUE(absl::IsFailedPrecondition(batched)) << ToString(batched);
  ASSERT_EQ(AddRecords(*restore, backup), OkStatus());
  EXPECT_TRUE(absl::IsFailedPrecondition(restore->Result().status()));
}

// The backup is at index 1. Entry N of the archived log inserts one quad.
class ArchivedLogTest : public testing::Test {
 protected:
  ArchivedLogTest() {
    sim::ScratchEnv env(1);
    const auto storage = OpenFolder(env, 1);
    const raft::Entry insert = EntryAt(1, InsertAbout("urn:1"));
    QR_CHECK(storage->state(kFirstShard).Apply({&insert, 1}).ok());
    records_ = BackupRecordsOf(
        **storage->state(kFirstShard).OpenBackup(replica::StateMachine::kUnknownBase));
  }
  void Archive(uint64_t index, int64_t unix_ms) {
    const std::string payload = InsertAbout(StrCat("urn:", index));
    const std::string entry =
        store::EncodeBackupEntry({.index = LogIndex{index},
                                  .term = RaftTerm{1},
                                  .kind = static_cast<uint8_t>(raft::EntryKind::kNormal),
                                  .payload = payload});
    store::PutBackupRecord(&records_, {store::BackupRecordKind::kEntry, entry});
    NoteTime(unix_ms);
  }
  void NoteTime(int64_t unix_ms) {
    const std::string time = store::EncodeBackupTime({.unix_ms = unix_ms});
    store::PutBackupRecord(&records_, {store::BackupRecordKind::kTime, time});
  }
  StatusOr<Restored> RestoreWith(const RestoreOptions& options) {
    sim::ScratchEnv env(2);
    const auto restore = BeginRestore(env, options);
    QR_RETURN_IF_ERROR(AddRecords(*restore, records_));
    return restore->Result();
  }

  std::string records_;
};

TEST_F(ArchivedLogTest, TimeWithinAnInterruptionIsRefused) {
  Archive(2, 1000);
  Archive(3, 2000);
  NoteTime(store::kArchiveInterrupted);
  Archive(4, 9000);
  EXPECT_EQ(RestoreWith({.until_unix_ms = 1500})->quads, 2u);
  EXPECT_TRUE(absl::IsFailedPrecondition(RestoreWith({.until_unix_ms = 5000}).status()));
  EXPECT_EQ(RestoreWith({.until_unix_ms = 9000})->quads, 4u);
  EXPECT_EQ(RestoreWith({.until = LogIndex{3}})->quads, 3u);
}

TEST_F(ArchivedLogTest, GapIsAnErrorUnlessTheRestoreMayStopThere) {
  Archive(2, 1000);
  Archive(5, 9000);
  EXPECT_TRUE(absl::IsDataLoss(RestoreWith({}).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(RestoreWith({.until_unix_ms = 5000}).status()));
  const auto newest = RestoreWith({.stop_at_gap = true});
  ASSERT_TRUE(newest.ok()) << ToString(newest.status());
  EXPECT_EQ(newest->index, LogIndex{2});
  EXPECT_EQ(newest->behind_gap, LogIndex{5});
}

// Writes the logs of a node with two shards, each of which ends at a point of its own.
class RecoveryOfShardsTest : public testing::Test {
 protected:
  txn::TransactionId Id(uint64_t number) const {
    return {Timestamp{number}, Timestamp{number}, 1, number};
  }
  // The transaction's number is its timestamp. The first shard is its anchor.
  void Prepare(size_t shard, uint64_t number) {
    const std::vector<meta::ShardRow>& rows = storage_->shards();
    txn::Prepare prepare;
    prepare.head = {Id(number), txn::CommitMode::kByDecision, rows[0].buckets,
                    std::vector<BucketRange>{rows[0].buckets, rows[1].buckets}};
    prepare.range = rows[shard].buckets;
    prepare.timestamp = Timestamp{number};
    prepare.writes = InsertAbout(StrCat("urn:t", number, "-", shard));
    Append(shard, prepare);
  }
  void Commit(size_t shard, uint64_t number) {
    Append(shard, txn::Decide{Id(number), true, Timestamp{number}});
  }
  void Append(size_t shard, const txn::TransactionEntry& content) {
    const GroupId group = storage_->shards()[shard].group;
    const raft::Entry entry = EntryAt(++last_[shard], txn::EncodeTransactionEntry(content));
    ASSERT_TRUE(storage_->log().SaveHardState(group, {.term = entry.term}).ok());
    ASSERT_TRUE(storage_->log().Append(group, {&entry, 1}).ok());
  }
  TransactionDamage Recover() {
    storage_->log().Sync([](const Status& synced) { EXPECT_TRUE(synced.ok()); });
    env_.RunUntilIdle();
    EXPECT_TRUE(WriteOwnIdentity(env_, kRestoredNode, storage_->identity_file()).ok());
    storage_.reset();
    const auto recovery = *QuorumLossRecovery::Open(env_, NodeId{});
    EXPECT_TRUE(RunInScratch(env_, recovery->FoundCluster()).ok());
    return recovery->transaction_damage();
  }

  sim::ScratchEnv env_{1};
  std::unique_ptr<Storage> storage_ = OpenFolder(env_, 2);
  uint64_t last_[2] = {0, 0};
};

TEST_F(RecoveryOfShardsTest, CompletesWhatIsPreparedAndNamesWhatIsTorn) {
  for (const size_t shard : {0, 1}) {
    Prepare(shard, 5'000'010);
    Commit(shard, 5'000'010);
    Prepare(shard, 5'000'020);
  }
  Commit(1, 5'000'020);  // The anchor's decision is lost: ordinary recovery would abort its part.
  Prepare(1, 5'000'030);
  Commit(1, 5'000'030);
  Prepare(1, 5'000'040);  // It is committed nowhere, so it goes as a whole.

  const TransactionDamage damage = Recover();
  ASSERT_EQ(damage.torn.size(), 1u);
  EXPECT_EQ(damage.torn[0].committed_at, Timestamp{5'000'030});
  EXPECT_EQ(damage.torn[0].present, std::vector<ShardId>{ShardId{2}});
  EXPECT_EQ(damage.torn[0].missing, std::vector<ShardId>{ShardId{1}});
  EXPECT_EQ(damage.torn[0].subjects, std::vector<std::string>{"<urn:t5000030-1>"});
  EXPECT_EQ(damage.whole_below, Timestamp{5'000'010});

  // The oracle's log is empty, so the query also shows that new timestamps lie above the old ones.
  const auto cluster = StartOnCopy(env_.disk(), 2);
  EXPECT_EQ(cluster->Select(kRestoredNode, "SELECT ?s { ?s ?p ?o } ORDER BY ?s"),
            "urn:t5000010-0\nurn:t5000010-1\nurn:t5000020-0\nurn:t5000020-1\nurn:t5000030-1\n");
}

TEST_F(RecoveryOfShardsTest, AnchorDoesNotWaitForEverForALostPart) {
  Prepare(0, 10);
  Commit(0, 10);
  EXPECT_EQ(Recover().torn.size(), 1u);
  const auto cluster = StartOnCopy(env_.disk(), 2);
  EXPECT_EQ(cluster->Select(kRestoredNode, "SELECT ?s { ?s ?p ?o }"), "urn:t10-0\n");
  const txn::TransactionTable& anchor = cluster->node(kRestoredNode)->state().transactions();
  EXPECT_TRUE(
      cluster->world().RunUntilTrue([&] { return anchor.Unfinished().empty(); }, seconds(120)));
}

}  // namespace
}  // namespace quadraft::node
