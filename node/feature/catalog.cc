#include "node/feature/catalog.h"

#include <algorithm>

#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

// An attempt fails only because another has succeeded, so this many requests at once all succeed.
constexpr int kRecordAttemptsMax = 128;

}  // namespace

Task<Status> FreshenWithData(const FeatureContext& context, std::string_view feature) {
  QR_CO_RETURN_IF_ERROR(co_await context.Freshen(feature));
  co_return context.shards.CheckServesData();
}

Task<Status> ChangeRecords(const FeatureContext& context, RecordPlan plan) {
  const auto is_done = [&context](const txn::RecordChange& change) {
    const std::string* const value = context.records().Find(change.name);
    return value == nullptr ? !change.value : change.value == *value;
  };
  const MonotonicTime deadline = context.Deadline();
  std::string name;
  for (int attempt = 0; attempt < kRecordAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(RecordChanges changes, plan());
    if (std::ranges::all_of(changes, is_done)) co_return OkStatus();
    name = changes.front().name;
    const Status changed = co_await context.metadata.Change(std::move(changes), deadline);
    if (!absl::IsAborted(changed)) co_return changed;
    const Status fresh = co_await context.system.Freshen(deadline);
    if (!fresh.ok()) co_return Unavailable("nothing was done: ", fresh.message());
  }
  co_return Aborted("nothing was done: other requests keep changing the record ", name);
}

Task<Status> ChangeRecord(const FeatureContext& context, std::string name, RecordEdit edit) {
  RecordPlan plan = [&]() -> StatusOr<RecordChanges> {
    txn::RecordChange change{name, std::nullopt, context.records().FingerprintOf(name)};
    if (const std::string* const value = context.records().Find(name)) change.value = *value;
    QR_RETURN_IF_ERROR(edit(&change.value));
    return RecordChanges{std::move(change)};
  };
  co_return co_await ChangeRecords(context, std::move(plan));
}

Task<Status> SetRecord(const FeatureContext& context, std::string name,
                       std::optional<std::string> value) {
  return context.metadata.Change({{std::move(name), std::move(value)}}, context.Deadline());
}

// The leader ignores an id if the cluster has got one meanwhile.
Task<Status> EnsureClusterId(const FeatureContext& context) {
  if (context.records().Find(kClusterRecord) != nullptr) co_return OkStatus();
  co_return co_await SetRecord(context, std::string(kClusterRecord), NewClusterId(context.env));
}

}  // namespace quadraft::node
