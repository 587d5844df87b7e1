// quadraft user, group, token, grant, revoke, whoami: who may log in, and what they may do.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/audit/record.h"
#include "core/auth/grants.h"
#include "core/auth/roles.h"
#include "core/promql/parser.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/text.h"
#include "net/http/percent.h"
#include "node/http/dataset_routing.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/datasets.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

std::vector<std::string> RoleNames() {
  std::vector<std::string> names;
  for (const auth::Role& role : auth::Roles()) names.emplace_back(role.name);
  return names;
}

std::string RolesInWords() {
  std::string text;
  for (const auth::Role& role : auth::Roles())
    StrAppend(&text, text.empty() ? "" : "; ", role.name, " ", role.says);
  return text;
}

Task<StatusOr<http::Response>> Send(Env& env, const AccountOptions& options,
                                    http::Request request) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) co_return endpoints.status();
  ClusterClient client(env, *std::move(endpoints));
  co_return co_await Fetch(client, std::move(request), seconds(options.common.timeout_s));
}

std::string Cell(const json& row, const char* key) {
  const auto found = row.find(key);
  if (found == row.end()) return "-";
  if (found->is_string()) return found->get<std::string>();
  if (found->is_boolean()) return found->get<bool>() ? "yes" : "no";
  if (!found->is_array()) return found->dump();
  std::string list;
  for (const json& one : *found) StrAppend(&list, list.empty() ? "" : ", ", one.get<std::string>());
  return list.empty() ? "-" : list;
}

std::string EndText(int64_t unix_s) {
  constexpr size_t kToMinutes = std::string_view("2026-12-22T10:47").size();
  return audit::TimeText(WallTime{unix_s * 1'000'000}).substr(0, kToMinutes) + "Z";
}

void Print(const json& rows, const AccountOptions& options) {
  if (PrintsJson(options.output, rows)) return;
  std::vector<const char*> columns = {"name", "role"};
  if (options.command == "user") columns.insert(columns.end(), {"groups", "password"});
  if (options.command == "token") columns.insert(columns.end(), {"user", "ends"});
  columns.push_back("grants");
  std::vector<std::vector<std::string>> table(1);
  for (const char* const column : columns) table[0].push_back(absl::AsciiStrToUpper(column));
  for (const json& row : rows) {
    std::vector<std::string>& cells = table.emplace_back();
    for (const char* const column : columns) cells.push_back(Cell(row, column));
    if (row.contains("ends")) cells[3] = EndText(row["ends"].get<int64_t>());
  }
  PrintTable(std::cout, table);
}

// "role reader, groups staff, no password kept here".
std::string InWords(const json& account) {
  std::string text = StrCat("role ", Cell(account, "role"));
  if (account.contains("groups") && !account["groups"].empty())
    StrAppend(&text, ", groups ", Cell(account, "groups"));
  if (account.contains("password"))
    StrAppend(&text, account["password"] == true ? ", with a password" : ", no password kept here");
  return text;
}

StatusOr<json> BodyOf(const AccountOptions& options) {
  json body = json::object();
  if (!options.role.empty()) body["role"] = options.role;
  if (!options.groups.empty()) {
    body["groups"] = json::array();
    for (const std::string& group : options.groups) {
      if (!group.empty()) body["groups"].push_back(group);
    }
  }
  if (!options.user.empty()) body["user"] = options.user;
  if (options.days > 0) body["days"] = options.days;
  if (options.no_code) body["code"] = false;
  if (!options.password_file.empty()) {
    QR_ASSIGN_OR_RETURN(body["password"], ReadSecret(options.password_file));
  }
  return body;
}

// A name that is mistyped must neither make an account nor change another's.
Task<Status> CheckIsThere(Env& env, const AccountOptions& options) {
  const std::string name = StrCat(options.command, " ", options.name);
  http::Request request{.method = "GET", .path = StrCat("/", options.command, "s")};
  const auto response = co_await Send(env, options, std::move(request));
  if (!response.ok()) co_return response.status();
  const json all = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  const bool there = std::any_of(all.begin(), all.end(), [&options](const json& row) {
    return Cell(row, "name") == options.name;
  });
  if (there && options.verb == "add")
    co_return AlreadyExists("there is a ", name, " already: `quadraft ", options.command,
                            " change` changes it");
  if (!there && options.verb == "change")
    co_return NotFound("there is no ", name, ": `quadraft ", options.command, " add` makes one");
  co_return OkStatus();
}

