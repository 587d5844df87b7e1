// What the asking node remembers of the fragments and the times of queries with one shape.
#ifndef QUADRAFT_SPARQL_FRAGMENT_SHAPE_MEMORY_H_
#define QUADRAFT_SPARQL_FRAGMENT_SHAPE_MEMORY_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "sparql/engine.h"
#include "sparql/fragment/stages.h"
#include "sparql/planner/plan_memory.h"
#include "sparql/planner/query_traits.h"

namespace quadraft::sparql {

class ShapeMemory {
 public:
  // `query` has a pattern, and has not been cut into stages.
  ShapeMemory(std::shared_ptr<PlanMemory> memory, const Query& query);

  // Returns false if the query's plan must depend on the data alone.
  bool may_correct() const { return !traits_.pins_plan; }
  // Returns the key for the rows of a stage. The following numbers may serve for its columns.
  static uint64_t KeyOf(const Stage& stage);

  // The predictions return nullopt if there are no observations, or if those disagree.
  std::optional<double> PredictRows(uint64_t key, double estimate) const;
  void LearnRows(uint64_t key, double estimate, double rows) const;
  std::optional<Duration> PredictTime() const;
  void LearnTime(Duration time) const;

 private:
  std::shared_ptr<PlanMemory> memory_;
  QueryTraits traits_;
  std::shared_ptr<const LearnedRows> rows_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_SHAPE_MEMORY_H_
