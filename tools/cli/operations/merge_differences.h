// Saves what a site would lose by `quadraft merge rejoin`.
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_DIFFERENCES_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_DIFFERENCES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"

namespace quadraft::cli {

struct SavedDifferences {
  // The number of quads that only this site has, and that only the peer has.
  uint64_t only_here = 0, only_there = 0;
  // The differences are those of this site's copy at this timestamp.
  uint64_t timestamp = 0;
};

// Writes the RDF Patch that answers `request` to the new file `path`, which only its owner may
// read. On success the whole patch and the file's name are on disk, unless there is no difference.
// In that case, and after a failure, no new file is left. An existing file is never changed, and
// gives AlreadyExists.
Task<StatusOr<SavedDifferences>> SaveDifferences(Env& env, std::vector<std::string> endpoints,
                                                 http::Request request, Duration timeout,
                                                 std::string path);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_DIFFERENCES_H_
