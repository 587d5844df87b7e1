// Searches the model of ADR 0063, with and without each of its planted bugs.
#include "core/txn/explorer/enrolment.h"

#include <gtest/gtest.h>

#include <iostream>

#include "core/txn/explorer/planted_bugs.h"

namespace quadraft::txn {
namespace {

using enum EnrolmentBug;

TEST(EnrolmentTest, EachPlantedBugIsKilledInAScopeThatPassesWithoutIt) {
  constexpr std::string_view kTwice = "applied twice", kLate = "was told of the end";
  ExpectAllKilled<EnrolmentScope>(
      {
          {"home-enrols-ended-session", {.copies = {1}, .bug = kHomeEnrolsEndedSession}, kLate},
          {"cut-keeps-enrolment", {.copies = {1, 2}, .cuts = 2, .bug = kCutKeepsEnrolment}, kLate},
          {"outcome-left-behind",
           {.copies = {2, 2}, .joined = true, .cuts = 1, .bug = kOutcomeLeftBehind},
           kTwice},
          {"acknowledgement-left-behind",
           {.copies = {1, 1, 2}, .joined = true, .cuts = 1, .bug = kAcknowledgementLeftBehind},
           kTwice},
          {"merge-drops-guest-outcomes",
           {.copies = {2, 2}, .cuts = 1, .bug = kMergeDropsGuestOutcomes},
           kTwice},
          {"close-before-shards-end", {.copies = {1}, .bug = kCloseBeforeShardsEnd}, kLate},
          {"forgotten-session-not-released",
           {.copies = {1}, .bug = kForgottenSessionNotReleased},
           kLate},
          {"ended-session-reenrolled", {.copies = {1}, .bug = kEndedSessionReenrolled}, kLate},
          {"release-keeps-enrolment", {.copies = {1}, .bug = kReleaseKeepsEnrolment}, kLate},
          {"open-session-swept", {.copies = {1, 1}, .bug = kOpenSessionSwept}, kTwice},
          {"seal-drops-guests",
           {.copies = {1, 1}, .repartitions = true, .bug = kSealDropsGuests},
           kTwice},
          {"enrolment-ignores-home-outcomes",
           {.copies = {1, 1}, .repartitions = true, .bug = kEnrolmentIgnoresHomeOutcomes},
           kTwice},
      },
      ExploreEnrolment);
}

TEST(EnrolmentTest, HoldsForTwoCopiesOfEachUpdateUnderAllChanges) {
  uint64_t states = 0;
  for (const bool home_has_data : {false, true}) {
    for (const bool joined : {false, true}) {
      states += ExpectWholeSearch(ExploreEnrolment({.copies = {1, 1, 2, 2},
                                                    .home_has_data = home_has_data,
                                                    .joined = joined,
                                                    .cuts = 3,
                                                    .elections = 1,
                                                    .repartitions = true}));
    }
  }
  std::cout << states << " states\n";
}

}  // namespace
}  // namespace quadraft::txn
