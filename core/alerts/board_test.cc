#include "core/alerts/board.h"

#include <gtest/gtest.h>

namespace quadraft::alerts {
namespace {

struct BoardTest : testing::Test {
  // Ten seconds later, with that many alerts found.
  Board::Changes Step(size_t count, const Status& status = OkStatus()) {
    std::vector<Finding> found(count);
    for (size_t i = 0; i < count; ++i) found[i].labels = {{kAlertName, "A"}, {"n", StrCat(i)}};
    const Findings findings = status.ok() ? Findings(found) : status;
    return board.Update({&rule, 1}, {&findings, 1}, now_ms += 10'000,
                        [](const Alert&) { return false; });
  }
  Alert Only() const { return board.alerts().at(IdOf({{kAlertName, "A"}, {"n", "0"}})); }
  bool News(const char* receiver) const { return IsNews(Only(), receiver, 60'000, now_ms); }
  void Tell(const char* receiver) { board.NoteTold(Only(), receiver, now_ms); }
  void SetUp() override {
    Step(1);
    ASSERT_FALSE(News("mail"));
    Step(1);
    ASSERT_TRUE(News("mail"));
  }

  Rule rule{.name = "A", .for_ms = 10'000};
  Board board;
  int64_t now_ms = 0;
};

TEST_F(BoardTest, RemindsAndResolvesOnlyThoseWhoWereTold) {
  Tell("mail");
  for (int i = 0; i < 5; ++i) Step(1);
  EXPECT_FALSE(News("mail"));
  Step(1);
  EXPECT_TRUE(News("mail"));
  Step(0);
  EXPECT_TRUE(News("mail"));
  EXPECT_FALSE(News("pager"));
  Tell("mail");
  EXPECT_TRUE(board.alerts().empty());
}

TEST_F(BoardTest, AnAlertThatEndsWhileItsMessageIsUnderWayIsResolvedNext) {
  const Alert sent = Only();
  Step(0);
  board.NoteTold(sent, "mail", now_ms);
  EXPECT_TRUE(Only().resolved() && News("mail"));
}

TEST_F(BoardTest, AnAlertThatReturnsWhileItsEndIsUnderWayIsToldAgain) {
  Tell("mail");
  Step(0);
  const Alert sent = Only();
  Step(1);
  Step(1);
  board.NoteTold(sent, "mail", now_ms);
  EXPECT_TRUE(Only().firing() && News("mail"));
}

TEST_F(BoardTest, ADeadReceiverNeitherShortensTheWaitNorHoldsAnAlertForEver) {
  Tell("dead");
  Step(0);
  Step(1);
  EXPECT_FALSE(News("mail"));
  Step(1);
  EXPECT_TRUE(News("mail"));
  Step(0);
  now_ms += kResolvedKeptMs;
  Step(0);
  EXPECT_TRUE(board.alerts().empty());
}

TEST_F(BoardTest, ARuleThatFailsResolvesNothing) {
  Step(0, InvalidArgument("ambiguous"));
  EXPECT_TRUE(Only().firing());
}

TEST_F(BoardTest, AnAlertEndsWithItsRuleEvenIfNothingIsKnownOfIt) {
  board.Update({}, {}, now_ms, [](const Alert&) { return true; });
  EXPECT_TRUE(board.alerts().empty());
}

TEST_F(BoardTest, AClockThatWasAheadHoldsNothingBack) {
  Step(0);
  now_ms += 1'000'000;
  Step(1);
  now_ms -= 1'000'000;
  Step(1);
  Step(1);
  EXPECT_TRUE(Only().firing());
}

TEST_F(BoardTest, AChangeDuringASaveIsSavedNext) {
  const Alert saving = Only();
  Tell("mail");
  board.NoteSaved(IdOf(saving.labels), saving.revision);
  EXPECT_FALSE(Only().saved());
  board.Restore(Alert::Decode(Only().Encode()).value());
  Step(1);
  EXPECT_TRUE(Only().saved() && Only().firing() && !News("mail"));
}

TEST_F(BoardTest, SaysHowManyFoundNoRoom) {
  EXPECT_EQ(Step(kAlertsMax + 7).without_room, 7u);
  EXPECT_EQ(board.alerts().size(), kAlertsMax);
}

}  // namespace
}  // namespace quadraft::alerts
