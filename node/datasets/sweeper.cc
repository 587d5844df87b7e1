#include "node/datasets/sweeper.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/cluster/state_kinds.h"
#include "node/query/stored_graphs.h"

namespace quadraft::node {
namespace {

// Only such a record leads to the internal quads of a late write, so it stays until the last pass.
bool NamesInternalGraphs(const StateKinds& kinds, std::string_view record) {
  const std::string mark = StrCat("{", kinds.OfRecord(record).name, "}");
  return std::ranges::any_of(kinds.rows(), [&](const StateKind& row) {
    return row.name.find(mark) != std::string_view::npos;
  });
}

}  // namespace

DatasetSweeper::DatasetSweeper(const FeatureContext& context)
    : context_(context),
      job_(context.jobs.Add({.name = "dropped-datasets",
                             .what = "removes dropped datasets",
                             .wanted = [this] { return !DroppedIds().empty(); },
                             .step = [this](JobRun& run) { return Step(run); },
                             .retry_min = kPauseMin})) {}

std::set<std::string> DatasetSweeper::DroppedIds() const {
  std::set<std::string> ids;
  VisitRecords(context_.records(), kDroppedDatasetRecords,
               [&ids](std::string_view id, const auto&) { ids.emplace(id); });
  return ids;
}

void DatasetSweeper::Review() {
  const txn::RecordSummary dropped = context_.records().SummaryOf(kDroppedDatasetRecords);
  if (std::exchange(seen_, dropped) == dropped) return;
  pause_ = kPauseMin;
  job_.Wake();
}

Task<StatusOr<Duration>> DatasetSweeper::Step(JobRun& run) {
  if (!context_.shards.CheckServesData().ok()) co_return kPauseMin;
  auto& known_since = run.State<std::map<std::string, MonotonicTime>>();
  if (known_since.empty()) pause_ = kPauseMin;
  const MonotonicTime begun = context_.Now();
  const std::set<std::string> ids = DroppedIds();
  std::erase_if(known_since, [&ids](const auto& one) { return !ids.contains(one.first); });
  for (const std::string& id : ids) known_since.emplace(id, begun);
  QR_CO_ASSIGN_OR_RETURN(const bool found, co_await Pass(ids, &run));
  if (found) {
    pause_ = kPauseMin;
    co_return Duration(0);
  }
  // RemoveRecords begins at the end, so the record of the drop goes last.
  std::vector<std::string> settled;
  for (const auto& [id, since] : known_since) {
    if (begun - since < kLateWriteTime && !QR_MUTANT("late-write-survives-drop")) continue;
    settled.push_back(StrCat(kDroppedDatasetRecords, id));
    for (std::string& name : context_.metadata.kinds().RecordsOf(id, context_.records()))
      settled.push_back(std::move(name));
  }
  QR_CO_RETURN_IF_ERROR(co_await RemoveRecords(std::move(settled)));
  co_return std::exchange(pause_, std::min<Duration>(2 * pause_, kPauseMax));
}

Task<StatusOr<bool>> DatasetSweeper::SweepNow() {
  const std::set<std::string> ids = DroppedIds();
  if (ids.empty()) co_return false;
  StatusOr<bool> more = co_await Pass(ids, nullptr);
  const bool found = more.value_or(false);
  while (more.value_or(false)) more = co_await Pass(ids, nullptr);
  QR_CO_RETURN_IF_ERROR(Annotate(more.status(), "a dropped dataset cannot be removed"));
  co_return found;
}

Task<StatusOr<bool>> DatasetSweeper::Pass(std::set<std::string> ids, const JobRun* run) {
  QR_CO_RETURN_IF_ERROR(context_.shards.CheckServesData());
  const StateKinds& kinds = context_.metadata.kinds();
  std::vector<std::string> records;
  std::vector<rdf::Term> graphs;
  for (const std::string& id : ids) {
    for (rdf::Term& graph : kinds.GraphsOf(id, context_.records()))
      graphs.push_back(std::move(graph));
    for (std::string& name : kinds.RecordsOf(id, context_.records())) {
      if (!NamesInternalGraphs(kinds, name)) records.push_back(std::move(name));
    }
  }
  QR_CO_RETURN_IF_ERROR(co_await RemoveRecords(std::move(records)));
  QR_CO_ASSIGN_OR_RETURN(const bool had_state, co_await RemoveGraphs(std::move(graphs), run));
  std::function<bool(const rdf::Term&)> is_dropped = [ids](const rdf::Term& graph) {
    return ids.contains(std::string(rdf::DatasetOfGraph(graph)));
  };
  QR_CO_ASSIGN_OR_RETURN(
      graphs, co_await FindStoredGraphs(context_.snapshots, context_.queries, std::move(is_dropped),
                                        kGraphsPerListing, context_.Now() + kStepTimeout));
  QR_CO_RETURN_IF_ERROR((co_await RemoveGraphs(graphs, run)).status());
  co_return had_state || !graphs.empty();
}

Task<Status> DatasetSweeper::RemoveRecords(std::vector<std::string> names) {
  while (!names.empty()) {
    std::vector<txn::RecordChange> changes;
    for (; !names.empty() && changes.size() < kRecordsPerChange; names.pop_back())
      changes.emplace_back().name = std::move(names.back());
    QR_CO_RETURN_IF_ERROR(
        co_await context_.metadata.Change(std::move(changes), context_.LeaderDeadline()));
  }
  co_return OkStatus();
}

Task<StatusOr<bool>> DatasetSweeper::RemoveGraphs(std::vector<rdf::Term> graphs,
                                                  const JobRun* run) {
  bool found = false;
  InternalQuads::Deletion deletion{.part_quads = kQuadsPerCommit, .deleted = &removed_quads_};
  deletion.commit.set_origin(Origin::kDroppedDataset);
  deletion.before_part = [&found, run] {
    found = true;
    return run == nullptr || run->goes_on() ? OkStatus() : Unavailable("another node leads by now");
  };
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await quads_.Now());
  std::vector<ChangesRequest> reads;
  reads.reserve(graphs.size());
  for (rdf::Term& graph : graphs)
    reads.push_back(QuadsAt(txn::ReadPattern{.graph = std::move(graph)}, at));
  QR_CO_RETURN_IF_ERROR(co_await quads_.DeleteInParts(std::move(reads), std::move(deletion)));
  co_return found;
}

}  // namespace quadraft::node
