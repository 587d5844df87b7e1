#include "tools/cli/protection/ledger_commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <iostream>
#include <memory>

#include "node/ledger/records.h"
#include "tools/cli/applications/feed_commands.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"
#include "tools/cli/protection/commands.h"

namespace quadraft::cli {
namespace {

struct LedgerVerb {
  std::string_view name, usage;
  // The verb takes these flags, each of which is followed by a space.
  std::string_view flags;
  bool only_reads = true;
};

constexpr std::array<LedgerVerb, 10> kLedgerVerbs = {{
    {"list", "list", "--output "},
    {"show", "show NAME", ""},
    {"create", "create NAME --graph-prefix IRI", "--graph-prefix --default-graph --all-graphs ",
     false},
    {"drop", "drop NAME --yes", "--yes ", false},
    {"key", "key [NAME]", ""},
    {"checkpoint", "checkpoint NAME", "--since --origin --cosigner "},
    {"leaves", "leaves NAME", "--from --origin "},
    {"prove", "prove [NAME] QUAD, or prove NAME --leaf INDEX", "--at --leaf --origin --cosigner "},
    {"verify", "verify FILE [QUAD] --key KEY", "--key --cosigner-key --since "},
    {"cosign", "cosign NAME --peer URL", "--peer --peer-token-file --introduce ", false},
}};

std::string LedgerPath(const LedgerOptions& options, std::string_view page = {}) {
  return StrCat("/ledgers/", options.name, page);
}

std::string ChoiceQuery(const LedgerOptions& options) {
  std::string query;
  AddFeedParameter(&query, "origin", options.origin);
  AddFeedParameter(&query, "cosigner", options.cosigner);
  return query;
}

std::string CoveredGraphs(const nlohmann::json& ledger) {
  if (!ledger.contains("graph_prefixes")) return "-";
  if (ValueAt(ledger, "all_graphs") == "true") return "all";
  std::string text = ValueAt(ledger, "default_graph") == "true" ? "default" : "";
  for (const nlohmann::json& prefix : ArrayAt(ledger, "graph_prefixes"))
    StrAppend(&text, text.empty() ? "" : " ", prefix.is_string() ? prefix.get<std::string>() : "",
              "*");
  return text;
}

Task<Status> ListLedgers(LedgerClient& client, const LedgerOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json page, co_await client.GetJson("/ledgers"));
  if (PrintsJson(options.output, page)) co_return OkStatus();
  const auto leaves = [](const nlohmann::json& ledger) {
    return ledger.contains("tree") ? ValueAt(ledger["tree"], "size") : "-";
  };
  const auto cosigners = [](const nlohmann::json& ledger) {
    return StrCat(ArrayAt(ledger, "cosigned").size());
  };
  PrintTable(std::cout, TableOf(ArrayAt(page, "ledgers"),
                                {{"NAME", "name"},
                                 {"STATE", "state"},
                                 {"LEAVES", leaves},
                                 {"NEWEST LEAF", "time"},
                                 {"GAPS", "gaps"},
                                 {"COSIGNERS", cosigners},
                                 {"GRAPHS", CoveredGraphs}},
                                ValueAt));
  co_return OkStatus();
}

Task<Status> CreateLedger(LedgerClient& client, const LedgerOptions& options) {
  nlohmann::json scope;
  scope["graph_prefixes"] = options.prefixes;
  scope["default_graph"] = options.default_graph;
  scope["all_graphs"] = options.all_graphs;
  const std::string body = scope.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  QR_CO_ASSIGN_OR_RETURN(
      const http::Response response,
      co_await client.Send("PUT", LedgerPath(options), "", "application/json", body));
  const auto ledger = nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  std::cout << "The ledger " << options.name
            << (response.status == 201 ? " was created" : " exists already")
            << ". Auditors need its public key:\n"
            << ValueAt(ledger, "key") << "\n";
  co_return OkStatus();
}

Task<Status> DropLedger(LedgerClient& client, const LedgerOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client.Send("DELETE", LedgerPath(options), "", "", ""));
  std::cout << "Dropped the ledger " << options.name
            << (response.status == 202 ? "; the cluster is still deleting its state.\n" : ".\n");
  co_return OkStatus();
}

Task<Status> PrintKey(LedgerClient& client, const LedgerOptions& options) {
  const std::string path = options.name.empty() ? "/cosigner" : LedgerPath(options);
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json page, co_await client.GetJson(path));
  if (!page.contains("key"))
    co_return NotFound(
        "this cluster has no key for cosigning yet; `ledger key NAME` prints a ledger's");
  std::cout << ValueAt(page, "key") << "\n";
  co_return OkStatus();
}

