#include "store/state/side_tables.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "store/backup/chain_reader.h"
#include "store/backup/view_snapshot.h"
#include "store/state/cut_testing.h"
#include "store/state/side_table_testing.h"

namespace quadraft::store {
namespace {

struct NotesMachine : CutMachine {
  explicit NotesMachine(Layout layout = Layout::kDense) : CutMachine(layout) {
    options.keyed_tables = kTablesWithNotes;
    Restart();
  }

  // Returns the notes that the group has after a fold and a restart.
  NoteTexts Stored(GroupId group) {
    EXPECT_EQ(Of(group).MakeDurable(Of(group).applied_index()), OkStatus());
    Restart();
    return NotesIn(Of(group));
  }
};

struct SideTablesTest : testing::Test {
  static constexpr GroupId kShard{2}, kLower{3}, kUpper{4}, kUnion{5};
  static constexpr uint32_t kLow = kMiddleBucket - 1, kHigh = kMiddleBucket;

  void SetUp() override {
    Log(WritesAt(5, {.inserts = NumberedQuads(0, 50)}));
    Log(NoteEntry(10, kLow, "low"));
    Log(NoteEntry(20, kHigh, "high"));
  }
  GraphState& shard() { return machine.Of(kShard); }
  void Log(const std::string& payload) { ASSERT_EQ(ApplyNext(shard(), payload), OkStatus()); }

  // Restores an increment whose reading was resumed, so that its rows come twice.
  StatusOr<NoteTexts> RestoredAt(uint64_t at, KeyedTableKinds kinds = kTablesWithNotes) {
    ChainReader reader({.at = Timestamp(at)}, {}, &Fingerprint, kinds);
    NotesMachine fresh;
    QR_ASSIGN_OR_RETURN(auto writer, fresh.state->BeginSnapshot(LogIndex(at), RaftTerm{1}, {}));
    QR_RETURN_IF_ERROR(writer->AddChunk(reader.FirstChunk()));
    const std::string head = EncodeBackupStream({.index = LogIndex{100}});
    QR_RETURN_IF_ERROR(reader.Add(0, {BackupRecordKind::kStream, head}).status());
    QR_ASSIGN_OR_RETURN(const auto sent, EncodeShardTables(shard().tables(), Timestamp{100}));
    for (int copy = 0; copy < 2; ++copy)
      QR_RETURN_IF_ERROR(reader.Add(0, {BackupRecordKind::kChunk, sent.at(0)}).status());
    QR_ASSIGN_OR_RETURN(const auto tail, reader.LastChunks());
    for (const std::string& chunk : tail) QR_RETURN_IF_ERROR(writer->AddChunk(chunk));
    QR_RETURN_IF_ERROR(writer->Commit());
    return NotesIn(*fresh.state);
  }

  static void ExpectUnknown(const Status& status) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_NE(Message(status).find("does not know side table 63"), std::string::npos) << status;
  }

