// Corrects the estimates of a query's stages by what earlier queries of its shape have received.
//
// A stage that ran without keys shows its size. One that had keys for a single column shows how many
// rows a key matches there.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STAGE_LEARNER_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STAGE_LEARNER_H_

#include <memory>
#include <utility>

#include "sparql/distributed/stage_order.h"
#include "sparql/planner/plan_memory.h"
#include "sparql/planner/query_traits.h"

namespace quadraft::sparql {

class StageLearner {
 public:
  StageLearner(std::shared_ptr<PlanMemory> memory, const QueryTraits& traits)
      : memory_(std::move(memory)), traits_(traits), learned_(memory_->RowsOf(traits.shape)) {}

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

  double Predict(uint64_t key, double estimate, double otherwise) const;

  const std::shared_ptr<PlanMemory> memory_;
  const QueryTraits traits_;
  const std::shared_ptr<const LearnedRows> learned_;
  absl::flat_hash_map<const Stage*, Estimated> stages_;  // Never iterated.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STAGE_LEARNER_H_
