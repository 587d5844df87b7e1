// Sends batched updates to a simulated cluster in which most shards are remote.
#ifndef QUADRAFT_NODE_TESTING_BATCHED_BED_H_
#define QUADRAFT_NODE_TESTING_BATCHED_BED_H_

#include <string>
#include <string_view>

#include "node/testing/elastic_cluster.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/privacy_bed.h"

namespace quadraft::node {

// Every subject with two values of :old violates kOneValueShape afterwards.
inline constexpr std::string_view kBatchedRename =
    "DELETE { ?s :old ?o } INSERT { ?s :v ?o } WHERE { ?s :old ?o }";

struct BatchedBed {
  explicit BatchedBed(ElasticCluster::Shape shape = {.nodes = 5, .shards = 5}) : cluster(1, shape) {
    if (shape.replicas > 0) {
      EXPECT_TRUE(cluster.WaitUntilSettled());
    }
    cluster.world().RunFor(seconds(3));
    EXPECT_TRUE(Says(bed.Ask("POST", "/upgrade"), 200));
  }

  http::Response Start(std::string_view text, std::string_view name = "u") {
    return bed.Ask("POST", StrCat("/update?in-batches=", name), StrCat(kPairPrologue, text),
                   {{"content-type", "application/sparql-update"}});
  }
  http::Response Ask(const char* method) { return bed.Ask(method, "/update/batched/u"); }
  // Returns the first state in which the update does not work, which is empty if it is gone.
  std::string Await() {
    for (int look = 0; look < kLooksMax; ++look) {
      const http::Response answer = Ask("GET");
      const std::string state = PrivacyBed::Field(answer, "state");
      if (answer.status == 404 || state == "done" || state == "stopped") return state;
      cluster.world().RunFor(milliseconds(100));
    }
    return "endless";
  }
  // Leaves an update that has deleted :a and :b, and whose insertions the shapes refuse.
  void StopHalfway() {
    EXPECT_TRUE(
        Says(bed.Update(InsertionOf(StrCat(":a :old 1, 2 . :b :old 3 . ", kOneValueShape))), 200));
    EXPECT_TRUE(Says(Start(kBatchedRename), 202));
    EXPECT_EQ(Await(), "stopped");
    EXPECT_TRUE(Says(bed.Update(StrCat(kPairPrologue, "DROP GRAPH shapes:")), 200));
  }

  static constexpr int kLooksMax = 600;
  ElasticCluster cluster;
  PrivacyBed bed{&cluster};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_BATCHED_BED_H_
