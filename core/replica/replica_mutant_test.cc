// Directed tests of the planted bugs of this folder that seeds find too rarely.
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/replica/testing/test_cluster.h"
#include "gtest/gtest.h"

namespace quadraft::replica {
namespace {

// One follower is behind the leader's log when a long proposal begins. It returns as the other one
// dies. Returns true if the two that are left commit again.
bool CommitsAfterFollowersChangePlaces(const std::vector<std::string>& mutants) {
  SetActiveMutants(mutants);
  Options options;
  options.piece_bytes = 10;
  TestCluster cluster(3, 7, options);
  const int leader = cluster.WaitForLeader(), behind = cluster.Follower();
  const int current = 1 + 2 + 3 - leader - behind;
  cluster.world.RunFor(milliseconds(500));
  cluster.CutOff(behind, true);
  EXPECT_TRUE(cluster.Write(leader, "before").ok());
  EXPECT_TRUE(cluster.host(leader).CompactNow(kGroup, /*keep_for_followers=*/false).ok());

  const LogIndex all_pieces{cluster.host(leader).last_index(kGroup).value() + 300};
  cluster.machine(leader).Hold(true);
  cluster.host(leader).Propose(
      kGroup, std::string(3000, 'x'), [](const StatusOr<ProposalResult>&) {}, Place::kWhenReady);
  EXPECT_TRUE(cluster.world.RunUntilTrue(
      [&] { return cluster.host(leader).raft(kGroup).commit() >= all_pieces; }, seconds(5)));
  cluster.world.RunFor(milliseconds(20));

  cluster.process(current).Crash(sim::CrashKind::kKill);
  cluster.CutOff(behind, false);
  cluster.machine(leader).Hold(false);
  cluster.world.RunFor(seconds(5));
  const bool commits = cluster.leader() != 0 && cluster.Write(cluster.leader(), "after").ok();
  SetActiveMutants({});
  return commits;
}

TEST(ReplicaMutants, AVoterBehindTheLogCanHelpToCommitALongProposal) {
  EXPECT_TRUE(CommitsAfterFollowersChangePlaces({}));
  EXPECT_FALSE(CommitsAfterFollowersChangePlaces({"pieces-parted-ahead-of-a-voter"}));
}

}  // namespace
}  // namespace quadraft::replica
