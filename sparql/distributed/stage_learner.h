// Corrects the estimates of a query's stages by what earlier queries of its shape have received.
//
// A stage that ran without keys shows its size. One that had keys for a single column shows how
// many rows a key matches there.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STAGE_LEARNER_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STAGE_LEARNER_H_

#include <utility>

#include "absl/container/flat_hash_map.h"
#include "sparql/distributed/stage_order.h"
#include "sparql/fragment/shape_memory.h"

namespace quadraft::sparql {

class StageLearner {
 public:
  explicit StageLearner(ShapeMemory memory) : memory_(std::move(memory)) {}

  // Call this when the shards have estimated a stage.
  void Correct(StageRun* run);
  // Call this when a stage's table is complete.
  void Observe(const StageRun& run, const KeyChoice& choice);
  // Call this when the tree of stages changes.
  void ForgetStages() { stages_.clear(); }

 private:
  struct Estimated {
    uint64_t key = 0;
    StageEstimate original;
  };

  const ShapeMemory memory_;
  absl::flat_hash_map<const Stage*, Estimated> stages_;  // Never iterated.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STAGE_LEARNER_H_
