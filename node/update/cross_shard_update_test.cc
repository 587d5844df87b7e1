// Updates that share a transaction, or skip the read of their shards, get the answers that they
// would get one after another.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"
#include "node/update/blind_writes.h"
#include "node/update/update_group.h"
#include "node/update/update_text.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::node {
namespace {

GroupMember MemberThatDoes(const std::string& text, const std::vector<std::string>& grants = {}) {
  const auto request = std::make_shared<proto::MutationRequest>();
  request->set_update(text);
  GroupMember member{.change = std::make_shared<Change>(
                         Change{.request = request, .update = ParseRequest(*request).value()}),
                     .blank_prefix = "b"};
  std::vector<auth::Grant> parsed;
  parsed.reserve(grants.size());
  for (const std::string& grant : grants) parsed.push_back(auth::Grant::Parse(grant).value());
  if (!parsed.empty())
    member.rights =
        std::make_shared<auth::Rights>(auth::Rights{.graphs = auth::GraphRights(parsed)});
  return member;
}

// Returns the counts of each member that joins, and then the objects of the inserted quads.
std::string EffectOfGroup(const std::vector<GroupMember>& members, size_t bytes_max = 4096) {
  const UpdateGroup group =
      EvaluateGroup({}, members, sparql::MemoryView::Of({}), bytes_max).value();
  std::string text;
  for (size_t i = 1; i < group.counts.size(); ++i)
    StrAppend(&text, "+", group.counts[i].inserted, "-", group.counts[i].deleted, " ");
  for (const rdf::Quad& quad : group.together.effect.writes.inserts) text += quad.object.value;
  return text;
}

TEST(UpdateGroupTest, MemberWithSeveralOperationsSeesItsOwnTermsAndEarlierOnes) {
  EXPECT_EQ(EffectOfGroup(
                {MemberThatDoes("INSERT DATA { <urn:a> <urn:p> <urn:first> }"),
                 MemberThatDoes(
                     "INSERT DATA { <urn:b> <urn:q> <urn:second> } ; DELETE { <urn:a> <urn:p> ?x . "
                     "<urn:b> <urn:q> ?y } INSERT { <urn:c> <urn:p> ?z } WHERE { <urn:a> <urn:p> "
                     "?x . <urn:b> <urn:q> ?y BIND(CONCAT(STR(?x), STR(?y)) AS ?z) }")}),
            "+1-0 +1-1 urn:firsturn:second");
}

TEST(UpdateGroupTest, EachMemberHasItsOwnRights) {
  const std::string secret = "INSERT DATA { GRAPH <urn:g> { <urn:a> <urn:p> 'x' } }";
  const std::string copy = "INSERT { ?s ?p ?o } WHERE { GRAPH ?g { ?s ?p ?o } }";
  const std::vector<std::string> limited = {"allow read,insert default"};
  EXPECT_EQ(EffectOfGroup({MemberThatDoes(secret), MemberThatDoes(copy, limited),
                           MemberThatDoes(copy), MemberThatDoes(secret, limited)}),
            "+1-0 +0-0 +1-0 xx");
}

TEST(UpdateGroupTest, EndsBeforeItGrowsTooLarge) {
  const GroupMember member = MemberThatDoes("INSERT DATA { <urn:a> <urn:p> 'x' }");
  const GroupMember large =
      MemberThatDoes(StrCat("INSERT DATA { <urn:a> <urn:p> '", std::string(200, 'y'), "' }"));
  EXPECT_EQ(EffectOfGroup({member, member, large}, 200), "+1-0 +0-0 x");
}

// The parameter is the node that coordinates. Node 4 holds no shard, and the others hold all.
class CrossShardUpdateTest : public testing::TestWithParam<uint64_t> {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.WaitUntilSettled()); }
  std::string Pair(const std::string& first, const std::string& second) {
    return StrCat(cluster_.SubjectIn(0), " <urn:n> ", first, " . ", cluster_.SubjectIn(1),
                  " <urn:n> ", second);
  }
  std::string CountsOf(std::string_view verb, const std::string& quads) {
    const auto body =
        nlohmann::json::parse(cluster_.Update(node_, StrCat(verb, " DATA { ", quads, " }"))->body);
    return StrCat("+", body.at("inserted").dump(), "-", body.at("deleted").dump());
  }
  uint64_t Reads() {
    uint64_t reads = 0;
    for (const NodeId id : cluster_.Running()) reads += cluster_.node(id)->shards()[0].reads();
    return reads;
  }

  const NodeId node_{GetParam()};
  ElasticCluster cluster_{/*seed=*/1, {.shards = 2, .empty_node = NodeId{4}}};
};

TEST_P(CrossShardUpdateTest, IncrementsOfHotSubjectsShareTransactions) {
  constexpr size_t kUpdates = 40;
  ASSERT_EQ(CountsOf("INSERT", Pair("0", "0")), "+2-0");
  const std::string increment =
      StrCat("DELETE { ", Pair("?a", "?b"), " } INSERT { ", Pair("?c", "?d"), " } WHERE { ",
             Pair("?a", "?b"), " BIND(?a + 1 AS ?c) BIND(?b + 1 AS ?d) }");
  std::vector<nlohmann::json> answers;
  for (size_t i = 0; i < kUpdates; ++i) {
    cluster_.Send(node_, SimCluster::UpdateRequest(increment),
                  [&](const StatusOr<http::Response>& response) {
                    answers.push_back(nlohmann::json::parse(response->body));
                  });
  }
  ASSERT_TRUE(
      cluster_.world().RunUntilTrue([&] { return answers.size() == kUpdates; }, seconds(30)));
  std::set<uint64_t> commits;
  for (const nlohmann::json& answer : answers) {
    EXPECT_EQ(answer.at("inserted"), 2);
    EXPECT_EQ(answer.at("deleted"), 2);
    commits.insert(answer.at("log_index").get<uint64_t>());
  }
  EXPECT_LT(commits.size(), kUpdates / 4);
  EXPECT_EQ(cluster_.Select(node_, "SELECT ?o { ?s ?p ?o }"), "40\n40\n");
}

TEST_P(CrossShardUpdateTest, CountsAreExactWhenABlindWriteGuessesWrongly) {
  int next = 0;
  const auto begin_run = [&] {
    uint64_t reads = 0;
    for (uint64_t i = 0; i < 2 * BlindWrites::kRunMin; ++i, ++next) {
      reads = Reads();
      EXPECT_EQ(CountsOf("INSERT", Pair(StrCat(next), StrCat(next))), "+2-0");
    }
    // The last update has skipped the read.
    EXPECT_EQ(Reads(), reads);
  };
  begin_run();
  EXPECT_EQ(CountsOf("INSERT", Pair("0", "-1")), "+1-0");
  begin_run();
  EXPECT_EQ(CountsOf("DELETE", Pair("1", "1")), "+0-2");
  EXPECT_EQ(CountsOf("DELETE", Pair("1", "2")), "+0-1");
  begin_run();
  EXPECT_EQ(CountsOf("INSERT", Pair("-2, -2", "-2")), "+2-0");
}

INSTANTIATE_TEST_SUITE_P(LocalAndRemote, CrossShardUpdateTest, testing::Values(1, 4));

}  // namespace
}  // namespace quadraft::node
