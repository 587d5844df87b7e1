// If-Match and If-None-Match on a running cluster: who writes under a condition changes only what
// they have seen.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <vector>

#include "node/shard/content_tag.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kGraph = "graph=http%3A%2F%2Fe%2Fg", kOther = "graph=http%3A%2F%2Fe%2Fh";

class PreconditionsTest : public testing::Test {
 protected:
  void Begin(uint64_t seed, SimCluster::Configure configure = {}) {
    cluster = std::make_unique<SimCluster>(seed, 3, sim::WorldOptions(), 0, std::move(configure));
    ASSERT_TRUE(cluster->WaitForLeader());
  }
  static http::Request Store(std::string method, std::string_view query, http::Headers headers,
                             std::string body) {
    headers.emplace_back("content-type", "application/n-triples");
    headers.emplace_back("accept", "application/n-triples");
    return {.method = std::move(method),
            .path = "/store",
            .query = std::string(query),
            .headers = std::move(headers),
            .body = std::move(body)};
  }
  http::Response Call(NodeId node, http::Request request) {
    const auto response = cluster->Call(node, std::move(request));
    EXPECT_TRUE(response.ok()) << ToString(response.status());
    return response.value_or(http::Response{.status = -1});
  }
  int Put(std::string_view query, http::Headers headers, int value) {
    return Call(cluster->follower(), Store("PUT", query, std::move(headers), Triple(value))).status;
  }
  std::string Tag(NodeId node, std::string_view query) {
    return std::string(http::Find(Call(node, Store("HEAD", query, {}, "")).headers, "etag"));
  }
  static std::string Triple(int value) {
    return StrCat("<http://e/a> <http://e/p> \"", value, "\" .\n");
  }

  std::unique_ptr<SimCluster> cluster;
};

TEST_F(PreconditionsTest, CreateNeverOverwrites) {
  Begin(1);
  EXPECT_EQ(Put(kGraph, {{"if-match", "*"}}, 1), 412) << "there is none yet";
  EXPECT_EQ(Put(kGraph, {{"if-none-match", "*"}}, 1), 201);
  EXPECT_EQ(Put(kGraph, {{"if-none-match", "*"}}, 2), 412);
  EXPECT_EQ(Call(NodeId{1}, Store("DELETE", kGraph, {{"if-match", "\"nothing\""}}, "")).status,
            412);
  EXPECT_EQ(Call(NodeId{1}, Store("POST", kGraph, {{"if-match", "\"nothing\""}}, Triple(3))).status,
            412);
  EXPECT_EQ(Call(NodeId{2}, Store("GET", kGraph, {}, "")).body, Triple(1));
  EXPECT_EQ(Put(kGraph, {{"content-range", "bytes 68-101/102"}}, 2), 400);
}

TEST_F(PreconditionsTest, ATagIsOfTheGraphAloneAndTheSameEverywhere) {
  Begin(2);
  const http::Response put =
      Call(NodeId{1}, Store("PUT", kGraph, {}, Triple(1) + Triple(2) + Triple(1)));
  const std::string after_put(http::Find(put.headers, "etag"));
  const std::string tag = Tag(NodeId{1}, kGraph);
  EXPECT_EQ(tag.substr(0, 33), after_put.substr(0, 33));
  EXPECT_EQ(Put(kOther, {}, 7), 201);
  for (const uint64_t node : {1, 2, 3}) EXPECT_EQ(Tag(NodeId{node}, kGraph), tag);
  const http::Response same = Call(NodeId{2}, Store("GET", kGraph, {{"if-none-match", tag}}, ""));
  EXPECT_EQ(same.status, 304);
  EXPECT_EQ(http::Find(same.headers, "etag"), tag);
  EXPECT_EQ(
      Call(NodeId{2}, Store("GET", kGraph, {{"if-none-match", Tag(NodeId{1}, kOther)}}, "")).status,
      200);
  EXPECT_EQ(Put(kGraph, {{"if-match", after_put}}, 3), 204);
  EXPECT_EQ(Put(kGraph, {{"if-match", tag}}, 4), 412);
  EXPECT_EQ(Call(NodeId{3}, Store("GET", kGraph, {{"if-none-match", tag}}, "")).body, Triple(3));
}

// Every client reads a number and replaces it by the next one, on condition that it is still there.
// Lost updates would show as a smaller sum.
TEST_F(PreconditionsTest, OfClientsWithTheSameTagOneWins) {
  Begin(3);
  ASSERT_EQ(Put(kGraph, {}, 0), 201);
  constexpr int kRounds = 10, kClients = 6;
  for (int round = 0; round < kRounds; ++round) {
    const std::string tag = Tag(NodeId{1}, kGraph);
    std::vector<int> answers;
    for (int client = 0; client < kClients; ++client) {
      cluster->Send(NodeId{static_cast<uint64_t>(client % 3 + 1)},
                    Store("PUT", kGraph, {{"if-match", tag}}, Triple(100 * round + client + 1)),
                    [&](StatusOr<http::Response> response) {
                      answers.push_back(response.ok() ? response->status : -1);
                    });
    }
    ASSERT_TRUE(
        cluster->world().RunUntilTrue([&] { return answers.size() == kClients; }, seconds(30)));
    EXPECT_EQ(std::count(answers.begin(), answers.end(), 204), 1) << "round " << round;
    EXPECT_EQ(std::count(answers.begin(), answers.end(), 412), kClients - 1) << "round " << round;
  }
}

