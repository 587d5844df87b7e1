#include "tools/cli/data/query.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <sstream>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/rdf/text.h"
#include "net/http/percent.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/quote.h"
#include "tools/cli/common/select.h"
#include "tools/cli/common/silence_watch.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/turtle_output.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// The node ends a request by itself when its time is over, and says why: it is given the time to do so.
constexpr Duration kAnswerGrace = seconds(1);
// A hint is not worth a longer wait.
constexpr Duration kHintTimeout = seconds(2);

StatusOr<std::string> TextOf(const QueryOptions& options) {
  if (!options.text.empty() && !options.file.empty()) return InvalidArgument("give the text or --file, not both");
  std::error_code error;
  // No valid text of any use lacks all of these characters.
  if (options.text.find_first_of(" \t\n{<") == std::string::npos && std::filesystem::is_regular_file(options.text, error))
    return InvalidArgument(options.text, " is a file, but the text itself is expected here; to read it from the file, say -f ", options.text);
  if (!options.text.empty()) return options.text;
  if (options.file.empty()) return InvalidArgument("give the text, or --file FILE (- for standard input)");
  if (options.file == "-") {
    return std::string(std::istreambuf_iterator<char>(std::cin), std::istreambuf_iterator<char>());
  }
  if (!std::filesystem::exists(options.file, error)) return InvalidArgument(options.file, ": no such file");
  if (std::filesystem::is_directory(options.file, error)) return InvalidArgument(options.file, " is a folder");
  std::ifstream in(options.file, std::ios::binary);
  if (!in) return InvalidArgument("cannot read ", options.file);
  return std::string(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
}

// Of plans only.
bool IsPicture(std::string_view output) { return output == "html" || output == "svg"; }
std::string_view PlanForm(std::string_view output) {
  return output == "json" || IsPicture(output) ? output : "text";
}

std::string_view AcceptHeader(std::string_view output) {
  static const std::map<std::string_view, std::string_view> kAccept = {
      {"table", "text/tab-separated-values, application/n-triples;q=0.9, application/n-quads;q=0.8"},
      {"tsv", "text/tab-separated-values, application/n-triples;q=0.9"},
      {"json", "application/sparql-results+json, application/n-triples;q=0.9"},
      {"csv", "text/csv, application/n-triples;q=0.9"},
      {"xml", "application/sparql-results+xml, application/n-triples;q=0.9"},
      {"nt", "application/n-triples"},
      {"nq", "application/n-quads"},
      {"ttl", "text/turtle"},
      {"trig", "application/trig"},
      {"rdf", "application/rdf+xml"},
      {"jsonld", "application/ld+json"},
  };
  return kAccept.at(output);
}

// Writes the answer as it comes in; an answer of an error status is kept as text.
class Output {
 public:
  Output(const QueryOptions& options, const Statement& statement) : options_(options), statement_(statement) {}

  void Head(const http::Response& head) {
    ok_ = head.status >= 200 && head.status < 300;
    // An older program ignores these options, and its answer has neither header.
    const bool needs_new_program = !options_.at.empty() || options_.after != 0 || !options_.transaction.empty();
    ignored_ = ok_ && needs_new_program && http::Find(head.headers, "quadraft-timestamp").empty() &&
               http::Find(head.headers, "quadraft-outcome") != "pending";
    ok_ = ok_ && !ignored_;
    PrintWarnings(head.headers);
    const std::string_view type = http::Find(head.headers, "content-type");
    const PrefixTable* const prefixes = statement_.prefixes;
    const bool table = options_.output == "table";
    if (ok_ && table && type.starts_with("text/tab-separated")) {
      const auto shorten = [prefixes](std::string_view term) { return ShortenIris(term, *prefixes); };
      printer_.emplace(std::cout, prefixes != nullptr ? TablePrinter::Rewrite(shorten) : nullptr);
    }
    const bool shortens_triples = table && prefixes != nullptr && type.starts_with("application/n-triples");
    if (ok_ && (shortens_triples || (options_.output == "ttl" && type.starts_with("text/turtle")))) {
      turtle_.emplace(prefixes != nullptr ? rdf::Prefixes(prefixes->begin(), prefixes->end()) : PrefixesOf(statement_.text), std::cout);
    }
  }
  void Body(std::string_view piece) {
    if (!ok_) {
      error_.append(piece.substr(0, kErrorBytesMax - std::min(error_.size(), kErrorBytesMax)));
    } else if (printer_) {
      printer_->Feed(piece);
    } else if (turtle_) {
      turtle_->Feed(piece).IgnoreError();  // Finish says it again.
    } else {
      std::cout << piece;
    }
    // The rest is for nobody: the node ends the query when the connection is gone.
    if (!std::cout && ReaderHasGone()) std::_Exit(0);
  }
  Status Finish() {
    Status status;
    if (printer_) printer_->Finish();
    if (turtle_) status = turtle_->Finish();
    std::cout.flush();
    return status;
  }
  const std::string& error() const { return error_; }
  bool began() const { return ok_; }
  bool ignored_options() const { return ignored_; }
  bool was_empty_table() const { return printer_ && printer_->was_empty(); }

 private:
  static constexpr size_t kErrorBytesMax = 64 << 10;
  const QueryOptions& options_;
  const Statement& statement_;
  bool ok_ = false, ignored_ = false;
  std::string error_;
  std::optional<TablePrinter> printer_;
  std::optional<TurtleOutput> turtle_;
};

// Takes the line of Statement::prologue out of a message that begins with "line L".
std::string WithoutPrologueLine(std::string_view message) {
  constexpr std::string_view kLead = "line ";
  if (!message.starts_with(kLead)) return std::string(message);
  uint64_t line = 0;
  const char* const end = message.data() + message.size();
  const char* const rest = std::from_chars(message.data() + kLead.size(), end, line).ptr;
  return line < 2 ? std::string(message) : StrCat(kLead, line - 1, std::string_view(rest, end));
}

std::string_view AdviceOnCommand(const Statement& statement) {
  const TextKind kind = KindOfText(statement.text);
  if (statement.is_update) return kind == TextKind::kQuery ? "\nThis is a query; send it with `quadraft query`." : "";
  return kind == TextKind::kUpdate ? "\nThis is an update; send it with `quadraft update`." : "";
}

// A failure in the user's terms: the place in the text, and for reads no word of outcomes that nobody knows.
Status Explained(const StatusOr<http::Response>& response, const Statement& statement) {
  const bool update = statement.is_update;
  if (!response.ok()) {
    if (update || !absl::IsDeadlineExceeded(response.status())) return response.status();
    std::string_view why = Std(response.status().message());
    constexpr std::string_view kUnknown = "outcome unknown: ";
    if (why.starts_with(kUnknown)) why.remove_prefix(kUnknown.size());
    return DeadlineExceeded(why);
  }
  const Status status = ErrorOf(*response);
  if (status.ok()) return status;
  const Failure failure = FailureOf(*response);
  if (IsCancelled(*response)) return Cancelled("cancelled: ", failure.detail);
  if (response->status == 504 && !update) return DeadlineExceeded(failure.detail);
  if (response->status != 400) return status;
  const std::string detail = statement.prologue.empty() ? failure.detail : WithoutPrologueLine(failure.detail);
  std::istringstream lines(statement.text);
  const std::string quote = QuoteOf(detail, lines);
  return quote.empty() ? status : InvalidArgument(detail, quote, AdviceOnCommand(statement));
}

// Explains an empty table if the data is all in named graphs. That takes another query, which would appear in a cluster's audit log and
// statistics, so a script's query does not cause one.
Task<void> HintAtNamedGraphs(Env& env, std::string endpoint, const QueryOptions& options, const Statement& statement) {
  if (options.common.link == nullptr && isatty(STDERR_FILENO) != 1) co_return;
  if (options.union_default_graph || !options.at.empty() || !options.transaction.empty()) co_return;
  const std::string text = absl::AsciiStrToUpper(statement.text);
  if (absl::StrContains(text, "GRAPH ") || absl::StrContains(text, "FROM ")) co_return;
  ClusterClient client(env, std::vector<std::string>(1, std::move(endpoint)));
  std::string probe = "SELECT ?g { { SELECT ?g { GRAPH ?g { ?s ?p ?o } } LIMIT 1 } UNION { SELECT ?s { ?s ?p ?o } LIMIT 1 } }";
  const auto rows = co_await Select(client, std::move(probe), kHintTimeout);
  if (!rows.ok() || rows->size() != 1 || BoundValue(rows->front(), "g").empty()) co_return;
  std::cerr << "quadraft: All data is in named graphs. A pattern outside GRAPH looks there only with "
            << (statement.prefixes != nullptr ? "`\\union on`" : "--union-default-graph") << ".\n";
}

// One request, answered in pieces, at the first endpoint that takes it.
Task<int> Ask(Env& env, std::vector<std::string> endpoints, http::Request request, const QueryOptions& options, Statement statement) {
  const bool update = statement.is_update;
  const auto complain = [update](const Status& status) { return update ? Complain(status) : ComplainOfRead(status); };
  EndpointFailures failures;
  for (const std::string& endpoint : endpoints) {
    if (update && &endpoint != &endpoints.back()) {
      const Status answered = co_await SilenceWatch::CheckNotSilent(env, endpoint);
      if (!answered.ok()) {
        failures.Add(endpoint, answered);
        continue;
      }
    }
    auto client = std::make_unique<http::HttpClient>(env, endpoint, ClientOptionsWithLogin(endpoint));
    Output output(options, statement);
    http::SendOptions send;
    send.timeout = seconds(options.common.timeout_s) + kAnswerGrace;
    send.on_head = [&](const http::Response& head) { output.Head(head); };
    send.on_body = [&](std::string_view piece) { output.Body(piece); };
    SilenceWatch watch(env, &client, /*may_fail_over=*/!update && &endpoint != &endpoints.back());
    auto response = co_await watch.Send(request, std::move(send));
    const Status written = output.Finish();
    if (output.ignored_options()) {
      co_return Complain(FailedPrecondition(endpoint, " runs an older program, which ignores --at, --after and --transaction",
                                            update ? ". It has applied the update at once" : "", "; upgrade that node, or ask another"));
    }
    if (response.ok()) response->body = output.error();
    Status last = Explained(response, statement);
    if (last.ok() && !written.ok()) last = Annotate(written, "the node's answer cannot be read");
    if (last.ok() && !std::cout && !ReaderHasGone()) last = OutputFailure();
    if (last.ok() && output.was_empty_table()) co_await HintAtNamedGraphs(env, endpoint, options, statement);
    if (last.ok()) co_return 0;
    if (output.began()) co_return complain(Annotate(last, "the answer broke off, so the output is INCOMPLETE"));
    // A mistake in the text has nothing to do with the endpoints that were tried before.
    if (response.ok() && !absl::IsUnavailable(last)) co_return complain(last);
    failures.Add(endpoint, last);
    if (!absl::IsUnavailable(last)) break;
  }
  co_return complain(failures.Summary());
}

http::Request RequestOfStatement(const QueryOptions& options, const Statement& statement) {
  const bool update = statement.is_update, wants_plan = options.explain || options.estimate;
  http::Request request;
  request.method = "POST";
  request.path = "/sparql";
  request.query = StrCat("timeout=", options.common.timeout_s * 1000);
  if (!update && options.max_staleness_ms > 0) {
    StrAppend(&request.query, "&max-staleness=", options.max_staleness_ms);
  } else if (!update && (options.consistency != "linearizable" || (options.at.empty() && options.transaction.empty()))) {
    StrAppend(&request.query, "&consistency=", options.consistency);
  }
  if (!options.at.empty()) StrAppend(&request.query, "&at=", http::PercentEncode(options.at));
  if (options.after != 0) StrAppend(&request.query, "&after=", options.after);
  if (!update && options.union_default_graph) request.query += "&union-default-graph=true";
  if (!update && wants_plan) StrAppend(&request.query, "&explain=", PlanForm(options.output));
  if (!update && options.estimate) request.query += "&estimate=true";
  if (options.strict) request.query += "&strict=true";
  request.headers = {{"content-type", update ? "application/sparql-update" : "application/sparql-query"}};
  if (!update) request.headers.emplace_back("accept", IsPicture(options.output) ? "*/*" : AcceptHeader(options.output));
  if (!options.transaction.empty()) request.headers.emplace_back("quadraft-transaction", options.transaction);
  request.body = statement.prologue.empty() ? statement.text : StrCat(statement.prologue, "\n", rdf::WithoutByteOrderMark(statement.text));
  return request;
}

int RunRequest(const QueryOptions& options, bool update) {
  if (options.transaction.empty() && std::getenv("QUADRAFT_TRANSACTION") != nullptr)
    return Complain(InvalidArgument("QUADRAFT_TRANSACTION is set but empty: give it an id, or unset it")), 2;
  auto text = CheckedTextOf(options);
  if (!text.ok()) return Complain(text.status()), 2;
  if (const auto endpoints = ParseEndpoints(options.common.endpoint); !endpoints.ok()) return Complain(endpoints.status()), 2;
  return RunFlow(options.common, [&](Env& env) { return SendStatement(env, options, {.text = *std::move(text), .is_update = update}); });
}

}  // namespace

StatusOr<std::string> CheckedTextOf(const QueryOptions& options) {
  if (IsPicture(options.output) && !options.explain && !options.estimate)
    return InvalidArgument("-o ", options.output, " shows a plan: say --explain or --estimate, too");
  if (!std::ranges::all_of(options.transaction, [](char c) { return c > ' ' && c <= '~'; }))
    return InvalidArgument("--transaction: give the id that `quadraft transaction begin` has printed");
  return TextOf(options);
}

Task<int> SendStatement(Env& env, const QueryOptions& options, Statement statement) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) co_return Complain(endpoints.status()), 2;
  http::Request request = RequestOfStatement(options, statement);
  co_return co_await Ask(env, *std::move(endpoints), std::move(request), options, std::move(statement));
}

int RunQuery(const QueryOptions& options) { return RunRequest(options, /*update=*/false); }

int RunUpdate(const QueryOptions& options) { return RunRequest(options, /*update=*/true); }

}  // namespace quadraft::cli
