// Counts quads on the shards that hold them, so that no quad travels and no memory limit applies.
//
//   std::vector<QuadSelection> all(1);
//   QR_CO_ASSIGN_OR_RETURN(const uint64_t quads, co_await CountSelected(options, std::move(all)));
//
// Call these on the event loop. Each quad counts once, whichever replicas fail meanwhile.
#ifndef QUADRAFT_SPARQL_GATHER_SHARD_COUNTS_H_
#define QUADRAFT_SPARQL_GATHER_SHARD_COUNTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/task.h"
#include "sparql/gather/shard_link.h"

namespace quadraft::sparql {

// Returns how many quads of each shard the selection matches.
Task<StatusOr<std::vector<uint64_t>>> CountByShard(GatherOptions options, QuadSelection selection);

// Returns the sum of the matches of all selections.
Task<StatusOr<uint64_t>> CountSelected(GatherOptions options,
                                       std::vector<QuadSelection> selections);

// Returns for each of `count` quads whether the dataset has it. Workers call `quad_at`, which must
// own the quads.
Task<StatusOr<std::vector<bool>>> FindPresent(GatherOptions options, size_t count,
                                              std::function<const rdf::Quad&(size_t)> quad_at);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_SHARD_COUNTS_H_
