// Proposes the entries of side tables (store/state/side_table.h).
#ifndef QUADRAFT_NODE_SHARD_SIDE_TABLE_PROPOSAL_H_
#define QUADRAFT_NODE_SHARD_SIDE_TABLE_PROPOSAL_H_

#include <string>
#include <string_view>
#include <utility>

#include "core/base/task.h"
#include "core/replica/codec.h"
#include "core/txn/stamp.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// Older programs know neither the entries of keyed tables nor the formats that their rows bring.
inline constexpr uint32_t kWireVersionKeyedTables = 16;
static_assert(kWireVersionKeyedTables <= replica::kWireVersion);

// Proposes `payload` on the leader of `shard`, and returns the entry's result. A keyed table that
// is unknown, or that the cluster may not write yet, is refused with FailedPrecondition before it
// reaches the log, where it would stop the replicas.
inline Task<Status> ProposeToSideTable(Shard& shard, std::string payload) {
  std::string_view unstamped = payload;
  txn::TakeStamp(&unstamped);
  if (store::IsTableEntry(unstamped) && shard.is_local()) {
    QR_CO_ASSIGN_OR_RETURN(const store::TableEntry entry, store::DecodeTableEntry(unstamped));
    QR_CO_RETURN_IF_ERROR(shard.state().tables().CheckKnown(entry.table));
    if (shard.formats() < kWireVersionKeyedTables)
      co_return FailedPrecondition("side table ", int{entry.table},
                                   " cannot be written before `quadraft upgrade finalize`");
  }
  auto propose = [&](auto done) { shard.Propose(std::move(payload), std::move(done)); };
  const auto applied = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose));
  co_return applied.status();
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SIDE_TABLE_PROPOSAL_H_