Task<int> ChangeAccount(Env& env, const AccountOptions& options) {
  http::Request request{.method = "GET", .path = StrCat("/", options.command, "s")};
  if (options.verb != "list" && options.verb != "show") {
    request.method = options.verb == "remove" ? "DELETE" : "PUT";
    StrAppend(&request.path, "/", http::PercentEncode(options.name));
  }
  if (request.method == "PUT") {
    const auto body = BodyOf(options);
    if (!body.ok()) co_return Complain(body.status()), 2;
    if (options.verb != "create") {
      const Status there = co_await CheckIsThere(env, options);
      if (!there.ok()) co_return Complain(there);
    }
    request.body = body->dump();
    request.headers = {{"content-type", "application/json"}};
  }
  const auto response = co_await Send(env, options, std::move(request));
  if (!response.ok()) co_return Complain(response.status());
  const json answer = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (options.verb == "list") {
    Print(answer, options);
  } else if (options.verb == "show") {
    const StatusOr<json> one = OnlyNamed(answer, options.command, options.name);
    if (!one.ok()) co_return Complain(one.status());
    Print(*one, options);
  } else if (answer.is_object() && answer.contains("token")) {
    // Alone on standard output, for scripts.
    std::cerr << "This token is shown now and never again:\n";
    std::cout << answer["token"].get<std::string>() << "\n";
    if (answer.value("role", "") == "none")
      std::cerr << "It has the role none, and may do what `quadraft grant " << options.name
                << " ... --to token` gives it.\n";
  } else {
    std::cout << options.command << " " << options.name
              << (response->status == 204   ? " removed"
                  : response->status == 201 ? " added: "
                                            : " changed: ")
              << (response->status == 204 ? "" : InWords(answer)) << "\n";
  }
  co_return 0;
}

Task<int> ListLogins(Env& env, const AccountOptions& options) {
  http::Request request{.method = "GET", .path = "/logins"};
  if (!options.name.empty()) request.query = StrCat("user=", http::PercentEncode(options.name));
  const auto response = co_await Send(env, options, std::move(request));
  if (!response.ok()) co_return ComplainOfRead(response.status());
  const json answer = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  const json logins = answer.is_object() ? answer.value("logins", json::array()) : json::array();
  if (options.output == "json") {
    std::cout << logins.dump(2, ' ', /*ensure_ascii=*/true) << "\n";
    co_return 0;
  }
  std::vector<std::vector<std::string>> table(1);
  for (const char* const column : {"id", "user", "proof", "from", "begun", "ends", "agent"}) {
    table.resize(logins.size() + 1);
    table[0].push_back(absl::AsciiStrToUpper(column));
    for (size_t i = 0; i < logins.size(); ++i)
      table[i + 1].push_back(rdf::Visible(Cell(logins[i], column)));
  }
  PrintTable(std::cout, table);
  co_return 0;
}

Task<int> EndLogin(Env& env, const AccountOptions& options) {
  http::Request request{.method = "DELETE",
                        .path = StrCat("/logins/", http::PercentEncode(options.name))};
  const auto response = co_await Send(env, options, std::move(request));
  if (!response.ok()) co_return Complain(response.status());
  const json answer = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!answer.contains("ended") || !answer.contains("unconfirmed"))
    co_return Complain(DataLoss("the endpoint does not answer as a node of QuadRaft does"));
  std::cout << "login " << options.name << " of " << rdf::Visible(Cell(answer["ended"], "user"))
            << " ended\n";
  for (const json& node : answer["unconfirmed"]) {
    std::cerr << "quadraft: node " << node << " has not confirmed this. Until it reaches the "
              << "others again, it may accept the login for what needs no quorum\n";
  }
  co_return answer["unconfirmed"].empty() ? 0 : 1;
}

