#include "tools/cli/operations/merge_command.h"

#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_replace.h"
#include "net/http/percent.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/world.h"
#include "tools/cli/operations/merge_differences.h"
#include "tools/cli/operations/merge_output.h"
#include "tools/cli/operations/predicate_argument.h"

namespace quadraft::cli {
namespace {

// Each verb is a method that returns the exit code, or an error that the caller prints.
class MergeCommand {
 public:
  MergeCommand(Env& env, std::vector<std::string> endpoints, const MergeOptions& options)
      : env_(env),
        client_(env, std::move(endpoints)),
        options_(options),
        brief_(seconds(options.common.timeout_s)),
        long_(seconds(options.wait_s)) {}

  Task<StatusOr<int>> Run() {
    if (options_.verb == "create") return Create();
    if (options_.verb == "join") return Join();
    if (options_.verb == "sync") return Sync();
    if (options_.verb == "conflicts") return ShowConflicts();
    if (options_.verb == "leave") return Leave();
    if (options_.verb == "rejoin") return Rejoin();
    return ShowStatus();
  }

 private:
  Task<StatusOr<int>> ShowStatus() {
    std::string query = StrCat("digest=", options_.digest ? "true" : "false");
    if (!options_.graph.empty()) StrAppend(&query, "&graph=", http::PercentEncode(options_.graph));
    const Duration timeout = options_.digest ? long_ : brief_;
    QR_CO_ASSIGN_OR_RETURN(
        const nlohmann::json list,
        co_await FetchJson(client_, RequestTo("GET", "/merges", std::move(query)), timeout));
    if (!PrintsJson(options_.output, list)) PrintMergeableGraphs(list);
    co_return 0;
  }

  Task<StatusOr<int>> ShowConflicts() {
    std::string query =
        StrCat("graph=", http::PercentEncode(options_.graph), "&limit=", options_.limit);
    QR_CO_ASSIGN_OR_RETURN(
        const nlohmann::json page,
        co_await FetchJson(client_, RequestTo("GET", "/merges/conflicts", std::move(query)),
                           long_));
    if (!PrintsJson(options_.output, page)) PrintMergeConflicts(page);
    co_return 0;
  }

  Task<StatusOr<int>> Create() {
    nlohmann::json body = Body();
    for (const std::string policy : {"last", "sum"}) {
      for (const std::string& word : policy == "last" ? options_.last : options_.sum) {
        const auto iri = co_await ExpandPredicate(client_, "--" + policy, word, brief_);
        if (absl::IsInvalidArgument(iri.status())) co_return Complain(iri.status()), 2;
        QR_CO_RETURN_IF_ERROR(iri.status());
        body[policy].push_back(*iri);
      }
    }
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json graph,
                           co_await FetchJson(client_, Post("create", body), brief_));
    if (!PrintsJson(options_.output, graph))
      std::cout << "The graph " << options_.graph << " is mergeable.\n";
    co_return 0;
  }

  Task<StatusOr<int>> Join() {
    nlohmann::json body = Body();
    body["every_seconds"] = static_cast<double>(options_.every_ms) / 1000;
    body["pull_only"] = options_.pull_only;
    QR_CO_RETURN_IF_ERROR((co_await FetchJson(client_, Post("join", body), long_)).status());
    if (options_.output != "json")
      std::cout << "This site has joined " << options_.graph << " at " << options_.peer << ".\n";
    std::cout.flush();
    const StatusOr<int> synced = co_await Sync();
    const int code = synced.ok() ? *synced : Complain(synced.status());
    if (code != 0)
      std::cerr << "quadraft: next: the peer is stored, so `quadraft merge sync` tries again\n";
    co_return code;
  }

  Task<StatusOr<int>> Sync() { return RunRounds("sync", Body()); }

