#include "node/cluster/runtime_settings.h"

#include <charconv>

namespace quadraft::node {

uint64_t NumberOf(const SettingValue& value) {
  uint64_t number = 0;
  std::from_chars(value.front().data(), value.front().data() + value.front().size(), number);
  return number;
}

bool SetRule(std::string_view name, const SettingValue& value, RuntimeSettings* rules) {
  if (name == "query-timeout") {
    rules->query_timeout = rules->update_timeout = seconds(NumberOf(value));
  } else if (name == "query-memory-mb") {
    rules->query_memory_bytes_max = NumberOf(value) << 20;
  } else if (name == "query-spill-mb") {
    rules->query_spill_bytes_max = NumberOf(value) << 20;
  } else if (name == "union-default-graph") {
    rules->union_default_graph = value.front() == "true";
  } else if (name == "union-in-updates") {
    rules->union_in_updates = value.front() == "true";
  } else if (name == "service-allow") {
    rules->service_allow = value;
  } else if (name == "load-allow") {
    rules->load_allow = value;
  } else if (name == "cors-origin") {
    rules->cors_origins = value.front() == "none" ? "" : value.front();
  } else if (name == "auth") {
    rules->auth_required = value.front() == "required";
  } else if (name == "retention") {
    rules->retention = NumberOf(value);
  } else if (name == "slow-query") {
    rules->slow_query = milliseconds(NumberOf(value));
  } else if (name == "batch-updates") {
    rules->batch_updates = value.front() == "true";
  } else if (name == "stop-delay") {
    rules->stop_delay = seconds(NumberOf(value));
  } else {
    return false;
  }
  return true;
}

}  // namespace quadraft::node
