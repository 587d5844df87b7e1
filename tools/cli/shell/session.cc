#include "tools/cli/shell/session.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sparql/parser/parser.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/prologue.h"
#include "tools/cli/common/select.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/query.h"

namespace quadraft::cli {
namespace {

// The user waits at the prompt for the terms, so a large dataset may have to do without them.
constexpr Duration kShellTermsTimeout = seconds(2);
constexpr size_t kShellTermsMax = 2000;
// The node ends a commit by itself when its time is over, and gets this long to say why.
constexpr Duration kShellCommitGrace = seconds(1);

constexpr std::string_view kShellHelp =
    R"(A query or an update may span lines. It runs when a line ends with ; outside of braces.
  PREFIX ex: <IRI>;  Declare a prefix for the rest of the session
  BEGIN;             Begin a transaction; BEGIN READ ONLY; begins one that cannot write
  COMMIT; ROLLBACK;  End it
  \prefixes          List the stored and declared prefixes
  \output FORMAT     Print answers as table, json, csv, tsv, xml, nt, nq, ttl, trig, rdf or jsonld
  \union on|off      Let patterns outside GRAPH match in all graphs
  \explain on|off    Show the plan of each query in place of its answer
  \timing on|off     Show how long each statement takes
  \help  \quit
Tab completes keywords, variables, prefixes, properties and classes. Ctrl+R searches the history.
Ctrl+C discards the input or cancels the statement, and Ctrl+D ends the shell.
)";
constexpr std::string_view kShellFormats[] = {"table", "json", "csv",  "tsv", "xml",   "nt",
                                              "nq",    "ttl",  "trig", "rdf", "jsonld"};

std::vector<std::string> ShellWordsOf(std::string_view text) {
  return absl::StrSplit(Absl(text), absl::ByAnyChar(" \t\r\n;"), absl::SkipEmpty());
}

bool RefuseInShell(std::string_view why) {
  Complain(InvalidArgument(why));
  return false;
}

}  // namespace

std::optional<int> ShellSession::Run(Flow flow) {
  return RunInterruptibleFlow(options_.common, interrupt_, [&](Env& env) {
    return [](CommandClient client, Flow& run) -> Task<int> {
      co_return co_await run(client);
    }({env, *ParseEndpoints(options_.common.endpoint), options_.common}, flow);
  });
}

bool ShellSession::Open() {
  if (const auto endpoints = ParseEndpoints(options_.common.endpoint); !endpoints.ok())
    return RefuseInShell(Message(endpoints.status()));
  return Run([this](CommandClient& client) { return ReadPrefixes(client); }) == 0;
}

// A user may lack the right to read prefixes, and an older node does not keep any.
Task<int> ShellSession::ReadPrefixes(CommandClient& client) {
  StatusOr<PrefixTable> stored =
      co_await FetchPrefixes(client.cluster(), seconds(options_.common.timeout_s));
  if (!stored.ok() && (!client.cluster().reached_any() || absl::IsUnauthenticated(stored.status())))
    co_return ComplainOfRead(stored.status());
  if (stored.ok()) stored_ = *std::move(stored);
  co_return 0;
}

Task<int> ShellSession::ReadTerms(CommandClient& client) {
  for (const char* const pattern : {"?s ?term ?o", "?s a ?term"}) {
    std::string query = StrCat("SELECT DISTINCT ?term { { ", pattern, " } UNION { GRAPH ?g { ",
                               pattern, " } } } LIMIT ", kShellTermsMax);
    const auto rows = co_await Select(client.cluster(), std::move(query), kShellTermsTimeout);
    if (!rows.ok()) break;
    for (const nlohmann::json& row : *rows) {
      if (row.contains("term") && ValueAt(row["term"], "type") == "uri")
        terms_->push_back(StrCat("<", BoundValue(row, "term"), ">"));
    }
  }
  co_return 0;
}

std::vector<std::string> ShellSession::WordsToOffer(bool with_terms) {
  if (!with_terms)
    return {"\\explain", "\\help", "\\output", "\\prefixes", "\\quit", "\\timing", "\\union"};
  if (!terms_) {
    terms_.emplace();
    Run([this](CommandClient& client) { return ReadTerms(client); });
  }
  return *terms_;
}

PrefixTable ShellSession::Prefixes() const {
  PrefixTable all = declared_;
  all.insert(stored_.begin(), stored_.end());
  return all;
}

Task<int> ShellSession::Begin(CommandClient& client, bool read_only) {
  if (in_transaction())
    co_return Complain(
        InvalidArgument("a transaction is open already; COMMIT or ROLLBACK ends it"));
  std::string query = StrCat("read-only=", read_only);
  const auto begun = co_await client.Send("POST", "/transactions", std::move(query));
  if (!begun.ok()) co_return ComplainOfRead(begun.status());
  options_.transaction = ValueAt(*begun, "transaction");
  co_return 0;
}

