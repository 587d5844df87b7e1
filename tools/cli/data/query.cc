#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <sstream>

#include "net/http/percent.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/quote.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/turtle_output.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// The node ends a request by itself when its time is over, and says why: it is given the time to do so.
constexpr Duration kAnswerGrace = seconds(1);

StatusOr<std::string> TextOf(const QueryOptions& options) {
  if (!options.text.empty() && !options.file.empty()) return InvalidArgument("give the text or --file, not both");
  if (!options.text.empty()) return options.text;
  if (options.file.empty()) return InvalidArgument("give the text, or --file FILE (- for standard input)");
  if (options.file == "-") {
    return std::string(std::istreambuf_iterator<char>(std::cin), std::istreambuf_iterator<char>());
  }
  std::error_code error;
  if (!std::filesystem::exists(options.file, error)) return InvalidArgument(options.file, ": no such file");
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
      {"table", "text/tab-separated-values, application/n-triples;q=0.9"},
      {"tsv", "text/tab-separated-values, application/n-triples;q=0.9"},
      {"json", "application/sparql-results+json, application/n-triples;q=0.9"},
      {"csv", "text/csv, application/n-triples;q=0.9"},
      {"xml", "application/sparql-results+xml, application/n-triples;q=0.9"},
      {"nt", "application/n-triples"},
      {"ttl", "text/turtle"},
      {"rdf", "application/rdf+xml"},
      {"jsonld", "application/ld+json"},
  };
  return kAccept.at(output);
}

// Whoever read our output has gone, as `head` does: that is no failure.
bool ReaderHasGone() {
  pollfd out{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
  return poll(&out, 1, 0) == 1 && (out.revents & (POLLERR | POLLHUP)) != 0;
}

// Writes the answer as it comes in; an answer of an error status is kept as text.
class Output {
 public:
  explicit Output(const QueryOptions& options, std::string_view text) : options_(options), text_(text) {}

  void Head(const http::Response& head) {
    ok_ = head.status >= 200 && head.status < 300;
    // An older program ignores these options, and its answer has neither header.
    const bool needs_new_program = !options_.at.empty() || options_.after != 0 || !options_.transaction.empty();
    ignored_ = ok_ && needs_new_program && http::Find(head.headers, "quadraft-timestamp").empty() &&
               http::Find(head.headers, "quadraft-outcome") != "pending";
    ok_ = ok_ && !ignored_;
    const std::string_view type = http::Find(head.headers, "content-type");
    if (ok_ && options_.output == "table" && type.starts_with("text/tab-separated")) printer_.emplace(std::cout);
    if (ok_ && options_.output == "ttl" && type.starts_with("text/turtle")) turtle_.emplace(PrefixesOf(text_), std::cout);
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

 private:
  static constexpr size_t kErrorBytesMax = 64 << 10;
  const QueryOptions& options_;
  const std::string_view text_;
  bool ok_ = false, ignored_ = false;
  std::string error_;
  std::optional<TablePrinter> printer_;
  std::optional<TurtleOutput> turtle_;
};

// A failure in the user's terms: the place in the text, and for reads no word of outcomes that nobody knows.
Status Explained(const StatusOr<http::Response>& response, std::string_view text, const QueryOptions& options, bool update) {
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
  std::istringstream lines{std::string(text)};
  const std::string quote = response->status == 400 ? QuoteOf(failure.detail, lines) : "";
  return quote.empty() ? status : InvalidArgument(failure.detail, quote);
}

// One request, answered in pieces, at the first endpoint that takes it.
Task<int> Ask(Env& env, std::vector<std::string> endpoints, http::Request request, const QueryOptions& options, bool update) {
  const auto complain = [update](const Status& status) { return update ? Complain(status) : ComplainOfRead(status); };
  EndpointFailures failures;
  for (const std::string& endpoint : endpoints) {
    http::HttpClient client(env, endpoint, ClientOptionsWithLogin(endpoint));
    Output output(options, request.body);
    http::SendOptions send;
    send.timeout = seconds(options.common.timeout_s) + kAnswerGrace;
    send.on_head = [&](const http::Response& head) { output.Head(head); };
    send.on_body = [&](std::string_view piece) { output.Body(piece); };
    auto response = co_await Callback<StatusOr<http::Response>>([&](auto done) {
      client.Send(request, std::move(send), std::move(done));
    });
    const Status written = output.Finish();
    if (output.ignored_options()) {
      co_return Complain(FailedPrecondition(endpoint, " runs an older program, which ignores --at, --after and --transaction",
                                            update ? ". It has applied the update at once" : "", "; upgrade that node, or ask another"));
    }
    if (response.ok()) response->body = output.error();
    Status last = Explained(response, request.body, options, update);
    if (last.ok() && !written.ok()) last = Annotate(written, "the node's answer cannot be read");
    if (last.ok() && !std::cout && !ReaderHasGone()) last = Internal("the output cannot be written");
    if (last.ok()) co_return 0;
    if (output.began()) co_return complain(Annotate(last, "the answer broke off, so the output is INCOMPLETE"));
    // A mistake in the text has nothing to do with the endpoints that were tried before.
    if (response.ok() && !absl::IsUnavailable(last)) co_return complain(last);
    failures.Add(endpoint, last);
    if (!absl::IsUnavailable(last)) break;
  }
  co_return complain(failures.Summary());
}

int RunRequest(const QueryOptions& options, bool update) {
  const bool wants_plan = options.explain || options.estimate;
  if (IsPicture(options.output) && !wants_plan) {
    return Complain(InvalidArgument("-o ", options.output, " shows a plan: say --explain or --estimate, too")), 2;
  }
  if (options.transaction.empty() && std::getenv("QUADRAFT_TRANSACTION") != nullptr)
    return Complain(InvalidArgument("QUADRAFT_TRANSACTION is set but empty: give it an id, or unset it")), 2;
  if (!std::ranges::all_of(options.transaction, [](char c) { return c > ' ' && c <= '~'; }))
    return Complain(InvalidArgument("--transaction: give the id that `quadraft transaction begin` has printed")), 2;
  auto text = TextOf(options);
  if (!text.ok()) return Complain(text.status()), 2;
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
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
  request.headers = {{"content-type", update ? "application/sparql-update" : "application/sparql-query"}};
  if (!update) request.headers.emplace_back("accept", IsPicture(options.output) ? "*/*" : AcceptHeader(options.output));
  if (!options.transaction.empty()) request.headers.emplace_back("quadraft-transaction", options.transaction);
  request.body = *std::move(text);
  return RunFlow(options.common, [&](Env& env) { return Ask(env, *endpoints, request, options, update); });
}

}  // namespace

int RunQuery(const QueryOptions& options) { return RunRequest(options, /*update=*/false); }

int RunUpdate(const QueryOptions& options) { return RunRequest(options, /*update=*/true); }

}  // namespace quadraft::cli