  Task<StatusOr<int>> Leave() {
    nlohmann::json body = Body();
    if (!options_.visitor.empty()) body["visitor"] = options_.visitor;
    if (options_.force) body["force"] = true;
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json left,
                           co_await FetchJson(client_, Post("leave", body), long_));
    if (PrintsJson(options_.output, left)) co_return 0;
    if (!options_.visitor.empty()) {
      std::cout << "This site has forgotten the visitor " << options_.visitor
                << ", whose login stays valid.\n";
    } else if (options_.peer.empty()) {
      std::cout << "This site has left " << options_.graph << ", and removed its copy of "
                << Quantity(NumberAt(left, "removed"), "quad") << ". Other sites keep theirs.\n";
    } else {
      std::cout << "This site no longer merges " << options_.graph << " with " << options_.peer
                << ", and keeps its copy.\n";
    }
    co_return 0;
  }

  Task<StatusOr<int>> Rejoin() {
    nlohmann::json body = Body();
    if (!options_.discard) {
      const std::string path = options_.save.empty() ? NameForDifferences() : options_.save;
      const StatusOr<SavedDifferences> saved = co_await SaveDifferences(
          env_, client_.endpoints(), Post("differences", body), long_, path);
      QR_CO_RETURN_IF_ERROR(Annotate(saved.status(), "nothing was removed"));
      // The user must learn of the file even if the rejoin is interrupted.
      (options_.output == "json" ? std::cerr : std::cout) << SavedText(*saved, path) << std::flush;
      body["unchanged_since"] = saved->timestamp;
    }
    co_return co_await RunRounds("rejoin", std::move(body));
  }

  Task<StatusOr<int>> RunRounds(std::string verb, nlohmann::json body) {
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json page,
                           co_await FetchJson(client_, Post(verb, body), long_));
    if (!PrintsJson(options_.output, page)) PrintMergeRounds(page);
    ReportFailedMergeRounds(page);
    co_return TextAt(page, "ok") == "true" ? 0 : 1;
  }

  std::string NameForDifferences() const {
    const std::string time = TimeText(env_.clock().WallNow().unix_us / 1000);
    return StrCat("rejoin-", absl::StrReplaceAll(time, {{"-", ""}, {":", ""}}), ".rdfp");
  }

  static std::string SavedText(const SavedDifferences& saved, const std::string& path) {
    if (saved.only_here + saved.only_there == 0)
      return "This site has the same quads as its peer, so there is nothing to save.\n";
    return StrCat(
        "Saved the differences in ", path, ": ", Quantity(saved.only_here, "quad"),
        " that only this site has (rows A), and ", saved.only_there,
        " that only the peer has (rows D).\nAfter the rejoin, delete the rows that you do "
        "not want, and apply the others with `quadraft patch ",
        path,
        "`.\nA row D deletes its quad at every site, even if this site had merely "
        "not received it yet.\n");
  }

  // Returns the members that all verbs share.
  nlohmann::json Body() const {
    nlohmann::json body = nlohmann::json::object();
    if (!options_.graph.empty()) body["graph"] = options_.graph;
    if (!options_.peer.empty()) body["peer"] = options_.peer;
    return body;
  }

  static http::Request Post(std::string_view verb, const nlohmann::json& body) {
    http::Request request = RequestTo("POST", StrCat("/merges/", verb));
    request.headers.emplace_back("content-type", "application/json");
    request.body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    return request;
  }

  Env& env_;
  ClusterClient client_;
  const MergeOptions& options_;
  const Duration brief_, long_;
};

}  // namespace

Task<int> RunMergeCommand(Env& env, std::vector<std::string> endpoints,
                          const MergeOptions& options) {
  MergeCommand command(env, std::move(endpoints), options);
  const StatusOr<int> code = co_await command.Run();
  if (code.ok()) co_return *code;
  const bool is_brief = options.verb == "create" || (options.verb == "status" && !options.digest);
  if (absl::IsDeadlineExceeded(code.status()) && !is_brief) {
    // The usual advice names --timeout, which does not bound these requests.
    co_return Complain(Internal(Message(code.status()),
                                "\nThe command may be repeated, with a longer --wait if that has "
                                "ended it; `quadraft merge status` shows the state."));
  }
  co_return options.verb == "status" ? ComplainOfRead(code.status()) : Complain(code.status());
}

}  // namespace quadraft::cli