Task<int> ShellSession::End(CommandClient& client, bool commits) {
  if (!in_transaction())
    co_return Complain(InvalidArgument("no transaction is open; BEGIN starts one"));
  const std::string id = std::exchange(options_.transaction, {});
  http::Request request = RequestTo("DELETE", StrCat("/transactions/", id));
  if (commits) {
    request = RequestTo("POST", request.path + "/commit",
                        StrCat("timeout=", options_.common.timeout_s * 1000));
  }
  const auto ended = co_await client.Fetch(std::move(request), kShellCommitGrace);
  // Nothing was done, so the user can try the commit again.
  if (commits && absl::IsUnavailable(ended.status())) options_.transaction = id;
  if (!ended.ok()) co_return Complain(ended.status());
  if (commits) std::cout << ended->body;
  co_return 0;
}

bool ShellSession::Declare(const std::string& text) {
  if (const auto parsed = sparql::ParseUpdate(text, {}); !parsed.ok())
    return RefuseInShell(Message(parsed.status()));
  const rdf::Prefixes prefixes = PrefixesOf(text);
  if (prefixes.empty() && !ShellWordsOf(text).empty())
    return RefuseInShell("the session keeps only PREFIX lines with absolute IRIs");
  for (const auto& [prefix, space] : prefixes) declared_[prefix] = space;
  return true;
}

std::optional<int> ShellSession::Send(const std::string& text, bool is_update) {
  Statement statement{.text = text, .is_update = is_update, .prologue = prologue_};
  for (const auto& [prefix, space] : declared_)
    StrAppend(&statement.prologue, " PREFIX ", prefix, ": <", space, ">");
  const rdf::Prefixes own = PrefixesOf(text);
  PrefixTable shown = Prefixes();
  for (const auto& [prefix, space] : own) shown[prefix] = space;
  statement.prefixes = &shown;
  const std::optional<int> code =
      Run([&](CommandClient& client) { return SendStatement(client.env(), options_, statement); });
  // A declaration that the node has not accepted could break all later statements.
  if (code != 0) return code;
  for (const auto& [prefix, space] : own) declared_[prefix] = space;
  return code;
}

bool ShellSession::RunStatement(const std::string& text) {
  const TextKind kind = KindOfText(text);
  if (kind == TextKind::kEmpty) return Declare(text);
  if (kind == TextKind::kUpdate && options_.explain)
    return RefuseInShell("an update has no plan to show; say `\\explain off` to run it");
  const std::string words = kind != TextKind::kUnknown
                                ? std::string()
                                : absl::AsciiStrToUpper(absl::StrJoin(ShellWordsOf(text), " "));
  const bool writes = kind == TextKind::kUpdate || words == "COMMIT";
  if (writes) terms_.reset();
  const auto start = std::chrono::steady_clock::now();
  std::optional<int> code;
  if (words == "BEGIN" || words == "BEGIN READ ONLY") {
    code = Run([&](CommandClient& client) { return Begin(client, words != "BEGIN"); });
  } else if (words == "COMMIT" || words == "ROLLBACK") {
    code = Run([&](CommandClient& client) { return End(client, writes); });
  } else {
    code = Send(text, writes);
  }
  std::cout.flush();
  if (!code) {
    std::cerr
        << (writes ? "\nCancelled, but it may have been carried out. Check before you repeat it.\n"
                   : "\nCancelled.\n");
  } else if (code == 0 && timing_) {
    const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - start;
    std::cerr << absl::StrFormat("Time: %.1f ms\n", took.count());
  }
  return code == 0;
}

bool ShellSession::RunCommand(std::string_view line) {
  std::vector<std::string> words = ShellWordsOf(line);
  const size_t count = words.size();
  words.resize(2);
  const std::string &name = words[0], &value = words[1];
  for (const auto& [known, setting] :
       {std::pair("\\timing", &timing_), std::pair("\\union", &options_.union_default_graph),
        std::pair("\\explain", &options_.explain)}) {
    if (name != known) continue;
    if (count != 2 || (value != "on" && value != "off"))
      return RefuseInShell(StrCat(name, " takes on or off; it is ", *setting ? "on" : "off"));
    *setting = value == "on";
    return true;
  }
  if (name == "\\output") {
    if (count != 2 || std::ranges::count(kShellFormats, value) == 0)
      return RefuseInShell("\\output takes one of the formats that \\help lists");
    options_.output = value;
  } else if (name == "\\prefixes" && count == 1) {
    if (!Open()) return false;
    for (const auto& [prefix, space] : Prefixes())
      std::cout << "PREFIX " << prefix << ": <" << space << ">\n";
  } else if (name == "\\help" || name == "\\h" || name == "\\?") {
    std::cout << kShellHelp;
  } else {
    return RefuseInShell(StrCat("there is no command ", line, "; \\help lists the commands"));
  }
  return true;
}

bool ShellSession::Close() {
  if (!in_transaction()) return true;
  Run([this](CommandClient& client) { return End(client, /*commits=*/false); });
  return RefuseInShell("the open transaction was not committed");
}

}  // namespace quadraft::cli
