#include "node/http/settings_page.h"

#include <algorithm>

#include "core/settings/usable.h"
#include "node/base/json_text.h"
#include "node/cluster/live_settings.h"

namespace quadraft::node {
namespace {

Json ValueJson(const Setting& setting, const SettingValue& value) {
  if (setting.type == SettingType::kNumber || setting.type == SettingType::kSwitch)
    return RawJson(FormatSetting(setting, value));
  return setting.type == SettingType::kList ? Json(value)
                                            : Json(value.empty() ? "" : value.front());
}

SettingValue LinesOf(std::string_view text) {
  SettingValue lines;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    if (line.ends_with('\r')) line.remove_suffix(1);
    lines.emplace_back(line);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

}  // namespace

std::string SettingsJson(const SettingsInForce& settings) {
  Json rows;
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings) {
      const auto found = settings.find(setting.name);
      if (found == settings.end()) continue;
      rows.push_back({{"name", setting.name},
                      {"value", ValueJson(setting, found->second.value)},
                      {"origin", found->second.origin},
                      {"default", ValueJson(setting, StandardValue(setting))},
                      {"type", DescribeType(setting)},
                      {"changes", setting.of_cluster      ? "for the cluster"
                                  : setting.while_running ? "by a reload"
                                                          : "at the start"},
                      {"says", setting.says}});
    }
  }
  return JsonText(JsonLines(rows));
}

StatusOr<txn::RecordChange> SettingChange(std::string_view name,
                                          std::optional<std::string_view> lines) {
  const Setting* const setting = FindSetting(name);
  if (setting == nullptr) {
    const std::string_view near = NearestSetting(name);
    return NotFound(
        "no setting is called ", name,
        near.empty() ? "; GET /settings lists them" : StrCat("; did you mean ", near, "?"));
  }
  if (!setting->of_cluster) {
    return FailedPrecondition(
        name, " is each node's own setting: change it in the node's file or flags, ",
        setting->while_running ? "then `quadraft config reload`, or restart it"
                               : "then restart it");
  }
  txn::RecordChange change{StrCat(kSettingRecords, name), std::nullopt};
  if (!lines) return change;
  const SettingValue value = LinesOf(*lines);
  QR_RETURN_IF_ERROR(CheckSetting(*setting, value));
  QR_RETURN_IF_ERROR(CheckRule(name, value));
  QR_RETURN_IF_ERROR(CheckUsable(name, value));
  change.value = EncodeSettingValue(value);
  return change;
}

}  // namespace quadraft::node
