// The stage of its life that a node is in. Node writes it, and the parts that report health read
// it.
#ifndef QUADRAFT_NODE_BASE_LIFECYCLE_H_
#define QUADRAFT_NODE_BASE_LIFECYCLE_H_

#include "core/env/time.h"

namespace quadraft::node {

struct Lifecycle {
  WallTime started_at;
  // The node was told to stop, and tells clients to make their next connection elsewhere.
  bool leaving = false;
  // The disk, the log or the state has failed, so the process must end.
  bool failed = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_LIFECYCLE_H_