Task<Status> PrintCheckpoint(LedgerClient& client, const LedgerOptions& options) {
  std::string query = ChoiceQuery(options);
  QR_CO_ASSIGN_OR_RETURN(std::string text,
                         co_await client.Get(LedgerPath(options, "/checkpoint"), query));
  if (!options.since.empty()) {
    QR_CO_ASSIGN_OR_RETURN(const ledger::Note older, ReadNoteOfFile(options.since));
    const std::string& origin = older.checkpoint.origin;
    if (!text.starts_with(origin + "\n")) {
      co_return FailedPrecondition(
          options.since, " is of the origin ", origin,
          ", which is another ledger's or has ended in a restore or a recovery; add --origin with "
          "that name for its last checkpoint");
    }
    AddFeedParameter(&query, "old", StrCat(older.checkpoint.tree.size));
    QR_CO_ASSIGN_OR_RETURN(text, co_await client.Get(LedgerPath(options, "/extension"), query));
  }
  std::cout << text;
  co_return OkStatus();
}

// The first page fixes the origin and the end, so that the leaves are those of one checkpoint.
Task<Status> PrintLeaves(LedgerClient& client, const LedgerOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(
      const std::string text,
      co_await client.Get(LedgerPath(options, "/checkpoint"), ChoiceQuery(options)));
  QR_CO_ASSIGN_OR_RETURN(const ledger::Note note, ledger::Note::Parse(text));
  const uint64_t size = note.checkpoint.tree.size;
  for (uint64_t index = options.from; index < size && std::cout;) {
    std::string query = StrCat("from=", index);
    AddFeedParameter(&query, "origin", note.checkpoint.origin);
    QR_CO_ASSIGN_OR_RETURN(const std::string page,
                           co_await client.Get(LedgerPath(options, "/leaves"), query));
    if (!page.ends_with('\n')) co_return DataLoss("the ledger no longer has leaf ", index);
    for (std::string_view rest = page; !rest.empty() && index < size; ++index) {
      const size_t end = rest.find('\n') + 1;
      std::cout << index << " " << rest.substr(0, end);
      rest.remove_prefix(end);
    }
  }
  co_return OkStatus();
}

Task<Status> PrintProof(LedgerClient& client, LedgerOptions options) {
  if (options.name.empty()) {
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json page, co_await client.GetJson("/ledgers"));
    const nlohmann::json& ledgers = ArrayAt(page, "ledgers");
    if (ledgers.size() != 1)
      co_return InvalidArgument("the cluster has ", ledgers.size(),
                                " ledgers, so name one of them");
    options.name = ValueAt(ledgers[0], "name");
  }
  std::string query = ChoiceQuery(options);
  AddFeedParameter(&query, "at", options.at);
  if (options.leaf) AddFeedParameter(&query, "leaf", StrCat(*options.leaf));
  const std::string method = options.leaf ? "GET" : "POST";
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client.Send(method, LedgerPath(options, "/proof"), query,
                                              "application/n-quads", options.quad));
  std::cout << response.body;
  co_return OkStatus();
}

Task<Status> AskCluster(Env& env, LedgerClient& client, const LedgerOptions& options) {
  const std::string& verb = options.verb;
  if (verb == "list") co_return co_await ListLedgers(client, options);
  if (verb == "create") co_return co_await CreateLedger(client, options);
  if (verb == "drop") co_return co_await DropLedger(client, options);
  if (verb == "key") co_return co_await PrintKey(client, options);
  if (verb == "checkpoint") co_return co_await PrintCheckpoint(client, options);
  if (verb == "leaves") co_return co_await PrintLeaves(client, options);
  if (verb == "prove") co_return co_await PrintProof(client, options);
  if (verb == "cosign") co_return co_await CosignLedger(env, client, options);
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json ledger, co_await client.GetJson(LedgerPath(options)));
  std::cout << ledger.dump(2) << "\n";
  co_return OkStatus();
}

Task<int> LedgerFlow(Env& env, const LedgerOptions& options, const LedgerVerb& verb) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) co_return Complain(endpoints.status()), 2;
  LedgerClient client(env, *std::move(endpoints), options.common);
  Status status = co_await AskCluster(env, client, options);
  if (status.ok() && !std::cout.flush()) status = OutputFailure();
  if (status.ok()) co_return 0;
  co_return verb.only_reads ? ComplainOfRead(status) : Complain(status);
}

bool HasItsWords(const LedgerOptions& options) {
  const std::string& verb = options.verb;
  if (verb == "verify") return !options.name.empty() && !options.key.empty();
  if (verb == "prove" && options.leaf)
    return !options.name.empty() && options.quad.empty() && options.at.empty();
  if (verb == "prove") return !options.quad.empty();
  if (!options.quad.empty() || (verb != "key" && options.name.empty() != (verb == "list")))
    return false;
  if (verb == "create")
    return !options.prefixes.empty() || options.default_graph || options.all_graphs;
  return verb != "cosign" || !options.peer.empty();
}

