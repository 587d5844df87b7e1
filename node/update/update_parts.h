// Splits what an update does into one part for each shard.
//
//   // Before the evaluation, to find the shards that the update needs:
//   std::vector<txn::ReadPattern> read_set = ReadSetOf(change);
//   // After it, on a worker if the update is large:
//   StatusOr<TouchedParts> parts = DivideAmongShards(evaluated, shards, view);
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_PARTS_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_PARTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/txn/write_set.h"
#include "node/query/read_set.h"
#include "node/shard/shards.h"
#include "node/update/quad_counts.h"
#include "node/update/update_evaluation.h"
#include "store/read/read_view.h"

namespace quadraft::node {

struct UpdateParts {
  struct Part {
    // The output of EncodeWriteSet or EncodeClear. It is empty if nothing is written to the shard.
    std::string writes;
    std::vector<txn::ReadPattern> reads;
  };
  // There is one part for each shard.
  std::vector<Part> parts;
  // The numbers of inserted quads that the view lacked, and of deleted quads that it had.
  uint64_t inserted = 0, deleted = 0;
  // True if the update inserts any quads, even ones that exist already.
  bool adds = false;
};

// Like UpdateParts, with only the shards that the update reads or writes, by their positions.
struct TouchedParts {
  std::map<size_t, UpdateParts::Part> parts;
  uint64_t inserted = 0, deleted = 0;
  // See QuadCounts.
  std::vector<uint32_t> unchanged = {};
};

// Returns patterns that cover every quad that the evaluation of `change` reads. Their predicates
// narrow the shards only if the partitioner has families.
std::vector<txn::ReadPattern> ReadSetOf(const Change& change, bool with_predicates = false,
                                        size_t shards = 1);

StatusOr<UpdateParts> CutIntoParts(const Evaluated& evaluated, const ShardMap& shards,
                                   const store::ReadView& view);
// The same without the shards that the update does not touch.
StatusOr<TouchedParts> DivideAmongShards(const Evaluated& evaluated, const ShardMap& shards,
                                         const store::ReadView& view);
// The same for a dataset with remote shards. Call it on the event loop. It returns Unavailable if a
// shard does not answer in time.
Task<StatusOr<TouchedParts>> DivideAmongRemoteShards(Evaluated evaluated, ShardMap shards,
                                                     sparql::GatherOptions options);

// The same for an update whose counts are known.
TouchedParts PartsWithCounts(const Evaluated& evaluated, const ShardMap& shards, QuadCounts counts);

// Returns an error that clients get as 413 if the encoded `writes` for one shard are too long.
Status CheckPartSize(std::string_view writes, size_t bytes_max);

// These are the names of release 3195bf9c.
inline constexpr auto& CutIntoTouchedParts = DivideAmongShards;
inline constexpr auto& CutOverShards = DivideAmongRemoteShards;

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_PARTS_H_
