#include "node/cluster/departures.h"

#include <string>

#include "core/audit/record.h"
#include "node/base/service.h"

namespace quadraft::node {

std::optional<txn::RecordChange> DepartureOf(const txn::RecordTable& records, NodeId node,
                                             WallTime now) {
  const std::string name = StrCat(kDepartureRecords, node);
  const std::string* const left = records.Find(name);
  const WallTime oldest{now.unix_us - kDepartureAgeMax / microseconds(1)};
  if (left != nullptr && *left >= audit::TimeText(oldest)) return std::nullopt;
  return txn::RecordChange{name, audit::TimeText(now), std::nullopt};
}

void ProposeDeparture(Shard& system, NodeId node, WallTime now) {
  if (system.is_witness() || system.formats() < kFormatsWithApplications) return;
  if (const auto change = DepartureOf(system.state().records(), node, now))
    system.Propose(txn::EncodeRecordChanges({*change}), [](const auto&) {});
}

}  // namespace quadraft::node
