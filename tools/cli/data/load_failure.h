// Tells the user why a load has stopped, and what to do next.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_FAILURE_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_FAILURE_H_

#include <cstdint>

#include "core/base/status.h"

namespace quadraft::cli {

// Says whether repeating a load would store its statements about blank nodes twice.
enum class BlankNodeRisk : uint8_t {
  kNone,
  // It would for a file that is corrected, because BlankNodeNotes could not record the load.
  kIfChanged,
  // It would in any case, because blank nodes came from a pipe.
  kAlways,
};

// Prints the cause and the remedy on standard error, and returns the exit code. `may_be_more` says
// that the outcome of a batch is unknown, so `stored` may be too low.
int ComplainOfLoad(const Status& status, uint64_t stored, BlankNodeRisk risk,
                   bool may_be_more = false);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_FAILURE_H_
