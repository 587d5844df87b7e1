#include "tools/cli/security/roles.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/auth/roles.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

// "memory_mb" -> "--memory-mb".
std::string FlagOf(std::string_view field) {
  std::string flag = StrCat("--", field);
  std::replace(flag.begin(), flag.end(), '_', '-');
  return flag;
}

void Print(const json& roles) {
  std::vector<std::vector<std::string>> table = {
      {"ROLE", "WHOEVER HAS IT", "ITS QUERIES MAY TAKE"}};
  for (const json& role : roles) {
    std::string limits;
    for (const auth::LimitField& field : auth::LimitFields()) {
      const auto value = role["limits"].find(std::string(field.name));
      if (value != role["limits"].end())
        StrAppend(&limits, limits.empty() ? "" : ", ", value->dump(), " ", field.says);
    }
    table.push_back({role.value("name", ""), role.value("says", ""),
                     limits.empty() ? "what the node's settings allow" : limits});
  }
  PrintTable(std::cout, table);
}

Task<int> Run(Env& env, const RoleOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) co_return Complain(endpoints.status()), 2;
  CommandClient client(env, *std::move(endpoints), options.common);
  if (options.verb == "limit") {
    http::Request change{.method = "PUT", .path = StrCat("/roles/", options.name)};
    change.headers = {{"content-type", "application/json"}};
    change.body = json(options.limits).dump();
    const auto changed = co_await client.Fetch(std::move(change));
    if (!changed.ok()) co_return Complain(changed.status());
  }
  http::Request list{.method = "GET", .path = "/roles"};
  const auto response = co_await client.Fetch(std::move(list));
  if (!response.ok()) co_return ComplainOfRead(response.status());
  StatusOr<json> roles = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (options.verb == "show") roles = OnlyNamed(*roles, "role", options.name);
  if (!roles.ok()) co_return Complain(roles.status());
  if (!PrintsJson(options.output, *roles)) Print(*roles);
  co_return 0;
}

}  // namespace

void AddRoles(CLI::App* app, const AddCommonOptions& common, RoleOptions* options) {
  CLI::App* const sub = app->add_subcommand(
      "role", "Show what each role gives, or limit how much its queries may take");
  common(sub, &options->common);
  std::vector<std::string> names;
  for (const auth::Role& role : auth::Roles()) names.emplace_back(role.name);
  sub->add_option("verb", options->verb,
                  "list; show ROLE; limit ROLE (with one of the flags below; 0 lifts a limit)")
      ->required()
      ->check(CLI::IsMember({"list", "show", "limit"}));
  sub->add_option("name", options->name, "Which role")->check(CLI::IsMember(names));
  for (const auth::LimitField& field : auth::LimitFields()) {
    sub->add_option_function<uint64_t>(
        FlagOf(field.name),
        [options, name = std::string(field.name)](uint64_t value) {
          options->limits[name] = value;
        },
        StrCat("limit: ", field.says));
  }
  AddOutputOption(sub, &options->output);
}

int RunRoles(const RoleOptions& options) {
  if (options.verb == "show" && options.name.empty())
    return Complain(InvalidArgument("role show: the ROLE is missing")), 2;
  if (options.verb == "limit" && (options.name.empty() || options.limits.empty()))
    return Complain(InvalidArgument(
               "role limit: say which role, and a limit: quadraft role limit reader --seconds 30")),
           2;
  return RunFlow(options.common, [&options](Env& env) { return Run(env, options); });
}

}  // namespace quadraft::cli
