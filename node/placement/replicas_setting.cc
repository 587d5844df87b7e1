#include "node/placement/replicas_setting.h"

#include "absl/strings/numbers.h"
#include "core/placement/placer.h"
#include "node/cluster/live_settings.h"

namespace quadraft::node {

Status CheckReplicasChange(const Shards& shards, const txn::RecordChange& change) {
  if (!shards.elastic()) {
    if (!change.value) return OkStatus();
    return FailedPrecondition(
        "this cluster is not elastic, so every node holds everything: `quadraft cluster grow "
        "--replicas N` changes that, and sets the number of copies");
  }
  if (!change.value) {
    return FailedPrecondition(
        "an elastic cluster always has a number of copies, so `replicas` cannot be unset: "
        "`quadraft config set replicas N` changes it");
  }
  QR_ASSIGN_OR_RETURN(const SettingValue value, DecodeSettingValue(*change.value));
  uint64_t wanted = 0;
  if (value.size() != 1 || !absl::SimpleAtoi(value.front(), &wanted))
    return InvalidArgument("replicas: expected one number");
  const size_t holders = placement::CountHolders(shards.directory());
  if (wanted >= 1 && wanted <= holders) return OkStatus();
  return FailedPrecondition("an elastic cluster needs a number of copies from 1 to the ", holders,
                            " nodes that may hold shards",
                            wanted == 0 ? "" : ": add nodes first to have more");
}

}  // namespace quadraft::node
