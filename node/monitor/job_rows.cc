#include "node/monitor/job_rows.h"

#include <string_view>

#include "core/audit/record.h"
#include "node/cluster/leader_job.h"

namespace quadraft::node {
namespace {

std::string_view StateOfJob(const proto::JobReport& job) {
  if (job.stalled() > 0) return "stalled";
  if (job.failing() > 0) return "failing";
  return job.runs() > 0 ? "active" : "idle";
}

// The text may hold any bytes, and may have been cut within a character.
Json QuotedJobText(std::string_view text) {
  std::string quoted;
  audit::AppendQuoted(&quoted, text);
  return RawJson(quoted);
}

Json JobRow(NodeId node, const proto::JobReport& job, bool with_errors) {
  Json row = {{"name", job.name()}, {"what", job.what()}, {"state", StateOfJob(job)},
              {"node", node},       {"runs", job.runs()}, {"failures", job.failures()}};
  if (job.failures() == 0 && job.stalled() == 0) return row;
  if (job.failures() > 0) row["failed"] = job.failed();
  if (with_errors && !job.key().empty()) row["key"] = QuotedJobText(job.key());
  row["error"] = with_errors ? QuotedJobText(job.error())
                             : Json("only an operator who may read all graphs sees this error");
  return row;
}

}  // namespace

Json JobRows(const LeaderJobs& own, const std::map<NodeId, const proto::NodeReport*>& reports,
             JobsShown shown) {
  const bool all = shown.which == JobsShown::Which::kAll;
  std::multimap<std::string_view, Json> rows;
  for (const auto& [node, report] : reports) {
    for (const proto::JobReport& job : report->jobs()) {
      if (all || job.failing() > 0) rows.emplace(job.name(), JobRow(node, job, shown.with_errors));
    }
  }
  for (const LeaderJob& job : own.all()) {
    if (all && !rows.contains(job.name()))
      rows.emplace(job.name(), Json{{"name", job.name()}, {"what", job.what()}, {"state", "idle"}});
  }
  return JsonLines(rows, [](const auto& row) { return row.second; });
}

}  // namespace quadraft::node
