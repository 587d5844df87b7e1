// The flags of `quadraft start`: one for each setting.
#include <CLI/CLI.hpp>
#include <deque>
#include <memory>

#include "tools/cli/server/start.h"

namespace quadraft::cli {
namespace {

// Where CLI11 puts what was said.
struct Said {
  const Setting& setting;
  std::string text;
  std::vector<std::string> list;
  bool on = false;
  CLI::Option* option = nullptr;
};

CLI::Option* AddOne(CLI::App* start, Said* said) {
  const Setting& setting = said->setting;
  const std::string name = StrCat("--", setting.name), says(setting.says);
  if (setting.type == SettingType::kSwitch) return start->add_flag(name, said->on, says);
  if (setting.type == SettingType::kList) return start->add_option(name, said->list, says);
  CLI::Option* const option = start->add_option(name, said->text, says);
  if (setting.type == SettingType::kNumber)
    option->type_name(setting.unit.empty() ? "NUMBER" : StrCat("NUMBER(", setting.unit, ")"));
  if (!setting.standard.empty()) option->default_str(std::string(setting.standard));
  return option;
}

SettingValue ValueOf(const Said& said) {
  if (said.setting.type == SettingType::kSwitch) return {said.on ? "true" : "false"};
  return said.setting.type == SettingType::kList ? said.list : SettingValue{said.text};
}

}  // namespace

void AddStart(CLI::App* app, SettingSources* sources) {
  CLI::App* const start =
      app->add_subcommand("start", "Run one node until it is told to stop (SIGTERM, SIGINT)");
  start
      ->add_option("--config", sources->file,
                   "Settings file; flags and environment variables override it (docs/settings.md)")
      ->envname("QUADRAFT_CONFIG");
  const auto all = std::make_shared<std::deque<Said>>();
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings) {
      Said& said = all->emplace_back(Said{setting});
      said.option = AddOne(start, &said)->group(std::string(group.title));
    }
  }
  start->final_callback([sources, all] {
    for (const Said& said : *all) {
      if (said.option->count() > 0) sources->flags[std::string(said.setting.name)] = ValueOf(said);
    }
  });
  start->footer(
      "Examples:\n"
      "  One node at http://127.0.0.1:8001, with its data in ./quadraft-data:\n"
      "    quadraft start\n"
      "  The same, with the data of two files:\n"
      "    quadraft start --load people.ttl places.nq.gz\n"
      "  The first of three founders; the other two get the same --peers:\n"
      "    quadraft start --node 1 --peers 1=10.0.0.1:7001,2=10.0.0.2:7001,3=10.0.0.3:7001 \\\n"
      "      --http 10.0.0.1:8001 --data /var/lib/quadraft\n"
      "  A further node, which waits for `quadraft member add 4 10.0.0.4:7001`:\n"
      "    quadraft start --node 4 --join --listen 10.0.0.4:7001 --http 10.0.0.4:8001 \\\n"
      "      --data /var/lib/quadraft\n"
      "\n"
      "A node of a cluster needs --node, --http, --data and its own address. Each setting can\n"
      "also be a variable (QUADRAFT_NODE) or a line of the settings file.");
}

}  // namespace quadraft::cli