// `text` is a time, or a duration from now.
StatusOr<std::string> EndOfGrant(const std::string& text, WallTime now) {
  if (const auto time = auth::ParseUtc(text)) return auth::UtcText(*time);
  const StatusOr<int64_t> ms = promql::ParseDuration(text);
  if (ms.ok()) return auth::UtcText(static_cast<uint64_t>((now.unix_us / 1000 + *ms + 999) / 1000));
  return InvalidArgument("--until: expected a time in UTC, such as 2027-01-05 or ",
                         "2027-01-05T10:00:00Z, or a duration such as 30d");
}

StatusOr<auth::Grant> GrantOf(const AccountOptions& options, WallTime now) {
  std::string limits;
  if (!options.purpose.empty()) {
    QR_RETURN_IF_ERROR(auth::CheckPurpose(options.purpose));
    limits = StrCat(" for ", options.purpose);
  }
  if (!options.until.empty()) {
    QR_ASSIGN_OR_RETURN(const std::string end, EndOfGrant(options.until, now));
    StrAppend(&limits, " until ", end);
  }
  // ChosenDataset has checked that the path agrees with the flag.
  QR_ASSIGN_OR_RETURN(std::string dataset, DatasetInEndpoints(options.common.endpoint));
  if (dataset.empty()) dataset = options.dataset;
  if (!dataset.empty() && dataset != rdf::kFirstDataset) {
    if (dataset != auth::kAllDatasets)
      QR_RETURN_IF_ERROR(Annotate(CheckDatasetArgument(dataset), "--dataset"));
    // A grant that is stored under a reserved name can still be revoked.
    if (options.command == "grant")
      QR_RETURN_IF_ERROR(Annotate(node::CheckNameIsFree(dataset), "--dataset"));
    StrAppend(&limits, " in ", dataset);
  }
  const std::string scope = !options.graph.empty()    ? StrCat("graph ", options.graph)
                            : !options.prefix.empty() ? StrCat("prefix ", options.prefix)
                            : options.default_graph   ? std::string("default")
                                                      : std::string("dataset");
  return auth::Grant::Parse(
      StrCat(options.deny ? "deny " : "allow ", options.actions, limits, " ", scope));
}

Task<int> ChangeGrants(Env& env, const AccountOptions& options) {
  const auto grant = GrantOf(options, env.clock().WallNow());
  if (!grant.ok()) co_return Complain(grant.status()), 2;
  http::Request request{
      .method = "POST",
      .path = StrCat("/", options.to, "s/", http::PercentEncode(options.name), "/grants")};
  if (options.command == "grant") {
    request.body = grant->Text();
    request.headers = {{"content-type", "text/plain; charset=utf-8"}};
  } else {
    request.method = "DELETE";
    request.query = StrCat("grant=", http::PercentEncode(grant->Text()));
  }
  const auto response = co_await Send(env, options, std::move(request));
  if (!response.ok()) co_return Complain(response.status());
  const json grants = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  std::cout << options.to << " " << options.name << " has now, besides the role:";
  if (grants.empty()) std::cout << " nothing";
  std::cout << "\n";
  for (const json& text : grants) std::cout << "  " << text.get<std::string>() << "\n";
  co_return 0;
}

Task<int> WhoAmI(Env& env, const AccountOptions& options) {
  http::Request request{.method = "GET", .path = "/whoami"};
  const auto response = co_await Send(env, options, std::move(request));
  if (!response.ok()) co_return ComplainOfRead(response.status());
  const json me = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (PrintsJson(options.output, me)) co_return 0;
  const std::string name = Cell(me, "name");
  std::cout << (name.empty() ? "nobody: logging in is not asked for" : name) << "\n";
  for (const char* const key : {"proof", "roles", "groups", "rights", "grants", "purposes"}) {
    if (me.contains(key)) std::cout << "  " << key << ": " << Cell(me, key) << "\n";
  }
  co_return 0;
}

// Instead of the program's own.
void SetExample(CLI::App* command, const std::string& words) {
  constexpr std::string_view kExample = "Example: quadraft ";
  const std::string footer = command->get_footer();
  command->footer(StrCat(footer.substr(0, footer.find(kExample)), kExample, words));
}

