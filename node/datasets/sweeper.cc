#include "node/datasets/sweeper.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "node/backup/version_holds.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/query/stored_graphs.h"
#include "node/txn/changes.h"
#include "node/update/mutations.h"
#include "node/update/optimistic_commit.h"

namespace quadraft::node {

void DatasetSweeper::Review() {
  if (!parts_.shards.system().leads()) return;
  const txn::RecordTable::Records& all = parts_.records().records();
  const auto first = all.lower_bound(kDroppedDatasetRecords);
  if (first == all.end() || !first->first.starts_with(kDroppedDatasetRecords)) return;
  if (!std::exchange(looping_, true)) return parts_.tasks.Spawn(Loop());
  const txn::RecordSummary dropped = parts_.records().SummaryOf(kDroppedDatasetRecords);
  if (std::exchange(seen_, dropped) == dropped) return;
  pause_ = kPauseMin;
  wakeup_.Wake();
}

Task<void> DatasetSweeper::Loop() {
  // The loop begins while an entry is applied.
  co_await Sleep(parts_.env.executor(), Duration(0));
  std::map<std::string, MonotonicTime> known_since;
  std::string logged;
  for (pause_ = kPauseMin; parts_.shards.system().leads();) {
    const MonotonicTime begun = parts_.env.clock().Now();
    std::set<std::string> ids;
    std::vector<std::string> settled;
    VisitRecords(parts_.records(), kDroppedDatasetRecords, [&](std::string_view id, const auto&) {
      const MonotonicTime since = known_since.emplace(id, begun).first->second;
      if (begun - since >= kLateWriteTime || QR_MUTANT("late-write-survives-drop"))
        settled.push_back(StrCat(kDroppedDatasetRecords, id));
      ids.emplace(id);
    });
    std::erase_if(known_since, [&ids](const auto& one) { return !ids.contains(one.first); });
    if (ids.empty()) break;
    const StatusOr<bool> found = co_await Pass(std::move(ids));
    Status done = found.status();
    if (found.ok() && !*found) done = co_await RemoveRecords(std::move(settled));
    if (const std::string error = Message(done);
        std::exchange(logged, error) != error && !done.ok())
      parts_.env.Log(LogLevel::kWarning, StrCat("dropped datasets cannot be removed now: ", error));
    if (found.value_or(false)) {
      pause_ = kPauseMin;
      continue;
    }
    const Duration pause = std::exchange(pause_, std::min<Duration>(2 * pause_, kPauseMax));
    co_await wakeup_.Until(parts_.env.clock().Now() + pause);
  }
  looping_ = false;
}

Task<StatusOr<bool>> DatasetSweeper::SweepNow() {
  std::set<std::string> ids;
  VisitRecords(parts_.records(), kDroppedDatasetRecords,
               [&ids](std::string_view id, const auto&) { ids.emplace(id); });
  if (ids.empty()) co_return false;
  ++demanded_;
  StatusOr<bool> more = co_await Pass(ids);
  const bool found = more.value_or(false);
  while (more.value_or(false)) more = co_await Pass(ids);
  --demanded_;
  QR_CO_RETURN_IF_ERROR(Annotate(more.status(), "a dropped dataset cannot be removed"));
  co_return found;
}

Task<StatusOr<bool>> DatasetSweeper::Pass(std::set<std::string> ids) {
  QR_CO_RETURN_IF_ERROR(parts_.shards.CheckServesData());
  std::vector<std::string> records;
  for (const std::string& id : ids) {
    for (const auto kind : {kDatasetPrefixRecords, kDatasetIndexRecords, kDatasetFeedRecords,
                            kDatasetShapesRecords}) {
      const std::string folder = StrCat(kind, id, "/");
      VisitRecords(parts_.records(), folder, [&](std::string_view name, const auto&) {
        records.push_back(StrCat(folder, name));
      });
    }
  }
  QR_CO_RETURN_IF_ERROR(co_await RemoveRecords(std::move(records)));
  std::function<bool(const rdf::Term&)> is_dropped = [ids =
                                                          std::move(ids)](const rdf::Term& graph) {
    return ids.contains(std::string(rdf::DatasetOfGraph(graph)));
  };
  QR_CO_ASSIGN_OR_RETURN(
      std::vector<rdf::Term> graphs,
      co_await FindStoredGraphs(parts_.snapshots, parts_.queries, std::move(is_dropped),
                                kGraphsPerListing, parts_.env.clock().Now() + kStepTimeout));
  if (graphs.empty()) co_return false;
  QR_CO_RETURN_IF_ERROR(co_await RemoveGraphs(std::move(graphs)));
  co_return true;
}

Task<Status> DatasetSweeper::RemoveRecords(std::vector<std::string> names) {
  while (!names.empty()) {
    std::vector<txn::RecordChange> changes;
    for (; !names.empty() && changes.size() < kRecordsPerChange; names.pop_back())
      changes.emplace_back().name = std::move(names.back());
    QR_CO_RETURN_IF_ERROR(co_await parts_.metadata.Change(std::move(changes), parts_.Deadline()));
  }
  co_return OkStatus();
}

Task<Status> DatasetSweeper::RemoveGraphs(std::vector<rdf::Term> graphs) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await parts_.changes.Now(parts_.Deadline()));
  std::vector<rdf::Quad> quads;
  for (rdf::Term& graph : graphs) {
    ChangesRequest request{.until = at, .from_nothing = true};
    request.patterns.front().graph = std::move(graph);
    const std::unique_ptr<ChangeStream> stream = parts_.changes.Read(std::move(request));
    for (bool more = true; more;) {
      QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
      more = !toggles.empty();
      for (Toggle& toggle : toggles) {
        quads.push_back(std::move(toggle.quad));
        if (quads.size() < kQuadsPerCommit) continue;
        // Without the hold the read goes on, and fails only if its versions do go.
        (co_await parts_.holds.Hold(at)).IgnoreError();
        QR_CO_RETURN_IF_ERROR(co_await Delete(std::move(quads)));
        quads.clear();
      }
    }
  }
  if (quads.empty()) co_return OkStatus();
  co_return co_await Delete(std::move(quads));
}

Task<Status> DatasetSweeper::Delete(std::vector<rdf::Quad> quads) {
  if (demanded_ == 0 && !parts_.shards.system().leads())
    co_return Unavailable("another node leads by now");
  OptimisticCommit commit;
  commit.writes.deletes = std::move(quads);
  commit.origin = Origin::kDroppedDataset;
  proto::MutationRequest request = MutationOf(commit);
  const MonotonicTime deadline = parts_.env.clock().Now() + kStepTimeout;
  QR_CO_ASSIGN_OR_RETURN(
      const proto::MutationResponse response,
      co_await parts_.mutations.Run(std::move(request), deadline, parts_.leader_timeout));
  removed_quads_ += response.deleted();
  co_return OkStatus();
}

}  // namespace quadraft::node
