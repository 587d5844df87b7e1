// `quadraft keys` makes a master key, rotates the data keys of a cluster, and reports on them.
#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "core/crypto/aead.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"
#include "tools/cli/keys/providers.h"
#include "tools/cli/protection/commands.h"

namespace quadraft::cli {
namespace {

constexpr Duration kKeysPollInterval = milliseconds(250);
// With --wait, a node may be silent or fail for this long, which is when it counts itself as
// stalled.
constexpr Duration kKeysWithoutProgressMax = std::chrono::minutes(10);
constexpr size_t kKeysDateDigits = 10;

struct KeysOptions {
  ClientCommon common;
  std::string verb = "status";
  bool wait = false;
  std::string output = "table";
};

void PrintKeysTable(const nlohmann::json& page) {
  std::vector<std::vector<std::string>> rows = {
      {"NODE", "STATE", "DATA KEYS", "NEXT ROTATION", "FILES LEFT", "MASTER KEY"}};
  for (const nlohmann::json& node : ArrayAt(page, "nodes")) {
    std::string ids;
    for (const nlohmann::json& key : ArrayAt(node, "data_keys"))
      StrAppend(&ids, ids.empty() ? "" : " ", TextAt(key, "id"));
    rows.push_back(
        {TextAt(node, "node"),
         StrCat(TextAt(node, "state"), TextAt(node, "stalled") == "true" ? ", stalled" : ""),
         ids.empty() ? "-" : ids, TextAt(node, "next_rotation").substr(0, kKeysDateDigits),
         TextAt(node, "files_left"), TextAt(node, "master_key")});
  }
  PrintTable(std::cout, rows);
}

std::string KeysProblemsText(const nlohmann::json& page) {
  std::string text;
  for (const nlohmann::json& node : ArrayAt(page, "nodes")) {
    if (node.contains("master_key_problem")) {
      StrAppend(&text, "quadraft: node ", TextAt(node, "node"),
                " could not start again, so repair its master key before it stops: ",
                Printable(TextAt(node, "master_key_problem"), TextLayout::kLines), "\n");
    }
    if (!node.contains("problem")) continue;
    StrAppend(&text, "quadraft: node ", TextAt(node, "node"), ": ",
              Printable(TextAt(node, "problem"), TextLayout::kLines), "\n");
  }
  return text;
}

void PrintKeys(const nlohmann::json& page, const KeysOptions& options) {
  if (PrintsJson(options.output, page)) return;
  PrintKeysTable(page);
  std::cerr << KeysProblemsText(page);
  if (TextAt(page, "done") != "true")
    std::cout << "Not all nodes are known to be done; `quadraft keys status --wait` waits.\n";
  for (const nlohmann::json& name : ArrayAt(page, "destroyable")) {
    const std::string text = name.is_string() ? name.get<std::string>() : name.dump();
    std::cout << "No member needs the master key " << Printable(text, TextLayout::kLines)
              << ". It may be destroyed, unless backups or copies of folders still use it.\n";
  }
}

bool AnyNodeSays(const nlohmann::json& page, const char* name, std::string_view value) {
  for (const nlohmann::json& node : ArrayAt(page, "nodes")) {
    if (TextAt(node, name) == value) return true;
  }
  return false;
}

// Nodes may restart meanwhile, so their errors end the wait only if they last.
Task<Status> AwaitKeys(Env& env, CommandClient& client, nlohmann::json* page) {
  MonotonicTime working_at = env.clock().Now();
  std::string said;
  while (TextAt(*page, "done") != "true") {
    const std::string problems = KeysProblemsText(*page);
    if (std::exchange(said, problems) != problems) std::cerr << problems;
    if (AnyNodeSays(*page, "stalled", "true"))
      co_return FailedPrecondition("a node has stalled; it goes on once its problem is solved");
    if (env.clock().Now() - working_at > kKeysWithoutProgressMax)
      co_return Unavailable(
          "not all nodes are done; each finishes its part once it runs and has a key");
    co_await Sleep(env.executor(), kKeysPollInterval);
    StatusOr<nlohmann::json> next = co_await client.FetchObject(RequestTo("GET", "/keys"));
    if (absl::IsUnavailable(next.status()) || absl::IsDeadlineExceeded(next.status())) continue;
    QR_CO_ASSIGN_OR_RETURN(*page, std::move(next));
    for (const char* const state : {"encrypting", "rotating", "decrypting"}) {
      if (AnyNodeSays(*page, "state", state)) working_at = env.clock().Now();
    }
  }
  co_return OkStatus();
}

Task<StatusOr<int>> RotateOrReportKeys(CommandClient& client, const KeysOptions& options) {
  const bool rotates = options.verb == "rotate";
  const std::string method = rotates ? "POST" : "GET", path = rotates ? "/keys/rotate" : "/keys";
  QR_CO_ASSIGN_OR_RETURN(nlohmann::json page, co_await client.FetchObject(RequestTo(method, path)));
  Status waited;
  if (options.wait) waited = co_await AwaitKeys(client.env(), client, &page);
  PrintKeys(page, options);
  co_return waited.ok() ? 0 : ComplainOfRead(waited);
}

Task<int> PrintNewMasterKey(Env& env) {
  std::string text = MasterKeyText(crypto::Key::FromSecret(env.Secret(crypto::kKeyBytes)));
  std::cout << text << std::flush;
  crypto::Wipe(&text);
  co_return std::cout ? 0 : Complain(Internal("the key could not be written"));
}

int RunKeys(const KeysOptions& options) {
  if (options.verb == "generate") {
    if (options.wait || options.output != "table")
      return Complain(InvalidArgument("`keys generate` takes no --wait and no --output")), 2;
    return RunFlow(ClientCommon(), PrintNewMasterKey);
  }
  return RunCommand(options.common, options.verb != "rotate",
                    [&](CommandClient& client) { return RotateOrReportKeys(client, options); });
}

}  // namespace

void AddKeysCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<KeysOptions>();
  CLI::App* const keys =
      app->add_subcommand("keys", "Manage the keys of encryption at rest (docs/encryption.md)");
  common(keys, &options->common);
  keys->add_option("verb", options->verb,
                   "status; rotate (every node encrypts its files with a new data key); generate "
                   "(print a new master key for file:)")
      ->capture_default_str()
      ->check(CLI::IsMember({"status", "rotate", "generate"}));
  keys->add_flag("--wait", options->wait,
                 "status, rotate: wait until every node is done; fail if one stalls");
  AddOutputOption(keys, &options->output);
  (*runners)["keys"] = [options] { return RunKeys(*options); };
}

}  // namespace quadraft::cli
