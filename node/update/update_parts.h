// What an update does, cut into the parts of the shards.
//
//   std::vector<txn::ReadPattern> looked_at = ReadSetOf(change);                  // Before it is evaluated: which shards it needs.
//   StatusOr<UpdateParts> parts = CutIntoParts(evaluated, shards, view);         // On a worker when there is much.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_PARTS_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_PARTS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/txn/write_set.h"
#include "node/query/read_set.h"
#include "node/shard/shards.h"
#include "node/update/update_evaluation.h"
#include "store/read/read_view.h"

namespace quadraft::node {

struct UpdateParts {
  struct Part {
    std::string writes;  // EncodeWriteSet or EncodeClear; empty: nothing is written there.
    std::vector<txn::ReadPattern> reads;
  };
  std::vector<Part> parts;  // One for each shard.
  // Quads that were not there, and that were, in the view.
  uint64_t inserted = 0, deleted = 0;
  bool adds = false;  // Quads are inserted, if only ones that are there.
};

// Every quad that evaluating the change looks at matches one of these.
std::vector<txn::ReadPattern> ReadSetOf(const Change& change);

StatusOr<UpdateParts> CutIntoParts(const Evaluated& evaluated, const ShardMap& shards,
                                   const store::ReadView& view);

// Returns an error that clients get as 413 if the encoded `writes` for one shard are too long.
Status CheckPartSize(std::string_view writes, size_t bytes_max);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_PARTS_H_
