#include "sim/workloads/use_tally.h"

#include <nlohmann/json.hpp>

namespace quadraft::sim {

void UseTally::Note(const Key& key, bool certainly, bool possibly) {
  if (!certainly && !possibly) return;
  Range& range = uses_[key];
  range.least += certainly ? 1 : 0;
  ++range.most;
}

StatusOr<size_t> UseTally::Check(std::string_view graph, std::string_view report,
                                 bool doubts_allowed) const {
  const nlohmann::json parsed = nlohmann::json::parse(report, nullptr, false);
  if (!parsed.contains("uses")) return Internal("this is no audit report: ", report);
  std::map<Key, Range> reported;
  for (const auto& [key, range] : uses_) {
    if (key.graph == graph) reported[key] = {};
  }
  for (const nlohmann::json& use : parsed["uses"]) {
    if (use["action"] == "refused") continue;
    Range& range = reported[{std::string(graph), use["user"], use["purpose"], use["action"]}];
    const uint64_t requests = use["requests"];
    range.least += use["certain"] == true ? requests : 0;
    range.most += requests;
  }
  size_t exact = 0;
  for (const auto& [key, said] : reported) {
    const auto found = uses_.find(key);
    const Range known = found == uses_.end() ? Range() : found->second;
    if (said.least > known.most || said.most < known.least ||
        (!doubts_allowed && said.least != said.most)) {
      return Internal("the report says that ", key.user, " ", key.action, " ", key.graph, " for '",
                      key.purpose, "' in ", said.least, " to ", said.most,
                      " requests, and the simulator counted ", known.least, " to ", known.most);
    }
    exact += known.least > 0 && known.least == known.most ? 1 : 0;
  }
  return exact;
}

}  // namespace quadraft::sim
