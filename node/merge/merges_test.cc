// Tests mergeable graphs between a cluster of each variant and lone nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "core/merge/limits.h"
#include "node/merge/endpoint.h"
#include "node/testing/merge_bed.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

using testing::HasSubstr;
using testing::Not;

class MergesTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    ASSERT_EQ(hub_.Create(), 201);
    ASSERT_EQ(ship_.Join(hub_), 200);
  }
  void ExpectBothShow(std::string_view rows) {
    ASSERT_EQ(ship_.Sync(), "ok");
    EXPECT_EQ(hub_.Shown(), rows);
    EXPECT_EQ(ship_.Shown(), rows);
    EXPECT_EQ(hub_.Fact("root"), ship_.Fact("root"));
  }
  size_t FilesWith(NodeId id, std::string_view text) {
    return store::SearchFiles(cluster_.process(id).disk(), text)
        .value_or(std::vector<store::Occurrence>(1))
        .size();
  }

  SimCluster cluster_{1};
  MergeBed hub_{&cluster_};
  MergeBed ship_ = AddLoneSite(cluster_, NodeId{51});
};

TEST_F(MergesTest, ConcurrentWritesFollowThePolicies) {
  ASSERT_EQ(hub_.Add(":a :tag 'old', 'kept' ; :name 'first' ; :count 7 . :b :tag 'b'"), 200);
  ExpectBothShow("a,count,7 a,name,first a,tag,kept a,tag,old b,tag,b ");
  ASSERT_EQ(hub_.Remove(":a :tag 'old', 'kept'"), 200);
  ASSERT_EQ(hub_.Add(":a :tag 'hub' ; :name 'hub' ; :count 9"), 200);
  cluster_.world().RunFor(seconds(5));
  ASSERT_EQ(ship_.Add(":a :tag 'kept' ; :name 'ship' ; :count 4"), 200);
  ExpectBothShow("a,count,6 a,name,ship a,tag,hub a,tag,kept b,tag,b ");
  EXPECT_THAT(ship_.rounds, Not(HasSubstr("tree")));

  EXPECT_EQ(
      hub_.Rows("SELECT ?p ?o ?shown { GRAPH qr:conflicts { [] qr:subject :a ; qr:predicate ?p ; "
                "qr:object ?o ; qr:shown ?shown } } ORDER BY ?p ?o"),
      "name,hub,false name,ship,true tag,hub,true tag,kept,true ");
  EXPECT_EQ(MergeBed::Field(ship_.Ask("GET", StrCat("/merges/conflicts?limit=1&graph=", kStock)),
                            "total"),
            "2");
  // Deleting the value that shows must not bring back the hidden one.
  ASSERT_EQ(hub_.Remove(":a :name 'ship' ; :count 6"), 200);
  ExpectBothShow("a,tag,hub a,tag,kept b,tag,b ");
}

TEST_F(MergesTest, UpdatesThatCannotTravelWholeAreRefused) {
  const auto refusal = [&](std::string_view update) {
    const http::Response response = hub_.Update(update);
    return response.status == 400 ? response.body : StrCat(response.status);
  };
  EXPECT_THAT(refusal(StrCat("INSERT DATA { :a :p 1 GRAPH <", kStock, "> { :a :p 1 } }")),
              HasSubstr("send two updates"));
  EXPECT_THAT(refusal(StrCat("DROP DEFAULT ; INSERT DATA { GRAPH <", kStock, "> { :a :p 1 } }")),
              HasSubstr("send two updates"));
  EXPECT_THAT(refusal("INSERT DATA { GRAPH <urn:quadraft:merge:other> { :a :p 1 } }"),
              HasSubstr("merge create"));
  EXPECT_THAT(hub_.Write("INSERT DATA", ":a :name 1, 2").body, HasSubstr("allows one"));
  EXPECT_THAT(hub_.Write("INSERT DATA", ":a :count 1.5").body, HasSubstr("xsd:integer"));
  EXPECT_THAT(hub_.Command("create").body, HasSubstr("policies are fixed"));
  EXPECT_THAT(hub_.Ask("PUT", StrCat("/expiry?after=60&graph=", kStock)).body,
              HasSubstr("can neither expire"));
  EXPECT_TRUE(hub_.Quads().empty());
}

