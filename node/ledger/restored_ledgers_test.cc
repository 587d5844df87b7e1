// Tests what restores that apply the erasure list leave of a ledger.
#include <gtest/gtest.h>

#include <string>

#include "node/testing/elastic_cluster.h"
#include "node/testing/erased_restores.h"
#include "node/testing/ledger_bed.h"

namespace quadraft::node {
namespace {

void ExpectErasedEntriesGoneIn(const std::string& dataset) {
  ElasticCluster cluster(1, {.nodes = 3, .shards = 2});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  LedgerBed bed(&cluster);
  if (dataset != "ds") {
    ASSERT_EQ(bed.Ask("POST", "/$/datasets?dbName=" + dataset).status, 200);
  }
  bed.headers = {{"quadraft-dataset", dataset}};
  ASSERT_EQ(bed.Create(), 201);
  bed.Book(
      ":alice-secret :p 1, 2 ; :home [ :street 'x' ] . :bob :p 1, 2, <<( :a :p :alice-secret )>>");
  bed.Unbook(":bob :p 2");
  const auto salt_of = [&bed](std::string_view triple) {
    bed.Prove(triple);
    return ledger::Base64Of(bed.proof.quad.value().salt);
  };
  const std::string kept = salt_of("<urn:bob> <urn:p> 1"), deleted = salt_of("<urn:bob> <urn:p> 2");
  const std::string erased = salt_of("<urn:alice-secret> <urn:p> 2");
  // The backup has this deletion, and not yet its leaf.
  bed.Unbook(":alice-secret :p 2");
  bed.headers.clear();
  ErasedChain chain;
  ASSERT_EQ(ExtendChain(bed, &chain), OkStatus());
  ASSERT_EQ(bed.Erase("subject=urn:alice-secret").status, 200);

  const RestoreErasureOptions options{.newest = bed.List()};
  sim::ScratchEnv folder(1);
  for (const auto& restored : {RestoreErasedFolder(folder, chain, UINT64_MAX, options),
                               RestoreErasedStream(chain, UINT64_MAX, options)}) {
    ASSERT_EQ(restored.status(), OkStatus());
    for (const std::string& text :
         {std::string("secret"), std::string("urn:street"), erased, deleted})
      EXPECT_EQ(restored->sent.find(text), std::string::npos) << text;
    EXPECT_NE(restored->sent.find(kept), std::string::npos);
  }
}

TEST(RestoredLedgersTest, LoseTheEntriesOfErasedQuadsAndNoOthers) {
  ExpectErasedEntriesGoneIn("ds");
}

TEST(RestoredLedgersTest, LoseThemInAFurtherDatasetToo) { ExpectErasedEntriesGoneIn("shop"); }

}  // namespace
}  // namespace quadraft::node
