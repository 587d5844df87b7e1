// Requests to an elastic cluster whose shards split and merge.
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "node/testing/elastic_cluster.h"
#include "store/state/cut_record.h"

namespace quadraft::node {
namespace {

constexpr NodeId kFirst{1}, kReader{4};
constexpr int kAccounts = 16;
// The accounts always add up to zero, and there is one quad for each.
constexpr std::string_view kTotals = "SELECT (SUM(?o) AS ?n) (COUNT(*) AS ?m) { ?s <urn:p> ?o }";

nlohmann::json JsonIn(const StatusOr<http::Response>& response) {
  return nlohmann::json::parse(response.ok() ? response->body : "{}", nullptr, false);
}

std::string Increment(std::string_view subject) {
  return StrCat("DELETE { ", subject, " <urn:count> ?o } INSERT { ", subject,
                " <urn:count> ?n } WHERE { ", subject, " <urn:count> ?o BIND(?o + 1 AS ?n) }");
}

std::string Transfer(int from, int to) {
  const std::string a = StrCat("<urn:s", from, "> <urn:p> "),
                    b = StrCat("<urn:s", to, "> <urn:p> ");
  return StrCat("DELETE { ", a, "?a . ", b, "?b } INSERT { ", a, "?c . ", b, "?d } WHERE { ", a,
                "?a . ", b, "?b BIND(?a - 1 AS ?c) BIND(?b + 1 AS ?d) }");
}

// Returns an update that inserts `quads` quads of about 150 bytes with different subjects.
std::string InsertTexts(int quads, std::string_view predicate = "<urn:text>") {
  std::string insert = "INSERT DATA {";
  for (int i = 0; i < quads; ++i)
    StrAppend(&insert, " <urn:t", i, "> ", predicate, " '", i, std::string(120, 'x'), "' .");
  return insert + " }";
}

http::Request WithSequence(http::Request request, const std::string& session, int sequence) {
  request.headers.emplace_back("quadraft-session", session);
  request.headers.emplace_back("quadraft-sequence", StrCat(sequence));
  request.headers.emplace_back("quadraft-acknowledged", StrCat(sequence - 1));
  return request;
}

class CutsTest : public testing::Test {
 protected:
  // A client that sends its next request as soon as it has an answer, and never retries.
  struct Client {
    NodeId node;
    std::function<http::Request(int number)> request;
    // Every answer ends with this.
    std::string ending;
    int answered = 0;
    bool waits = false;
  };

  void Begin(ElasticCluster::Shape shape = {.nodes = 4, .shards = 1, .empty_node = kReader}) {
    cluster_ = std::make_unique<ElasticCluster>(/*seed=*/1, shape);
    if (shape.replicas == 0) {
      ASSERT_TRUE(cluster_->WaitForLeader());
    } else {
      ASSERT_TRUE(cluster_->WaitUntilSettled());
      ASSERT_EQ(cluster_->Ask(kFirst, "POST", "/balance/pause").status, 200);
    }
    std::string insert = "INSERT DATA {";
    for (int i = 0; i < kAccounts; ++i)
      StrAppend(&insert, " <urn:s", i, "> <urn:p> 0 . <urn:c", i, "> <urn:count> 0 .");
    ASSERT_EQ(JsonIn(cluster_->Update(kFirst, insert + " }")).value("inserted", 0), 2 * kAccounts);
  }
  void TearDown() override { EXPECT_EQ(cluster_->fatal_errors(), 0); }

  // Both take positions, and only begin the cut.
  void BeginSplit(size_t position) {
    const ShardId id = cluster_->directory().shards.at(position).id;
    const http::Response begun = cluster_->Ask(kFirst, "POST", StrCat("/shards/", id, "/split"));
    ASSERT_LT(begun.status, 300) << begun.body;
  }
  void BeginMerge(size_t lower) {
    const std::vector<placement::ShardRow> rows = cluster_->directory().shards;
    const http::Response begun =
        cluster_->Ask(kFirst, "POST", StrCat("/shards/", rows.at(lower).id, "/merge"),
                      StrCat("with=", rows.at(lower + 1).id));
    ASSERT_LT(begun.status, 300) << begun.body;
  }
  // Runs the clients until the cluster has that many shards, and each has had two more answers.
  // Then it waits without them until the new shards can be cut again.
  void AwaitShards(size_t shards) {
    const auto decided = [&] { return cluster_->directory().shards.size() == shards; };
    ASSERT_TRUE(RunClientsUntil(decided)) << cluster_->Ask(kFirst, "GET", "/balance").body;
    for (int round = 0; round < 2; ++round) {
      for (const auto& client : clients_) {
        if (!client->waits) SendNext(*client);
      }
      AwaitAnswers();
    }
    const auto settled = [&] {
      return std::ranges::all_of(cluster_->directory().shards, [](const auto& row) {
        return !row.cut && row.configuration_index != LogIndex{};
      });
    };
    for (int look = 0; look < 200 && !settled(); ++look) cluster_->world().RunFor(milliseconds(50));
    ASSERT_TRUE(settled());
  }
  void Split(size_t position) {
    const size_t shards = cluster_->directory().shards.size();
    BeginSplit(position);
    AwaitShards(shards + 1);
  }
  void Merge(size_t lower) {
    const size_t shards = cluster_->directory().shards.size();
    BeginMerge(lower);
    AwaitShards(shards - 1);
  }

