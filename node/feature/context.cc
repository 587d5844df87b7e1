#include "node/feature/context.h"

#include "core/base/unavailable_here.h"
#include "node/audit/audit_log.h"
#include "node/shard/shards.h"

namespace quadraft::node {

const txn::RecordTable& FeatureContext::records() const { return system.state().records(); }

Task<Status> FeatureContext::Freshen(std::string_view feature, MonotonicTime deadline) const {
  if (system.is_witness())
    co_return UnavailableHere("node ", self, " is a witness and holds no data; ask another");
  QR_CO_RETURN_IF_ERROR(co_await system.Freshen(deadline));
  co_return CheckApplicationFormats(system.formats(), feature);
}

void FeatureContext::Audit(audit::Record record) const {
  if (audit == nullptr) return;
  record.time = WallNow();
  record.node = self;
  if (record.from.empty()) record.from = "node";
  audit->Write(record);
}

}  // namespace quadraft::node
