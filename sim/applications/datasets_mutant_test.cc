// The directed tests for the planted bugs of datasets.
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "core/base/mutant.h"
#include "node/cluster/dataset_records.h"
#include "node/datasets/sweeper.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

void ExpectWrongOnlyWith(const char* bug, const std::function<bool()>& goes_wrong) {
  EXPECT_FALSE(goes_wrong()) << bug;
  SetActiveMutants({bug});
  EXPECT_TRUE(goes_wrong()) << bug;
  SetActiveMutants({});
}

// A classic cluster of one shard, whose dataset `books` has one quad.
class ClusterWithBooks : public ElasticCluster {
 public:
  ClusterWithBooks() : ElasticCluster(1, {.nodes = 3, .shards = 1, .replicas = 0}) {
    EXPECT_TRUE(WaitForLeader());
    world().RunFor(seconds(2));
    Create();
    EXPECT_EQ(Send("/books/update", UpdateRequest("INSERT DATA { <urn:s> <urn:p> 1 }")).status,
              200);
  }

  void Create() { EXPECT_EQ(Ask(NodeId{1}, "POST", "/$/datasets", "dbName=books").status, 200); }
  void Drop() { EXPECT_EQ(Ask(NodeId{1}, "DELETE", "/$/datasets/books").status, 200); }
  http::Response Send(std::string path, http::Request request) {
    request.path = std::move(path);
    return Call(NodeId{2}, std::move(request)).value_or(http::Response{.status = 0});
  }
  bool HasQuads(std::string path) {
    const std::string any = "ASK { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }";
    const http::Response answer = Send(std::move(path), QueryRequest(any, "", "application/json"));
    EXPECT_EQ(answer.status, 200) << answer.body;
    return answer.body.find("true") != std::string::npos;
  }
  Node& Leading() { return *node(leader().value_or(NodeId{1})); }
  rdf::Term StoredDefaultGraph() {
    const auto record = FindDataset(Leading().state().records(), "books");
    return rdf::StoredGraph(record.value_or(DatasetRecord()).id, rdf::Term::DefaultGraph());
  }
};

TEST(DatasetsMutantTest, TheFirstDatasetIsReadAndEmptied) {
  ExpectWrongOnlyWith("union-crosses-datasets",
                      [] { return ClusterWithBooks().HasQuads("/sparql"); });
  ExpectWrongOnlyWith("drop-all-crosses-datasets", [] {
    ClusterWithBooks cluster;
    EXPECT_EQ(cluster.Update(NodeId{1}, "DROP ALL")->status, 200);
    return !cluster.HasQuads("/books/sparql");
  });
}

TEST(DatasetsMutantTest, AClientNamesAStoredGraph) {
  ExpectWrongOnlyWith("stored-name-accepted", [] {
    ClusterWithBooks cluster;
    const std::string graph = StrCat("GRAPH <", cluster.StoredDefaultGraph().value, ">");
    EXPECT_TRUE(
        cluster.Update(NodeId{1}, StrCat("DELETE DATA {", graph, "{<urn:s> <urn:p> 1}}")).ok());
    EXPECT_TRUE(cluster.Update(NodeId{1}, StrCat("DROP SILENT ", graph)).ok());
    return !cluster.HasQuads("/books/sparql");
  });
}

TEST(DatasetsMutantTest, AReaderOfTheFirstDatasetAsksAnother) {
  ExpectWrongOnlyWith("grant-crosses-datasets", [] {
    ComplianceBed bed;
    bed.Must("POST", "/$/datasets?dbName=books");
    return bed.Ask(bed.AddUser("alice", "reader"), "GET", "/books/data").status != 404;
  });
}

// The write stands for one that was admitted before the drop, and reaches the log much later.
void WriteLate(ClusterWithBooks& cluster, const rdf::Term& graph) {
  const rdf::Term term = rdf::Term::Iri("urn:late");
  cluster.Leading().shards().system().Propose(
      txn::EncodeWriteSet({.inserts = {{term, term, term, graph}}}),
      [](const auto& applied) { EXPECT_TRUE(applied.ok()); });
  cluster.world().RunFor(milliseconds(100));
}

TEST(DatasetsMutantTest, AWriteCommitsAfterTheDrop) {
  ExpectWrongOnlyWith("recreated-dataset-has-old-quads", [] {
    ClusterWithBooks cluster;
    const rdf::Term graph = cluster.StoredDefaultGraph();
    cluster.Drop();
    cluster.Create();
    cluster.world().RunFor(seconds(20));
    WriteLate(cluster, graph);
    return cluster.HasQuads("/books/sparql");
  });
  ExpectWrongOnlyWith("late-write-survives-drop", [] {
    ClusterWithBooks cluster;
    const rdf::Term graph = cluster.StoredDefaultGraph();
    cluster.Drop();
    cluster.world().RunFor(seconds(20));
    EXPECT_EQ(cluster.Leading().state().quad_count(), 0u);
    WriteLate(cluster, graph);
    cluster.world().RunFor(seconds(60));
    return cluster.Leading().state().quad_count() > 0;
  });
}

TEST(DatasetsMutantTest, TheRecordOfADroppedDatasetGoesInTheEnd) {
  ClusterWithBooks cluster;
  cluster.Drop();
  const auto dropped = [&cluster] {
    return cluster.Leading().state().records().SummaryOf(kDroppedDatasetRecords).count;
  };
  cluster.world().RunFor(seconds(20));
  EXPECT_EQ(dropped(), 1u);
  cluster.world().RunFor(DatasetSweeper::kLateWriteTime + DatasetSweeper::kPauseMax);
  EXPECT_EQ(dropped(), 0u);
}

}  // namespace
}  // namespace quadraft::node
