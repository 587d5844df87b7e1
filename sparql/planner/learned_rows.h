// The rows that earlier queries of one shape have made, as estimates for the next one.
//
//   learned.Add(plan.signature.key(), {instance, plan.signature.scale, rows});
//   const RowCorrections corrections{&learned, next_instance};
//   planner.set_corrections(&corrections);
//
// It holds only hashes and numbers, and so no text of a term.
#ifndef QUADRAFT_SPARQL_PLANNER_LEARNED_ROWS_H_
#define QUADRAFT_SPARQL_PLANNER_LEARNED_ROWS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quadraft::sparql {

// These bound what one shape remembers.
inline constexpr size_t kLearnedResultsMax = 64, kObservationsMax = 8;

// One measured quantity, such as the rows of a join.
struct Observation {
  uint32_t instance = 0;  // See QueryTraits.
  float scale = 1;        // The quantity may be proportional to this, which is known in advance.
  float value = 0;
  bool at_least = false;  // The operator did not run to its end.
};

// The latest observations of one quantity.
class Observations {
 public:
  // Replaces an observation of the same query, or else the oldest one.
  void Add(const Observation& observation);
  // Returns true if adding the observation would change no prediction.
  bool Has(const Observation& observation) const;
  // Returns the value that was seen for the same query, or else the median of the others. Returns
  // `estimate` if they disagree too much.
  double Predict(uint32_t instance, double scale, double estimate) const;

 private:
  const Observation* Find(uint32_t instance, double scale) const;
  void Fit();

  std::array<Observation, kObservationsMax> seen_;  // The oldest comes first.
  uint8_t count_ = 0;
  bool proportional_ = true;  // median_ is a value for each unit of the scale.
  bool at_least_ = false;     // Every observation is only a lower bound.
  std::optional<double> median_;
};

class LearnedRows {
 public:
  // If it is full, it forgets the result that was observed longest ago.
  void Add(uint64_t key, const Observation& observation);
  // Returns null if the result was never observed.
  const Observations* Find(uint64_t key) const;
  size_t size() const { return results_.size(); }

 private:
  struct Result {
    uint64_t key = 0, added_at = 0;
    Observations rows;
  };

  std::vector<Result> results_;  // They ascend by key.
  uint64_t additions_ = 0;
};

// What the planner needs to correct the estimates of one query.
struct RowCorrections {
  const LearnedRows* learned = nullptr;
  uint32_t instance = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_LEARNED_ROWS_H_
