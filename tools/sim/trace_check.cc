#include "tools/sim/trace_check.h"

#include <algorithm>
#include <fstream>
#include <map>
#include <utility>

#include "jepsen/raft_trace/checker.h"
#include "jepsen/raft_trace/event.h"
#include "sim/trace/group_traces.h"

namespace quadraft::sim {
namespace {

// The specification knows one cluster, whose logs are empty at first.
constexpr const char* kSettingsBeyondSpecification[] = {"log.first-index", "new-cluster"};

RunOptions WithinSpecification(RunOptions options, RunObserver* trace) {
  for (const char* name : kSettingsBeyondSpecification) options.settings[name] = 0;
  options.observer = trace;
  return options;
}

bool IsWithinSpecification(const RunOptions& options) {
  if (!HasTape(options.scenario)) return false;
  const Tape tape = DrawTape(options);
  const auto is_zero = [&values = tape.settings.values()](const char* name) {
    const auto found = values.find(name);
    return found == values.end() || found->second == 0;
  };
  return std::ranges::all_of(kSettingsBeyondSpecification, is_zero);
}

}  // namespace

TraceVerdict RunAndCheckTrace(const RunOptions& options) {
  TraceVerdict verdict;
  std::map<GroupId, jepsen::RaftTraceChecker> checkers = {{RaftTrace::kSystemGroup, {}}};
  GroupTraces traces([&](GroupId group, const jepsen::RaftTraceEvent& event) {
    if (!verdict.trace.ok()) return;
    // A target begins at index 1 and term 1.
    verdict.trace = checkers.try_emplace(group, 1, 1).first->second.Check(event);
    if (group != RaftTrace::kSystemGroup && !verdict.trace.ok())
      verdict.trace = Annotate(verdict.trace, StrCat("group ", group));
    ++verdict.lines;
  });
  verdict.report = RunScenario(WithinSpecification(options, &traces));
  verdict.groups = checkers.size();
  return verdict;
}

RunReport RunWithBothChecks(const RunOptions& options) {
  if (!IsWithinSpecification(options)) return RunScenario(options);
  TraceVerdict verdict = RunAndCheckTrace(options);
  verdict.report.marks["traces-checked"] = 1;
  if (verdict.report.violation.empty() && !verdict.trace.ok()) {
    verdict.report.violation = StrCat("raft trace: ", Message(verdict.trace),
                                      "; replay with --raft-trace FILE, and run trace-check FILE");
  }
  return std::move(verdict.report);
}

StatusOr<RunReport> RunAndWriteTrace(const RunOptions& options, const std::string& path) {
  std::ofstream out(path, std::ios::trunc);
  RaftTrace trace(
      [&out](const jepsen::RaftTraceEvent& event) { out << jepsen::ToJson(event) << '\n'; });
  RunReport report = RunScenario(WithinSpecification(options, &trace));
  if (!out.flush()) return Unavailable("cannot write ", path);
  return report;
}

Status CheckTraceFile(const std::string& path, uint64_t* lines) {
  std::ifstream in(path);
  if (!in) return NotFound("cannot read ", path);
  jepsen::RaftTraceChecker checker;
  Status status;
  std::string line;
  while (status.ok() && std::getline(in, line)) status = checker.CheckLine(line);
  *lines = checker.lines();
  if (status.ok() && in.bad()) return NotFound("cannot read all of ", path);
  return status;
}

}  // namespace quadraft::sim
