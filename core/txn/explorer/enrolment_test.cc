// Searches the model of ADR 0063, with and without each of its planted bugs.
#include "core/txn/explorer/enrolment.h"

#include <gtest/gtest.h>

#include <iostream>

#include "core/txn/explorer/planted_bugs.h"

namespace quadraft::txn {
namespace {

using enum EnrolmentBug;

TEST(EnrolmentTest, EachPlantedBugIsKilledInAScopeThatPassesWithoutIt) {
  constexpr std::string_view kTwice = "applied twice", kLate = "after the session was closed";
  ExpectAllKilled<EnrolmentScope>(
      {
          {"home-enrols-ended-session", {.copies = {1}, .bug = kHomeEnrolsEndedSession}, kLate},
          {"enrolment-wider-than-ticket",
           {.copies = {1, 2}, .joined = true, .cuts = 1, .bug = kEnrolmentWiderThanTicket},
           kLate},
          {"outcome-left-behind",
           {.copies = {2, 2}, .joined = true, .cuts = 1, .bug = kOutcomeLeftBehind},
           kTwice},
          {"acknowledgement-left-behind",
           {.copies = {1, 1, 2}, .joined = true, .cuts = 1, .bug = kAcknowledgementLeftBehind},
           kTwice},
          {"merge-drops-outcomes",
           {.copies = {2, 2}, .cuts = 1, .bug = kMergeDropsOutcomes},
           kTwice},
          {"merge-widens-enrolment",
           {.copies = {1, 1, 2}, .cuts = 1, .bug = kMergeWidensEnrolment},
           kTwice},
          {"close-before-shards-end", {.copies = {1}, .bug = kCloseBeforeShardsEnd}, kLate},
          {"ended-session-reenrolled", {.copies = {1}, .bug = kEndedSessionReenrolled}, kLate},
          {"fence-left-behind",
           {.copies = {2}, .joined = true, .cuts = 1, .bug = kFenceLeftBehind},
           kLate},
          {"seal-drops-outcomes",
           {.copies = {1, 1}, .repartitions = true, .bug = kSealDropsOutcomes},
           kTwice},
          {"seal-drops-acknowledgement",
           {.copies = {1, 1, 2},
            .joined = true,
            .repartitions = true,
            .bug = kSealDropsAcknowledgement},
           kTwice},
          {"ticket-ignores-generation",
           {.copies = {1}, .repartitions = true, .bug = kTicketIgnoresGeneration},
           kLate},
      },
      ExploreEnrolment);
}

TEST(EnrolmentTest, HoldsForTwoCopiesOfEachUpdateUnderAllChanges) {
  uint64_t states = 0;
  for (const bool joined : {false, true}) {
    states += ExpectWholeSearch(ExploreEnrolment(
        {.copies = {1, 1, 2, 2}, .joined = joined, .cuts = 3, .repartitions = true}));
  }
  std::cout << states << " states\n";
}

}  // namespace
}  // namespace quadraft::txn