  const NoteTexts low = {{kLow, "low"}}, high = {{kHigh, "high"}};
  const NoteTexts both = {{kLow, "low"}, {kHigh, "high"}};
  NotesMachine machine;
};

TEST_F(SideTablesTest, SurvivesARestartAndAMoveToANewSpace) {
  EXPECT_EQ(machine.Stored(kShard), both);
  Log(NoteEntry(30, kLow, ""));
  EXPECT_EQ(machine.Stored(kShard), high);
  Log(ClearAt(40, {.target = txn::GraphClear::Target::kAll}));
  EXPECT_EQ(machine.Stored(kShard), high);
  machine.ExpectTidy();
}

TEST_F(SideTablesTest, TravelsInWholeSnapshotsAndInThoseOfChanges) {
  NotesMachine other;
  size_t whole = 0, changes = 0;
  ASSERT_EQ(SendSnapshot(shard(), other.Of(kShard), &whole).status(), OkStatus());
  EXPECT_EQ(other.Stored(kShard), both);
  Log(NoteEntry(30, kLow, ""));
  ASSERT_EQ(SendSnapshot(shard(), other.Of(kShard), &changes).status(), OkStatus());
  EXPECT_LT(changes, whole / 2);
  EXPECT_EQ(other.Stored(kShard), high);
}

TEST_F(SideTablesTest, SplitsAndMergesByBucket) {
  ASSERT_EQ(machine.Freeze(kShard, kMiddleBucket), OkStatus());
  EXPECT_TRUE(absl::IsUnavailable(ApplyNext(shard(), NoteEntry(30, kLow, "frozen"))));
  ASSERT_EQ(
      machine.Cut({{&shard(), kAllBuckets}}, {{kLower, kLowerBuckets}, {kUpper, kUpperBuckets}}),
      OkStatus());
  EXPECT_EQ(machine.Stored(kLower), low);
  EXPECT_EQ(machine.Stored(kUpper), high);
  for (const GroupId half : {kLower, kUpper}) ASSERT_EQ(machine.Freeze(half, 0), OkStatus());
  ASSERT_EQ(
      machine.Cut({{&machine.Of(kLower), kLowerBuckets}, {&machine.Of(kUpper), kUpperBuckets}},
                  {{kUnion, kAllBuckets}}),
      OkStatus());
  for (const GroupId old : {kShard, kLower, kUpper}) ASSERT_EQ(machine.Remove(old), OkStatus());
  EXPECT_EQ(machine.Stored(kUnion), both);
  machine.ExpectTidy();
}

TEST_F(SideTablesTest, IsCopiedForARecovery) {
  ASSERT_EQ(CopyState(shard(), kUnion), OkStatus());
  EXPECT_EQ(machine.Stored(kUnion), both);
}

TEST_F(SideTablesTest, NeedsAnHeirAndGoesToIt) {
  const auto grow = [](GroupId heir) {
    return txn::EncodeRecordChanges({{std::string(kGrownRecord), StrCat(heir)}});
  };
  Log(WritesAt(30, {.deletes = NumberedQuads(0, 50)}));
  EXPECT_TRUE(Message(ApplyNext(shard(), grow(GroupId{}))).ends_with(" and 2 notes"));
  Log(grow(kUnion));
  EXPECT_EQ(machine.Stored(kUnion), both);
  EXPECT_EQ(machine.Stored(kShard), NoteTexts());
}

TEST_F(SideTablesTest, SurvivesTheConversionToTheDenseLayout) {
  NotesMachine old(Layout::kBucketed);
  size_t sent = 0;
  ASSERT_EQ(SendSnapshot(shard(), old.Of(kShard), &sent).status(), OkStatus());
  ASSERT_EQ(old.Convert(), OkStatus());
  EXPECT_EQ(old.Stored(kShard), both);
}

TEST_F(SideTablesTest, ErasureRedactsIt) {
  const SideTable& notes = *shard().tables().keyed(kNotesTable);
  Log(NoteEntry(30, kLow, kSecretNote));
  Log(notes.RedactionEntry().value_or(""));
  EXPECT_EQ(notes.RedactionEntry(), std::nullopt);
  ASSERT_EQ(machine.Erase(), OkStatus());
  EXPECT_EQ(machine.Stored(kShard), (NoteTexts{{kLow, "redacted"}, {kHigh, "high"}}));
}

TEST_F(SideTablesTest, IsRestoredAsOfAnyMoment) {
  Log(NoteEntry(30, kLow, "later"));
  EXPECT_EQ(RestoredAt(9).value(), NoteTexts());
  EXPECT_EQ(RestoredAt(10).value(), low);
  EXPECT_EQ(RestoredAt(29).value(), both);
  EXPECT_EQ(RestoredAt(100).value(), NotesIn(shard()));
  ExpectUnknown(RestoredAt(100, {}).status());
}

TEST_F(SideTablesTest, ImportMayBeRepeated) {
  TableCursor rows = shard().tables().keyed(kNotesTable)->Rows();
  const std::string entry = EncodeTableImport(kNotesTable, NextTableRows(rows, SIZE_MAX).encoded);
  for (int copy = 0; copy < 2; ++copy) ASSERT_EQ(ApplyNext(machine.Of(kUnion), entry), OkStatus());
  EXPECT_EQ(machine.Stored(kUnion), both);
}

TEST_F(SideTablesTest, BadEntriesChangeNothing) {
  const std::string huge(kKeyedRowBytesMax, 'x');
  EXPECT_TRUE(absl::IsInvalidArgument(ApplyNext(shard(), NoteEntry(30, kLow, huge))));
  EXPECT_TRUE(absl::IsInvalidArgument(ApplyNext(shard(), NoteEntry(30, kShardBucketCount, "x"))));
  EXPECT_TRUE(absl::IsUnavailable(ApplyNext(shard(), NoteEntry(0, kLow, "no stamp"))));
  EXPECT_TRUE(absl::IsDataLoss(ApplyNext(shard(), EncodeTableImport(kNotesTable, {"x"}))));
  EXPECT_TRUE(absl::IsDataLoss(ApplyNext(shard(), EncodeTableCommand(kSessionTableId, ""))));
  EXPECT_EQ(machine.Stored(kShard), both);
}

TEST_F(SideTablesTest, MissingRowIsDataLoss) {
  ASSERT_EQ(machine.Stored(kShard), both);
  const SpaceId space = ReadGraphMeta(*machine.kv, kShard)->value_or(GraphMeta()).space;
  KvBatch batch;
  batch.Delete(shard().tables().keyed(kNotesTable)->Keys(space).front());
  machine.others.clear();
  ASSERT_EQ(machine.kv->Write(&batch, /*sync=*/true), OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(GraphState::Open(*machine.kv, kShard, machine.options).status()));
}

TEST_F(SideTablesTest, ProgramWithoutTheTableRefusesItAndLosesNothing) {
  CutMachine older(Layout::kDense);
  size_t sent = 0;
  ExpectUnknown(SendSnapshot(shard(), older.Of(kShard), &sent).status());
  ExpectUnknown(ApplyNext(older.Of(kShard), NoteEntry(10, kLow, "low")));
  ExpectUnknown(older.Of(kShard).failed());
  EXPECT_EQ(older.Of(kShard).applied_index(), LogIndex{});

  ASSERT_EQ(machine.Stored(kShard), both);
  machine.others.clear();
  ExpectUnknown(GraphState::Open(*machine.kv, kShard, older.options).status());
  machine.env.RunUntilIdle();
  EXPECT_EQ(machine.Stored(kShard), both);
}

}  // namespace
}  // namespace quadraft::store
