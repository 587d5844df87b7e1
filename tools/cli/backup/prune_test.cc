// Tests what pruning deletes and keeps, in a store in memory whose changes can fail.
#include "tools/cli/backup/prune.h"

#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "core/raft/types.h"
#include "store/backup/record.h"
#include "tools/cli/backup/catalog.h"

namespace quadraft::cli {
namespace {

class MemoryBackupStore : public BackupStore {
 public:
  Task<StatusOr<std::map<std::string, uint64_t>>> List() override {
    std::map<std::string, uint64_t> sizes;
    for (const auto& [name, bytes] : objects) sizes[name] = bytes.size();
    if (after_listing) std::exchange(after_listing, nullptr)();
    co_return sizes;
  }
  Task<StatusOr<std::string>> Get(std::string name) override {
    if (!objects.contains(name)) co_return NotFound(name);
    co_return objects[name];
  }
  Task<Status> Put(std::string name, std::string bytes) override {
    if (changes_left-- <= 0) co_return Unavailable("crashed");
    objects[name] = std::move(bytes);
    co_return OkStatus();
  }
  Task<Status> Remove(std::string name) override {
    if (changes_left-- <= 0) co_return Unavailable("crashed");
    objects.erase(name);
    co_return OkStatus();
  }

  std::map<std::string, std::string> objects;
  int changes_left = 1000;
  std::function<void()> after_listing;
};

template <typename T>
Task<void> KeepResultOf(Task<T> task, T* result) {
  *result = co_await std::move(task);
}

// The store never waits, so a task ends within Spawn.
template <typename T>
T ResultOf(Task<T> task) {
  T result = Internal("the task has not ended");
  TaskScope scope;
  scope.Spawn(KeepResultOf(std::move(task), &result));
  return result;
}

class PruneTest : public testing::Test {
 protected:
  using Numbers = std::vector<uint64_t>;

  void AddBackup(uint64_t number, uint64_t upon, uint64_t index, bool by_ranges = false) {
    store_.objects[BeginName(number)] = EncodeBackupBegin("c", upon, 0);
    store_.objects[PieceName(number, 0)] = store::EncodeBackupPiece(0, "quads");
    store_.objects[EndName(number)] =
        EncodeBackupEnd({.upon = upon, .pieces = 1, .index = index, .by_ranges = by_ranges});
  }
  // The log was interrupted before the piece, whose entries share one time. The entry `part` is
  // the beginning of a long proposal.
  void AddLog(uint64_t first, uint64_t last, uint64_t part = 0) {
    std::string records;
    const auto add_time = [&records](const store::BackupTime& time) {
      store::PutBackupRecord(&records,
                             {store::BackupRecordKind::kTime, store::EncodeBackupTime(time)});
    };
    add_time({store::kArchiveInterrupted, {}});
    for (uint64_t index = first; index <= last; ++index) {
      const auto kind = index == part ? raft::EntryKind::kPiece : raft::EntryKind::kNormal;
      const store::BackupEntry entry{LogIndex(index), RaftTerm{1}, static_cast<uint8_t>(kind), "x"};
      store::PutBackupRecord(&records,
                             {store::BackupRecordKind::kEntry, store::EncodeBackupEntry(entry)});
    }
    add_time({1000, LogIndex(last)});
    store_.objects[LogPieceName(first)] = store::EncodeBackupPiece(first, records);
  }
  std::string LogOf(uint64_t first, uint64_t last, uint64_t part = 0) {
    // The objects are moved, so that the caller's references to them stay valid.
    auto objects = std::exchange(store_.objects, {});
    AddLog(first, last, part);
    return std::exchange(store_.objects, std::move(objects))[LogPieceName(first)];
  }

  StatusOr<PrunePlan> Run(Retention retention) {
    QR_ASSIGN_OR_RETURN(PrunePlan plan, ResultOf(PlanPrune(store_, retention)));
    QR_RETURN_IF_ERROR(ResultOf(Prune(store_, plan)));
    return plan;
  }
  Catalog Read() { return *ResultOf(ReadCatalog(store_)); }
  Numbers Backups() {
    Numbers numbers;
    for (const auto& [number, backup] : Read().backups) numbers.push_back(number);
    return numbers;
  }

