// What stands in logs and snapshots: encodings, whole and damaged.
#include "core/txn/transaction.h"

#include <gtest/gtest.h>

#include "core/env/random.h"
#include "core/txn/clear.h"
#include "core/txn/decision_batch.h"
#include "core/txn/transaction_table.h"

namespace quadraft::txn {
namespace {

using rdf::Term;

Prepare MakePrepare(uint64_t number, CommitMode mode = CommitMode::kParallel) {
  Prepare prepare;
  prepare.head = {{Timestamp{7}, Timestamp{9 + number}, 0xabcdef, number},
                  mode,
                  {0, 8000},
                  {{0, 8000}, {8000, kShardBucketCount}}};
  prepare.range = number % 2 == 0 ? prepare.head.anchor : prepare.head.participants[1];
  prepare.timestamp = Timestamp{12 + number};
  WriteSet writes;
  writes.inserts.push_back(
      {Term::Iri("s"), Term::Iri("p"), Term::Literal("o", {}, "en"), Term::Iri("g")});
  writes.deletes.push_back({Term::Blank("b"), Term::Iri("p"), Term::Iri("o"), {}});
  prepare.writes = EncodeWriteSet(writes);
  prepare.reads = {{.subject = Term::Iri("s")},
                   {},
                   {.predicate = Term::Iri("p"), .graph = Term::DefaultGraph()}};
  EXPECT_TRUE(prepare.SetLocks().ok());
  return prepare;
}

std::vector<TransactionEntry> Entries() {
  const TransactionId id = MakePrepare(1).head.id;
  Prepare clears = MakePrepare(2, CommitMode::kByDecision);
  clears.writes = EncodeClear({.graph = Term::Iri("g")}, {});
  clears.reads.clear();
  return {MakePrepare(1),
          clears,
          Decide{id, true, Timestamp{40}},
          Decide{id, false, {}},
          Refuse{id},
          Forget{Timestamp{30}, {id, clears.head.id}},
          Forget{}};
}

TEST(TransactionTest, EntriesComeBackAsTheyWere) {
  for (const TransactionEntry& entry : Entries()) {
    const std::string bytes = EncodeTransactionEntry(entry);
    EXPECT_TRUE(IsTransactionEntry(bytes));
    const auto decoded = DecodeTransactionEntry(bytes);
    ASSERT_TRUE(decoded.ok()) << ToString(decoded.status());
    EXPECT_EQ(decoded->index(), entry.index());
    EXPECT_EQ(EncodeTransactionEntry(*decoded), bytes);
  }
  const auto decoded = DecodeTransactionEntry(EncodeTransactionEntry(MakePrepare(1)));
  const auto& prepare = std::get<Prepare>(*decoded);
  EXPECT_EQ(prepare.head, MakePrepare(1).head);
  EXPECT_EQ(prepare.range, MakePrepare(1).range);
  EXPECT_EQ(prepare.reads.size(), 3u);
  EXPECT_EQ(prepare.reads[2].graph, Term::DefaultGraph());
  EXPECT_EQ(prepare.locks->writes.size(), 2u);
  EXPECT_FALSE(IsTransactionEntry(EncodeWriteSet({})));
}

TEST(TransactionTest, NoPartOfAnEntryIsAnEntry) {
  for (const TransactionEntry& entry : Entries()) {
    const std::string bytes = EncodeTransactionEntry(entry);
    for (size_t length = 0; length < bytes.size(); ++length)
      EXPECT_TRUE(absl::IsDataLoss(DecodeTransactionEntry(bytes.substr(0, length)).status()))
          << entry.index() << " cut at " << length;
    EXPECT_TRUE(absl::IsDataLoss(DecodeTransactionEntry(bytes + '\0').status()));
  }
}

// Whatever is taken for an entry or a record must encode to itself, and harm nobody who applies it.
TEST(TransactionTest, DamagedBytesAreRefusedOrMeanWhatTheySay) {
  Random random(11, "damage");
  const std::vector<TransactionEntry> entries = Entries();
  size_t refused = 0, taken = 0;
  for (int i = 0; i < 60'000; ++i) {
    const TransactionEntry& entry = entries[random.Below(entries.size())];
    const bool record = entry.index() == 0 && random.Below(2) == 0;
    std::string bytes;
    if (record) {
      const auto& prepare = std::get<Prepare>(entry);
      bytes = TransactionTable::Encode(prepare.head.id,
                                       {{TransactionStatus::kPrepared, prepare.timestamp},
                                        std::make_shared<const Prepare>(prepare),
                                        {}});
    } else {
      bytes = EncodeTransactionEntry(entry);
    }
    for (uint64_t changes = 1 + random.Below(3); changes > 0; --changes) {
      const size_t at = random.Below(bytes.size());
      if (random.Below(3) == 0) {
        bytes.erase(at, 1 + random.Below(4));
        if (bytes.empty()) bytes = "x";
      } else {
        bytes[at] = static_cast<char>(random.Below(256));
      }
    }
    TransactionTable table;
    if (record) {
      const Status restored = table.Restore(bytes);
      ASSERT_TRUE(restored.ok() || absl::IsDataLoss(restored)) << ToString(restored);
      ++(restored.ok() ? taken : refused);
      continue;
    }
    const auto decoded = DecodeTransactionEntry(bytes);
    ASSERT_TRUE(decoded.ok() || absl::IsDataLoss(decoded.status())) << ToString(decoded.status());
    ++(decoded.ok() ? taken : refused);
    if (!decoded.ok()) continue;
    const auto again = DecodeTransactionEntry(EncodeTransactionEntry(*decoded));
    ASSERT_TRUE(again.ok()) << ToString(again.status());
    table.Apply(*decoded);
  }
  EXPECT_GT(refused, 10'000u);
  EXPECT_GT(taken, 1'000u);
}

TEST(DecisionBatchTest, KeepsItsOrderAndIsRefusedWholeIfDamaged) {
  const TransactionId first{Timestamp(1), Timestamp(2), 3, 4},
      second{Timestamp(1), Timestamp(1), 3, 5};
  const std::vector<TransactionEntry> steps = {Decide{first, true, Timestamp(7)},
                                               Decide{second, true, Timestamp(6)}};
  std::string payload = EncodeTransactionSteps(steps);
  ASSERT_TRUE(IsTransactionEntry(payload));
  EXPECT_EQ(EncodeTransactionSteps(DecodeTransactionSteps(payload).value()), payload);
  EXPECT_EQ(DecisionsOf(payload).at(1).id, second);
  EXPECT_EQ(EncodeTransactionSteps({steps.data(), 1}), EncodeTransactionEntry(steps[0]));
  payload.pop_back();
  EXPECT_TRUE(absl::IsDataLoss(DecodeTransactionSteps(payload).status()));
  EXPECT_TRUE(DecisionsOf(payload).empty());
}

}  // namespace
}  // namespace quadraft::txn
