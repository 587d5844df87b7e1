// What `quadraft load` prints about its progress.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_PROGRESS_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_PROGRESS_H_

#include <cstdint>
#include <optional>
#include <string>

namespace quadraft::cli {

// Returns "1,234,567".
std::string Thousands(uint64_t number);

struct LoadProgress {
  // The size of all files, unless one is a pipe, and how much of them has been parsed.
  std::optional<uint64_t> bytes_total;
  uint64_t bytes_read = 0;
  uint64_t quads_read = 0;
  // The quads that are stored, including those that an earlier run has stored.
  uint64_t quads_done = 0;
  // The quads that this run has stored in `seconds`. They give the rate.
  uint64_t quads_timed = 0;
  double seconds = 0;
};

// Returns "load: 1,200,000 quads  400,000 quads/s  24 %  9 s left", or as much of that as is known.
std::string ProgressLine(const LoadProgress& progress);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_PROGRESS_H_