TEST_F(MergesTest, DropAllSparesTheGraphAndItsOwnDropTravels) {
  ASSERT_EQ(hub_.Add(":a :tag 1 ; :count 2 . :b :name 3"), 200);
  for (const std::string_view drop : {"DROP ALL", "CLEAR NAMED ; CLEAR DEFAULT"}) {
    ASSERT_EQ(hub_.Insert(":x :p 1 GRAPH :g { :y :p 2 }"), 200);
    EXPECT_EQ(MergeBed::Field(hub_.Update(drop), "deleted"), "2") << drop;
    EXPECT_EQ(hub_.Quads().size(), 3u) << drop;
  }
  ExpectBothShow("a,count,2 a,tag,1 b,name,3 ");
  EXPECT_EQ(MergeBed::Field(hub_.Update(StrCat("DROP GRAPH <", kStock, ">")), "deleted"), "3");
  ExpectBothShow("");
}

TEST_F(MergesTest, ALoadAndATransactionGetDots) {
  std::string triples;
  for (int i = 0; i < 3000; ++i) StrAppend(&triples, "<urn:s", i, "> <urn:p> \"", i, "\" .\n");
  ASSERT_LT(hub_.Ask("PUT", StrCat("/store?graph=", kStock), triples,
                     {{"content-type", "application/n-triples"}})
                .status,
            300);
  const std::string id = MergeBed::Field(hub_.Ask("POST", "/transactions"), "transaction");
  hub_.headers = {{"quadraft-transaction", id}};
  ASSERT_LT(hub_.Write("DELETE WHERE", ":s1 ?p ?o").status, 300);
  ASSERT_LT(hub_.Add(":a :count 1"), 300);
  hub_.headers.clear();
  ASSERT_EQ(hub_.Ask("POST", StrCat("/transactions/", id, "/commit")).status, 200);
  ASSERT_EQ(ship_.Sync(), "ok");
  EXPECT_THAT(ship_.rounds, HasSubstr(R"("inserted": 3000, "deleted": 0, "transactions": 1)"));
  EXPECT_EQ(ship_.Fact("dots"), "3000");
  EXPECT_EQ(ship_.Fact("digest"), hub_.Fact("digest"));
}

TEST_F(MergesTest, TimedRoundsRunBothWaysAndShowTheirLag) {
  MergeBed shop = AddLoneSite(cluster_, NodeId{52});
  ASSERT_EQ(shop.Create(), 201);
  ASSERT_EQ(hub_.Join(shop, R"(, "every_seconds": 1)"), 200);
  ASSERT_EQ(shop.Add(":a :count 2"), 200);
  ASSERT_EQ(hub_.Add(":b :count 3"), 200);
  cluster_.world().RunFor(seconds(3));
  EXPECT_EQ(shop.Shown(), "a,count,2 b,count,3 ");
  ExpectBothShow("a,count,2 b,count,3 ");
  EXPECT_EQ(ship_.Fact("sites"), "3");
  cluster_.process(shop.node).Crash(sim::CrashKind::kKill);
  cluster_.world().RunFor(seconds(60));
  EXPECT_THAT(hub_.Ask("GET", "/merges").body,
              testing::ContainsRegex("\"lag_seconds\": [5-7][0-9][.0-9]*, \"error\": \"the peer"));
}

TEST_F(MergesTest, LeavingHandsOverAndDeletesNothingElsewhere) {
  ASSERT_EQ(ship_.Add(":a :tag 1 ; :count 2"), 200);
  EXPECT_EQ(MergeBed::Field(ship_.Command("leave"), "removed"), "2");
  EXPECT_EQ(ship_.Add(":a :tag 2"), 400);
  EXPECT_EQ(hub_.Shown(), "a,count,2 a,tag,1 ");
  ASSERT_EQ(ship_.Join(hub_), 200);
  ExpectBothShow("a,count,2 a,tag,1 ");

  EXPECT_THAT(hub_.Command("leave").body, HasSubstr("--force"));
  EXPECT_EQ(MergeBed::Field(hub_.Command("leave", R"(, "force": true)"), "removed"), "2");
  for (const auto& part : cluster_.node(cluster_.holders().front())->shards().all()) {
    if (part.shard->is_local()) {
      EXPECT_EQ(part.shard->state().whole_content().quads, 0u);
    }
  }
}

