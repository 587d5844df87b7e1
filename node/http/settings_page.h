// Serves /settings, which shows the value of every setting and where it comes from.
#ifndef QUADRAFT_NODE_HTTP_SETTINGS_PAGE_H_
#define QUADRAFT_NODE_HTTP_SETTINGS_PAGE_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/settings/setting.h"
#include "core/txn/records.h"

namespace quadraft::node {

// Returns JSON of this form:
//
//   [{"name": "query-timeout", "value": 60, "origin": "--query-timeout", "default": 60,
//     "changes": "for the cluster", "says": "..."}, ...]
std::string SettingsJson(const SettingsInForce& settings);

// Returns the change of the cluster metadata that gives a setting a value. `lines` has one line, or
// any number for a list. If it is nullopt, each node's own value applies again. The error is
// NotFound for an unknown setting, FailedPrecondition for one that can only be set per node, and
// InvalidArgument for a bad value.
StatusOr<txn::RecordChange> SettingChange(std::string_view name,
                                          std::optional<std::string_view> lines);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SETTINGS_PAGE_H_
