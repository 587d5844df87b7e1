#include "node/monitor/long_tasks.h"

#include <utility>

#include "node/base/json_text.h"
#include "node/cluster/compaction.h"

namespace quadraft::node {
namespace {

constexpr int64_t kMicrosecondsPerSecond = 1'000'000;
constexpr double kShareMin = 0.01;  // A smaller beginning says too little about the rest.

void Add(std::string_view kind, std::string what, std::string_view unit, proto::NodeReport* report,
         std::optional<uint64_t> done, std::optional<uint64_t> total, int64_t started) {
  if (report->tasks_size() == kTasksShownMax) return;
  proto::LongTask& task = *report->add_tasks();
  task.set_kind(std::string(kind));
  task.set_what(std::move(what));
  task.set_unit(std::string(unit));
  if (done) task.set_done(*done);
  if (total) task.set_total(*total);
  task.set_started(started);
}

// The total of which `done` is that share.
std::optional<uint64_t> Extrapolate(uint64_t done, double share) {
  if (share < kShareMin) return std::nullopt;
  return static_cast<uint64_t>(static_cast<double>(done) / share);
}

}  // namespace

void AddLongTasks(const LongTaskSources& sources, proto::NodeReport* report) {
  const MonotonicTime now = sources.env.clock().Now();
  const int64_t wall = sources.env.clock().WallNow().unix_us / kMicrosecondsPerSecond;
  const auto started = [&](MonotonicTime since) { return wall - (now - since) / seconds(1); };
  for (const Backups::Sending* sending : sources.backups.sending()) {
    const char* what = "sends the state to a backup";
    if (sending->log) what = "sends the log to an archive, as it grows";
    if (sending->times) what = "sends the times of updates to an archive";
    Add("backup", what, "bytes", report, sending->bytes,
        Extrapolate(sending->bytes, sending->share), started(sending->since));
  }
  for (const GroupId group : sources.replicas.groups()) {
    for (const replica::SnapshotStatus& snapshot : sources.replicas.status(group).snapshots) {
      Add("snapshot",
          snapshot.receiving
              ? StrCat("gets the state of group ", group, " from node ", snapshot.peer)
              : StrCat("sends the state of group ", group, " to node ", snapshot.peer),
          "bytes", report, snapshot.bytes, Extrapolate(snapshot.bytes, snapshot.share),
          started(snapshot.since));
    }
  }
  if (const Scrub::Stats& scrub = sources.scrub.stats(); scrub.reading) {
    Add("scrub", "reads the whole store to find what the disk has damaged", "bytes", report,
        scrub.round_bytes, Extrapolate(scrub.round_bytes, scrub.round_share),
        started(scrub.reading_since));
  }
  if (sources.compaction != nullptr && sources.compaction->local().working()) {
    const LocalCompaction& local = sources.compaction->local();
    const proto::NodeCompaction& status = local.status();
    std::optional<uint64_t> done, total;
    if (status.total() > 0) done = status.done(), total = status.total();
    Add(local.erases() ? "erase" : "compact", status.step(), status.unit(), report, done, total,
        started(local.since()));
  }
  const auto& change = sources.shards.directory().repartition;
  if (change && sources.shards.system().leads()) {
    Add("repartition", "changes the partitioner, as `quadraft partition status` shows", "shards",
        report, std::nullopt, change->targets.size(), change->begun_unix_s);
  }
  uint64_t owed = 0;
  for (const Shards::Part& part : sources.shards.all()) {
    if (part.shard->is_local()) owed += part.shard->state().stats().rows_owed;
  }
  if (owed >= kMergeRowsShownMin)
    Add("merge", "merges what was written faster than it could be sorted in", "rows", report,
        std::nullopt, owed, 0);
}

std::string LongTaskJson(NodeId node, const proto::LongTask& task) {
  Json out = {{"kind", task.kind()}, {"node", node}, {"what", task.what()}};
  if (task.has_done()) out["done"] = task.done();
  if (task.has_total()) out["total"] = task.total();
  out["unit"] = task.unit();
  if (task.started() > 0) out["started"] = static_cast<uint64_t>(task.started());
  if (task.id() != 0) {
    out["id"] = task.id();
    out["cancellable"] = task.cancellable();
  }
  return JsonText(out);
}

}  // namespace quadraft::node
