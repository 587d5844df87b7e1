#include "node/cluster/record_changes.h"

#include <algorithm>
#include <utility>

#include "node/cluster/cluster_metadata.h"

namespace quadraft::node {
namespace {

// An attempt fails only because another has succeeded, so this many requests at once all succeed.
constexpr int kRecordAttemptsMax = 128;

}  // namespace

Task<Status> ChangeByPlan(ClusterMetadata& metadata, Shard& system, RecordPlan plan,
                          MonotonicTime deadline) {
  const auto is_done = [&system](const txn::RecordChange& change) {
    const std::string* const value = system.state().records().Find(change.name);
    return value == nullptr ? !change.value : change.value == *value;
  };
  std::string name;
  for (int attempt = 0; attempt < kRecordAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(RecordChanges changes, plan());
    if (std::ranges::all_of(changes, is_done)) co_return OkStatus();
    name = changes.front().name;
    const Status changed = co_await metadata.Change(std::move(changes), deadline);
    if (!absl::IsAborted(changed)) co_return changed;
    const Status fresh = co_await system.Freshen(deadline);
    if (!fresh.ok()) co_return Unavailable("nothing was done: ", fresh.message());
  }
  co_return Aborted("nothing was done: other requests keep changing the record ", name);
}

RecordPlan PlanOfEdit(const Shard& system, std::string name, RecordEdit edit) {
  return [&system, name = std::move(name), edit = std::move(edit)]() -> StatusOr<RecordChanges> {
    const txn::RecordTable& records = system.state().records();
    txn::RecordChange change{name, std::nullopt, records.FingerprintOf(name)};
    if (const std::string* const value = records.Find(name)) change.value = *value;
    QR_RETURN_IF_ERROR(edit(&change.value));
    return RecordChanges{std::move(change)};
  };
}

}  // namespace quadraft::node
