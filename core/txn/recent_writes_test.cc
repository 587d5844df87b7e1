#include "core/txn/recent_writes.h"

#include <gtest/gtest.h>

namespace quadraft::txn {
namespace {

using rdf::Term;

rdf::Quad QuadOf(int subject) {
  return {Term::Iri(StrCat("s", subject)), Term::Iri("p"), Term::Iri("o"), Term::DefaultGraph()};
}

Footprint Writing(int subject) {
  Footprint footprint;
  footprint.AddWrites({.inserts = {QuadOf(subject)}});
  return footprint;
}

Footprint Reading(int subject) {
  Footprint footprint;
  footprint.AddReads({{.subject = QuadOf(subject).subject}});
  return footprint;
}

TEST(RecentWritesTest, WhatWasReadOrIsWrittenAgainCounts) {
  RecentWrites recent(Timestamp{10});
  recent.Add(Timestamp{20}, Writing(1));
  recent.Add(Timestamp{15}, Writing(2));  // A commit may come after others that are newer.
  EXPECT_TRUE(recent.Touch(Reading(1), Timestamp{12}));
  EXPECT_TRUE(recent.Touch(Writing(1), Timestamp{12}));
  EXPECT_FALSE(recent.Touch(Reading(3), Timestamp{12}));
  EXPECT_FALSE(recent.Touch(Writing(3), Timestamp{12}));
  EXPECT_TRUE(recent.Touch(Reading(2), Timestamp{14}));
  EXPECT_FALSE(recent.Touch(Reading(2), Timestamp{15}));
  EXPECT_FALSE(recent.Touch(Reading(1), Timestamp{12}, Timestamp{19}));
  EXPECT_TRUE(recent.Touch(Reading(1), Timestamp{12}, Timestamp{20}));
}

TEST(RecentWritesTest, BulkWritesCountAndNeverStopAnUpdateThatReadsNothing) {
  const std::string encoded = EncodeWriteSet({.inserts = {QuadOf(1)}});
  const Footprint batch{.bulk = std::make_shared<const BulkWrites>(ParseWriteSet(encoded).value())};
  RecentWrites recent(Timestamp{10});
  recent.Add(Timestamp{20}, batch);
  EXPECT_TRUE(recent.TouchSince(Reading(1), 0));
  EXPECT_FALSE(recent.TouchSince(Reading(2), 0));
  EXPECT_TRUE(recent.Touch(Writing(1), Timestamp{10}));
  Footprint too_many;
  too_many.writes.resize(RecentWrites::kQuadsMax);
  recent.Add(Timestamp{30}, too_many);
  EXPECT_TRUE(recent.TouchSince(Reading(2), 0));
  EXPECT_FALSE(recent.TouchSince(batch, 0));
}

TEST(RecentWritesTest, SinceAPositionOnlyReadsCount) {
  RecentWrites recent(Timestamp{10});
  const uint64_t before = recent.position();
  EXPECT_FALSE(recent.TouchSince(Reading(1), before));
  recent.Add(Timestamp{20}, Writing(1));
  EXPECT_TRUE(recent.TouchSince(Reading(1), before));
  EXPECT_FALSE(recent.TouchSince(Reading(2), before));
  EXPECT_FALSE(recent.TouchSince(Writing(1), before));
  EXPECT_FALSE(recent.TouchSince(Reading(1), recent.position()));
}

TEST(RecentWritesTest, AnEmptiedGraphTouchesWhateverWasInIt) {
  RecentWrites recent(Timestamp{1});
  Footprint clear;
  clear.SetClear({.graph = Term::DefaultGraph()});
  recent.Add(Timestamp{5}, clear);
  EXPECT_TRUE(recent.Touch(Reading(1), Timestamp{4}));
  EXPECT_TRUE(recent.Touch(Writing(1), Timestamp{4}));
  EXPECT_FALSE(recent.Touch(Writing(1), Timestamp{5}));
}

TEST(RecentWritesTest, WhatIsNotKnownAnyMoreMayHaveChanged) {
  RecentWrites recent(Timestamp{10});
  EXPECT_TRUE(recent.Touch(Reading(1), Timestamp{9}));
  EXPECT_FALSE(recent.Touch(Reading(1), Timestamp{10}));
  Footprint many;
  many.writes.resize(RecentWrites::kQuadsMax / 2);
  for (uint64_t at = 11; at < 15; ++at) recent.Add(Timestamp{at}, many);
  EXPECT_TRUE(recent.Touch(Reading(1), Timestamp{11}));
  EXPECT_FALSE(recent.Touch(Reading(1), Timestamp{14}));
}

}  // namespace
}  // namespace quadraft::txn
