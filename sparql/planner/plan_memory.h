// What a node remembers of its earlier queries, by their shapes (query_traits.h).
//
//   limits.plan_memory = memories.For(&rights);
//   StartQuery(std::move(query), view, format, limits);
//
// All methods are thread-safe. A query plans with an immutable snapshot, and so holds no lock.
#ifndef QUADRAFT_SPARQL_PLANNER_PLAN_MEMORY_H_
#define QUADRAFT_SPARQL_PLANNER_PLAN_MEMORY_H_

#include <memory>
#include <mutex>  // lint: allow determinism: the workers of all queries share the memory
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/auth/grants.h"
#include "core/base/hash.h"
#include "sparql/planner/learned_rows.h"

namespace quadraft::sparql {

// A node remembers so many shapes for the users who may read all graphs.
inline constexpr size_t kLearnedShapesMax = 512;
// It has memories for so many other sets of rights, each with fewer shapes.
inline constexpr size_t kRestrictedMemoriesMax = 16, kRestrictedShapesMax = 64;

struct ObservedRows {
  uint64_t key = 0;  // See RowSignature.
  Observation rows;
};

// All queries that share a memory must see the same graphs.
class PlanMemory {
 public:
  explicit PlanMemory(size_t shapes_max = kLearnedShapesMax) : shapes_max_(shapes_max) {}

  // Returns null if no rows of the shape are known.
  std::shared_ptr<const LearnedRows> RowsOf(uint64_t shape) const;
  Observations TimesOf(uint64_t shape) const;
  // Notes what a query has seen. If the memory is full, it forgets the shape that ran longest ago.
  void Learn(uint64_t shape, std::span<const ObservedRows> rows,
             const std::optional<Observation>& time);
  size_t shape_count() const;

 private:
  struct Shape {
    uint64_t shape = 0, learned_at = 0;
    std::shared_ptr<const LearnedRows> rows;
    Observations times;
  };

  Shape& FindOrAdd(uint64_t shape);

  const size_t shapes_max_;
  mutable std::mutex mutex_;
  std::vector<Shape> shapes_;
  absl::flat_hash_map<uint64_t, size_t> places_;  // It indexes shapes_, and is never iterated.
  uint64_t queries_ = 0;
};

// Keeps a separate memory for each set of rights. Neither an estimate nor the eviction of a shape
// can then depend on a graph that the user may not read.
class PlanMemories {
 public:
  // `rights` is null if everything is allowed.
  std::shared_ptr<PlanMemory> For(const auth::GraphRights* rights);

 private:
  const std::shared_ptr<PlanMemory> unrestricted_ = std::make_shared<PlanMemory>();
  std::mutex mutex_;
  // Each has the fingerprint of its grants. The one that was used last comes last.
  std::vector<std::pair<Hash128, std::shared_ptr<PlanMemory>>> restricted_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PLAN_MEMORY_H_