Task<int> CheckRights(Env& env, const AccountOptions& options) {
  http::Request request{.method = "GET",
                        .path = StrCat("/users/", http::PercentEncode(options.name), "/check"),
                        .query = StrCat("text=", http::PercentEncode(options.text))};
  const auto response = co_await Send(env, options, std::move(request));
  if (!response.ok()) co_return ComplainOfRead(response.status());
  const json needs = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (PrintsJson(options.output, needs)) co_return 0;
  std::vector<std::vector<std::string>> table = {{"RIGHT", "GRAPH", "ALLOWED", "BECAUSE"}};
  for (const json& row : needs) {
    const std::string graph = row.contains("graph") ? Cell(row, "graph") : "(any)";
    table.push_back({Cell(row, "right"), graph.empty() ? "(default)" : graph, Cell(row, "allowed"),
                     Cell(row, "because")});
  }
  PrintTable(std::cout, table);
  co_return 0;
}

void AddCheck(CLI::App* app, const AddCommonOptions& common, AccountOptions* options) {
  CLI::App* const sub = app->add_subcommand(
      "auth", "Show which rights a query or an update needs, whether a user has them, and why");
  sub->parse_complete_callback([options] { options->command = "auth"; });
  common(sub, &options->common);
  sub->add_option("verb", options->verb, "check USER TEXT")
      ->required()
      ->check(CLI::IsMember({"check"}));
  sub->add_option("name", options->name, "The user")->required();
  sub->add_option("text", options->text, "The query or update")->required();
  AddOutputOption(sub, &options->output);
}

void AddAccount(CLI::App* app, const AddCommonOptions& common, AccountOptions* options,
                const std::string& command, const std::string& says) {
  CLI::App* const sub = app->add_subcommand(command, says);
  sub->parse_complete_callback([options, command] { options->command = command; });
  common(sub, &options->common);
  const std::string make = command == "token" ? "create" : "add";
  std::vector<std::string> verbs = {"list", "show", make, "remove"};
  if (command != "token") verbs.emplace_back("change");
  if (command == "user") verbs.insert(verbs.end(), {"logins", "logout"});
  const std::string_view of_logins =
      command == "user" ? "; logins [NAME] (list browser logins); logout ID (end one)" : "";
  sub->add_option("verb", options->verb,
                  StrCat("list; show NAME; ", make, " NAME; ",
                         command == "token" ? "" : "change NAME; ", "remove NAME", of_logins))
      ->required()
      ->check(CLI::IsMember(verbs));
  sub->add_option("name", options->name, "The name of the " + command);
  sub->add_option("--role", options->role, RolesInWords())->check(CLI::IsMember(RoleNames()));
  sub->add_option("--output,-o", options->output, "list, show: table or json")
      ->capture_default_str()
      ->check(CLI::IsMember({"table", "json"}));
  if (command == "user") {
    sub->add_option("--password-file", options->password_file,
                    "File whose first line is the password; - is standard input. Without one the "
                    "user logs in by a directory, a ticket, a certificate or a token");
    sub->add_option("--group", options->groups,
                    "A group that the user belongs to; repeat the flag for several. With change, "
                    "these replace the user's groups, and \"\" removes all")
        ->take_all()
        ->expected(1);
    sub->add_flag(
        "--no-code", options->no_code,
        "change: stop requiring one-time codes, for example after the user has lost the phone");
  }
  if (command == "token") {
    sub->add_option("--days", options->days,
                    "The number of days after which the token expires (default: never)");
    sub->add_option(
        "--user", options->user,
        "The token acts as this user, limited by --role (default: it has its own identity)");
  }
  SetExample(sub, command == "user" ? "user add alice --role reader --password-file alice.password"
                  : command == "group" ? "group add staff --role reader"
                                       : "token create loader --role writer --days 90");
}

