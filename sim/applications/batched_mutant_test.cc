// Directed tests for the planted bugs of batched updates. A schedule returns true if all is well.
#include <gtest/gtest.h>

#include "core/base/mutant.h"
#include "node/testing/batched_bed.h"

namespace quadraft::node {
namespace {

void ExpectBatchedBugFound(const char* bug, bool (*schedule)(BatchedBed&)) {
  for (const bool planted : {false, true}) {
    if (planted) SetActiveMutants({bug});
    BatchedBed test;
    EXPECT_EQ(schedule(test), !planted);
    SetActiveMutants({});
  }
}

TEST(BatchedMutantTest, InsertionsComeLast) {
  ExpectBatchedBugFound("batches-insert-first", [](BatchedBed& test) {
    test.bed.Insert(":a :p 1");
    test.Start("DELETE { ?s ?p ?o } INSERT { ?s ?p ?o } WHERE { ?s ?p ?o }");
    return test.Await() == "done" && test.bed.Quads().size() == 1;
  });
}

TEST(BatchedMutantTest, NothingCommitsAfterTheRemoval) {
  ExpectBatchedBugFound("batch-ignores-progress", [](BatchedBed& test) {
    for (int delay = 0; delay < 100; delay += 5) {
      test.Start("INSERT { [] :p 1 } WHERE {} ; INSERT { [] :p 2 } WHERE {}");
      test.cluster.world().RunFor(milliseconds(delay));
      if (test.Ask("DELETE").status != 204) return false;
      const QuadLines then = test.bed.Quads();
      test.cluster.world().RunFor(seconds(1));
      if (test.Ask("GET").status != 404 || test.bed.Quads() != then) return false;
    }
    return true;
  });
}

TEST(BatchedMutantTest, NoBatchBringsErasedQuadsBack) {
  ExpectBatchedBugFound("batch-revives-erased", [](BatchedBed& test) {
    test.StopHalfway();
    const bool erased = test.bed.Erase("subject=urn:a", "force=true").status == 200;
    test.Ask("POST");
    test.Await();
    return erased && test.bed.Quads().empty();
  });
}

}  // namespace
}  // namespace quadraft::node
