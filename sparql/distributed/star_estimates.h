// Estimates the rows of stars from a sample of the shards. Estimates never decide an answer.
//
//   while (plan = Plan(estimates), estimates.has_open()) {
//     estimates.Ask(&exchange);  ...  estimates.Add(*exchange->TakeUnit());
//   }
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STAR_ESTIMATES_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STAR_ESTIMATES_H_

#include <map>
#include <mutex>  // lint: allow determinism: the workers of all queries share the cache
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/distributed/stage_table.h"
#include "sparql/fragment/shape_memory.h"
#include "sparql/gather/gathered_data.h"

namespace quadraft::sparql {

// A node's recent estimates. Any thread may use it.
class EstimateCache {
 public:
  static constexpr Duration kAgeMax = seconds(5);
  // A full cache empties itself.
  static constexpr size_t kEntriesMax = 4096;

  // The key covers the star, the dataset and the grants.
  std::optional<StageEstimate> Find(const Hash128& key, MonotonicTime now) const;
  void Add(const Hash128& key, MonotonicTime now, StageEstimate estimate);

 private:
  mutable std::mutex mutex_;
  absl::flat_hash_map<Hash128, std::pair<MonotonicTime, StageEstimate>> entries_;
};

// The estimates of one query. It waits for nothing, and runs on workers.
class StarEstimates {
 public:
  // All arguments must outlive the object. `memory` corrects the estimates, and may be null.
  StarEstimates(const GatherOptions& options, GatheredData* data, const Dataset& dataset,
                const ShapeMemory* memory);

  // The columns are the star's variables in scope. If the estimate is not at hand, this returns
  // nullopt, and with `asks` notes the star for the next call of Ask.
  std::optional<StageEstimate> Of(const Pattern& star, bool asks);

  bool has_open() const { return !open_.empty(); }
  // `variables` must cover those of all stars.
  void Ask(std::vector<std::string> variables, std::optional<Exchange>* exchange);
  // Returns DataLoss if the unit is malformed.
  Status Add(const Exchange::Unit& unit);
  // Call this after the last unit.
  void Finish();

  // Shows the memory how many rows a star has had without keys.
  void Observe(const Pattern& star, double rows) const;

 private:
  struct OpenStar {
    Hash128 key;
    OwnedPattern star;
    std::optional<Var> center;
    // These are the ids of the star's shards in the sample. Each stands for `weight` shards.
    std::set<uint64_t> shards;
    double weight = 1;
    StageEstimate estimate;
  };
  struct Known {
    StageEstimate estimate;
    // This is what the shards have estimated, before the memory has corrected it.
    double sampled_rows = 0;
  };

  Hash128 KeyOf(const Pattern& star) const;
  const StageEstimate& Keep(const Hash128& key, const Pattern& star, StageEstimate estimate);
  MonotonicTime Now() const;

  const GatherOptions& options_;
  // Estimates bypass the cache of fragments.
  std::optional<GatherOptions> uncached_;
  GatheredData* const data_;
  const Dataset& dataset_;
  const ShapeMemory* const memory_;
  // This has the encoded dataset and grants.
  std::string key_prefix_;
  std::map<Hash128, Known> known_;
  std::vector<OpenStar> open_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STAR_ESTIMATES_H_