TEST_F(MergesTest, ARejoinSavesTheDifferencesAndRefusesLaterWrites) {
  ASSERT_EQ(hub_.Add(":a :tag 1"), 200);
  ASSERT_EQ(ship_.Add(":b :tag 2"), 200);
  const std::string site = ship_.Fact("site");
  const auto since = [](const http::Response& saved) {
    return StrCat(R"(, "unchanged_since": )", http::Find(saved.headers, "quadraft-timestamp"));
  };
  const http::Response outdated = ship_.Command("differences");
  EXPECT_THAT(outdated.body, testing::AllOf(HasSubstr("D <urn:a>"), HasSubstr("A <urn:b>")));
  ASSERT_EQ(ship_.Add(":c :tag 3"), 200);
  EXPECT_EQ(ship_.Command("rejoin", since(outdated)).status, 409);
  EXPECT_EQ(ship_.Command("rejoin", StrCat(R"(, "peer": ")", ship_.url(), "\"")).status, 409);
  EXPECT_EQ(ship_.Fact("state"), "active");
  EXPECT_EQ(MergeBed::Field(ship_.Command("rejoin", since(ship_.Command("differences"))), "ok"),
            "true");
  EXPECT_NE(ship_.Fact("site"), site);
  ExpectBothShow("a,tag,1 ");
}

TEST_F(MergesTest, AMalformedRoundIsRefusedAndChangesNothing) {
  ASSERT_EQ(hub_.Add(":a :tag 1"), 200);
  const auto policies = merge::Policies::Make({"urn:name"}, {"urn:count"});
  merge::VersionVector vector;
  ASSERT_EQ(vector.Raise(7, {Timestamp{5}, {}}), OkStatus());
  const rdf::Term subject = rdf::Term::Iri("urn:b"), family = merge::DotFamilyOf(kStock);
  const merge::Dot dot{subject, rdf::Term::Iri("urn:tag"), subject, 7, Timestamp{5}};
  proto::MergeRequest valid = merging::StepOf(proto::MergeRequest::MERGE);
  valid.set_version(merging::kRoundVersion);
  valid.set_graph(std::string(kStock));
  valid.set_policies(policies->fingerprint());
  valid.set_site(std::stoull(hub_.Fact("site"), nullptr, 16));
  valid.set_caller(7);
  valid.set_end_leaf(merge::kLeaves);
  valid.set_vector(vector.Encode());
  valid.add_subjects(rdf::EncodeTerm(subject));
  valid.set_dots(merge::EncodeDots({merge::QuadOf(dot, family)}));
  const auto send = [&](const std::string& body) {
    return hub_.Ask("POST", "/merges/round", body, {{"content-type", "application/x-protobuf"}});
  };
  const auto refusal = [&](const std::function<void(proto::MergeRequest&)>& spoil) {
    proto::MergeRequest request = valid;
    spoil(request);
    const http::Response response = send(request.SerializeAsString());
    return response.status / 100 == 4 ? response.body : StrCat(response.status);
  };
  const auto with_dot = [&](const std::function<void(merge::Dot&)>& spoil) {
    merge::Dot spoiled = dot;
    spoil(spoiled);
    return refusal([&](auto& request) {
      request.set_dots(merge::EncodeDots({merge::QuadOf(spoiled, family)}));
    });
  };
  const std::string root = hub_.Fact("root");
  EXPECT_EQ(send("\xff\xff").status, 400);
  EXPECT_THAT(refusal([](auto& request) { request.set_version(99); }), HasSubstr("version 99"));
  EXPECT_THAT(refusal([](auto& request) { request.set_vector("x"); }),
              HasSubstr("vector is malformed"));
  EXPECT_THAT(refusal([](auto& request) { request.set_end_leaf(merge::kLeaves + 1); }),
              HasSubstr("range"));
  EXPECT_THAT(refusal([](auto& request) { request.clear_subjects(); }), HasSubstr("does not list"));
  EXPECT_THAT(refusal([](auto& request) { request.add_subjects("\x03text"); }),
              HasSubstr("neither a valid IRI"));
  EXPECT_THAT(with_dot([](merge::Dot& one) { one.at = Timestamp{6}; }),
              HasSubstr("does not cover"));
  EXPECT_THAT(with_dot([](merge::Dot& one) { one.at = Timestamp(); }), HasSubstr("malformed name"));
  EXPECT_THAT(with_dot([](merge::Dot& one) { one.object.value = "a b"; }),
              HasSubstr("no valid triple"));
  EXPECT_THAT(with_dot([](merge::Dot& one) { one.predicate.value = "urn:count"; }),
              HasSubstr("policy"));
  EXPECT_THAT(refusal([&](auto& request) {
                request.set_dots(merge::EncodeDots(
                    {{subject, subject, subject, rdf::InternalGraph("erasures")}}));
              }),
              HasSubstr("malformed name"));
  EXPECT_THAT(refusal([](auto& request) {
                for (uint64_t i = 0; i < merge::kLeafDotsMax; ++i) request.add_subjects("");
              }),
              HasSubstr("at most 250000 subjects"));
  EXPECT_THAT(refusal([](auto& request) {
                request.set_step(proto::MergeRequest::DOTS);
                request.set_at(UINT64_MAX);
              }),
              HasSubstr("future"));
  EXPECT_EQ(hub_.Fact("root"), root);
  EXPECT_EQ(hub_.Fact("sites"), "1");
  EXPECT_EQ(send(valid.SerializeAsString()).status, 200);
  EXPECT_EQ(hub_.Shown(), "a,tag,1 b,tag,b ");
}

