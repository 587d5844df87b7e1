// The settings that govern how a node answers requests and that can change while it runs. Requests
// that begin after a change see the new values.
//
// Each field has a setting of the same name (core/settings). A value that `quadraft config set`
// gave the cluster overrides the node's own (live_settings.h).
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
  // An update gets this long, plus one second for each megabyte of its request.
  Duration update_timeout = seconds(10);
  // The most memory that one query or update may use for intermediate results.
  size_t query_memory_bytes_max = size_t{1} << 30;
  // The most disk space that one query or update may use for what does not fit in that memory.
  // Zero disables spilling.
  uint64_t query_spill_bytes_max = uint64_t{4} << 30;
  // If this is true, queries without a dataset of their own see the merge of all graphs.
  bool union_default_graph = false;
  // If this and `union_default_graph` are true, the WHERE clause of an update sees that merge, too.
  bool union_in_updates = false;
  // These are the entries of the AllowLists for SERVICE and LOAD.
  std::vector<std::string> service_allow, load_allow;
  // If this is true, a client must log in for anything but the node's health.
  bool auth_required = false;
  // The origins that CORS allows: "*", a comma-separated list like "https://host", or empty for
  // none.
  std::string cors_origins;
  // For how many commits every node keeps the earlier versions (store/state/graph_state.h).
  uint64_t retention = 10'000;
  // Queries that take longer than this are remembered for a while (slow_queries.h).
  Duration slow_query = seconds(1);
  // For this long, a node that is told to stop reports that it is not ready and keeps serving.
  Duration stop_delay{0};
  // If this is true, a busy node commits small updates together (node/update/update_batcher.h).
  bool batch_updates = true;
};

// Returns the value of a setting of type kNumber. `value` must have passed CheckSetting.
uint64_t NumberOf(const SettingValue& value);

// Sets the field of `*rules` for the setting `name`. Returns false if that is not a runtime
// setting. `value` must have passed CheckSetting.
bool SetRule(std::string_view name, const SettingValue& value, RuntimeSettings* rules);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_RUNTIME_SETTINGS_H_