  Client& AddClient(NodeId node, std::function<http::Request(int)> request,
                    std::string ending = {}) {
    clients_.push_back(
        std::make_unique<Client>(Client{node, std::move(request), std::move(ending)}));
    return *clients_.back();
  }
  void SendNext(Client& client) {
    client.waits = true;
    const Duration sent = cluster_->world().now();
    const auto done = [this, &client, sent](const StatusOr<http::Response>& response) {
      ASSERT_TRUE(response.ok()) << ToString(response.status());
      EXPECT_LT(response->status, 300) << response->body;
      EXPECT_TRUE(response->body.ends_with(client.ending)) << response->body;
      longest_ = std::max(longest_, cluster_->world().now() - sent);
      ++client.answered;
      client.waits = false;
    };
    cluster_->Send(client.node, client.request(client.answered), done);
  }
  bool RunClientsUntil(const std::function<bool()>& done) {
    const Duration until = cluster_->world().now() + seconds(10);
    while (!done() && cluster_->world().now() < until && !HasFailure()) {
      for (const auto& client : clients_) {
        if (!client->waits) SendNext(*client);
      }
      cluster_->world().RunFor(pace_);
    }
    return done();
  }
  void AwaitAnswers() {
    const auto idle = [this] { return std::ranges::none_of(clients_, &Client::waits); };
    ASSERT_TRUE(cluster_->world().RunUntilTrue(idle, seconds(10)));
  }

  std::string OpenSession(NodeId node) {
    return JsonIn(cluster_->Ask(node, "POST", "/sessions")).value("session", "");
  }
  std::string OutcomeOf(NodeId node, const std::string& session, int sequence) {
    const auto response = cluster_->Call(
        node, WithSequence(SimCluster::UpdateRequest(Increment("<urn:c0>")), session, sequence));
    if (!response.ok()) return ToString(response.status());
    return response->status == 200 ? std::string(http::Find(response->headers, "quadraft-outcome"))
                                   : response->body;
  }
  std::string CountOf(int counter) {
    return cluster_->Select(kFirst, StrCat("SELECT ?n { <urn:c", counter, "> <urn:count> ?n }"));
  }
  // Returns the leader of the first shard.
  ShardLeader& FirstLeader() {
    const GroupId group = cluster_->directory().shards.front().group;
    NodeId id{1};
    while (!cluster_->node(id)->replicas().is_leader(group)) id = id.Next();
    return *cluster_->node(id)->transactions()->LeaderOf(group);
  }
  template <typename T>
  T Await(Task<T> task) {
    const auto result = std::make_shared<std::optional<T>>();
    Spawn([](Task<T> inner, std::shared_ptr<std::optional<T>> out) -> Task<void> {
      *out = co_await std::move(inner);
    }(std::move(task), result));
    cluster_->world().RunUntilTrue([&] { return result->has_value(); }, seconds(5));
    return result->value_or(T(Internal("the task did not end")));
  }
  Status ProposeCut(ShardLeader& leader, const std::string& payload) {
    auto entry = [payload]() -> StatusOr<std::string> { return payload; };
    return Await(leader.ProposeCut(entry, MonotonicTime::max()));
  }