  MemoryBackupStore store_;
};

TEST_F(PruneTest, DamagedPieceOfTheFirstWantedBackupOrItsBaseIsFound) {
  AddBackup(1, 0, 10);
  AddBackup(2, 0, 20);
  AddBackup(3, 2, 30);
  const PrunePlan plan = *ResultOf(PlanPrune(store_, {.keep = 1}));
  EXPECT_TRUE(ResultOf(CheckFirstWantedBackup(store_, plan)).ok());
  for (const uint64_t damaged : {2, 3}) {
    const std::string name = PieceName(damaged, 0);
    const std::string piece = std::exchange(store_.objects[name], "");
    const Status refusal = ResultOf(CheckFirstWantedBackup(store_, plan));
    EXPECT_TRUE(absl::IsFailedPrecondition(refusal)) << refusal;
    EXPECT_NE(Message(refusal).find(name), std::string::npos) << refusal;
    store_.objects[name] = piece;
  }
}

TEST_F(PruneTest, MissingPieceIsDamageUnlessAnotherCommandDeletesItsBackup) {
  AddBackup(1, 0, 10);
  AddBackup(2, 0, 20);
  const PrunePlan plan = *ResultOf(PlanPrune(store_, {.keep = 1}));
  // The first check finds the piece in its listing, and the second does not.
  store_.after_listing = [this] { store_.objects.erase(PieceName(2, 0)); };
  EXPECT_TRUE(absl::IsFailedPrecondition(ResultOf(CheckFirstWantedBackup(store_, plan))));
  EXPECT_TRUE(absl::IsFailedPrecondition(ResultOf(CheckFirstWantedBackup(store_, plan))));
  store_.objects.erase(EndName(2));
  EXPECT_TRUE(ResultOf(CheckFirstWantedBackup(store_, plan)).ok());
}

TEST_F(PruneTest, KeepsWhatAWantedBackupBuildsUpon) {
  AddBackup(1, 0, 10);
  AddBackup(2, 0, 20);
  AddBackup(3, 2, 30);
  AddBackup(4, 3, 40);
  const StatusOr<PrunePlan> plan = Run({.before = 4});
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(plan->backups, Numbers{1});
  EXPECT_EQ(plan->bases, (Numbers{2, 3}));
  EXPECT_EQ(Backups(), (Numbers{2, 3, 4}));
}

TEST_F(PruneTest, CountsOnlyBackupsThatCanBeRestored) {
  for (uint64_t number = 1; number <= 5; ++number) AddBackup(number, 0, 10 * number);
  store_.objects.erase(PieceName(4, 0));
  store_.objects.erase(EndName(5));
  for (const uint64_t before : {4, 5, 6})
    EXPECT_TRUE(absl::IsFailedPrecondition(Run({.before = before}).status()));
  EXPECT_EQ(Backups().size(), 5u);
  ASSERT_TRUE(Run({.keep = 2}).ok());
  EXPECT_EQ(Backups(), (Numbers{2, 3, 4, 5}));
}

TEST_F(PruneTest, LeavesNoLogEntryFromBeforeTheOldestBackup) {
  AddBackup(1, 0, 10);
  AddBackup(2, 0, 25);
  AddLog(11, 20);
  AddLog(21, 30);
  AddLog(31, 40);
  store_.objects[InterruptionName({{10, 1}, {20, 2}})] = "";
  store_.objects[InterruptionName({{20, 2}, {30, 3}})] = "";
  ASSERT_TRUE(Run({.before = 2}).ok());
  EXPECT_EQ(Read().log.size(), 2u);
  EXPECT_EQ(Read().interruptions.size(), 1u);
  EXPECT_EQ(store_.objects[LogPieceName(26)], LogOf(26, 30));

  AddBackup(3, 0, 41);
  EXPECT_TRUE(Run({.before = 3})->log_lags);
  EXPECT_EQ(store_.objects.size(), 3u);
}

TEST_F(PruneTest, KeepsTheBeginningOfALongProposal) {
  AddBackup(1, 0, 25);
  AddLog(21, 30, /*part=*/25);
  ASSERT_TRUE(Run({.keep = 1}).ok());
  EXPECT_EQ(store_.objects[LogPieceName(25)], LogOf(25, 30, /*part=*/25));
  EXPECT_EQ(Run({.keep = 1})->log_pieces, 0u);
}

TEST_F(PruneTest, DamagedPieceOfTheLogStaysAndIsNamed) {
  AddBackup(1, 0, 10);
  AddBackup(2, 0, 25);
  store_.objects[LogPieceName(21)] = "damaged";
  EXPECT_TRUE(Run({.before = 2})->unreadable.starts_with(LogPieceName(21)));
  EXPECT_EQ(Backups(), Numbers{2});
  EXPECT_EQ(Read().log.size(), 1u);
}

TEST_F(PruneTest, DeletesIncrementsWithTheirLeftoversAndTheLogOfAGrownCluster) {
  AddBackup(1, 0, 10);
  AddLog(11, 15);
  AddBackup(2, 0, 30, /*by_ranges=*/true);
  const IncrementId old{.until = 30, .since = 20}, needed{.until = 40, .since = 25};
  store_.objects[IncrementPieceName(old, 0, /*last=*/true, /*has_gap=*/false)] = "a";
  store_.objects[IncrementPieceName(old, 0, /*last=*/false, /*has_gap=*/false)] = "b";
  const std::string stays = IncrementPieceName(needed, 0, /*last=*/true, /*has_gap=*/false);
  store_.objects[stays] = store_.objects["notes.txt"] = "c";
  ASSERT_TRUE(Run({.before = 2}).ok());
  EXPECT_EQ(store_.objects.size(), 5u);
  EXPECT_TRUE(store_.objects.contains(stays) && store_.objects.contains("notes.txt"));
}

TEST_F(PruneTest, CrashAtAnyPointLeavesAValidPlaceAndTheNextRunFinishes) {
  for (uint64_t number = 1; number <= 3; ++number) AddBackup(number, number - 1, 5 * number);
  AddBackup(4, 0, 25);
  AddBackup(5, 4, 35);
  AddLog(6, 20);
  AddLog(21, 30);
  const auto before = store_.objects;
  ASSERT_TRUE(Run({.before = 4}).ok());
  const auto after = store_.objects;
  const int changes = 1000 - store_.changes_left;
  ASSERT_GT(changes, 10);
  for (int allowed = 0; allowed < changes; ++allowed) {
    store_.objects = before;
    store_.changes_left = allowed;
    ASSERT_FALSE(Run({.before = 4}).ok());
    const Catalog catalog = Read();
    for (const auto& [number, backup] : catalog.backups)
      EXPECT_EQ(catalog.ChainOf(number).ok(), backup.end.has_value()) << allowed << " " << number;
    EXPECT_EQ(ResultOf(ReadLogEnd(store_, catalog))->index, 30u);
    store_.changes_left = 1000;
    ASSERT_TRUE(Run({.before = 4}).ok());
    EXPECT_EQ(store_.objects, after) << allowed;
  }
}

TEST_F(PruneTest, CatalogIsReadWhileAnotherCommandPrunes) {
  for (uint64_t number = 1; number <= 3; ++number) AddBackup(number, 0, 10 * number);
  store_.after_listing = [this] { ASSERT_TRUE(Run({.keep = 1}).ok()); };
  const StatusOr<Catalog> catalog = ResultOf(ReadCatalog(store_));
  ASSERT_TRUE(catalog.ok()) << catalog.status();
  EXPECT_FALSE(catalog->ChainOf(1).ok());
  EXPECT_TRUE(catalog->ChainOf(3).ok());
}

}  // namespace
}  // namespace quadraft::cli