TEST_F(MergesTest, AnErasureReachesAnOfflineSiteAndOnlyThatGraph) {
  ASSERT_EQ(hub_.Add(":alice-secret :count 1 . :bob :name :alice-secret ; :tag 1"), 200);
  cluster_.world().RunFor(seconds(5));
  ASSERT_EQ(ship_.Add(":bob :name 'Bob' . :alice-secret :count -1"), 200);
  ExpectBothShow("bob,name,Bob bob,tag,1 ");
  ASSERT_EQ(ship_.Add(":alice-secret :home [ :street 'secret street' ] . :bob :says <<( "
                      ":alice-secret :age 41 )>>"),
            200);
  ASSERT_EQ(ship_.Insert(":alice-secret :of :ship"), 200);

  ASSERT_EQ(hub_.Erase("subject=urn:alice-secret").status, 200);
  EXPECT_THAT(hub_.Ask("GET", "/erasures").body,
              HasSubstr(StrCat(R"("site": ")", ship_.Fact("site"), R"(", "unconfirmed": 1)")));
  ExpectBothShow("bob,name,Bob bob,tag,1 ");
  EXPECT_THAT(hub_.Ask("GET", "/erasures").body, Not(HasSubstr("\"sites\"")));
  EXPECT_EQ(ship_.Fact("dots"), "2");
  EXPECT_EQ(ship_.Rows("SELECT * { ?s :of ?o }"), "alice-secret,ship ");
  EXPECT_EQ(hub_.Compact(), "done");
  for (const NodeId id : cluster_.all_nodes()) EXPECT_EQ(FilesWith(id, "secret"), 0u) << id;
  // The other site keeps its history until its operator consents.
  cluster_.world().RunFor(seconds(180));
  EXPECT_EQ(PrivacyBed::Field(ship_.Ask("GET", "/erasures"), "on_nodes"), "1");
  ASSERT_EQ(ship_.Ask("PUT", "/settings/compact-after-peer-erasures", "true").status, 200);
  cluster_.world().RunFor(seconds(330));
  EXPECT_EQ(FilesWith(ship_.node, "secret street"), 0u);

  // A site that joins later has nothing to erase, and newer data about the IRI stays.
  ASSERT_EQ(ship_.Add(":alice-secret :tag 2"), 200);
  ExpectBothShow("alice-secret,tag,2 bob,name,Bob bob,tag,1 ");
  MergeBed shop = AddLoneSite(cluster_, NodeId{52});
  ASSERT_EQ(shop.Join(hub_), 200);
  ASSERT_EQ(shop.Sync(), "ok");
  EXPECT_EQ(shop.Shown(), hub_.Shown());
  EXPECT_TRUE(shop.List().empty());
}

