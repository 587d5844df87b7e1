// The settings of a node, in one table. The flags of `quadraft start`, the QUADRAFT_... variables,
// the keys of the settings file, /settings, `quadraft config` and docs/settings.md are all made
// from it.
//
//   const Setting* setting = FindSetting("query-timeout");
//   QR_RETURN_IF_ERROR(CheckSetting(*setting, {"30"}));
#ifndef QUADRAFT_CORE_SETTINGS_SETTING_H_
#define QUADRAFT_CORE_SETTINGS_SETTING_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft {

enum class SettingType : uint8_t { kText, kNumber, kSwitch, kList };

// Of a list any number of texts, else one. Switches are "true" or "false".
using SettingValue = std::vector<std::string>;

struct Setting {
  std::string_view name;  // "query-timeout": the flag is --query-timeout.
  SettingType type = SettingType::kText;
  std::string_view standard;  // The value when nobody says one; "" of a text or list: none.
  std::string_view unit;      // Of a number: "s", "MB", "ppm".
  uint64_t min = 0, max = 0;  // Of a number.
  std::string_view choices;   // Of a text that has to be one of these, separated by ", ".
  // All nodes should have the same value: `quadraft config set` gives it to the cluster.
  bool of_cluster = false;
  bool while_running = false;  // A reload changes it; others count from the next start.
  std::string_view says;       // One sentence for people.
};

struct SettingGroup {
  std::string_view title;
  std::span<const Setting> settings;
};
std::span<const SettingGroup> SettingsTable();

const Setting* FindSetting(std::string_view name);  // Null: there is none.
// The name that a wrong one was probably meant to be; empty when none is near.
std::string_view NearestSetting(std::string_view name);
// InvalidArgument: "query-timeout: ...", with what is expected.
Status CheckSetting(const Setting& setting, const SettingValue& value);
SettingValue StandardValue(const Setting& setting);

// "QUADRAFT_QUERY_TIMEOUT". The client commands read QUADRAFT_TLS_..., so the node's are
// QUADRAFT_NODE_TLS_...
std::string EnvironmentName(const Setting& setting);

// "number of s, 1 to 86400", "one of text, json", "switch", for people.
std::string DescribeType(const Setting& setting);
// As it stands in a settings file: 30, true, "text", ["a", "b"].
std::string FormatSetting(const Setting& setting, const SettingValue& value);

// What a node goes by, and where each value comes from: "default", "--http", "QUADRAFT_HTTP",
// "node.toml:3".
struct SettingInForce {
  SettingValue value;
  std::string origin;
  friend bool operator==(const SettingInForce&, const SettingInForce&) = default;
};
using SettingsInForce = std::map<std::string, SettingInForce, std::less<>>;

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SETTINGS_SETTING_H_
