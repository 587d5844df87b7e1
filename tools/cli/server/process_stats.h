// What Linux says of this process, for /metrics.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_PROCESS_STATS_H_
#define QUADRAFT_TOOLS_CLI_SERVER_PROCESS_STATS_H_

#include "node/base/machine_stats.h"

namespace quadraft::cli {

// Sets the fields of `stats` that are about the process, but for process_started. What cannot be
// read stays zero. It takes some 30 microseconds, and 100 more with 4,000 connections. The
// calling thread is taken for that of the event loop.
void ReadProcess(node::MachineStats* stats);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_PROCESS_STATS_H_
