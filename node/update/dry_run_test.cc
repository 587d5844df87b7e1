// "dry-run" says what the same update then does.
#include "node/update/dry_run.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

struct Case {
  const char* name;
  const char* update;
};

class DryRunTest : public testing::TestWithParam<Case> {};

TEST_P(DryRunTest, SaysWhatTheUpdateThenDoes) {
  SimCluster cluster(1, 1);
  ASSERT_TRUE(cluster.WaitForLeader());
  ASSERT_EQ(
      cluster
          .Update(NodeId{1},
                  "INSERT DATA { <urn:a> <urn:p> 1, 2, 'x' . <urn:b> <urn:p> 1 "
                  "GRAPH <urn:g> { <urn:a> <urn:p> 1 } GRAPH <urn:h> { <urn:c> <urn:p> 3, 4 } }")
          ->status,
      200);
  const std::string before = cluster.Select(
      NodeId{1}, "SELECT * { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } } ORDER BY ?g ?s ?o");
  http::Request trial = SimCluster::UpdateRequest(GetParam().update);
  trial.query = "dry-run=true";
  const http::Response tried = cluster.Call(NodeId{1}, std::move(trial)).value();
  ASSERT_EQ(tried.status, 200) << tried.body;
  EXPECT_EQ(cluster.Select(NodeId{1},
                           "SELECT * { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } } "
                           "ORDER BY ?g ?s ?o"),
            before)
      << "nothing is done";
  const http::Response done = cluster.Update(NodeId{1}, GetParam().update).value();
  ASSERT_EQ(done.status, 200) << done.body;
  const json said = json::parse(tried.body), did = json::parse(done.body);
  EXPECT_EQ(said["inserted"], did["inserted"]) << done.body;
  EXPECT_EQ(said["deleted"], did["deleted"]) << done.body;
}

INSTANTIATE_TEST_SUITE_P(
    All, DryRunTest,
    testing::Values(
        Case{"Insert", "INSERT DATA { <urn:a> <urn:p> 1, 5, 6 }"},
        Case{"Delete", "DELETE DATA { <urn:a> <urn:p> 1, 9 }"},
        Case{"Modify",
             "DELETE { ?s <urn:p> ?o } INSERT { ?s <urn:q> ?o . ?s <urn:p> 1 } WHERE { "
             "?s <urn:p> ?o }"},
        Case{"Both", "DELETE { ?s <urn:p> ?o } INSERT { ?s <urn:p> ?o } WHERE { ?s <urn:p> ?o }"},
        Case{"ClearAll", "CLEAR ALL"}, Case{"ClearNamed", "CLEAR NAMED"},
        Case{"ClearOne", "CLEAR GRAPH <urn:h>"},
        Case{"ClearAndWrite",
             "CLEAR GRAPH <urn:h> ; INSERT DATA { GRAPH <urn:h> { <urn:c> <urn:p> 3, 7 } }"},
        Case{"Blank", "INSERT DATA { _:x <urn:p> _:y . _:y <urn:p> 1 }"}),
    [](const auto& test) { return std::string(test.param.name); });

TEST(UpdateTrialErrorsTest, AreThoseOfTheUpdate) {
  SimCluster cluster(1, 1);
  ASSERT_TRUE(cluster.WaitForLeader());
  for (const std::string_view text : {"INSERT DATA {", "LOAD <http://nowhere/x.ttl>"}) {
    http::Request trial = SimCluster::UpdateRequest(std::string(text));
    trial.query = "dry-run=true";
    const http::Response tried = cluster.Call(NodeId{1}, std::move(trial)).value();
    const http::Response done = cluster.Update(NodeId{1}, std::string(text)).value();
    EXPECT_EQ(tried.status, done.status) << tried.body << done.body;
    EXPECT_NE(tried.status, 200);
  }
}

}  // namespace
}  // namespace quadraft::node