Status CheckLedgerUsage(const LedgerOptions& options, const LedgerVerb& verb,
                        const std::vector<CLI::Option*>& flags) {
  for (const CLI::Option* const flag : flags) {
    if (flag->count() > 0 && verb.flags.find(flag->get_name() + " ") == std::string_view::npos)
      return InvalidArgument("`ledger ", verb.name, "` does not take ", flag->get_name());
  }
  if (!HasItsWords(options)) return InvalidArgument("usage: quadraft ledger ", verb.usage);
  if (verb.name == "drop" && !options.yes) {
    return InvalidArgument(
        "a drop destroys the ledger's key and salts, so it can never prove anything again; add "
        "--yes to do that");
  }
  if (verb.name == "verify" || options.name.empty()) return OkStatus();
  return node::CheckLedgerName(options.name);
}

int RunLedger(LedgerOptions options, const std::vector<CLI::Option*>& flags) {
  const LedgerVerb& verb = *std::ranges::find(kLedgerVerbs, options.verb, &LedgerVerb::name);
  // No name has a space or an angle bracket.
  if (verb.name == "prove" && options.quad.empty() &&
      options.name.find_first_of(" <") != std::string::npos)
    std::swap(options.name, options.quad);
  if (const Status usage = CheckLedgerUsage(options, verb, flags); !usage.ok())
    return Complain(usage), 2;
  if (verb.name != "verify")
    return RunFlow(options.common, [&](Env& env) { return LedgerFlow(env, options, verb); });
  const Status verified = VerifyLedgerFile(options);
  return verified.ok() ? 0 : ComplainOfRead(verified);
}

std::vector<CLI::Option*> AddLedgerFlags(CLI::App* command, LedgerOptions* options) {
  // An unset variable of a script must not turn a check off.
  const auto filled = [](const std::string& value) { return value.empty() ? "it is empty" : ""; };
  const auto text = [&](const char* flag, auto* value, const char* says) {
    return command->add_option(flag, *value, says)->allow_extra_args(false)->check(filled);
  };
  text("name", &options->name, "The name of the ledger; verify: a file, or - for standard input");
  text("quad", &options->quad, "prove, verify: one quad in N-Quads");
  return {
      text("--graph-prefix", &options->prefixes,
           "create: the graphs whose IRIs begin with this; may be repeated"),
      command->add_flag("--default-graph", options->default_graph, "create: the default graph"),
      command->add_flag("--all-graphs", options->all_graphs, "create: every graph"),
      text("--at", &options->at, "prove: the quad's last change up to this timestamp or time"),
      text("--leaf", &options->leaf, "prove: the leaf with this index instead of a quad"),
      command->add_option("--from", options->from, "leaves: the index of the first one"),
      text("--origin", &options->origin, "checkpoint, leaves, prove: an earlier origin"),
      text("--cosigner", &options->cosigner,
           "checkpoint, prove: use the newest checkpoint of the cosigner with this name, or of "
           "`any`"),
      text("--since", &options->since,
           "checkpoint, verify: a file with an older checkpoint, which must be extended"),
      text("--key", &options->key, "verify: the ledger's public key, or a file with it"),
      text("--cosigner-key", &options->cosigner_keys,
           "verify: a key, or a file with one, that must have signed too; may be repeated"),
      text("--peer", &options->peer, "cosign: the endpoints of the cluster that cosigns"),
      text("--peer-token-file", &options->peer_token_file,
           "cosign: a file with a token of the peer"),
      command->add_flag("--introduce", options->introduce,
                        "cosign: first make the origin known to the peer, which needs its admin"),
      command->add_flag("--yes", options->yes, "drop: confirms that no further proof is needed"),
      command->add_option("--output,-o", options->output, "list: table or json")
          ->capture_default_str()
          ->check(CLI::IsMember({"table", "json"})),
  };
}

}  // namespace

Task<StatusOr<http::Response>> LedgerClient::Send(std::string method, std::string path,
                                                  std::string query, std::string type,
                                                  std::string body) {
  http::Request request = RequestTo(std::move(method), std::move(path), std::move(query));
  if (!body.empty()) request.headers.emplace_back("content-type", std::move(type));
  request.body = std::move(body);
  return Fetch(std::move(request));
}

Task<StatusOr<std::string>> LedgerClient::Get(std::string path, std::string query) {
  return FetchBody(cluster_, RequestTo("GET", std::move(path), std::move(query)), timeout_);
}

Task<StatusOr<nlohmann::json>> LedgerClient::GetJson(std::string path) {
  return FetchObject(RequestTo("GET", std::move(path)));
}

void AddLedgerCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<LedgerOptions>();
  CLI::App* const command = app->add_subcommand(
      "ledger", "Keep a signed log of changes, and prove them offline (docs/ledger.md)");
  common(command, &options->common);
  std::vector<std::string> names;
  std::string usages;
  for (const LedgerVerb& verb : kLedgerVerbs) {
    names.emplace_back(verb.name);
    StrAppend(&usages, usages.empty() ? "" : "; ", verb.usage);
  }
  command->add_option("verb", options->verb, usages)
      ->capture_default_str()
      ->check(CLI::IsMember(names));
  (*runners)["ledger"] = [options, flags = AddLedgerFlags(command, options.get())] {
    return RunLedger(*options, flags);
  };
}

}  // namespace quadraft::cli