void AddGrant(CLI::App* app, const AddCommonOptions& common, AccountOptions* options,
              const std::string& command, const std::string& says) {
  CLI::App* const sub = app->add_subcommand(command, says);
  sub->parse_complete_callback([options, command] { options->command = command; });
  common(sub, &options->common);
  sub->add_option("name", options->name,
                  "The name of the user, or of the group or token if --to selects one")
      ->required();
  sub->add_option(
         "rights", options->actions,
         "read, insert, delete, manage (all three, and giving them to others), comma-separated")
      ->required();
  CLI::Option_group* const where =
      sub->add_option_group("where", "The data that the rights apply to");
  where->add_option("--graph", options->graph, "The graph with this IRI");
  where->add_option("--prefix", options->prefix, "All graphs whose IRIs begin with this prefix");
  where->add_flag("--default", options->default_graph, "The default graph");
  where->add_flag("--all", options->all, "Every graph");
  where->require_option(1);
  sub->add_flag("--deny", options->deny,
                command == "grant" ? "Forbid it, whatever other grants and roles say"
                                   : "Take back what `grant --deny` forbade");
  // An empty shell variable must not turn a limited grant into an unlimited one.
  const CLI::Validator not_empty(
      [](const std::string& value) { return std::string(value.empty() ? "it is empty" : ""); }, "");
  sub->add_option("--purpose", options->purpose,
                  command == "grant" ? "The grant counts only for requests that state this purpose"
                                     : "The purpose that the grant has")
      ->check(not_empty);
  if (command == "grant") {
    sub->add_option("--until", options->until,
                    "The grant ends then: 2027-01-05 (at 00:00 UTC), 2027-01-05T10:00:00Z, or "
                    "after a time such as 30d")
        ->check(not_empty);
  }
  sub->add_option("--dataset", options->dataset,
                  "The dataset that has those graphs, or '*' for all datasets (default: ds)")
      ->envname(kDatasetVariable)
      ->check(not_empty);
  sub->add_option("--to", options->to, "Whether NAME is a user, a group or a token")
      ->capture_default_str()
      ->check(CLI::IsMember({"user", "group", "token"}));
  SetExample(sub, command + " alice read --graph http://example.org/salaries --deny");
}

}  // namespace

void AddAccounts(CLI::App* app, const AddCommonOptions& common, AccountOptions* options) {
  AddAccount(app, common, options, "user", "Show or change who may log in");
  AddAccount(app, common, options, "group", "Show or change what the members of groups may do");
  AddAccount(app, common, options, "token", "Show, create or revoke tokens for programs");
  AddGrant(app, common, options, "grant",
           "Give a user, group or token a right on one graph or on all graphs");
  AddGrant(app, common, options, "revoke", "Take back what `grant` gave");
  AddCheck(app, common, options);
  CLI::App* const who =
      app->add_subcommand("whoami", "Show who you are to the cluster, and what you may do");
  who->parse_complete_callback([options] { options->command = "whoami"; });
  common(who, &options->common);
  AddOutputOption(who, &options->output);
}

int RunAccounts(const AccountOptions& options) {
  if (options.verb == "logout" && options.name.empty())
    return Complain(InvalidArgument(
               "user logout: the ID is missing; `quadraft user logins` lists them")),
           2;
  const bool named = options.verb.empty() || options.verb == "list" || options.verb == "logins" ||
                     !options.name.empty();
  if (!named)
    return Complain(InvalidArgument(options.command, " ", options.verb, ": the NAME is missing")),
           2;
  if (!options.user.empty() && options.role.empty())
    return Complain(InvalidArgument("--user needs --role: the token may do what ", options.user,
                                    " may, limited by that role")),
           2;
  const bool says_nothing = options.role.empty() && options.groups.empty() &&
                            options.password_file.empty() && !options.no_code;
  if (options.verb == "change" && says_nothing)
    return Complain(InvalidArgument(options.command, " change: name what to change (see --help)")),
           2;
  return RunFlow(options.common, [&options](Env& env) {
    if (options.command == "whoami") return WhoAmI(env, options);
    if (options.command == "auth") return CheckRights(env, options);
    if (options.command == "grant" || options.command == "revoke")
      return ChangeGrants(env, options);
    if (options.verb == "logins") return ListLogins(env, options);
    if (options.verb == "logout") return EndLogin(env, options);
    return ChangeAccount(env, options);
  });
}

}  // namespace quadraft::cli
