#include "node/cluster/departures.h"

#include <string>
#include <utility>
#include <vector>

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

void ProposeDeparture(Shard& system, NodeId node, WallTime now,
                      absl::AnyInvocable<void(Status)> done) {
  if (done == nullptr) done = [](const Status&) {};
  if (system.is_witness() || system.formats() < kFormatsWithApplications) return done(OkStatus());
  const auto change = DepartureOf(system.state().records(), node, now);
  if (!change) return done(OkStatus());
  system.Propose(txn::EncodeRecordChanges({*change}),
                 [done = std::move(done)](const auto& applied) mutable { done(applied.status()); });
}

Task<void> RecordDeparture(Env& env, Shard& system, ClusterMetadata& metadata, NodeId node) {
  constexpr Duration kRetryPause = seconds(1);
  auto propose = [&](auto done) {
    ProposeDeparture(system, node, env.clock().WallNow(), std::move(done));
  };
  Status recorded = co_await Callback<Status>(std::move(propose));
  const MonotonicTime deadline = env.clock().Now() + kDepartureAgeMax;
  while (!recorded.ok() && env.clock().Now() + kRetryPause < deadline) {
    co_await Sleep(env.executor(), kRetryPause);
    const auto change = DepartureOf(system.state().records(), node, env.clock().WallNow());
    if (!change) co_return;
    std::vector<txn::RecordChange> changes = {*change};
    recorded = co_await metadata.Change(std::move(changes), deadline);
  }
  if (recorded.ok()) co_return;
  env.Log(LogLevel::kWarning,
          StrCat("if node ", node,
                 " has been removed, audit reports may not say that they lack its log, "
                 "because its departure could not be recorded: ",
                 Message(recorded), ". Keep its folder, which `quadraft audit show` reads."));
}

}  // namespace quadraft::node
