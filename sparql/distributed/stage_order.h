// Decides in which order the stages of a query run, and which keys each of them gets.
//
// The stage that is expected to send the fewest rows runs next, and its true values then restrict
// the others. Keys travel as a list or as a Bloom filter, or not at all, whichever moves the fewest
// bytes. Estimates cost a round trip, so they are asked for only when no choice is obvious. They
// never decide an answer.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STAGE_ORDER_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STAGE_ORDER_H_

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sparql/distributed/stage_table.h"
#include "sparql/fragment/stages.h"

namespace quadraft::sparql {

// A shard gets at most so many keys as a list.
inline constexpr size_t kListedKeysMax = 100'000;

// The values that a variable can have, as columns of tables that are filled.
struct KeySource {
  std::vector<std::pair<const StageTable*, size_t>> columns;
  // About how many different values they have.
  double count = 0;
};
using KeySources = std::map<Var, KeySource>;

// A stage of a running query.
struct StageRun {
  explicit StageRun(Stage* stage);

  const std::vector<Var>& columns() const { return stage->slot->value_variables; }

  Stage* stage;
  std::vector<StageRun> children;
  // These are the keys that the stage takes. Once it is done, they are those that it supplies.
  KeySources keys;
  bool begun = false, done = false;
  // Only stages without children, and subqueries, have these two.
  std::optional<StageEstimate> estimate;
  std::shared_ptr<StageTable> table;
};

// The columns of a stage for which keys are sent.
struct KeyChoice {
  std::optional<size_t> listed;
  std::vector<size_t> filtered;
};

struct NextStage {
  // The caller must fill this stage's table. It is null when all are filled, or with the next flag.
  StageRun* run = nullptr;
  // The caller must set the estimates of UnestimatedStages, and call again.
  bool needs_estimates = false;
};

NextStage FindNextStage(StageRun* root);
std::vector<StageRun*> UnestimatedStages(StageRun* root);

// Returns the stage's estimate or a guess, reduced by its keys.
StageEstimate ExpectedOf(const StageRun& run);
// With `eager` (FastPaths), every key is sent, so that tests reach all paths with few rows.
KeyChoice ChooseKeys(const StageRun& run, size_t shards, bool eager);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STAGE_ORDER_H_
