// The searches that the runs of a gathering read have asked of the shards, and their rows.
//
// A search that a run misses is sent to all shards as a fragment, together with the others that
// differ only in their arguments. So the shards send matches, and never whole predicates.
#ifndef QUADRAFT_SPARQL_GATHER_GATHERED_SEARCHES_H_
#define QUADRAFT_SPARQL_GATHER_GATHERED_SEARCHES_H_

#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/base/hash.h"
#include "core/base/task.h"
#include "sparql/exec/context.h"
#include "sparql/search/searchable_shards.h"

namespace quadraft::sparql {

class Gatherer;

class GatheredSearches {
 public:
  using Rows = SearchableShards::Rows;
  using Arguments = std::vector<rdf::Term>;

  // The arguments that one part of a search lacks rows for, by their keys.
  struct Missed {
    SearchPattern part;
    std::map<Hash128, Arguments> arguments;
  };

  // `budget` outlives the object.
  explicit GatheredSearches(ExecContext* budget) : rows_charge_(budget), missed_charge_(budget) {}

  // Does the work of SearchableShards::RowsOfSearch.
  StatusOr<std::vector<const Rows*>> Find(const SearchPattern& part,
                                          std::span<const Arguments> arguments);
  bool missed() const { return !missed_.empty(); }
  // Returns the misses of the run, and forgets them.
  std::vector<Missed> TakeMisses();
  // Keeps all rows of the shards for the arguments with this key.
  Status Add(const Hash128& key, Rows rows);

 private:
  MemoryCharge rows_charge_, missed_charge_;
  std::map<Hash128, Rows> rows_;
  // The key is the fingerprint of the part, and of the number of its arguments.
  std::map<Hash128, Missed> missed_;
};

// Fetches the rows that the last run has missed. Call it on the event loop.
Task<Status> FetchSearches(Gatherer& gatherer);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_GATHERED_SEARCHES_H_