  // Begins an export on the node without shards, and holds that node still during `meanwhile`.
  // Afterwards the other nodes restart, so that the export must open its views again.
  void ExpectExportSurvives(const std::function<void()>& meanwhile) {
    constexpr int kQuads = 8000;
    ASSERT_EQ(JsonIn(cluster_->Update(kFirst, InsertTexts(kQuads))).value("inserted", 0), kQuads);
    std::string body;
    std::optional<Status> ended;
    cluster_->Stream(
        kReader,
        SimCluster::QueryRequest("SELECT * { ?s <urn:text> ?o }", "timeout=60000", "text/csv"),
        [&](std::string_view piece) { body += piece; },
        [&](const StatusOr<http::Response>& response) { ended = response.status(); });
    ASSERT_TRUE(cluster_->world().RunUntilTrue([&] { return !body.empty(); }, seconds(5)));
    cluster_->process(kReader).Pause();
    meanwhile();
    ASSERT_EQ(
        JsonIn(cluster_->Update(kFirst, "DELETE WHERE { <urn:t7> ?p ?o }")).value("deleted", 0), 1);
    for (NodeId id{1}; id < kReader; id = id.Next()) {
      cluster_->process(id).Crash(sim::CrashKind::kKill);
      cluster_->process(id).Start();
    }
    cluster_->world().RunFor(seconds(2));
    ASSERT_LT(std::ranges::count(body, '\n'), kQuads * 3 / 4);
    cluster_->process(kReader).Resume();
    ASSERT_TRUE(cluster_->world().RunUntilTrue([&] { return ended.has_value(); }, seconds(30)));
    EXPECT_EQ(ended, OkStatus());
    const std::vector<std::string> rows = absl::StrSplit(body, "\r\n", absl::SkipEmpty());
    EXPECT_EQ(rows.size(), 1 + kQuads);
    EXPECT_EQ(std::set<std::string>(rows.begin(), rows.end()).size(), rows.size());
  }

