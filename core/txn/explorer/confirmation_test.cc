// Searches the model of ADR 0061, with and without each of its planted bugs.
#include "core/txn/explorer/confirmation.h"

#include <gtest/gtest.h>

#include <iostream>
#include <vector>

#include "core/txn/explorer/planted_bugs.h"

namespace quadraft::txn {
namespace {

using enum ConfirmationBug;
using Configurations = std::vector<ConfirmationScope::Voters>;

const Configurations kThreeVoters = {{0b00111}}, kFiveVoters = {{0b11111}};
// The leader replaces both of its followers at once.
const Configurations kJointChange = {{0b00111}, {0b11001, 0b00111}, {0b11001}};

TEST(ConfirmationTest, EachPlantedBugIsKilledInAScopeThatPassesWithoutIt) {
  constexpr std::string_view kDeposed = "a deposed leader was confirmed";
  ExpectAllKilled<ConfirmationScope>(
      {
          {"confirmation-reused", {kFiveVoters, false, kConfirmationReused}, kDeposed},
          {"later-term-confirms", {kFiveVoters, false, kLaterTermConfirms}, kDeposed},
          {"learner-confirms", {kThreeVoters, false, kLearnerConfirms}, kDeposed},
          {"one-half-confirms", {kJointChange, false, kOneHalfConfirms}, kDeposed},
          {"askers-configuration-counts",
           {kJointChange, false, kAskersConfigurationCounts},
           kDeposed},
          {"emptied-voter-confirms", {kFiveVoters, true, kEmptiedVoterConfirms}, kDeposed},
      },
      ExploreConfirmation);
}

TEST(ConfirmationTest, HoldsWhileMembersChangeAndADiskIsLost) {
  const Configurations changes[] = {
      kJointChange,
      // The group grows and shrinks by one voter at a time.
      {{0b00111}, {0b01111}, {0b11111}},
      {{0b11111}, {0b01111}, {0b00111}},
      // The leader removes itself.
      {{0b00111}, {0b11100, 0b00111}, {0b11100}},
  };
  uint64_t states = 0;
  for (const Configurations& configurations : changes)
    states += ExpectWholeSearch(ExploreConfirmation({configurations, /*loses_disk=*/true}));
  std::cout << states << " states\n";
}

}  // namespace
}  // namespace quadraft::txn
