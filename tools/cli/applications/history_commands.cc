// `quadraft diff` prints the difference between two moments as RDF Patch, and `quadraft patch`
// applies such a patch as one update.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "core/rdf/patch.h"
#include "net/http/percent.h"
#include "tools/cli/applications/commands.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/download.h"
#include "tools/cli/common/quote.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// The node ends a request by itself when its time is over, and gets this long to say why.
constexpr Duration kPatchAnswerGrace = seconds(1);
constexpr int kWrongUse = 2;

struct DiffOptions {
  ClientCommon common;
  std::string from, to = "now";
  std::vector<std::string> graphs;
  bool default_graph = false;
  std::string subject, predicate, object;
};

struct PatchOptions {
  ClientCommon common;
  std::string file, transaction;
  bool dry_run = false;
};

int ComplainOfUse(const Status& status) {
  Complain(status);
  return kWrongUse;
}

http::Request DiffRequestOf(const DiffOptions& options) {
  std::string query = StrCat("timeout=", options.common.timeout_s * 1000);
  const auto add = [&query](std::string_view name, const std::string& value) {
    StrAppend(&query, "&", name, "=", http::PercentEncode(value));
  };
  add("from", options.from);
  add("to", options.to);
  for (const std::string& graph : options.graphs) add("graph", graph);
  if (options.default_graph) query += "&default";
  if (!options.subject.empty()) add("subj", options.subject);
  if (!options.predicate.empty()) add("pred", options.predicate);
  if (!options.object.empty()) add("obj", options.object);
  return {.method = "GET", .path = "/diff", .query = std::move(query)};
}

// Prints the patch as it arrives from the first endpoint that takes the request.
Task<int> PrintDiff(Env& env, std::vector<std::string> endpoints, const DiffOptions& options) {
  DownloadReader reader;
  reader.take = [](std::string_view piece) {
    // Nobody reads the rest, and the node ends the diff when the connection is gone.
    if (!(std::cout << piece)) std::_Exit(ComplainOfRead(OutputFailure()));
  };
  const Duration timeout = seconds(options.common.timeout_s) + kPatchAnswerGrace;
  Status status =
      co_await Download(env, std::move(endpoints), DiffRequestOf(options), timeout, &reader);
  if (status.ok() && !std::cout.flush()) status = OutputFailure();
  if (status.ok()) co_return 0;
  co_return ComplainOfRead(reader.begun ? Annotate(status, "the patch is INCOMPLETE") : status);
}

int RunDiff(const DiffOptions& options) {
  const auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return ComplainOfUse(endpoints.status());
  return RunFlow(options.common, [&](Env& env) { return PrintDiff(env, *endpoints, options); });
}

StatusOr<std::string> ReadPatchFile(const std::string& path) {
  std::ifstream file;
  if (path != "-") {
    std::error_code error;
    if (!std::filesystem::is_directory(path, error)) file.open(path, std::ios::binary);
    if (!file.is_open()) return InvalidArgument("cannot read ", path, "; name a file, or -");
  }
  std::istream& in = path == "-" ? std::cin : file;
  std::string text(std::istreambuf_iterator<char>(in), {});
  // This is what a pipe has if `quadraft diff` has failed. A diff without changes still has rows.
  if (text.empty()) return InvalidArgument(path == "-" ? "standard input" : path, " is empty");
  return text;
}

Task<int> SendPatch(Env& env, std::vector<std::string> endpoints, const std::string& text,
                    const PatchOptions& options) {
  http::Request request{.method = "PATCH", .path = "/store", .body = text};
  request.query = StrCat("timeout=", options.common.timeout_s * 1000);
  if (options.dry_run) request.query += "&dry-run=true";
  request.headers.emplace_back("content-type", rdf::kPatchMediaType);
  if (!options.transaction.empty())
    request.headers.emplace_back("quadraft-transaction", options.transaction);
  ClusterClient client(env, std::move(endpoints));
  const Duration timeout = seconds(options.common.timeout_s) + kPatchAnswerGrace;
  const StatusOr<http::Response> response = co_await client.Send(std::move(request), timeout);
  if (!response.ok()) co_return Complain(response.status());
  if (response->status == 400) {
    const std::string detail = FailureOf(*response).detail;
    std::istringstream lines(text);
    co_return Complain(InvalidArgument(detail, QuoteOf(detail, lines)));
  }
  if (const Status status = ErrorOf(*response); !status.ok()) co_return Complain(status);
  std::cout << response->body << std::flush;
  co_return 0;
}

int RunPatch(const PatchOptions& options) {
  if (!std::ranges::all_of(options.transaction, [](char c) { return c > ' ' && c <= '~'; })) {
    return ComplainOfUse(InvalidArgument(
        "--transaction: give the id that `quadraft transaction begin` has printed"));
  }
  const auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return ComplainOfUse(endpoints.status());
  const StatusOr<std::string> text = ReadPatchFile(options.file);
  if (!text.ok()) return ComplainOfUse(text.status());
  return RunFlow(options.common,
                 [&](Env& env) { return SendPatch(env, *endpoints, *text, options); });
}

void AddDiff(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<DiffOptions>();
  CLI::App* const diff =
      app->add_subcommand("diff", "Print what differs between two moments, as RDF Patch");
  common(diff, &options->common);
  diff->add_option("--from", options->from,
                   "The moment to which the patch applies: a timestamp such as the log_index of an "
                   "update, a time (2027-01-05T10:00:00Z), or now")
      ->required();
  diff->add_option("--to", options->to,
                   "The moment that the patch leads to; one before --from gives an undo")
      ->capture_default_str();
  diff->add_option("--graph", options->graphs, "Only this graph; it may be given several times")
      ->allow_extra_args(false);
  diff->add_flag("--default-graph", options->default_graph,
                 "Only the default graph, and those of --graph");
  // An empty value, as of a variable that is not set, must not widen the diff.
  const CLI::Validator filled(
      [](const std::string& value) { return value.empty() ? "the value is empty" : ""; }, "");
  diff->add_option("--subject", options->subject, "Only quads with this subject")->check(filled);
  diff->add_option("--predicate", options->predicate, "Only quads with this predicate")
      ->check(filled);
  diff->add_option("--object", options->object,
                   "Only quads with this object: an IRI, or a term as in N-Triples")
      ->check(filled);
  (*runners)["diff"] = [options] { return RunDiff(*options); };
}

void AddPatch(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<PatchOptions>();
  CLI::App* const patch = app->add_subcommand("patch", "Apply an RDF Patch as one update");
  common(patch, &options->common);
  patch->add_option("file", options->file, "The patch; - is standard input")->required();
  patch->add_flag("--dry-run", options->dry_run,
                  "Say how many quads it would change, and change nothing");
  patch
      ->add_option("--transaction", options->transaction,
                   "Apply it inside the transaction with this id (`quadraft transaction begin`)")
      ->envname("QUADRAFT_TRANSACTION");
  (*runners)["patch"] = [options] { return RunPatch(*options); };
}

}  // namespace

void AddHistoryCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  AddDiff(app, common, runners);
  AddPatch(app, common, runners);
}

}  // namespace quadraft::cli
