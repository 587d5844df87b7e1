// Directed tests for the planted bugs of the change feed. Each runs one schedule without its bug
// and with it.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/feed_clients.h"
#include "sim/cluster/folders.h"

namespace quadraft::node {
namespace {

constexpr NodeId kFeedNode{1};

// `holds` returns true if the rule held in its run.
void ExpectFeedBugShows(std::string bug, bool (*holds)()) {
  EXPECT_TRUE(holds());
  SetActiveMutants({std::move(bug)});
  EXPECT_FALSE(holds());
  SetActiveMutants({});
}

// The stream breaks after `blocks` further blocks while `update` is sent, and then resumes.
bool MirrorSurvivesABreak(std::string update, size_t blocks) {
  SimCluster cluster(/*seed=*/1, /*nodes=*/1);
  FeedClients clients(cluster);
  FeedListener& listener = clients.Listen(kFeedNode, "");
  listener.Disconnect();
  clients.Write(std::move(update));
  // A stream begins with a progress event and its id.
  listener.blocks_max = 2 + blocks;
  listener.Connect(kFeedNode);
  clients.Settle();
  listener.blocks_max = SIZE_MAX;
  listener.Connect(kFeedNode);
  clients.Settle();
  return listener.mirror() == clients.Dataset();
}

TEST(FeedMutantTest, IdFollowsItsChange) {
  ExpectFeedBugShows("cursor-before-change",
                     [] { return MirrorSurvivesABreak(LargeInsert("x", 2), /*blocks=*/1); });
}

TEST(FeedMutantTest, NoCursorLiesInsideALargeChange) {
  ExpectFeedBugShows("cursor-inside-timestamp", [] {
    return MirrorSurvivesABreak(LargeInsert("x", 3), /*blocks=*/2) &&
           MirrorSurvivesABreak(LargeInsert("x", 3), /*blocks=*/3);
  });
}

TEST(FeedMutantTest, ProgressPassesNoUnsentChange) {
  ExpectFeedBugShows("progress-overtakes-change", [] {
    return MirrorSurvivesABreak("INSERT DATA { <urn:s> <urn:p> 1 }", /*blocks=*/2);
  });
}

TEST(FeedMutantTest, StreamGoesOnFromTheTimestampOfItsInitialQuads) {
  ExpectFeedBugShows("gap-after-initial", [] {
    SimCluster cluster(/*seed=*/1, /*nodes=*/1);
    FeedClients clients(cluster);
    clients.Write(LargeInsert("x", 4));
    FeedListener& listener = clients.NewListener("/changes", "initial=true");
    listener.Connect(kFeedNode);
    listener.Pause(true);
    clients.Write("INSERT DATA { <urn:s> <urn:p> 'meanwhile' }");
    listener.Pause(false);
    cluster.world().RunFor(seconds(2));
    return listener.mirror() == clients.Dataset();
  });
}

TEST(FeedMutantTest, StreamEndsWithItsRight) {
  ExpectFeedBugShows("feed-outlives-right", [] {
    SimCluster cluster(/*seed=*/1, /*nodes=*/1, {}, 0, FeedClients::WithLogins);
    FeedClients clients(cluster, /*logins=*/true);
    FeedListener& listener = clients.Listen(kFeedNode, "", clients.NewReader("ann", "urn:g"));
    clients.Grant("ann", "deny read graph urn:g");
    clients.Write("INSERT DATA { GRAPH <urn:g> { <urn:s> <urn:p> 'hidden' } }");
    clients.Settle();
    return listener.Count("reset") == 1 && listener.Count("change") == 0;
  });
}

TEST(FeedMutantTest, NewRightResetsTheCopy) {
  ExpectFeedBugShows("new-right-without-reset", [] {
    SimCluster cluster(/*seed=*/1, /*nodes=*/1, {}, 0, FeedClients::WithLogins);
    FeedClients clients(cluster, /*logins=*/true);
    clients.Write("INSERT DATA { GRAPH <urn:h> { <urn:s> <urn:p> 'older' } }");
    FeedListener& listener =
        clients.Listen(kFeedNode, "initial=true", clients.NewReader("ann", "urn:g"));
    clients.Grant("ann", "allow read graph urn:h");
    clients.Settle();
    listener.Connect(kFeedNode);
    clients.Settle();
    return listener.mirror() == clients.Dataset();
  });
}

// The restored cluster soon passes the cursor's timestamp, so only the epoch shows the loss.
TEST(FeedMutantTest, RestoreKeepsNamedFeedsAndRefusesOlderCursors) {
  ExpectFeedBugShows("cursor-survives-recovery", [] {
    // As in production, the new cluster then finalizes its formats, and draws its id.
    SimCluster cluster(/*seed=*/1, /*nodes=*/1, {}, 0, [](NodeId, NodeOptions* options) {
      options->formats_before_upgrade = replica::kWireVersionReleased;
    });
    FeedClients clients(cluster);
    EXPECT_EQ(clients.Ask("PUT", "/feeds/kept", "pred=urn:p").status, 201);
    const std::string backup = clients.Ask("GET", "/backup").body;
    clients.Write("INSERT DATA { <urn:s> <urn:p> 'lost' }");
    const std::string cursor = clients.CursorNow();
    sim::Process& process = cluster.process(kFeedNode);
    process.Crash();
    process.disk().Restore(sim::RestoredFolder(backup, kFeedNode, 1, /*seed=*/2).value());
    process.Start();
    EXPECT_TRUE(cluster.WaitForLeader());
    for (int i = 0; i < 9; ++i) clients.Write(StrCat("INSERT DATA { <urn:s> <urn:p> ", i, " }"));
    nlohmann::json feed = clients.Json("/feeds/kept");
    EXPECT_EQ(feed["filter"]["pred"][0], "<urn:p>");
    return feed["state"] == "reset" &&
           clients.Ask("GET", "/changes", "since=" + cursor).status == 410;
  });
}

TEST(FeedMutantTest, HoldKeepsTheHistoryAndEnds) {
  ExpectFeedBugShows("hold-never-ends", [] {
    SimCluster cluster(/*seed=*/1, /*nodes=*/1, {}, 0, [](NodeId, NodeOptions* options) {
      options->state.retention = options->state.retention_of_few = 1;
    });
    FeedClients clients(cluster);
    clients.Set("history", "0");
    clients.Set("feed-hold", "30");
    EXPECT_EQ(clients.Ask("PUT", "/feeds/idle").status, 201);
    const auto churn_and_read = [&clients] {
      for (int i = 0; i < 3; ++i) {
        clients.Write("INSERT DATA { <urn:s> <urn:p> 1 }");
        clients.Write("DELETE DATA { <urn:s> <urn:p> 1 }");
      }
      EXPECT_EQ(clients.Compact("")["state"], "done");
      return clients.Ask("GET", "/changes", "feed=idle").status;
    };
    EXPECT_EQ(churn_and_read(), 200);
    cluster.world().RunFor(seconds(30));
    return churn_and_read() == 410;
  });
}

TEST(FeedMutantTest, ErasureWaitsForANamedFeed) {
  ExpectFeedBugShows("erasure-skips-feed", [] {
    SimCluster cluster(/*seed=*/1, /*nodes=*/1);
    FeedClients clients(cluster);
    clients.Write("INSERT DATA { <urn:s> <urn:p> 'secret' }");
    EXPECT_EQ(clients.Ask("PUT", "/feeds/copy").status, 201);
    PatchMirror copy;
    EXPECT_EQ(clients.Page("feed=copy&initial=true", &copy).status, 200);
    clients.Write("DELETE DATA { <urn:s> <urn:p> 'secret' }");
    int looks = 0;
    const nlohmann::json report = clients.Compact("erase=true", [&] {
      if (++looks == 100 && clients.Page("feed=copy", &copy).status == 200)
        clients.Ask("POST", "/feeds/copy/ack", "", copy.id);
    });
    EXPECT_EQ(report["state"], "done") << report;
    return copy.quads.empty();
  });
}

// Only a node that gathers from other nodes narrows the read set to what a run has scanned.
TEST(FeedMutantTest, LiveQueryFollowsItsLatestReads) {
  ExpectFeedBugShows("live-read-set-not-renewed", [] {
    ElasticCluster cluster(/*seed=*/1, {.shards = 2, .empty_node = kFeedNode});
    EXPECT_TRUE(cluster.WaitUntilSettled());
    FeedClients clients(cluster);
    std::string others = "INSERT DATA { <urn:a> <urn:knows> <urn:nameless> . ";
    for (int i = 0; i < 2000; ++i) StrAppend(&others, "<urn:o", i, "> <urn:name> ", i, " . ");
    clients.Write(others + "}");
    FeedListener& live =
        clients.Live(kFeedNode, "SELECT ?n { <urn:a> <urn:knows> ?b . ?b <urn:name> ?n }");
    clients.Write("INSERT DATA { <urn:a> <urn:knows> <urn:b> }");
    clients.Settle();
    clients.Write("INSERT DATA { <urn:b> <urn:name> 'Bo' }");
    clients.Settle();
    return LiveRows(live) == std::vector<std::string>{"Bo"};
  });
}

}  // namespace
}  // namespace quadraft::node
