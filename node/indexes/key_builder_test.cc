// Key indexes on simulated clusters: look-ups, updates, and the other features.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/key_index_bed.h"

namespace quadraft::node {
namespace {

using Bed = KeyIndexBed;

TEST(KeyIndex, LookUpAsksOnlyTheNodesOfTheKeyAndOfItsSubject) {
  Bed bed;
  bed.Insert(Bed::People(0, 60));
  EXPECT_EQ(bed.Select("?s { ?s :id 'k7' }"), "urn:s7");
  EXPECT_EQ(bed.NodesRead(), 6u);
  bed.CreateAndAwait();
  EXPECT_EQ(bed.Progress(), 1);
  EXPECT_EQ(bed.Select("?s { ?s :id 'k7' }"), "urn:s7");
  EXPECT_EQ(bed.reads.size(), 2u);
  EXPECT_EQ(bed.Select("?s { ?s :id 'unknown' }"), "");
  EXPECT_EQ(bed.reads.size(), 1u);
  for (const char* const text :
       {"?s { ?s :id 'k7' }", "?s { ?s :id 'k7' } LIMIT 1", "?n { ?s :id 'k7' ; :name ?n }"}) {
    const std::string plan = bed.Query(text, "explain=text").body;
    EXPECT_NE(plan.find("key index keys 1, shards 1"), std::string::npos) << plan;
  }
}

TEST(KeyIndex, LookUpSendsEquallyManyRequestsOnTwelveAndOnFortyEightNodes) {
  std::vector<size_t> requests;
  for (const int nodes : {12, 48}) {
    Bed bed({.nodes = 12, .joiners = nodes - 12, .shards = static_cast<uint32_t>(nodes)});
    for (int joiner = 13; joiner <= nodes; ++joiner)
      bed.Must("POST", StrCat("/members?add=", joiner));
    const auto holders = [&bed] {
      std::set<NodeId> all;
      for (const auto& shard : bed.cluster.directory().shards)
        all.insert(shard.voters.begin(), shard.voters.end());
      return std::ssize(all);
    };
    for (int look = 0; look < 300 && holders() < nodes - 1; ++look)
      bed.cluster.world().RunFor(seconds(1));
    ASSERT_EQ(holders(), nodes - 1);
    bed.Must("POST", "/balance/pause");
    ASSERT_TRUE(bed.cluster.WaitUntilSettled());
    bed.Insert(Bed::People(0, 20));
    bed.CreateAndAwait();
    requests.push_back(0);
    for (int i = 0; i < 20; ++i) {
      EXPECT_EQ(bed.Select(StrCat("?s { ?s :id 'k", i, "' }")), StrCat("urn:s", i));
      requests.back() += bed.reads.size();
    }
  }
  EXPECT_EQ(requests, std::vector<size_t>({40, 40}));
}

TEST(KeyIndex, QueriesHaveTheSameAnswersAndReadFewerNodes) {
  struct Case {
    std::string text, rows;
    // Six means that the index cannot help.
    size_t nodes_max;
  };
  const Case cases[] = {
      {"?n { ?s :id 'k3' ; :name ?n }", "n3", 2},
      {"* { ?s :id 'k1' ; :name ?n }", "urn:s1,n1", 2},
      {"* { ?s :id 'k1' ; :name ?n } LIMIT 5", "urn:s1,n1", 2},
      {"?n { ?s :id 'k1' ; :name ?n } ORDER BY ?n", "n1", 2},
      {"?s { ?s :id 'k3' } LIMIT 1", "urn:s3", 2},
      {"?g ?s { GRAPH ?g { ?s :id 'k3' } }", "urn:g,urn:t", 3},
      {"?n { ?s :id 'k3' OPTIONAL { ?s :name ?n } }", "n3", 2},
      {"?n { ?s :id 'k3' ; :knows ?o . ?o :name ?n }", "n4", 3},
      {"?n { VALUES ?k { 'k1' 'none' } ?s :id ?k ; :name ?n }", "n1", 3},
      {"(COUNT(*) AS ?n) { ?s :id 'none' }", "0", 1},
      {"?s { ?s :id :s9 }", "urn:iri", 2},
      {"?s { ?s :id 7 }", "urn:seven", 2},
      {"?s { ?s :id <<( :a :b :c )>> }", "urn:triple", 2},
      {"?s { ?s :id 'shared' }", "urn:x urn:y", 3},
      {"?n { :s1 :id 'k1' ; :name ?n }", "n1", 1},
      {"?s { ?s :id 07 }", "", 1},
      {"?s { { ?s :id 'k1' } UNION { ?s :id 'k2' } }", "urn:s1 urn:s2", 4},
      {"?n { { ?s :id 'k1' } UNION { GRAPH ?g { ?s :id 'k1' } } ?s :name ?n }", "n1", 2},
      {"?s { ?s :name 'n1' OPTIONAL { ?s :id 'k2' } }", "urn:s1", 6},
      {"?s { { ?s :id 'k1' } UNION { ?s :name 'n2' } }", "urn:s1 urn:s2", 6},
      {"?s { ?s :name ?n FILTER(?n < 'n1') MINUS { ?s :id 'k1' } }", "urn:s0", 6},
      {"?s { ?s :name 'n1' FILTER NOT EXISTS { ?s :id 'k2' } }", "urn:s1", 6},
      {"?s { VALUES ?k { 'k1' UNDEF } ?s :id ?k ; :name 'n2' }", "urn:s2", 6},
      {"?s { VALUES ?k { 'k1' } { SELECT ?s { ?s :id ?k ; :name 'n2' } } }", "urn:s2", 6},
      {"?s { { SELECT ?s { VALUES ?k { 'k1' } ?s :name 'n2' } } ?s :id ?k }", "urn:s2", 6},
  };
  Bed bed;
  bed.Insert(Bed::People(0, 30) +
             ":s3 :knows :s4 . :iri :id :s9 . :seven :id 7 . :triple :id <<( :a :b :c )>> . "
             ":x :id 'shared' . :y :id 'shared' . GRAPH :g { :t :id 'k3' }");
  for (const Case& one : cases) EXPECT_EQ(bed.Select(one.text), one.rows) << one.text;
  bed.CreateAndAwait();
  for (const Case& one : cases) {
    EXPECT_EQ(bed.Select(one.text), one.rows) << one.text;
    // The subject :t also has the key 'k3', in another graph.
    EXPECT_LE(bed.NodesRead(), one.nodes_max + (one.text.find("k3") != std::string::npos))
        << one.text;
  }
}

TEST(KeyIndex, ValueOfManySubjectsIsReadFromAllShards) {
  Bed bed;
  bed.CreateAndAwait();
  std::string triples;
  for (int i = 0; i < 300; ++i) StrAppend(&triples, ":s", i, " :id 'common' . ");
  bed.Insert(triples);
  EXPECT_EQ(bed.Select("(COUNT(*) AS ?n) { ?s :id 'common' }"), "300");
}

TEST(KeyIndex, UpdatesKeepOneEntryForEachQuadAndDoNotCountIt) {
  Bed bed;
  bed.CreateAndAwait();
  EXPECT_EQ(bed.Update("INSERT DATA { :a :id 'x' . GRAPH :g { :a :id 'x' } }")["inserted"], 2);
  EXPECT_EQ(bed.Update("INSERT DATA { :a :id 'x' }")["inserted"], 0);
  EXPECT_EQ(bed.Update("DELETE DATA { :a :id 'x' }")["deleted"], 1);
  EXPECT_EQ(bed.SubjectsOf("x"), "urn:a");
  bed.Update(
      "DELETE { GRAPH :g { ?s :id 'x' } } INSERT { ?s :id 'y' } WHERE { GRAPH :g { ?s :id 'x' } }");
  EXPECT_EQ(bed.SubjectsOf("x"), "");
  EXPECT_EQ(bed.SubjectsOf("y"), "urn:a");
  EXPECT_EQ(bed.Verify(), "1 compared, 0 missing, 0 stale");
  // Such a run of commits writes without reading first.
  for (int i = 0; i < 40; ++i)
    EXPECT_EQ(bed.Update(StrCat("INSERT DATA { ", Bed::People(2 * i, 2 * i + 2), "}"))["inserted"],
              4);
  EXPECT_EQ(bed.Verify(), "81 compared, 0 missing, 0 stale");
}

TEST(KeyIndex, EmptiedGraphsLoseTheirEntries) {
  Bed bed;
  bed.CreateAndAwait();
  bed.Insert(StrCat(Bed::People(0, 5), "GRAPH :g { ", Bed::People(5, 15), "} GRAPH :h { ",
                    Bed::People(15, 20), "}"));
  bed.Must("PUT", "/store?graph=urn:g", "<urn:s5> <urn:id> 'k5' . <urn:s20> <urn:id> 'k20' .",
           {{"content-type", "text/turtle"}});
  EXPECT_EQ(bed.Verify(), "12 compared, 0 missing, 0 stale");
  EXPECT_EQ(bed.Missed(0, 21), 9);
  EXPECT_EQ(bed.Update("DROP NAMED")["deleted"], 12);
  EXPECT_EQ(bed.Verify(), "5 compared, 0 missing, 0 stale");
  bed.Update("DROP ALL");
  EXPECT_EQ(bed.Entries(), 0u);
}

TEST(KeyIndex, DropRemovesAllEntries) {
  Bed bed;
  bed.Insert(Bed::People(0, 30));
  bed.CreateAndAwait();
  EXPECT_EQ(bed.Entries(), 30u);
  bed.Must("DELETE", "/indexes/ids");
  bed.AwaitBuilds(0);
  EXPECT_EQ(bed.Entries(), 0u);
  EXPECT_EQ(bed.Missed(0, 5), 0);
}

TEST(KeyIndex, LostShardStopsOnlyItsOwnKeysAndADropFreesThemAtOnce) {
  Bed bed;
  bed.CreateAndAwait();
  const std::string subject = bed.cluster.SubjectIn(0), lost_subject = bed.cluster.SubjectIn(4);
  int explained = 0;
  const auto refused_writes = [&] {
    int refused = 0;
    for (int i = 0; i < 30; ++i) {
      const http::Response response = bed.client.Update(InsertionOf(StrCat(subject, " :id ", i)));
      refused += response.status != 200;
      if (response.status != 503) continue;
      ++explained;
      EXPECT_TRUE(Says(response, 503, "needs that shard for the key index of <urn:id>"));
    }
    return refused;
  };
  bed.cluster.process(bed.cluster.directory().shards[4].voters.front()).Crash();
  bed.cluster.world().RunFor(seconds(10));
  const int refused = refused_writes();
  EXPECT_GT(refused, 0);
  EXPECT_LT(refused, 15);
  // A forwarded attempt that the deadline cuts short gets 504 instead.
  EXPECT_GT(explained, 0);
  const http::Response own = bed.client.Update(InsertionOf(lost_subject + " :name 1"));
  EXPECT_TRUE(Says(own, 503, "has lost the majority"));
  EXPECT_FALSE(Says(own, 503, "key index"));
  const http::Response created =
      bed.client.Ask("PUT", "/indexes/names", R"({"kind": "key", "predicates": ["urn:name"]})");
  EXPECT_EQ(created.status, 503);
  EXPECT_NE(created.body.find("needs all shards"), std::string::npos) << created.body;
  bed.Must("DELETE", "/indexes/ids");
  EXPECT_EQ(bed.Builds().at(0).state(), proto::KeyBuildRecord::RETIRED);
  EXPECT_EQ(refused_writes(), 0);
}

TEST(KeyIndex, BuildUnderWritesSurvivesTheLossOfItsLeader) {
  Bed bed({.nodes = 6, .shards = 6, .replicas = 3});
  bed.Insert(Bed::People(0, 100));
  bed.Create();
  int people = 100;
  bool has_crashed = false;
  for (; people < 2000 && bed.Progress() < 1; ++people) {
    bed.Insert(Bed::People(people, people + 1));
    bed.cluster.world().RunFor(milliseconds(5));
    const std::vector<proto::KeyBuildRecord> builds = bed.Builds();
    if (has_crashed || builds.empty() || builds.front().next_bucket() == 0) continue;
    has_crashed = true;
    sim::Process& leader = bed.cluster.process(bed.cluster.leader().value());
    leader.Crash();
    leader.Start();
    ASSERT_TRUE(bed.cluster.WaitUntilSettled());
  }
  EXPECT_TRUE(has_crashed);
  EXPECT_EQ(bed.Verify(), StrCat(people, " compared, 0 missing, 0 stale"));
}

TEST(KeyIndex, SurvivesSplitsAndIsBuiltAgainForAnotherPartitioner) {
  Bed bed;
  bed.Insert(Bed::People(0, 40));
  bed.CreateAndAwait();
  const std::string secret = bed.Builds().at(0).secret();
  ASSERT_EQ(bed.cluster.Split(bed.asked, bed.cluster.directory().shards[2].id).status / 100, 2);
  ASSERT_TRUE(bed.cluster.WaitUntilSettled());
  EXPECT_EQ(bed.Missed(0, 40), 0);
  EXPECT_EQ(bed.Builds().at(0).secret(), secret);
  for (const char* const partitioner : {"predicate:2", "prefix:1"}) {
    const uint64_t generation = bed.cluster.node(bed.asked)->shards().partitioner().generation();
    bed.Must("POST", "/partitioner/change", partitioner);
    while (bed.cluster.node(bed.asked)->shards().partitioner().generation() == generation)
      ASSERT_EQ(bed.Missed(0, 2), 0);
    EXPECT_EQ(bed.Missed(0, 40), 0);
    bed.AwaitBuilds(1);
    EXPECT_EQ(bed.Missed(0, 40), 0);
    EXPECT_EQ(bed.Select("?s { ?s :id 'k7' }"), "urn:s7");
    EXPECT_EQ(bed.reads.size(), 2u);
    EXPECT_EQ(bed.Entries(), 40u);
  }
}

TEST(KeyIndex, BelongsToOneDatasetAndGoesWithIt) {
  Bed bed;
  bed.Must("POST", "/$/datasets?dbName=books");
  bed.Insert(":first :id 'x'");
  bed.dataset = "/books";
  bed.Insert(":book :id 'x'");
  bed.CreateAndAwait();
  EXPECT_EQ(bed.Select("?s { ?s :id 'x' }"), "urn:book");
  EXPECT_EQ(bed.reads.size(), 2u);
  bed.dataset = "";
  EXPECT_EQ(bed.SubjectsOf("x"), "urn:first");
  bed.Update("DROP ALL ; INSERT DATA { :second :id 'y' }");
  EXPECT_EQ(bed.Entries(), 1u);
  bed.Must("DELETE", "/$/datasets/books");
  bed.AwaitBuilds(0);
  EXPECT_EQ(bed.Entries(), 0u);
}

TEST(KeyIndex, ErasureDeletesTheEntriesOfItsQuads) {
  Bed bed;
  bed.Insert(Bed::People(0, 10));
  bed.CreateAndAwait();
  ASSERT_EQ(bed.client.Erase("subject=urn:s3").status, 200);
  EXPECT_EQ(bed.SubjectsOf("k3"), "");
  EXPECT_EQ(bed.Verify(), "9 compared, 0 missing, 0 stale");
}

TEST(KeyIndex, HiddenKeyLooksLikeMissingKey) {
  constexpr std::string_view kToken = "qr_first-admin_0123456789";
  Bed bed({.nodes = 7, .shards = 6, .replicas = 1}, [&](NodeId, NodeOptions* options) {
    options->auth_required = true;
    options->logins.first_admin_token = kToken;
  });
  const auto log_in = [&bed](std::string_view credentials) {
    bed.client.headers = {
        {"authorization", StrCat("Basic ", absl::Base64Escape(Absl(credentials)))}};
  };
  bed.client.headers = {{"authorization", StrCat("Bearer ", kToken)}};
  bed.Must("PUT", "/users/root", R"({"role": "admin", "password": "correct horse"})");
  log_in("root:correct horse");
  bed.Must("PUT", "/users/rita", R"({"role": "none", "password": "correct horse"})");
  bed.Must("POST", "/users/rita/grants", "allow read graph urn:open");
  bed.Insert("GRAPH :open { :a :id 'open' } GRAPH :pay { :b :id 'hidden' }");
  bed.CreateAndAwait();
  log_in("rita:correct horse");
  for (const auto& [key, rows] : {std::pair("open", "urn:a"), {"hidden", ""}, {"missing", ""}}) {
    const std::string text = StrCat("?s { GRAPH ?g { ?s :id '", key, "' } }");
    EXPECT_EQ(bed.Select(text), rows);
    EXPECT_EQ(bed.reads.size(), 2u) << key;
    EXPECT_EQ(bed.Query(text, "explain=text").body.find("key index"), std::string::npos);
  }
}

TEST(KeyIndex, QueryStatisticsAdviseIt) {
  Bed bed;
  bed.Insert(Bed::People(0, 10));
  for (int i = 0; i < 100; ++i) bed.Select(StrCat("?n { ?s :id 'k", i % 10, "' ; :name ?n }"));
  const nlohmann::json before = bed.Must("GET", "/queries/shapes")["predicates"];
  ASSERT_EQ(before.size(), 2u) << before;
  EXPECT_EQ(before[0]["predicate"], "urn:id");
  EXPECT_EQ(before[0]["lookups"], 100);
  EXPECT_GT(before[0]["counts"]["moved_bytes"], 0);
  EXPECT_EQ(before[0]["key_index"], "advised");
  EXPECT_FALSE(before[1].contains("key_index"));
  bed.CreateAndAwait();
  bed.Must("DELETE", "/queries/shapes");
  bed.Select("?s { ?s :id 'k1' }");
  const nlohmann::json after = bed.Must("GET", "/queries/shapes")["predicates"].at(0);
  EXPECT_EQ(after["key_index"], "exists");
  EXPECT_GT(after["counts"]["moved_bytes"], 0);
}

TEST(KeyIndex, MovedBytesCountOnlyWhatOtherNodesAreAskedFor) {
  Bed bed({.nodes = 4, .shards = 3, .replicas = 1});
  const std::string local = bed.cluster.SubjectIn(0), remote = bed.cluster.SubjectIn(1);
  const std::string large = StrCat(" :name '", std::string(2000, 'x'), "' . ");
  bed.Insert(StrCat(local, large, remote, " :id 1 ; ", large));
  bed.CreateAndAwait();
  bed.client.node = bed.cluster.shard_leader(0);
  const auto moved_by = [&bed](const std::string& where) -> uint64_t {
    bed.Must("DELETE", "/queries/shapes");
    EXPECT_EQ(bed.Query(StrCat("* { ", where, " }")).status, 200);
    return bed.Must("GET", "/queries/shapes")["total"]["moved_bytes"];
  };
  EXPECT_GT(moved_by(StrCat(local, " :id ?k . ", remote, " :name ?n")), 2000u);
  EXPECT_LT(moved_by(StrCat(local, " :name ?n . ", remote, " :id ?k")), 500u);
  // Only the request for the entries moves here.
  bed.client.node = bed.asked;
  EXPECT_GT(moved_by("?s :id 'unknown'"), 0u);
}

TEST(KeyIndex, ClassicClusterKeepsOnlyTheDefinition) {
  ElasticCluster cluster(/*seed=*/1, {.nodes = 3, .shards = 3, .replicas = 0});
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(3));
  PrivacyBed client(&cluster);
  const http::Response refused = client.Ask("PUT", "/indexes/ids", R"({"kind": "key"})");
  EXPECT_EQ(refused.status, 400);
  EXPECT_NE(refused.body.find("needs predicates"), std::string::npos) << refused.body;
  ASSERT_EQ(client.Ask("PUT", "/indexes/ids", Bed::kDefinition).status, 201);
  ASSERT_EQ(client.Insert(":a :id 1"), 200);
  cluster.world().RunFor(seconds(10));
  EXPECT_EQ(cluster.Select(NodeId{1}, "SELECT ?s { ?s <urn:id> 1 }"), "urn:a\n");
  EXPECT_NE(client.Ask("GET", "/indexes").body.find("\"unused\":true"), std::string::npos);
  EXPECT_TRUE(Says(client.Ask("POST", "/indexes/ids/verify"), 412, "nothing was compared"));
  for (const Shards::Part& part : cluster.node(NodeId{1})->shards().all())
    EXPECT_EQ(part.shard->state().internal_content().quads, 0u);
}

TEST(KeyIndex, NeedsAFinalizedUpgrade) {
  Bed bed({.nodes = 4, .shards = 3, .replicas = 1}, [](NodeId, NodeOptions* options) {
    options->formats_before_upgrade = kFormatsWithApplications;
    options->replica.wire_version = kFormatsWithApplications;
  });
  const http::Response refused = bed.client.Ask("PUT", "/indexes/ids", Bed::kDefinition);
  EXPECT_EQ(refused.status, 412);
  EXPECT_NE(refused.body.find("upgrade finalize"), std::string::npos) << refused.body;
}

}  // namespace
}  // namespace quadraft::node