// The same while the leader dies: a try whose outcome nobody knows may be the one that was done,
// and then it is the only one.
TEST_F(PreconditionsTest, NoSecondOneWinsWhenTheLeaderDies) {
  int won = 0, unknown = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Begin(100 + seed);
    ASSERT_EQ(Put(kGraph, {}, 0), 201);
    const std::string tag = Tag(NodeId{1}, kGraph);
    const NodeId leader = *cluster->leader();
    std::map<int, int> answers;  // Status by the value that was sent.
    for (int client = 1; client <= 6; ++client) {
      const NodeId node{static_cast<uint64_t>(client % 3 + 1)};
      cluster->Send(node, Store("PUT", kGraph, {{"if-match", tag}}, Triple(client)),
                    [&, client](StatusOr<http::Response> response) {
                      answers[client] = response.ok() ? response->status : -1;
                    });
    }
    cluster->world().RunFor(microseconds(200 * seed));
    cluster->process(leader).Crash();
    ASSERT_TRUE(cluster->world().RunUntilTrue([&] { return answers.size() == 6; }, seconds(60)));
    ASSERT_TRUE(cluster->WaitForLeader());
    const std::string now = Call(*cluster->leader(), Store("GET", kGraph, {}, "")).body;
    int winners = 0;
    for (const auto& [value, status] : answers) {
      unknown += status != 204 && status != 412 ? 1 : 0;
      if (status != 204) continue;
      ++winners;
      EXPECT_EQ(now, Triple(value)) << "seed " << seed;
    }
    EXPECT_LE(winners, 1) << "seed " << seed;
    won += winners;
  }
  EXPECT_GT(won, 0);
  EXPECT_GT(unknown, 0);
}

TEST_F(PreconditionsTest, UpdatesDependOnTheWholeDataset) {
  Begin(4);
  ASSERT_EQ(Put(kGraph, {}, 0), 201);
  const http::Response all = Call(NodeId{2}, {.method = "HEAD", .path = "/store", .query = "all"});
  const std::string tag(http::Find(all.headers, "etag"));
  const auto update = [&](std::string text, http::Headers headers) {
    http::Request request = SimCluster::UpdateRequest(std::move(text));
    request.headers.insert(request.headers.end(), headers.begin(), headers.end());
    return Call(cluster->follower(), std::move(request)).status;
  };
  EXPECT_EQ(update("INSERT DATA { <http://e/b> <http://e/p> 1 }", {{"if-match", tag}}), 200);
  EXPECT_EQ(update("DELETE WHERE { ?s ?p ?o }", {{"if-match", tag}}), 412);
  EXPECT_EQ(update("DELETE WHERE { ?s ?p ?o }", {{"if-none-match", "*"}}), 412);
  EXPECT_EQ(cluster->Select(NodeId{1}, "SELECT ?o { ?s ?p ?o }"), "1\n");
  EXPECT_EQ(update("DELETE WHERE { ?s ?p ?o }", {{"if-match", "*"}}), 200);
}

// Too large for a tag of its own: other graphs change it, too, and nothing is overwritten unseen.
TEST_F(PreconditionsTest, ALargeGraph) {
  Begin(5);
  std::string body;
  for (uint64_t i = 0; i <= kTaggedQuadsMax; ++i) body += Triple(static_cast<int>(i));
  ASSERT_EQ(Call(NodeId{1}, Store("PUT", kGraph, {}, body)).status, 201);
  const std::string tag = Tag(NodeId{1}, kGraph);
  EXPECT_EQ(Tag(NodeId{2}, kGraph), tag);
  ASSERT_EQ(Put(kOther, {}, 7), 201);
  EXPECT_EQ(Put(kGraph, {{"if-match", tag}}, 1), 412);
  EXPECT_EQ(Put(kGraph, {{"if-match", Tag(NodeId{3}, kGraph)}}, 1), 204);
}

TEST_F(PreconditionsTest, ARetryInASessionIsNotRefusedForItsOwnEffect) {
  Begin(6);
  ASSERT_EQ(Put(kGraph, {}, 0), 201);
  const std::string session = Call(NodeId{1}, {.method = "POST", .path = "/sessions"}).body;
  const size_t begin = session.find(": \"") + 3;
  http::Request put = Store("PUT", kGraph, {{"if-match", Tag(NodeId{1}, kGraph)}}, Triple(1));
  put.headers.emplace_back("quadraft-session",
                           session.substr(begin, session.find('"', begin) - begin));
  put.headers.emplace_back("quadraft-sequence", "1");
  EXPECT_EQ(Call(NodeId{1}, put).status, 204);
  const http::Response again = Call(NodeId{2}, put);
  EXPECT_EQ(again.status, 204);
  EXPECT_EQ(http::Find(again.headers, "quadraft-outcome"), "repeated");
}

// An older program would pass over the condition and write. No such program has several shards.
TEST_F_IN(kOneShardVariant, PreconditionsTest, ALeaderThatKnowsNoConditionsDoesNothing) {
  Begin(7, [](NodeId, NodeOptions* options) {
    options->shards = 1;
    options->sessions.known = false;
  });
  ASSERT_EQ(Put(kGraph, {}, 0), 201);
  const http::Response refused = Call(
      cluster->follower(), Store("PUT", kGraph, {{"if-match", Tag(NodeId{1}, kGraph)}}, Triple(1)));
  EXPECT_EQ(refused.status, 501);
  EXPECT_NE(refused.body.find("which leads"), std::string::npos) << refused.body;
  EXPECT_EQ(Call(NodeId{1}, Store("GET", kGraph, {}, "")).body, Triple(0));
}

}  // namespace
}  // namespace quadraft::node
