// The values that earlier steps have found for a variable, which restrict a later fragment.
//
// Keys travel as a list or as a Bloom filter, or not at all, whichever costs least. The residual
// query joins the tables again, so keys never decide an answer.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_KEY_SOURCES_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_KEY_SOURCES_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sparql/distributed/stage_table.h"

namespace quadraft::sparql {

// A shard gets at most so many keys as a list.
inline constexpr size_t kListedKeysMax = 100'000;
// So few keys are always sent.
inline constexpr double kAlwaysListedKeysMax = 64;

// The values that a variable can have, as columns of tables that are filled.
struct KeySource {
  std::vector<std::pair<const StageTable*, size_t>> columns;
  // About how many different values they have.
  double count = 0;
  // This share of the rows of the fragment that takes the keys is expected to match them.
  double share = 1;
  // The values are compared with `=`, so other terms may match as well.
  bool by_value = false;
  // The values come from outside the innermost join or group, which cannot move them to its sites.
  bool is_outer = false;
};
using KeySources = std::map<Var, KeySource>;

// The columns of a fragment for which keys are sent.
struct KeyChoice {
  std::optional<size_t> listed;
  std::vector<size_t> filtered;
};

// Returns the keys that the tables in a pattern supply for its solutions.
KeySources KeysOfTables(const Pattern& pattern);
KeySources KeysFor(KeySources keys, const VarSet& variables);
// Adds `more` to `keys`, and keeps the smaller source where both have one for a variable.
void NarrowKeys(const KeySources& more, KeySources* keys);
double ShareOfKeys(const KeySources& keys);

// The fragment has `rows` without keys. Keys for `center` go to one of `receivers`, and others to
// all. With `eager` (FastPaths), every key is sent, so that tests reach all paths with few rows.
KeyChoice ChooseKeysToSend(const std::vector<Var>& columns, std::optional<Var> center, double rows,
                           const KeySources& keys, size_t receivers, bool eager);
// Says for EXPLAIN which keys a fragment gets, beginning with a comma.
std::string TextOfKeys(const std::vector<Var>& columns, const KeySources& keys,
                       const KeyChoice& choice, const std::vector<std::string>& variables);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_KEY_SOURCES_H_
