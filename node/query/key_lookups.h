// Finds the constants of a query that key indexes can locate.
#ifndef QUADRAFT_NODE_QUERY_KEY_LOOKUPS_H_
#define QUADRAFT_NODE_QUERY_KEY_LOOKUPS_H_

#include <cstddef>
#include <string_view>
#include <vector>

#include "node/txn/key_entries.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::node {

// A query with more keys would ask most nodes about them, so it reads all shards instead.
inline constexpr size_t kLocatedKeysMax = 64;

// Returns the keys of the triples without a subject whose object is a constant or is listed by a
// VALUES. Only builds of the dataset with that id count, and only if they were ready at `at`.
std::vector<KeyLookups::Key> KeysToLocate(const sparql::Query& query, const KeyBuilds& builds,
                                          std::string_view dataset, Timestamp at);

// Returns the patterns that a query `reads`, without their graphs, if each has a subject or one of
// the `keys`. The query can then run on a copy of their quads. Otherwise the result is empty.
std::vector<txn::ReadPattern> PatternsToCopy(const std::vector<txn::ReadPattern>& reads,
                                             const std::vector<KeyLookups::Key>& keys);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_KEY_LOOKUPS_H_
