// Single rules of a leader that are hard to see in whole runs. Their interplay is the explorer's
// (core/txn/explorer).
#include "core/txn/participant.h"

#include <gtest/gtest.h>

namespace quadraft::txn {
namespace {

using rdf::Term;

std::shared_ptr<const Footprint> Locks(std::string_view writes, std::string_view reads = {}) {
  auto footprint = std::make_shared<Footprint>();
  if (!writes.empty())
    footprint->AddWrites({.inserts = {{Term::Iri(writes), Term::Iri("p"), Term::Iri("o"), {}}}});
  if (!reads.empty()) footprint->AddReads({{.subject = Term::Iri(reads)}});
  return footprint;
}

TEST(ParticipantTest, ANewLeaderAsksForOneGrantForAllThatWait) {
  TransactionTable table;
  Participant leader;
  const auto first = leader.Latch(Locks("a")), second = leader.Latch(Locks("b"));
  EXPECT_EQ(leader.Stamp(table, first, Timestamp{5}), std::nullopt);
  ASSERT_TRUE(leader.wants_grant());
  leader.Asked();
  EXPECT_FALSE(leader.wants_grant());
  const auto late = leader.Latch(Locks("c"));  // The question went out before it.
  leader.Granted(Timestamp{9});
  EXPECT_EQ(leader.Stamp(table, first, Timestamp{5}), Timestamp{9});
  EXPECT_EQ(leader.Stamp(table, second, Timestamp{12}), Timestamp{12});
  EXPECT_EQ(leader.Stamp(table, late, Timestamp{5}), std::nullopt);
  EXPECT_TRUE(leader.wants_grant());
}

TEST(ParticipantTest, AQuestionWithoutAnAnswerIsAskedAgain) {
  Participant leader;
  const auto ticket = leader.Latch(Locks("a"));
  leader.Asked();
  leader.NotGranted();
  EXPECT_TRUE(leader.wants_grant());
  leader.Ended(ticket);
  EXPECT_FALSE(leader.wants_grant());
}

TEST(ParticipantTest, AReadWhileTheGrantIsOnItsWayMakesTheNextWriteAskAgain) {
  TransactionTable table;
  Participant leader;
  const auto first = leader.Latch(Locks("a"));
  leader.Asked();
  leader.BeginLatest(Locks({}, "b"));
  leader.Granted(Timestamp{9});
  EXPECT_EQ(leader.Stamp(table, first, Timestamp{5}), Timestamp{9});
  EXPECT_EQ(leader.Stamp(table, leader.Latch(Locks("c")), Timestamp{10}), std::nullopt);
}

TEST(ParticipantTest, AReadWaitsForMatchingWritesOnly) {
  TransactionTable table;
  Participant leader;
  const auto write = leader.Latch(Locks("a")), other = leader.Latch(Locks("b"));
  const auto read = leader.BeginLatest(Locks({}, "a"));
  EXPECT_EQ(leader.LatestIndex(read), std::nullopt);
  leader.Asked();
  leader.Granted(Timestamp{3});
  ASSERT_TRUE(leader.Stamp(table, write, Timestamp{2}));
  leader.Proposed(write, LogIndex{17});
  ASSERT_TRUE(leader.Stamp(table, other, Timestamp{2}));
  leader.Proposed(other, LogIndex{18});
  EXPECT_EQ(leader.LatestIndex(read), LogIndex{17});
  EXPECT_EQ(leader.Promise(Timestamp{3}), LogIndex{18});
  EXPECT_EQ(leader.Promise(Timestamp{2}), LogIndex{0});
}

// As today: an update whose entry is proposed holds up nobody but who reads what it writes.
TEST(ParticipantTest, AProposedUpdateOfOneShardLetsOtherWritesPass) {
  TransactionTable table;
  Participant leader;
  leader.Latch(Locks({}));
  leader.Asked();
  leader.Granted(Timestamp{1});
  const auto update = leader.Latch(Locks("a", "b"));
  EXPECT_TRUE(leader.MustWait(table, *Locks("b")));
  EXPECT_TRUE(leader.MustWait(table, *Locks("a")));
  ASSERT_TRUE(leader.Stamp(table, update, Timestamp{2}));
  EXPECT_FALSE(leader.MustWait(table, *Locks("b")));
  EXPECT_FALSE(leader.MustWait(table, *Locks("a")));
  EXPECT_TRUE(leader.MustWait(table, *Locks("c", "a")));
}

}  // namespace
}  // namespace quadraft::txn
