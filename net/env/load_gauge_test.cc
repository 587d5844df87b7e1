#include "net/env/load_gauge.h"

#include "gtest/gtest.h"

namespace quadraft::net {
namespace {

class LoadGaugeTest : public testing::Test {
 protected:
  // Passes a window with `rounds` rounds of `clients` arrivals each, and returns the verdict.
  bool Window(int rounds, int clients, int busy_percent) {
    for (int i = 0; i < rounds; ++i) {
      ++round_;
      for (int client = 0; client < clients; ++client) gauge_.NoteArrival(round_);
    }
    gauge_.EndWindow(LoadGauge::kWindow, LoadGauge::kWindow * busy_percent / 100);
    return gauge_.loaded();
  }

  LoadGauge gauge_;
  uint64_t round_ = 0;
};

TEST_F(LoadGaugeTest, ALoneClientIsNoLoadHoweverBusyTheLoop) {
  EXPECT_FALSE(Window(1000, 1, 100));
  EXPECT_FALSE(gauge_.active());
}

TEST_F(LoadGaugeTest, ManyClientsAreNoLoadWhileTheLoopHasTimeLeft) {
  EXPECT_FALSE(Window(10, 16, 40));
}

TEST_F(LoadGaugeTest, AFewCoincidencesAreNoLoad) { EXPECT_FALSE(Window(3, 2, 100)); }

TEST_F(LoadGaugeTest, ALoadStaysBelowTheLimitsThatBeganIt) {
  EXPECT_TRUE(Window(10, 16, 90));
  for (int i = 0; i < 3 * LoadGauge::kCalmWindows; ++i) EXPECT_TRUE(Window(10, 2, 40));
}

TEST_F(LoadGaugeTest, ALoadEndsOnlyAfterCalmWindowsInARow) {
  for (int load = 0; load < 2; ++load) {
    EXPECT_TRUE(Window(10, 16, 90));
    for (int i = 1; i < LoadGauge::kCalmWindows; ++i) EXPECT_TRUE(Window(1000, 1, 100));
  }
  EXPECT_TRUE(gauge_.active());
  EXPECT_FALSE(Window(0, 0, 0));
  EXPECT_FALSE(gauge_.active());
}

}  // namespace
}  // namespace quadraft::net
