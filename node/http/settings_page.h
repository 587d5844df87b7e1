// /settings: what every setting is, and where its value comes from.
#ifndef QUADRAFT_NODE_HTTP_SETTINGS_PAGE_H_
#define QUADRAFT_NODE_HTTP_SETTINGS_PAGE_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/settings/setting.h"
#include "core/txn/records.h"

namespace quadraft::node {

// [{"name": "query-timeout", "value": 60, "origin": "--query-timeout", "default": 60, "changes": "for the cluster", "says": "..."}, ...]
std::string SettingsJson(const SettingsInForce& settings);

// The change of the cluster's record that gives a setting a value; `lines`: one, or of a list any number. nullopt: each node's own counts
// again. NotFound: no such setting; FailedPrecondition: it is each node's own; InvalidArgument: the value.
StatusOr<txn::RecordChange> SettingChange(std::string_view name,
                                          std::optional<std::string_view> lines);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SETTINGS_PAGE_H_