  std::vector<std::unique_ptr<Client>> clients_;
  std::unique_ptr<ElasticCluster> cluster_;
  // A client sends at most one request in this time.
  Duration pace_ = milliseconds(4);
  // The longest time that a client has waited, in the world's time.
  Duration longest_{0};
};

TEST_F(CutsTest, ClientsSeeNoErrorAndEachUpdateCountsOnce) {
  Begin();
  std::vector<const Client*> counters;
  for (int i = 0; i < 6; ++i) {
    const NodeId node(1 + static_cast<uint64_t>(i) % 4);
    const std::string session = i % 2 == 0 ? "" : OpenSession(node);
    counters.push_back(&AddClient(node, [i, session](int number) {
      const http::Request request = SimCluster::UpdateRequest(Increment(StrCat("<urn:c", i, ">")));
      return session.empty() ? request : WithSequence(request, session, number + 1);
    }));
  }
  for (const NodeId node : {kFirst, kReader}) {
    const int half = node == kFirst ? 0 : kAccounts / 2;
    AddClient(node, [half](int number) {
      return SimCluster::UpdateRequest(Transfer(half + number % 8, half + (number + 3) % 8));
    });
    const auto query = [](std::string_view text, const std::string& parameters) {
      return
          [=](int) { return SimCluster::QueryRequest(std::string(text), parameters, "text/csv"); };
    };
    for (const std::string parameters : {"", "max-staleness=50"})
      AddClient(node, query(kTotals, parameters), StrCat("\n0,", kAccounts, "\r\n"));
    AddClient(node, query("SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o }", "consistency=local"),
              StrCat("\n", kAccounts, "\r\n"));
    AddClient(node, [](int) { return http::Request{.method = "POST", .path = "/sessions"}; });
  }
  cluster_->world().RunFor(milliseconds(100));
  Split(0);
  Split(1);
  Merge(0);
  Merge(0);
  AwaitAnswers();
  for (int i = 0; i < 6; ++i) {
    const int answered = counters[static_cast<size_t>(i)]->answered;
    EXPECT_GE(answered, 4) << i;
    EXPECT_EQ(CountOf(i), StrCat(answered, "\n")) << i;
  }
  // No request has slept through a timeout. The world's time is a function of the seed.
  RecordProperty("longest_ms", static_cast<int>(longest_ / milliseconds(1)));
  EXPECT_LT(longest_ / milliseconds(1), 400);
}

TEST_F(CutsTest, SessionsAndEntityTagsOutlastGrowthSplitsAndMerges) {
  Begin({.nodes = 3, .shards = 1, .replicas = 0});
  std::vector<std::string> sessions = {OpenSession(kFirst)};
  ASSERT_EQ(cluster_->Ask(kFirst, "POST", "/cluster/grow", "replicas=3").status, 200);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  while (sessions.size() < 8) sessions.push_back(OpenSession(kFirst));
  for (const std::string& session : sessions) ASSERT_EQ(OutcomeOf(kFirst, session, 1), "done");
  const auto tag = [this](NodeId node) {
    return std::string(http::Find(cluster_->Ask(node, "GET", "/store").headers, "etag"));
  };
  const std::string before = tag(kFirst);
  ASSERT_NE(before, "");
  const auto expect_same = [&] {
    for (const NodeId node : cluster_->Running()) EXPECT_EQ(tag(node), before) << node;
    for (const std::string& session : sessions)
      EXPECT_EQ(OutcomeOf(NodeId{2}, session, 1), "repeated");
  };
  Split(0);
  expect_same();
  Merge(0);
  expect_same();
  EXPECT_EQ(CountOf(0), "8\n");
}

TEST_F(CutsTest, LargeUpdatesAndClearsAreCutIntoPartsAgain) {
  constexpr int kQuads = 2000;
  Begin({.nodes = 4, .shards = 2, .empty_node = kReader});
  pace_ = milliseconds(20);
  const Client& client = AddClient(kReader, [](int number) {
    const std::string insert = InsertTexts(kQuads);
    return SimCluster::UpdateRequest(number % 2 == 0 ? insert : "CLEAR ALL");
  });
  Split(1);
  Merge(0);
  AwaitAnswers();
  ASSERT_GT(client.answered, 1);
  EXPECT_EQ(cluster_->Select(kFirst, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"),
            StrCat(client.answered % 2 * kQuads, "\n"));
}

TEST_F(CutsTest, FrozenShardPromisesNothingAndItsClientsWaitForTheThaw) {
  Begin();
  ShardLeader& leader = FirstLeader();
  const auto since = Await(leader.Begin(MonotonicTime::max()));
  ASSERT_TRUE(since.ok());
  ASSERT_EQ(ProposeCut(leader, store::EncodeFreeze({.attempt = 1})), OkStatus());
  const auto promise = Await(leader.CloseTimestamp(Timestamp(1), MonotonicTime::max()));
  EXPECT_TRUE(absl::IsUnavailable(promise.status())) << ToString(promise.status());
  const txn::ShardRequest inquiry{.to = {0, kShardBucketCount},
                                  .id = {Timestamp(1), Timestamp(1), 1, 1}};
  EXPECT_TRUE(absl::IsUnavailable(Await(leader.Answer(inquiry, MonotonicTime::max())).status()));

  AddClient(kReader, [](int) { return SimCluster::UpdateRequest(Increment("<urn:c0>")); });
  AddClient(kFirst,
            [](int) { return SimCluster::QueryRequest(std::string(kTotals), "", "text/csv"); });
  for (const auto& client : clients_) SendNext(*client);
  cluster_->world().RunFor(milliseconds(2500));
  EXPECT_TRUE(std::ranges::all_of(clients_, &Client::waits));
  EXPECT_EQ(cluster_->Select(kReader, std::string(kTotals), "consistency=local"), "0,16\n");

  ASSERT_EQ(ProposeCut(leader, store::EncodeThaw(1)), OkStatus());
  EXPECT_FALSE(leader.Holds(*since, txn::Footprint(), /*gives_way=*/false));
  AwaitAnswers();
  EXPECT_EQ(CountOf(0), "1\n");
}

TEST_F(CutsTest, DrainedShardReopensByItself) {
  Begin();
  ASSERT_EQ(Await(FirstLeader().Drain(MonotonicTime::max())), OkStatus());
  const Duration closed = cluster_->world().now();
  // An update of the shard alone is served, and a transaction is not.
  EXPECT_EQ(JsonIn(cluster_->Update(kFirst, Increment("<urn:c0>"))).value("inserted", 0), 1);
  EXPECT_LT(cluster_->world().now() - closed, ShardLeader::kClosedMax / 2);
  http::Request conditional = SimCluster::UpdateRequest(Increment("<urn:c0>"));
  conditional.headers.emplace_back("if-match", "*");
  EXPECT_EQ(JsonIn(cluster_->Call(kFirst, std::move(conditional))).value("inserted", 0), 1);
  EXPECT_GT(cluster_->world().now() - closed, ShardLeader::kClosedMax / 2);
}

TEST_F(CutsTest, ExportGoesOnFromBothHalvesOfASplit) {
  Begin();
  ExpectExportSurvives([this] { Split(0); });
}

TEST_F(CutsTest, ExportGoesOnFromItsPartOfAMergedShard) {
  Begin({.nodes = 4, .shards = 2, .empty_node = kReader});
  ExpectExportSurvives([this] { Merge(0); });
}

TEST_F(CutsTest, NodeWithAnOldDirectoryServesOnlyCurrentData) {
  Begin();
  ASSERT_EQ(JsonIn(cluster_->Update(kReader, Increment("<urn:c0>"))).value("inserted", 0), 1);
  cluster_->process(kReader).Pause();
  Split(0);
  Split(0);
  Merge(1);
  ASSERT_EQ(JsonIn(cluster_->Update(kFirst, Increment("<urn:c1>"))).value("inserted", 0), 1);
  AddClient(kReader, [](int) { return SimCluster::UpdateRequest(Increment("<urn:c0>")); });
  AddClient(
      kReader,
      [](int) {
        return SimCluster::QueryRequest("SELECT ?n { <urn:c1> <urn:count> ?n }", "", "text/csv");
      },
      "\n1\r\n");
  for (const auto& client : clients_) SendNext(*client);
  cluster_->world().RunFor(milliseconds(10));
  cluster_->process(kReader).Resume();
  AwaitAnswers();
  EXPECT_EQ(CountOf(0), "2\n");
}

TEST_F(CutsTest, RetiredShardsAreFreedUnlessTheyArePinned) {
  Begin({.nodes = 1, .shards = 1, .replicas = 1});
  const Shards& shards = cluster_->node(kFirst)->shards();
  const GroupId pinned = shards[0].group();
  const std::shared_ptr<const void> pin = shards[0].Pin();
  Split(0);
  const GroupId freed = shards[0].group();
  while (shards.Retired().size() < Shards::kRetiredKept + 8 && !HasFailure()) {
    Merge(0);
    Split(0);
  }
  cluster_->world().RunFor(Shards::kRetiredKeptFor + seconds(1));
  // The only replica of each shard is on this node, so its readers have to wait for it to open.
  AddClient(
      kFirst,
      [](int) {
        return SimCluster::QueryRequest(std::string(kTotals), "consistency=local", "text/csv");
      },
      "\n0,16\r\n");
  Merge(0);
  AwaitAnswers();
  EXPECT_EQ(shards.Retired().size(), Shards::kRetiredKept + 1);
  EXPECT_NE(shards.OfGroup(pinned), nullptr);
  EXPECT_EQ(shards.OfGroup(freed), nullptr);
  EXPECT_EQ(cluster_->node(kFirst)->transactions()->LeaderOf(freed), nullptr);
}

TEST_F(CutsTest, WireNamesAShardByItsGroup) {
  Begin({.nodes = 1, .shards = 2, .replicas = 1});
  const Shards& shards = cluster_->node(kFirst)->shards();
  const uint64_t lower = shards.WireNumberOf(shards[0]), upper = shards.WireNumberOf(shards[1]);
  Split(0);
  EXPECT_EQ(shards.FromWireNumber(upper), shards.part(2).ref());
  // The second is a position, which a node sends until it hears that the cluster has grown.
  for (const uint64_t number : {lower, uint64_t{1}}) {
    EXPECT_EQ(shards.FromWireNumber(number), std::nullopt);
    EXPECT_TRUE(absl::IsUnavailable(shards.WireNumberError(number)));
  }
}

TEST_F(CutsTest, AccessesAreCountedInTheBucketsOfTheirSubjects) {
  Begin();
  const auto accesses = [this] {
    const uint32_t bucket =
        cluster_->node(kFirst)->shards().map().BucketOf(rdf::Term::Iri("urn:hot"));
    double count = 0;
    for (const NodeId node : cluster_->Running()) {
      for (const auto& span : cluster_->node(node)->shards()[0].bucket_load().Summarize(1000))
        count += span.buckets.Contains(bucket) ? span.count : 0;
    }
    return count;
  };
  double before = accesses();
  const auto expect_one_more = [&] {
    EXPECT_GT(accesses(), before + 0.5);
    before = accesses();
  };
  ASSERT_TRUE(cluster_->Update(kReader, "INSERT DATA { <urn:hot> <urn:q> 1 }").ok());
  expect_one_more();
  for (const NodeId node : {kFirst, kReader}) {
    ASSERT_EQ(cluster_->Select(node, "SELECT ?o { <urn:hot> <urn:q> ?o }"), "1\n");
    expect_one_more();
  }
}

}  // namespace
}  // namespace quadraft::node
