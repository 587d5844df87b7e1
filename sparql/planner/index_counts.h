// What the view estimates of its rows, each thing asked for once: the patterns of one query name
// few predicates, and a part of it is planned several times.
//
//   IndexCounts counts(&view);
//   QR_ASSIGN_OR_RETURN(const uint64_t rows, counts.Rows(spec));
#ifndef QUADRAFT_SPARQL_PLANNER_INDEX_COUNTS_H_
#define QUADRAFT_SPARQL_PLANNER_INDEX_COUNTS_H_

#include <array>
#include <cstdint>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "sparql/planner/plan_nodes.h"

namespace quadraft::sparql {

inline constexpr size_t kIndexCountsMax = 1u << 14;  // Remembered; then it begins anew.

class IndexCounts {
 public:
  // `view` outlives it.
  explicit IndexCounts(const store::ReadView* view) : view_(view) {}

  // As ReadView::EstimateRows and EstimateDistinct.
  StatusOr<uint64_t> Rows(const store::ScanSpec& spec);
  StatusOr<std::optional<uint64_t>> Distinct(const store::ScanSpec& spec);
  // Different subjects of `rows` quads that match a pattern without subject and object.
  StatusOr<uint64_t> Subjects(const QuadPattern& quad, store::Permutation permutation,
                              uint64_t rows);
  // Returns the rows of a pattern. If they are many, it adds the distinct values of `wanted`.
  StatusOr<QuadCounts> Of(const QuadPattern& quad, const VarSet& wanted);

  // What earlier queries have seen beyond these counts. It may be null.
  const RowCorrections* corrections() const { return corrections_; }
  void set_corrections(const RowCorrections* corrections) { corrections_ = corrections; }

 private:
  enum class Question : uint8_t { kRows, kDistinct, kSubjects };
  using Key = std::array<uint64_t, 5>;
  static Key KeyOf(Question question, const store::ScanSpec& spec);
  uint64_t Remember(const Key& key, uint64_t count);
  StatusOr<uint64_t> SampleSubjects(const QuadPattern& quad, const store::ScanSpec& spec,
                                    uint64_t rows);

  const store::ReadView* const view_;
  const RowCorrections* corrections_ = nullptr;
  absl::flat_hash_map<Key, uint64_t> known_;  // Never iterated.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_INDEX_COUNTS_H_
