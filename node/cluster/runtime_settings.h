// What a node goes by in answering requests, and may be told anew while it runs. Requests that begin later see the new values.
//
// Each has a setting of the same name (core/settings). The cluster's value, where `quadraft config set` gave one, counts more than the
// node's own: see cluster_settings.h.
#ifndef QUADRAFT_NODE_CLUSTER_RUNTIME_SETTINGS_H_
#define QUADRAFT_NODE_CLUSTER_RUNTIME_SETTINGS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/time.h"
#include "core/settings/setting.h"

namespace quadraft::node {

struct RuntimeSettings {
  Duration query_timeout = seconds(60);
  Duration update_timeout = seconds(10);  // And a second for each megabyte of its request.
  size_t query_memory_bytes_max = size_t{1}
                                  << 30;  // Of one query or update, for intermediate results,
  uint64_t query_spill_bytes_max = uint64_t{4}
                                   << 30;  // and on disk, for what that does not hold. Zero: none.
  bool union_default_graph =
      false;  // Queries without a dataset of their own see the merge of all graphs.
  bool union_in_updates = false;  // With union_default_graph, the WHERE of updates sees it, too.
  std::vector<std::string> service_allow, load_allow;  // Entries of an AllowList.
  bool auth_required = false;  // Whoever asks for more than the node's health has to log in.
  std::string cors_origins;    // "*", or origins ("https://host"), comma-separated; empty: none.
  // For how many commits every node keeps what was there before (store/state/graph_state.h).
  uint64_t retention = 10'000;
  Duration slow_query =
      seconds(1);  // Queries that take longer are kept for a while (slow_queries.h).
  Duration stop_delay{
      0};  // A node that is to end says so long that it is not ready, and serves on.
};

// The rule that a setting makes; false: that setting is none of these. `value` has passed CheckSetting.
bool SetRule(std::string_view name, const SettingValue& value, RuntimeSettings* rules);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_RUNTIME_SETTINGS_H_