TEST_F(MergesTest, AnErasureOfAnEdgeReachesTheHubUnlessItOnlyPulls) {
  MergeBed shop = AddLoneSite(cluster_, NodeId{52});
  ASSERT_EQ(shop.Join(hub_, R"(, "pull_only": true)"), 200);
  ASSERT_EQ(hub_.Add(":alice :tag 1 . :bob :tag 2 . :carol :tag 3"), 200);
  ASSERT_EQ(shop.Sync(), "ok");
  ASSERT_EQ(shop.Erase("subject=urn:bob").status, 200);
  ASSERT_EQ(ship_.Erase("subject=urn:alice").status, 200);
  ExpectBothShow("bob,tag,2 carol,tag,3 ");
  ASSERT_EQ(shop.Sync(), "ok");
  EXPECT_EQ(shop.Shown(), "carol,tag,3 ");
  EXPECT_EQ(hub_.Shown(), "bob,tag,2 carol,tag,3 ");
  // The hub does not know that erasure, and must not bring its subject back.
  ASSERT_EQ(hub_.Add(":carol :knows :bob"), 200);
  EXPECT_EQ(MergeBed::Field(shop.Command("rejoin"), "ok"), "true");
  EXPECT_EQ(shop.Shown(), "carol,tag,3 ");
}

TEST_F(MergesTest, TheDifferencesNameSharesAndNothingThatIsErased) {
  ASSERT_EQ(ship_.Add(":alice :tag 1 . :bob :tag 2 . :lamp :count 12"), 200);
  ASSERT_EQ(ship_.Sync(), "ok");
  ASSERT_EQ(hub_.Erase("subject=urn:alice").status, 200);
  ASSERT_EQ(ship_.Erase("subject=urn:bob").status, 200);
  ASSERT_EQ(hub_.Add(":lamp :count 13"), 200);
  ASSERT_EQ(ship_.Add(":lamp :count 13"), 200);
  const std::string patch = ship_.Command("differences").body;
  EXPECT_THAT(patch, HasSubstr("share is 13 here, and 12 by another write"));
  EXPECT_THAT(patch, HasSubstr("A <urn:lamp>"));
  EXPECT_THAT(patch, Not(testing::ContainsRegex("alice|bob")));
  // The rejoin passes the site's own erasure on.
  EXPECT_EQ(MergeBed::Field(ship_.Command("rejoin"), "ok"), "true");
  EXPECT_EQ(ship_.Shown(), "lamp,count,13 ");
  EXPECT_EQ(
      ship_.Ask("PATCH", "/store", patch, {{"content-type", "application/rdf-patch"}}).status / 100,
      2);
}

TEST_F(MergesTest, AHubThatStartsEmptyGetsTheGraphBackFromItsVisitors) {
  ASSERT_EQ(hub_.Add(":a :tag 1 ; :count 2"), 200);
  ASSERT_EQ(ship_.Sync(), "ok");
  EXPECT_THAT(hub_.Command("rejoin").body, HasSubstr("merge leave --force"));
  ASSERT_EQ(hub_.Command("leave", R"(, "force": true)").status, 200);
  ASSERT_EQ(hub_.Create(), 201);
  ExpectBothShow("a,count,2 a,tag,1 ");
}

}  // namespace
}  // namespace quadraft::node
