// A run and the trace of its Raft, judged by jepsen/raft_trace as the run goes on.
//
//   TraceVerdict verdict = RunAndCheckTrace({.scenario = "log", .seed = 7});
//   if (!verdict.trace.ok()) ...
#ifndef QUADRAFT_TOOLS_SIM_TRACE_CHECK_H_
#define QUADRAFT_TOOLS_SIM_TRACE_CHECK_H_

#include <cstdint>
#include <string>

#include "core/base/status.h"
#include "sim/explore/run.h"

namespace quadraft::sim {

struct TraceVerdict {
  RunReport report;  // As without the trace.
  Status trace;      // What is wrong with it.
  uint64_t lines = 0;
  // The system group and the targets of cuts (sim/trace/group_traces.h).
  uint64_t groups = 0;
};
TraceVerdict RunAndCheckTrace(const RunOptions& options);

// Returns the report of the run that `options` name, in which a refused trace is a violation too.
// The specification does not cover a log that begins at a high index, or a second cluster. Such a
// run is not changed to fit, and only its own checkers judge it. The mark "traces-checked" is 1
// for all other runs.
RunReport RunWithBothChecks(const RunOptions& options);

// The run with its trace written to `path`. Unavailable: it cannot be written.
StatusOr<RunReport> RunAndWriteTrace(const RunOptions& options, const std::string& path);

// A file. NotFound: it cannot be read; InvalidArgument: it is no trace; FailedPrecondition:
// refused.
Status CheckTraceFile(const std::string& path, uint64_t* lines);

}  // namespace quadraft::sim

#endif  // QUADRAFT_TOOLS_SIM_TRACE_CHECK_H_
