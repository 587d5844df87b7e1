#include "tools/cli/server/settings_file.h"

#include <errno.h>
#include <string.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#define TOML_EXCEPTIONS 0
#include <toml++/toml.h>

namespace quadraft::cli {
namespace {

// What a node of the file says for the setting; nullopt: it is of another type.
std::optional<SettingValue> ValueOf(const Setting& setting, const toml::node& node) {
  switch (setting.type) {
    case SettingType::kText:
      if (const auto* text = node.as_string()) return SettingValue{text->get()};
      return std::nullopt;
    case SettingType::kNumber:
      if (const auto* number = node.as_integer()) return SettingValue{StrCat(number->get())};
      return std::nullopt;
    case SettingType::kSwitch:
      if (const auto* on = node.as_boolean()) return SettingValue{on->get() ? "true" : "false"};
      return std::nullopt;
    case SettingType::kList:
      break;
  }
  const toml::array* const array = node.as_array();
  if (array == nullptr) return std::nullopt;
  SettingValue list;
  for (const toml::node& one : *array) {
    const auto* const text = one.as_string();
    if (text == nullptr) return std::nullopt;
    list.push_back(text->get());
  }
  return list;
}

std::string_view FormOf(const Setting& setting) {
  switch (setting.type) {
    case SettingType::kText:
      return "\"text\" in quotation marks";
    case SettingType::kNumber:
      return "a whole number without quotation marks";
    case SettingType::kSwitch:
      return "true or false without quotation marks";
    case SettingType::kList:
      return "a list: [\"one\", \"two\"]";
  }
  return {};
}

}  // namespace

StatusOr<SettingsInForce> ParseSettings(std::string_view text, std::string_view name) {
  const toml::parse_result parsed = toml::parse(text, name);
  if (!parsed) {
    const toml::parse_error& error = parsed.error();
    return InvalidArgument(name, ":", error.source().begin.line, ":", error.source().begin.column,
                           ": ", error.description());
  }
  SettingsInForce settings;
  for (const auto& [key, node] : parsed.table()) {
    const std::string place = StrCat(name, ":", node.source().begin.line);
    const Setting* const setting = FindSetting(key.str());
    if (setting == nullptr) {
      const std::string_view near = NearestSetting(key.str());
      const std::string next =
          near.empty() ? "`quadraft config show` lists them" : StrCat("did you mean ", near, "?");
      return InvalidArgument(place, ": no setting is called ", key.str(), "; ", next);
    }
    auto value = ValueOf(*setting, node);
    if (!value) return InvalidArgument(place, ": ", key.str(), " has to be ", FormOf(*setting));
    QR_RETURN_IF_ERROR(Annotate(CheckSetting(*setting, *value), place));
    settings.emplace(key.str(), SettingInForce{*std::move(value), place});
  }
  return settings;
}

StatusOr<SettingsInForce> ReadSettingsFile(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error))
    return InvalidArgument("cannot read the settings file ", path, ": it is a folder");
  std::ifstream file(path);
  std::ostringstream text;
  if (file) text << file.rdbuf();
  if (!file) return InvalidArgument("cannot read the settings file ", path, ": ", strerror(errno));
  return ParseSettings(text.str(), path);
}

}  // namespace quadraft::cli
