// quadraft config: what the settings are, on a node or in a file, and changes of them.
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "net/http/percent.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"
#include "tools/cli/server/settings_file.h"
#include "tools/cli/server/start.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

http::Request SettingsRequest(std::string method, std::string path, std::string body) {
  http::Request request = RequestTo(std::move(method), std::move(path));
  request.body = std::move(body);
  if (!request.body.empty())
    request.headers.emplace_back("content-type", "text/plain; charset=utf-8");
  return request;
}

Task<StatusOr<json>> Ask(Env& env, const ConfigOptions& options, std::string method,
                         std::string path, std::string body = {}) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) co_return endpoints.status();
  ClusterClient client(env, *std::move(endpoints));
  http::Request request = SettingsRequest(std::move(method), std::move(path), std::move(body));
  co_return co_await FetchJson(client, std::move(request), seconds(options.common.timeout_s));
}

void Print(const json& settings, const ConfigOptions& options) {
  if (PrintsJson(options.output, settings)) return;
  std::vector<std::vector<std::string>> rows = {{"SETTING", "VALUE", "FROM"}};
  for (const json& row : settings) {
    if (options.verb == "show" || ValueAt(row, "origin") == "cluster")
      rows.push_back({ValueAt(row, "name"), ValueAt(row, "value"), ValueAt(row, "origin")});
  }
  PrintTable(std::cout, rows);
}

Task<int> Show(Env& env, const ConfigOptions& options) {
  const auto settings = co_await Ask(env, options, "GET", "/settings");
  if (!settings.ok()) co_return ComplainOfRead(settings.status());
  Print(*settings, options);
  co_return 0;
}

// Its value on the node, where one answers; the rest is known without it.
Task<int> Explain(Env& env, const ConfigOptions& options) {
  const std::string& name = options.words.front();
  const Setting& setting = *FindSetting(name);
  std::cout << name << ": " << setting.says << "\n  takes     " << DescribeType(setting)
            << "\n  default   " << FormatSetting(setting, StandardValue(setting))
            << "\n  changes   "
            << (setting.of_cluster
                    ? "for all nodes: quadraft config set " + name + " VALUE; for one: by a reload"
                : setting.while_running ? "by a reload"
                                        : "when the node starts again")
            << "\n  said as   --" << name << ", else " << EnvironmentName(setting) << ", else "
            << name << " in the settings file\n";
  const auto settings = co_await Ask(env, options, "GET", "/settings");
  if (!settings.ok()) {
    std::cout << "  now       not known: " << Message(settings.status()) << "\n";
    co_return 0;
  }
  for (const json& row : *settings) {
    if (ValueAt(row, "name") == name)
      std::cout << "  now       " << row["value"].dump() << ", from " << ValueAt(row, "origin")
                << "\n";
  }
  co_return 0;
}

Task<int> Change(Env& env, const ConfigOptions& options) {
  std::string lines;
  for (size_t i = 1; i < options.words.size(); ++i) StrAppend(&lines, options.words[i], "\n");
  const std::string method = options.verb == "set" ? "PUT" : "DELETE";
  const std::string path = StrCat("/settings/", http::PercentEncode(options.words.front()));
  if (options.dry_run) {
    http::Request request = SettingsRequest(method, path, lines);
    co_return co_await ShowDryRun(env, options.common, std::move(request), options.output);
  }
  const auto settings = co_await Ask(env, options, method, path, lines);
  if (!settings.ok()) co_return Complain(settings.status());
  Print(*settings, options);
  co_return 0;
}

Task<int> ReadAnew(Env& env, const ConfigOptions& options) {
  const auto report = co_await Ask(env, options, "POST", "/settings/reload");
  if (!report.ok()) co_return Complain(report.status());
  const auto names = [&](const char* key) {
    std::string list;
    for (const json& name : (*report)[key])
      StrAppend(&list, list.empty() ? "" : ", ", name.get<std::string>());
    return list.empty() ? "nothing" : list;
  };
  std::cout << "changed: " << names("changed") << "\nwaits for a restart: " << names("need_restart")
            << "\n";
  co_return 0;
}

// What the file says has to fit together; what it leaves to flags is not asked for.
int Check(const std::string& path) {
  SettingSources sources;
  sources.file = path;
  sources.environment = [](const char*) -> const char* { return nullptr; };
  auto settings = sources.Read();
  if (!settings.ok()) return Complain(settings.status());
  size_t said = 0;
  for (const auto& [name, in_force] : *settings) said += in_force.origin != "default";
  if (settings->at("node").origin == "default") (*settings)["node"].value = {"1"};
  if (settings->at("http").origin == "default") (*settings)["http"].value = {"127.0.0.1:0"};
  if (settings->at("data").origin == "default") (*settings)["data"].value = {"."};
  const bool placed = settings->at("peers").origin != "default" ||
                      settings->at("listen").origin != "default" ||
                      settings->at("advertise").origin != "default";
  if (!placed) (*settings)["listen"].value = {"127.0.0.1:1"};
  const auto plan = PlanStart(*settings);
  if (!plan.ok()) {
    const bool located = Message(plan.status()).starts_with(path + ":");
    return Complain(located ? plan.status() : Annotate(plan.status(), path));
  }
  if (!plan->mistakes.empty()) return Complain(plan->mistakes.front());
  std::cout << path << ": " << said << " settings, all good\n";
  return 0;
}

Status CheckWords(const ConfigOptions& options) {
  const size_t words = options.words.size();
  const std::string& verb = options.verb;
  if (options.dry_run && verb != "set" && verb != "unset")
    return InvalidArgument("--dry-run goes with config set and config unset only");
  if ((verb == "show" || verb == "reload") && words > 0)
    return InvalidArgument("config ", verb, " takes no further words");
  if (verb == "check" && words != 1) return InvalidArgument("config check: expected one FILE");
  if ((verb == "explain" || verb == "unset") && words != 1)
    return InvalidArgument("config ", verb, ": expected one NAME of a setting");
  if (verb == "set" && words < 1)
    return InvalidArgument("config set: expected NAME VALUE; a list takes any number of values");
  if (verb != "explain" && verb != "set" && verb != "unset") return OkStatus();
  if (FindSetting(options.words.front()) != nullptr) return OkStatus();
  const std::string_view near = NearestSetting(options.words.front());
  return InvalidArgument(
      "no setting is called ", options.words.front(),
      near.empty() ? "; `quadraft config show` lists them" : StrCat("; did you mean ", near, "?"));
}

}  // namespace

int RunConfig(const ConfigOptions& options) {
  if (const Status words = CheckWords(options); !words.ok()) return Complain(words), 2;
  if (options.verb == "check") return Check(options.words.front());
  return RunFlow(options.common, [&options](Env& env) {
    if (options.verb == "explain") return Explain(env, options);
    if (options.verb == "reload") return ReadAnew(env, options);
    return options.verb == "show" ? Show(env, options) : Change(env, options);
  });
}

}  // namespace quadraft::cli
