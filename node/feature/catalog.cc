#include "node/feature/catalog.h"

#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"

namespace quadraft::node {

Task<Status> FreshenWithData(const FeatureContext& context, std::string_view feature) {
  QR_CO_RETURN_IF_ERROR(co_await context.Freshen(feature));
  co_return context.shards.CheckServesData();
}

Task<Status> ChangeRecords(const FeatureContext& context, RecordPlan plan) {
  return ChangeByPlan(context.metadata, context.system, std::move(plan), context.Deadline());
}

Task<Status> ChangeRecord(const FeatureContext& context, std::string name, RecordEdit edit) {
  return ChangeRecords(context, PlanOfEdit(context.system, std::move(name), std::move(edit)));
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
