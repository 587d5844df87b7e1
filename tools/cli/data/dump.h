// The form of `quadraft export` that prints a dataset or a graph.
#ifndef QUADRAFT_TOOLS_CLI_DATA_DUMP_H_
#define QUADRAFT_TOOLS_CLI_DATA_DUMP_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::cli {

struct DumpOptions {
  // This is an IRI, "default", or empty for the whole dataset.
  std::string graph;
  // This is the extension of a syntax that has a writer.
  std::string syntax = "nq";
  // If this is not empty, the dump has the data of this time or timestamp.
  std::string at;
  bool quiet = false;
  bool no_disk_check = false;
};

// Streams one snapshot to standard output, and shows its progress on standard error. An error says
// so if a part has been printed. `timeout` applies to each other request, and `wait` to the dump.
Task<Status> Dump(Env& env, std::vector<std::string> endpoints, const DumpOptions& options,
                  Duration timeout, Duration wait);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_DUMP_H_
