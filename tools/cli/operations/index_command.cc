#include "tools/cli/operations/index_command.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"
#include "tools/cli/operations/index_output.h"
#include "tools/cli/operations/predicate_argument.h"

namespace quadraft::cli {
namespace {

// A creation gets this much more than the timeout of its measurement, for the commit and for
// nodes that do not answer.
constexpr Duration kIndexCommitTime = seconds(30);
constexpr uint64_t kIndexTimeoutSecondsMax = 86'400;

Task<StatusOr<nlohmann::json>> AskAboutIndexes(ClusterClient& client, http::Request request,
                                               Duration timeout) {
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client.Send(std::move(request), timeout));
  if (response.status == 404 && response.body.find("nothing is at") != std::string::npos) {
    co_return FailedPrecondition(
        "the node runs a program that has no indexes: upgrade the nodes as docs/upgrading.md "
        "describes");
  }
  co_return JsonOf(response);
}

Task<StatusOr<http::Request>> IndexCreationRequest(ClusterClient& client,
                                                   const IndexOptions& options) {
  const uint64_t timeout_s = std::min(options.common.timeout_s, kIndexTimeoutSecondsMax);
  nlohmann::json body;
  body["kind"] = options.text ? "text" : (options.geo ? "geo" : "vector");
  if (options.key) body["kind"] = "key";
  for (const std::string& word : options.predicates) {
    QR_CO_ASSIGN_OR_RETURN(
        const std::string iri,
        co_await ExpandPredicate(client, "--predicate", word, seconds(timeout_s)));
    body["predicates"].push_back(iri);
  }
  if (!options.analyzer.empty()) body["analyzer"] = options.analyzer;
  if (options.fold_accents) body["fold_accents"] = true;
  if (options.mean_length) body["mean_length"] = *options.mean_length;
  if (options.relations) body["relations"] = true;
  if (options.dimensions) body["dimensions"] = *options.dimensions;
  if (!options.metric.empty()) body["metric"] = options.metric;
  http::Request request =
      RequestTo("PUT", "/indexes/" + options.name, StrCat("timeout=", timeout_s * 1000));
  request.headers.emplace_back("content-type", "application/json");
  request.body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  co_return request;
}

struct IndexBuild {
  // The index as the last look has found it.
  nlohmann::json index;
  // The nodes that have been seen done. Under writes, all of them may never be done at once.
  std::set<uint64_t> built;
};

Task<StatusOr<PlacementClient::Progress>> LookAtIndex(PlacementClient& client,
                                                      const std::string& name, IndexBuild* build) {
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json list, co_await client.Get("/indexes"));
  const auto found = std::find_if(list.begin(), list.end(), [&name](const nlohmann::json& index) {
    return TextAt(index, "name") == name;
  });
  if (found == list.end()) co_return FailedPrecondition("the index was dropped meanwhile");
  build->index = *found;
  PlacementClient::Progress progress{.done = !IsKeyIndexInProgress(*found),
                                     .text = IndexProgressText(*found)};
  for (const nlohmann::json& node : ArrayAt(*found, "nodes")) {
    if (IsIndexBuilt(node)) build->built.insert(NumberAt(node, "node"));
    progress.done = progress.done && build->built.contains(NumberAt(node, "node"));
  }
  co_return progress;
}

Task<int> CreateIndex(Env& env, ClusterClient& client, const IndexOptions& options) {
  StatusOr<http::Request> request = co_await IndexCreationRequest(client, options);
  if (absl::IsInvalidArgument(request.status())) co_return Complain(request.status()), 2;
  if (!request.ok()) co_return ComplainOfRead(request.status());
  if (options.dry_run)
    co_return co_await ShowDryRun(env, options.common, *std::move(request), options.output);
  const Duration timeout = seconds(options.common.timeout_s) + kIndexCommitTime;
  StatusOr<nlohmann::json> created = co_await AskAboutIndexes(client, *std::move(request), timeout);
  if (!created.ok()) co_return Complain(created.status());
  IndexBuild build{.index = *std::move(created)};
  Status waited;
  if (!options.wait.no_wait) {
    PlacementClient watcher(env, client.endpoints(), options.common);
    PlacementClient::Look look = [&] { return LookAtIndex(watcher, options.name, &build); };
    waited = co_await watcher.Await(std::move(look), seconds(options.wait.wait_s));
  }
  ReportSilentIndexNodes(build.index, "it builds its part when it is back");
  if (options.output == "json") std::cout << build.index.dump(2) << "\n";
  if (absl::IsAborted(waited)) {
    waited =
        FailedPrecondition("the index exists, but is not built after ", options.wait.wait_s,
                           " s; the nodes go on, and `quadraft index list` shows how",
                           options.key ? "; `quadraft tasks` says what a build waits for" : "");
  }
  if (!waited.ok()) co_return ComplainOfRead(waited);
  if (options.output == "json") co_return 0;
  std::cout << "The index " << options.name;
  if (options.wait.no_wait) {
    std::cout << (options.key ? " exists" : " is in use")
              << "; `quadraft index list` shows how far it is built.\n";
  } else if (build.index.contains("unused")) {
    std::cout << " exists, but only an elastic cluster builds and uses it.\n";
  } else {
    std::cout << " is built.\n";
  }
  co_return 0;
}

Task<int> DropIndex(Env& env, ClusterClient& client, const IndexOptions& options) {
  http::Request request = RequestTo("DELETE", "/indexes/" + options.name);
  if (options.dry_run)
    co_return co_await ShowDryRun(env, options.common, std::move(request), options.output);
  const StatusOr<nlohmann::json> page =
      co_await AskAboutIndexes(client, std::move(request), seconds(options.common.timeout_s));
  if (!page.ok()) co_return Complain(page.status());
  ReportSilentIndexNodes(*page, "it deletes its part when it is back");
  std::cout << (options.output == "json" ? page->dump(2)
                                         : StrCat("Dropped the index ", options.name, "."))
            << "\n";
  co_return 0;
}

Task<int> ListOrVerifyIndexes(ClusterClient& client, const IndexOptions& options) {
  const bool lists = options.verb != "verify";
  http::Request request = RequestTo("GET", "/indexes");
  if (!lists) request = RequestTo("POST", StrCat("/indexes/", options.name, "/verify"));
  const Duration timeout = seconds(lists ? options.common.timeout_s : options.wait.wait_s);
  StatusOr<nlohmann::json> page = co_await AskAboutIndexes(client, std::move(request), timeout);
  if (page.ok() && options.verb == "show") page = OnlyNamed(*page, "index", options.name);
  if (!page.ok()) co_return ComplainOfRead(page.status());
  if (!PrintsJson(options.output, *page))
    lists ? PrintIndexes(*page) : PrintIndexVerification(*page);
  co_return lists || TextAt(*page, "sound") == "true" ? 0 : 1;
}

}  // namespace

Task<int> RunIndexCommand(Env& env, std::vector<std::string> endpoints,
                          const IndexOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  if (options.verb == "create") co_return co_await CreateIndex(env, client, options);
  if (options.verb == "drop") co_return co_await DropIndex(env, client, options);
  co_return co_await ListOrVerifyIndexes(client, options);
}

}  // namespace quadraft::cli
