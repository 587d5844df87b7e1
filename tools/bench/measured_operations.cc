// Runs fixed operations on simulated nodes, and has Callgrind dump its counts after each kind.
// instructions.py starts this program and reads the dumps. The simulator makes the counts
// repeatable, because timers and batches then do not depend on the machine's speed.
//
//   valgrind --tool=callgrind --instr-atstart=no measured-operations tools/bench/peers/sp2bench.txt
#include <valgrind/callgrind.h>

#include <algorithm>
#include <fstream>
#include <memory>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/check.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/sim_cluster.h"
#include "tools/bench/data/benchmarks.h"
#include "tools/bench/load.h"

namespace quadraft::bench {
namespace {

constexpr uint64_t kSeed = 1;
constexpr int kClients = 24;
constexpr Duration kWriteTime = milliseconds(300);
constexpr Duration kReadTime = milliseconds(60);
constexpr uint64_t kTriples = 20'000;
// These queries of SP2Bench cover look-ups, stars, OPTIONAL, FILTER, UNION, negation and sorting.
constexpr std::string_view kQueries[] = {"Q1", "Q2", "Q3a", "Q4", "Q5a",
                                         "Q6", "Q7", "Q8",  "Q9", "Q11"};
// Over remote shards, these cover a look-up, a wide star, a join of stars and a sorted page.
constexpr std::string_view kRemoteQueries[] = {"Q1", "Q2", "Q5a", "Q11"};
constexpr int kTransactions = 100;
// This node of the elastic cluster holds no shard, and gets all requests.
constexpr NodeId kGateway{4};

void BeginCounting() {
  CALLGRIND_START_INSTRUMENTATION;
  CALLGRIND_ZERO_STATS;
}

// The dump's title has the name and the number of operations that were counted.
void EndCounting(std::string_view name, uint64_t operations) {
  const std::string title = StrCat(name, " ", operations);
  CALLGRIND_DUMP_STATS_AT(title.c_str());
}

// Sends the requests of `tools/bench/run` to all nodes, and returns how many were answered.
uint64_t RunLoad(node::SimCluster& cluster, Env& client, Operation operation, Written* written) {
  Load load(client,
            {.endpoints = {"node1:8000", "node2:8000", "node3:8000"},
             .operation = operation,
             .clients = kClients,
             .warm_up = Duration(0),
             .duration = operation == Operation::kWrite ? kWriteTime : kReadTime},
            written);
  bool done = false;
  client.executor().Post([&] { load.Start([&done] { done = true; }); });
  QR_CHECK(cluster.world().RunUntilTrue([&done] { return done; }, seconds(10)));
  QR_CHECK(load.report().errors == 0) << load.report().error_examples.begin()->second;
  return load.report().latency.count();
}

// The counts are those of a production node whose queries use one thread.
void UseProductionOptions(NodeId, node::NodeOptions* options) {
  options->kv = store::KvOptions();
  options->query_helpers = nullptr;
  options->eager_fast_paths = false;
}

void CountWritesAndReads() {
  node::SimCluster cluster(kSeed, 3, {}, 0, UseProductionOptions);
  Env* client = nullptr;
  const auto keep_env = [&client](Env& env) {
    client = &env;
    return std::make_unique<sim::Program>();
  };
  cluster.world().AddProcess(NodeId{2000}, "load", keep_env).Start();
  QR_CHECK(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(1));
  Written written{.run = "1"};
  for (const Operation operation : {Operation::kWrite, Operation::kRead}) {
    BeginCounting();
    const uint64_t answered = RunLoad(cluster, *client, operation, &written);
    EndCounting(operation == Operation::kWrite ? "write" : "read", answered);
  }
  CALLGRIND_STOP_INSTRUMENTATION;
}

// Loads the data, and counts the queries in `names` on the node `asked`. Their dumps' titles begin
// with `prefix`.
void CountQueries(node::SimCluster& cluster, NodeId asked, const QueryFile& file,
                  std::span<const std::string_view> names, std::string_view prefix) {
  http::Request load{.method = "POST",
                     .path = "/store",
                     .query = "default",
                     .headers = {{"content-type", "application/n-triples"}}};
  TripleWriter triples([&load](std::string_view text) { load.body += text; });
  FindBenchmark("sp2bench")->generate(kTriples, kSeed, &triples);
  triples.Flush();
  const auto loaded = cluster.Call(asked, std::move(load));
  QR_CHECK(loaded.ok() && loaded->status == 204) << "the data was not loaded";
  cluster.world().RunFor(seconds(5));

  const auto ask = [&](const NamedQuery& query) {
    const auto answer = cluster.Call(
        asked, node::SimCluster::QueryRequest(file.prefixes + query.text, "", "text/csv"));
    QR_CHECK(answer.ok() && answer->status == 200) << query.name << " failed";
  };
  // The first pass fills the caches.
  for (const bool counted : {false, true}) {
    for (const NamedQuery& query : file.queries) {
      if (std::ranges::find(names, query.name) == names.end()) continue;
      if (counted) BeginCounting();
      ask(query);
      if (counted) EndCounting(StrCat(prefix, query.name), 1);
    }
  }
  CALLGRIND_STOP_INSTRUMENTATION;
}

void CountLocalQueries(const QueryFile& file) {
  node::SimCluster cluster(kSeed, 1, {}, 0, UseProductionOptions);
  QR_CHECK(cluster.WaitForLeader());
  CountQueries(cluster, NodeId{1}, file, kQueries, "");
}

// Each update inserts one quad into each of two shards, and waits for the one before it.
void CountTransactions(node::ElasticCluster& cluster) {
  const std::string first = cluster.SubjectIn(0), second = cluster.SubjectIn(1);
  const auto insert = [&](int value) {
    const auto answer = cluster.Update(kGateway, StrCat("INSERT DATA { ", first, " <urn:p> ", value,
                                                        " . ", second, " <urn:p> ", value, " }"));
    QR_CHECK(answer.ok() && answer->status == 200) << "transaction " << value << " failed";
  };
  // The first one finds the leaders.
  insert(0);
  BeginCounting();
  for (int i = 1; i <= kTransactions; ++i) insert(i);
  EndCounting("two-shards", kTransactions);
  CALLGRIND_STOP_INSTRUMENTATION;
}

// One client asks each node of a larger cluster in turn, so most of the work is that of messages.
void CountSmallRequests() {
  constexpr int kNodes = 6, kSubjects = 600, kRequests = 20 * kNodes;
  node::ElasticCluster cluster(kSeed, {.nodes = kNodes, .shards = 12}, UseProductionOptions);
  QR_CHECK(cluster.WaitUntilSettled());
  std::string triples;
  for (int i = 0; i < kSubjects; ++i)
    StrAppend(&triples, "<urn:n", i, "> <urn:key> 'key ", i, "' . ");
  const auto update = [&cluster](NodeId asked, std::string_view data) {
    const auto answer = cluster.Update(asked, StrCat("INSERT DATA { ", data, " }"));
    QR_CHECK(answer.ok() && answer->status == 200) << "an update failed";
  };
  update(NodeId{1}, triples);
  // The balancer moves leaders at first.
  cluster.world().RunFor(seconds(60));
  const auto count = [](std::string_view name, const auto& request) {
    // The first half teaches the nodes who leads each shard, and which shards are quiet.
    for (int i = 0; i < 2 * kRequests; ++i) {
      if (i == kRequests) BeginCounting();
      request(NodeId(i % kNodes + 1), i);
    }
    EndCounting(name, kRequests);
    CALLGRIND_STOP_INSTRUMENTATION;
  };
  count("six-point", [&](NodeId asked, int i) {
    QR_CHECK(!cluster.Select(asked, StrCat("SELECT ?o { <urn:n", i, "> <urn:key> ?o }")).empty());
  });
  count("six-object", [&](NodeId asked, int i) {
    QR_CHECK(!cluster.Select(asked, StrCat("SELECT ?s { ?s <urn:key> 'key ", i, "' }")).empty());
  });
  count("six-write",
        [&](NodeId asked, int i) { update(asked, StrCat("<urn:n", i, "> <urn:p> 1")); });
}

// With the cache of fragments, the counted pass would send no work to the shards.
void UseNoFragmentCache(NodeId id, node::NodeOptions* options) {
  UseProductionOptions(id, options);
  options->settings["fragment-cache-mb"] = {{"0"}, "--fragment-cache-mb"};
}

// Counts a join over scattered links on six nodes, with each value of `query-joins`.
void CountJoinStrategies() {
  constexpr int kSubjects = 6000, kLinks = 5;
  constexpr NodeId kAsked{1};
  node::ElasticCluster cluster(kSeed, {.nodes = 6, .shards = 12}, UseNoFragmentCache);
  QR_CHECK(cluster.WaitUntilSettled());
  std::string data = "PREFIX : <urn:> INSERT DATA { ";
  for (int i = 0; i < kSubjects; ++i) {
    StrAppend(&data, ":n", i, " :v ", i % 90);
    for (int j = 1; j <= kLinks; ++j)
      StrAppend(&data, " ; :e :n", (i * 7919 + j * j * 4001) % kSubjects);
    data += " . ";
  }
  QR_CHECK(cluster.Update(kAsked, data + "}").value().status == 200) << "the data was not loaded";
  cluster.world().RunFor(seconds(10));
  std::string first_answer;
  for (const char* const strategy : {"auto", "central", "owner", "hash", "broadcast"}) {
    const http::Request set{.method = "PUT", .path = "/settings/query-joins", .body = strategy};
    QR_CHECK(cluster.Call(kAsked, set).value().status == 200);
    // The first runs fill the caches of translations and estimates.
    for (const bool counted : {false, false, true}) {
      if (counted) BeginCounting();
      const std::string answer = cluster.Select(kAsked,
                                                "PREFIX : <urn:> SELECT (COUNT(*) AS ?n) { ?s :v "
                                                "?a ; :e ?x . ?x :v ?b FILTER(?a < ?b) }");
      if (counted) EndCounting(StrCat("join-", strategy), 1);
      if (first_answer.empty()) first_answer = answer;
      QR_CHECK(answer == first_answer) << strategy << ": " << answer;
    }
    CALLGRIND_STOP_INSTRUMENTATION;
  }
}

void CountOverRemoteShards(const QueryFile& file) {
  node::ElasticCluster cluster(kSeed, {.nodes = 4, .shards = 3, .empty_node = kGateway},
                               UseNoFragmentCache);
  QR_CHECK(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(5));
  CountTransactions(cluster);
  CountQueries(cluster, kGateway, file, kRemoteQueries, "remote-");
}

}  // namespace
}  // namespace quadraft::bench

int main(int argc, char** argv) {
  QR_CHECK(argc == 2) << "usage: measured-operations QUERY_FILE";
  const std::ifstream file(argv[1]);
  QR_CHECK(file.good()) << "cannot read " << argv[1];
  std::stringstream text;
  text << file.rdbuf();
  quadraft::bench::CountWritesAndReads();
  const quadraft::bench::QueryFile queries = quadraft::bench::ReadQueryFile(text.str());
  quadraft::bench::CountLocalQueries(queries);
  quadraft::bench::CountOverRemoteShards(queries);
  quadraft::bench::CountSmallRequests();
  quadraft::bench::CountJoinStrategies();
  return 0;
}
