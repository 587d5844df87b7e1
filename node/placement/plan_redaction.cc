#include "node/placement/plan_redaction.h"

#include <utility>
#include <vector>

#include "core/placement/partitioner_records.h"
#include "core/replica/codec.h"

namespace quadraft::node {

Task<StatusOr<bool>> RedactPartitionPlan(const Shard& system, ClusterMetadata& metadata,
                                         MonotonicTime deadline) {
  if (system.formats() < replica::kWireVersionRedactedPlans) co_return false;
  QR_CO_ASSIGN_OR_RETURN(std::vector<txn::RecordChange> changes,
                         placement::ChangesToRedactPartitioner(system.state().records()));
  if (changes.empty()) co_return false;
  QR_CO_RETURN_IF_ERROR(co_await metadata.Change(std::move(changes), deadline));
  co_return true;
}

Status AdoptPartitionPlan(Storage& storage, Shards& shards) {
  if (storage.is_witness()) return OkStatus();
  store::GraphState& system = storage.state(kSystemGroup);
  QR_ASSIGN_OR_RETURN(const Partitioner partitioner, placement::ReadPartitioner(system.records()));
  QR_RETURN_IF_ERROR(system.SetPartitioner(partitioner));
  shards.FollowPartitioner();
  return OkStatus();
}

}  // namespace quadraft::node
