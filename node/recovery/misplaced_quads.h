// Finds quads that lie in another shard than the one of their subject, for `quadraft fsck`. A scan
// returns such a quad, but a look-up by subject and a DELETE miss it. Older programs wrote them
// while a node that was started without --shards led a cluster with several.
//
//   QR_ASSIGN_OR_RETURN(const Placement placement, CheckPlacement(env, NodeId{1}));
//   if (placement.misplaced > 0) ...
#ifndef QUADRAFT_NODE_RECOVERY_MISPLACED_QUADS_H_
#define QUADRAFT_NODE_RECOVERY_MISPLACED_QUADS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/env.h"
#include "core/rdf/term.h"

namespace quadraft::node {

struct MisplacedSubject {
  rdf::Term subject;
  ShardId found_in;
  ShardId belongs_to;
};

struct Placement {
  static constexpr size_t kExamplesMax = 10;

  uint32_t shards = 1;
  // The number of quads in a wrong shard.
  uint64_t misplaced = 0;
  std::vector<MisplacedSubject> examples;
};

// Reads the folder of the stopped node `id`, including the entries that are only in its log, and
// changes nothing. FailedPrecondition means that the folder itself has the wrong number of shards.
StatusOr<Placement> CheckPlacement(Env& env, NodeId id);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RECOVERY_MISPLACED_QUADS_H_
