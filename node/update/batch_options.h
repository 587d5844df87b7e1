// Says when a node makes small updates wait for each other (update_batcher.h).
#ifndef QUADRAFT_NODE_UPDATE_BATCH_OPTIONS_H_
#define QUADRAFT_NODE_UPDATE_BATCH_OPTIONS_H_

#include <cstddef>

#include "core/env/time.h"

namespace quadraft::node {

struct BatchOptions {
  // An update goes on at once while fewer than this many are under way, so a few clients never
  // wait.
  size_t busy_from = 4;
  // No update waits for others for longer than this.
  Duration wait_max = milliseconds(2);
  // If this is false, only updates that read may share a commit (update_group.h). The simulator's
  // scenarios of single features need that.
  bool joins_plain_data = true;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_BATCH_OPTIONS_H_
