// The stage of an update that keeps key indexes (docs/adr/0067-key-indexes.md). An entry lies in
// another shard than its quad, so the stage makes a transaction of each update that writes an
// indexed predicate. PartsWithCounts then adds the entries, which keeps them out of all counts.
#ifndef QUADRAFT_NODE_UPDATE_KEY_STAGE_H_
#define QUADRAFT_NODE_UPDATE_KEY_STAGE_H_

#include <cstddef>
#include <map>
#include <memory>
#include <vector>

#include "node/txn/key_entries.h"
#include "node/update/mutations.h"
#include "node/update/write_stage.h"

namespace quadraft::node {

// An update that empties graphs deletes up to so many entries itself. If there are more, they stay
// until a new build has replaced the index.
inline constexpr size_t kClearedEntriesMax = 65'536;

// `errors` has the shards that cannot take a write, by their positions. If one of them would get an
// entry of `quads`, this returns its error and adds that a key index is the reason.
Status CheckShardsOfEntries(const KeyBuilds& builds, const std::vector<rdf::Quad>& quads,
                            const ShardMap& shards, const std::map<size_t, Status>& errors);

// `parts` must outlive the stage.
std::shared_ptr<WriteStage> NewKeyStage(const Mutations::Parts& parts);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_KEY_STAGE_H_
