// The part of Node that wires the reader of changes, and asks its services (base/service.h).
#include <algorithm>
#include <memory>

#include "node/backup/version_holds.h"
#include "node/node.h"
#include "node/placement/plan_redaction.h"
#include "node/placement/recovery_records.h"
#include "node/txn/change_reader.h"

namespace quadraft::node {

void Node::MakeChanges() {
  holds_ = std::make_unique<VersionHolds>(env_, shards_->system().state().records(), *metadata_,
                                          tasks_, [this] { ConfigureStates(); });
  ranges_ = std::make_unique<RangeService>(RangeService::Parts{
      env_, options_.id, tasks_, *rpc_, *shards_, *transactions_, remote_shards_->signatures()});
  changes_ =
      std::make_unique<ChangeReader>(ChangeReader::Parts{*ranges_, *snapshots_, query_memory_});
}

std::optional<Timestamp> Node::HeldFrom() {
  // Nothing may be dropped before the marks have been read.
  if (history_ == nullptr) return Timestamp();
  std::optional<Timestamp> oldest = holds_ == nullptr ? std::nullopt : holds_->Oldest();
  if (const auto held = placement_ == nullptr ? std::nullopt : placement_->HeldFrom())
    oldest = std::min(*held, oldest.value_or(*held));
  for (const auto& service : services_.hooks()) {
    if (const std::optional<Timestamp> held = service->HeldFrom())
      oldest = std::min(*held, oldest.value_or(*held));
  }
  return oldest;
}

Task<StatusOr<bool>> Node::BeforeErasure(ErasureRequest request) {
  const MonotonicTime deadline = request.deadline;
  const Duration allowed = deadline - env_.clock().Now();
  const Shard& system = shards_->system();
  QR_CO_ASSIGN_OR_RETURN(bool found, co_await RedactRecoveryReports(system, *metadata_, deadline));
  // The copy would keep the erased rows, and its plan may name them.
  QR_CO_ASSIGN_OR_RETURN(const bool copied,
                         co_await placement_->EndRepartition("an erasure has begun", deadline));
  found |= copied;
  QR_CO_ASSIGN_OR_RETURN(const bool plan,
                         co_await RedactPartitionPlan(system, *metadata_, deadline));
  found |= plan;
  for (const auto& service : services_.hooks()) {
    request.deadline = env_.clock().Now() + allowed;
    QR_CO_ASSIGN_OR_RETURN(const bool more, co_await service->BeforeErasure(request));
    found |= more;
  }
  co_return found;
}

}  // namespace quadraft::node
