// Says what changing a setting or finalizing an upgrade would do. The caller has made the checks.
#ifndef QUADRAFT_NODE_HTTP_DRY_RUNS_H_
#define QUADRAFT_NODE_HTTP_DRY_RUNS_H_

#include <cstdint>

#include "core/txn/records.h"
#include "node/base/dry_run.h"
#include "node/cluster/live_settings.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// `change` is a result of SettingChange (settings_page.h).
DryRunReport DryRunOfSetting(const txn::RecordChange& change, LiveSettings& settings,
                             const Shards& shards);
// `formats` are those that the cluster writes now.
DryRunReport DryRunOfUpgrade(uint32_t formats);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_DRY_RUNS_H_
