// The figures that /metrics reports about a node's process, its connections to other nodes, and
// TLS. Env does not expose them and the simulator has none, so `quadraft start` sets
// NodeOptions::machine to a function that reads them.
#ifndef QUADRAFT_NODE_BASE_MACHINE_STATS_H_
#define QUADRAFT_NODE_BASE_MACHINE_STATS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/base/ids.h"
#include "core/env/time.h"

namespace quadraft::node {

struct MachineStats {
  // The user and system time of the process.
  Duration cpu{0};
  uint64_t resident_bytes = 0, virtual_bytes = 0;
  // The memory limit of the machine, or of the process's control group.
  uint64_t memory_limit_bytes = 0;
  uint64_t descriptors_open = 0, descriptors_max = 0;
  WallTime process_started;

  struct Traffic {
    // These count the bytes on the TCP connections, below TLS.
    uint64_t sent_bytes = 0, received_bytes = 0;
  };
  // The traffic with each peer since the process started.
  std::map<NodeId, Traffic> peers;

  uint64_t tls_handshakes = 0, tls_handshakes_failed = 0;
  // The handshakes with other nodes that used a post-quantum group.
  uint64_t tls_handshakes_post_quantum = 0;
  // The time that the node's event loop spent on TLS handshakes.
  Duration tls_handshake_time{0};

  // The part of `cpu` that the event loop's thread has used.
  Duration loop_cpu{0};
  // The processors that the process may use. Zero means that this is not known.
  uint64_t cores = 0;

  struct DiskBytes {
    uint64_t read = 0, written = 0;
  };
  // The bytes of the node's files, by the part of its folder (net/env/disk_traffic.h).
  std::map<std::string, DiskBytes> disk = {};

  // The key exchange groups for clients and for other nodes, in order of preference and separated
  // by commas. Each is empty where the node uses no TLS.
  std::string tls_groups = {}, peer_groups = {};

  // Returns the processor time that the control group allows, in cores. It may be less than
  // `cores`, which is rounded up. The call reads several files, so only a reader that needs the
  // quota makes it. It may be null.
  std::function<std::optional<double>()> read_processor_quota = nullptr;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_MACHINE_STATS_H_
