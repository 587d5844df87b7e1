// The part of Node that wires the reader of changes, and asks its services (base/service.h).
#include <algorithm>
#include <memory>

#include "node/backup/version_holds.h"
#include "node/feature/context.h"
#include "node/feature/term_holder.h"
#include "node/node.h"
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
  if (context_ == nullptr) return Timestamp();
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
  const Duration allowed = request.deadline - env_.clock().Now();
  Shard& system = shards_->system();
  if (!system.is_witness() && system.formats() >= kFormatsWithApplications)
    QR_CO_RETURN_IF_ERROR(co_await system.Freshen(context_->Deadline()));
  bool found = false;
  for (TermHolder* const holder : TermHoldersIn(services_.hooks())) {
    request.deadline = env_.clock().Now() + allowed;
    QR_CO_ASSIGN_OR_RETURN(const bool more, co_await holder->BeforeCompaction(request));
    found |= more;
  }
  co_return found;
}

}  // namespace quadraft::node
