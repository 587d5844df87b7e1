#include "node/node_options.h"

#include <algorithm>

#include "core/alerts/standard_rules.h"
#include "core/base/hash.h"
#include "node/alerts/config.h"

namespace quadraft::node {
namespace {

std::string Sorted(std::vector<std::string> entries) {
  std::sort(entries.begin(), entries.end());
  std::string all;
  for (const std::string& entry : entries) StrAppend(&all, entry, "\n");
  return all;
}

}  // namespace

RuntimeSettings InitialSettings(const NodeOptions& options) {
  return {.query_timeout = options.query_timeout,
          .update_timeout = options.update_timeout,
          .query_memory_bytes_max = options.query_memory_bytes_max,
          .query_spill_bytes_max = options.query_spill_bytes_max,
          .union_default_graph = options.union_default_graph,
          .union_in_updates = options.union_in_updates,
          .service_allow = options.remote.service_allow,
          .load_allow = options.remote.load_allow,
          .auth_required = options.auth_required,
          .cors_origins = options.cors_origins,
          .retention = options.state.retention,
          .slow_query = options.slow_query,
          .stop_delay = options.stop_delay,
          .batch_updates = options.batch_updates};
}

SettingsComparison::Values SharedSettings(const RuntimeSettings& settings,
                                          const NodeOptions& options) {
  SettingsComparison::Values values = {
      {"union-default-graph", StrCat(settings.union_default_graph)},
      {"union-in-updates", StrCat(settings.union_in_updates)},
      {"auth", StrCat(settings.auth_required)},
      {"service-allow", Sorted(settings.service_allow)},
      {"load-allow", Sorted(settings.load_allow)},
      {"load-folder", StrCat(options.remote.read_file != nullptr)},
      {"query-timeout", StrCat(settings.query_timeout.count())},
      {"query-memory-mb", StrCat(settings.query_memory_bytes_max)}};
  if (options.alerts != nullptr) {
    // The built-in rules change with the program, so only nodes with the same ones compare theirs.
    const uint64_t built_in = Fingerprint64(alerts::StandardRules(""));
    values[StrCat("alert-rules", SettingsComparison::kVariant, built_in)] =
        options.alerts->rules_summary;
    values["alert-receivers"] = options.alerts->receivers_summary;
  }
  return values;
}

}  // namespace quadraft::node
