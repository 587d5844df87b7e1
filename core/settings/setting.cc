#include "core/settings/setting.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "core/base/edit_distance.h"
#include "core/settings/shard_numbers.h"

namespace quadraft {
namespace {

constexpr uint64_t kNoRealBound = 1'000'000'000;  // Nobody wants more, so people are not told.
// Letters by which a wrong name may differ from the one that is proposed.
constexpr size_t kNearMax = 3;

std::optional<uint64_t> ParseNumber(std::string_view text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

bool IsChoice(std::string_view choices, std::string_view text) {
  while (!choices.empty()) {
    const size_t end = std::min(choices.find(", "), choices.size());
    if (choices.substr(0, end) == text) return true;
    choices.remove_prefix(std::min(end + 2, choices.size()));
  }
  return false;
}

std::string Quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    if (static_cast<unsigned char>(c) >= 0x20) out += c;
  }
  return out + "\"";
}

}  // namespace

const Setting* FindSetting(std::string_view name) {
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings) {
      if (setting.name == name) return &setting;
    }
  }
  return nullptr;
}

std::string_view NearestSetting(std::string_view name) {
  std::string_view nearest;
  size_t distance = std::min(kNearMax, name.size() / 2) + 1;
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings) {
      const size_t found = EditDistance(name, setting.name);
      if (found >= distance) continue;
      distance = found;
      nearest = setting.name;
    }
  }
  return nearest;
}

Status CheckSetting(const Setting& setting, const SettingValue& value) {
  if (setting.type == SettingType::kList)
    return setting.max == 0 ? OkStatus() : ParseShardNumbers(setting, value).status();
  const auto wrong = [&](std::string_view found) {
    return InvalidArgument(setting.name, ": \"", found,
                           "\" is wrong; expected: ", DescribeType(setting));
  };
  if (value.size() != 1) return wrong(StrCat(value.size(), " values"));
  const std::string& text = value.front();
  if (setting.type == SettingType::kSwitch)
    return text == "true" || text == "false" ? OkStatus() : wrong(text);
  if (setting.type == SettingType::kNumber) {
    const auto number = ParseNumber(text);
    return number && *number >= setting.min && *number <= setting.max ? OkStatus() : wrong(text);
  }
  return setting.choices.empty() || IsChoice(setting.choices, text) ? OkStatus() : wrong(text);
}

SettingValue StandardValue(const Setting& setting) {
  if (setting.type == SettingType::kList) return {};
  return {std::string(setting.standard)};
}

std::string EnvironmentName(const Setting& setting) {
  std::string name = setting.name.starts_with("tls-") ? "QUADRAFT_NODE_" : "QUADRAFT_";
  for (const char c : setting.name)
    name += c == '-' ? '_' : static_cast<char>(c - ('a' - 'A') * (c >= 'a' && c <= 'z'));
  return name;
}

std::string DescribeType(const Setting& setting) {
  switch (setting.type) {
    case SettingType::kSwitch:
      return "true or false";
    case SettingType::kList:
      return "any number of texts";
    case SettingType::kText:
      return setting.choices.empty() ? "text" : StrCat("one of ", setting.choices);
    case SettingType::kNumber: {
      const std::string of = StrCat("number", setting.unit.empty() ? "" : " of ", setting.unit);
      if (setting.max >= kNoRealBound)
        return setting.min == 0 ? of : StrCat(of, ", from ", setting.min, " on");
      return StrCat(of, ", ", setting.min, " to ", setting.max);
    }
  }
  return {};
}

std::string FormatSetting(const Setting& setting, const SettingValue& value) {
  if (setting.type == SettingType::kList) {
    std::string list;
    for (const std::string& one : value) StrAppend(&list, list.empty() ? "" : ", ", Quoted(one));
    return StrCat("[", list, "]");
  }
  const std::string_view text = value.empty() ? std::string_view() : value.front();
  return setting.type == SettingType::kText ? Quoted(text) : std::string(text);
}

}  // namespace quadraft
