// What /metrics says of a node's process, its connections to other nodes and TLS. Env does not show them and the simulator has none:
// `quadraft start` sets NodeOptions::machine to what reads them.
#ifndef QUADRAFT_NODE_BASE_MACHINE_STATS_H_
#define QUADRAFT_NODE_BASE_MACHINE_STATS_H_

#include <cstdint>
#include <map>

#include "core/base/ids.h"
#include "core/env/time.h"

namespace quadraft::node {

struct MachineStats {
  Duration cpu{0};  // User and system time of the process.
  uint64_t resident_bytes = 0, virtual_bytes = 0;
  uint64_t memory_limit_bytes = 0;  // Of the machine, or of the process's control group.
  uint64_t descriptors_open = 0, descriptors_max = 0;
  WallTime process_started;

  struct Traffic {
    uint64_t sent_bytes = 0, received_bytes = 0;  // On TCP connections, before TLS.
  };
  std::map<NodeId, Traffic> peers;  // Since the process began.

  uint64_t tls_handshakes = 0, tls_handshakes_failed = 0;
  Duration tls_handshake_time{0};  // That the node's loop spent on them.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_MACHINE_STATS_H_
