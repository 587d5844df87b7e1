#include "node/http/merge_handler.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/audit/graph_set.h"
#include "core/rdf/patch.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/http/parameters.h"
#include "node/merge/commands.h"
#include "node/merge/merges.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kConflictsListedByDefault = 1000;

struct MergeParameters {
  std::string graph;
  bool digest = false;
  uint64_t limit = kConflictsListedByDefault;
};

StatusOr<MergeParameters> ParseMergeParameters(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
  const bool lists = request.path == "/merges", conflicts = request.path == "/merges/conflicts";
  MergeParameters parameters;
  for (const auto& [name, value] : fields) {
    if (name == "graph" && (lists || conflicts)) {
      parameters.graph = value;
    } else if (name == "digest" && lists) {
      QR_ASSIGN_OR_RETURN(parameters.digest, ParseTrueOrFalse(name, value));
    } else if (name == "limit" && conflicts) {
      QR_ASSIGN_OR_RETURN(parameters.limit, ParsePositive(name, value));
    } else {
      return InvalidArgument("this request has no parameter ", http::PercentEncode(name));
    }
  }
  if (conflicts && parameters.graph.empty())
    return InvalidArgument("name the mergeable graph with graph=IRI");
  return parameters;
}

http::Response MergeJson(const std::string& json, int status = 200) {
  return TextResponse(status, json + "\n", "application/json");
}

std::string AuditedGraph(std::string_view iri) {
  audit::GraphSet set;
  set.Add(iri);
  return set.Text();
}

}  // namespace

void MergeHandler::MergesPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(std::move(request), std::move(writer)));
}

Task<void> MergeHandler::Serve(http::Request request, http::ResponseWriter writer) {
  http::AnswerNotes& notes = writer.notes();
  const Status parsed = ParseMergeParameters(request).status();
  Response response = http::Response();
  if (!parsed.ok()) {
    response = parsed;
  } else {
    Task<Response> work = request.path == "/merges"             ? List(request)
                          : request.path == "/merges/conflicts" ? ListConflicts(request, notes)
                          : request.path == merging::kRoundPath ? Step(request, notes)
                                                                : Command(request, notes);
    response = co_await std::move(work);
  }
  if (response.ok()) co_return SendResponse(writer, *std::move(response));
  notes.reason = Message(response.status());
  RespondError(writer, response.status(), AcceptOf(request));
}

Status MergeHandler::CheckRight(const PrincipalPtr& by, auth::Action action,
                                std::string_view graph) {
  if (by == nullptr) return OkStatus();
  const Access::RightsPtr rights = parts_.access.RightsOf(*by);
  return rights->graphs.Judge(action, graph).allowed ? OkStatus()
                                                     : GraphRefusal(rights->graphs, action, graph);
}

Task<MergeHandler::Response> MergeHandler::List(const http::Request& request) {
  QR_CO_ASSIGN_OR_RETURN(const MergeParameters parameters, ParseMergeParameters(request));
  const merging::Context& context = parts_.merges.context();
  // A cluster whose upgrade is not finalized has no mergeable graphs.
  if (const Status fresh = co_await context.Freshen();
      !fresh.ok() && !absl::IsFailedPrecondition(fresh))
    co_return fresh;
  const bool operates = parts_.access.Check(request.by, auth::kOperate).ok();
  if (!parameters.graph.empty()) {
    if (!operates || parameters.digest)
      QR_CO_RETURN_IF_ERROR(CheckRight(request.by, auth::kRead, parameters.graph));
    QR_CO_RETURN_IF_ERROR((co_await context.FindFresh(parameters.graph)).status());
  }
  std::vector<std::string> rows;
  const MergeableGraphs::Map graphs = context.graphs.All();
  for (const auto& named : graphs) {
    const bool reads = CheckRight(request.by, auth::kRead, named.first).ok();
    if ((!operates && !reads) || (!parameters.graph.empty() && named.first != parameters.graph))
      continue;
    QR_CO_ASSIGN_OR_RETURN(
        merging::GraphFacts facts,
        co_await parts_.merges.Describe(named.second, parameters.digest && reads));
    facts.shows_peers = operates || CheckRight(request.by, auth::kManage, named.first).ok();
    rows.push_back(merging::GraphJson(facts, context.env.clock().WallNow()));
  }
  co_return MergeJson(JsonRows(rows));
}

Task<MergeHandler::Response> MergeHandler::ListConflicts(const http::Request& request,
                                                         http::AnswerNotes& notes) {
  QR_CO_ASSIGN_OR_RETURN(const MergeParameters parameters, ParseMergeParameters(request));
  const merging::Context& context = parts_.merges.context();
  QR_CO_RETURN_IF_ERROR(CheckRight(request.by, auth::kRead, parameters.graph));
  QR_CO_ASSIGN_OR_RETURN(merging::GraphPtr graph, co_await context.FindFresh(parameters.graph));
  notes.read = AuditedGraph(parameters.graph);
  const MonotonicTime deadline = context.env.clock().Now() + merging::Endpoint::kScanTimeout;
  QR_CO_ASSIGN_OR_RETURN(
      const merging::Conflicts conflicts,
      co_await parts_.merges.ConflictsOf(std::move(graph), parameters.limit, deadline));
  notes.rows = conflicts.listed.size();
  co_return MergeJson(merging::ConflictsJson(conflicts));
}

Task<MergeHandler::Response> MergeHandler::Step(http::Request& request, http::AnswerNotes& notes) {
  // The body has users' terms, which do not belong into the audit log.
  notes.text = "a malformed step of a round";
  const std::string_view type = http::Find(request.headers, "content-type");
  if (type != merging::kRoundMediaType)
    co_return sparql::UnsupportedMediaType(type, merging::kRoundMediaType);
  proto::MergeRequest step;
  if (!step.ParseFromString(std::exchange(request.body, std::string())))
    co_return InvalidArgument(
        "nothing was done: the body is no step of a round; only other sites use this path");
  const std::string iri = step.graph();
  QR_CO_RETURN_IF_ERROR(merge::Definition::Make(iri, merge::Policies()).status());
  const bool merges = step.step() == proto::MergeRequest::MERGE;
  notes.text =
      StrCat(proto::MergeRequest::Step_Name(step.step()), " by site ", merge::HexOf(step.caller()));
  notes.graphs.assign(1, iri);
  notes.changes = merges || step.step() == proto::MergeRequest::ADD_ERASURES;
  QR_CO_RETURN_IF_ERROR(CheckRight(request.by, auth::kRead, iri));
  notes.read = AuditedGraph(iri);
  merging::Caller caller{true, request.by == nullptr ? "" : request.by->name,
                         CheckRight(request.by, auth::kManage, iri)};
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer answer,
                         co_await parts_.merges.site().Serve(std::move(step), std::move(caller)));
  if (merges) {
    notes.rows = answer.inserted() + answer.deleted();
    notes.log_index = answer.at();
  }
  co_return TextResponse(200, answer.SerializeAsString(), merging::kRoundMediaType);
}

Task<MergeHandler::Response> MergeHandler::Describe(std::string iri, int status) {
  const merging::Context& context = parts_.merges.context();
  QR_CO_ASSIGN_OR_RETURN(merging::GraphPtr graph, co_await context.FindFresh(std::move(iri)));
  QR_CO_ASSIGN_OR_RETURN(const merging::GraphFacts facts,
                         co_await parts_.merges.Describe(std::move(graph), /*with_digest=*/false));
  co_return MergeJson(merging::GraphJson(facts, context.env.clock().WallNow()), status);
}

Task<MergeHandler::Response> MergeHandler::Command(const http::Request& request,
                                                   http::AnswerNotes& notes) {
  merging::Merges& merges = parts_.merges;
  const std::string name = request.path.substr(request.path.rfind('/') + 1);
  QR_CO_ASSIGN_OR_RETURN(const merging::Command command, merging::ParseCommand(name, request.body));
  if (name == "sync") {
    QR_CO_ASSIGN_OR_RETURN(const auto rounds, co_await merges.Sync(command.graph, command.peer));
    co_return MergeJson(merging::RoundsJson(rounds));
  }
  // A denial also binds an admin, who could otherwise send the graph to a site of their own.
  QR_CO_RETURN_IF_ERROR(CheckRight(request.by, auth::kRead, command.graph));
  if (name == "create") {
    QR_CO_ASSIGN_OR_RETURN(merge::Policies policies,
                           merge::Policies::Make(command.last, command.sum));
    QR_CO_ASSIGN_OR_RETURN(merge::Definition definition,
                           merge::Definition::Make(command.graph, std::move(policies)));
    QR_CO_ASSIGN_OR_RETURN(const bool created, co_await merges.Create(std::move(definition)));
    const int status = created ? 201 : 200;
    co_return co_await Describe(command.graph, status);
  }
  if (name == "differences") {
    Timestamp at;
    QR_CO_ASSIGN_OR_RETURN(std::string patch,
                           co_await merges.Differences(command.graph, command.peer, &at));
    notes.read = AuditedGraph(command.graph);
    http::Response response = TextResponse(200, std::move(patch), rdf::kPatchMediaType);
    AddMomentHeaders(at, nullptr, &response.headers);
    co_return response;
  }
  QR_CO_RETURN_IF_ERROR(CheckRight(request.by, auth::kDelete, command.graph));
  if (name == "join") {
    proto::MergePeer peer;
    peer.set_url(command.peer);
    peer.set_every_ms(command.every_ms);
    peer.set_pull_only(command.pull_only);
    QR_CO_RETURN_IF_ERROR(co_await merges.Join(command.graph, std::move(peer)));
    co_return co_await Describe(command.graph, 200);
  }
  const bool forgets_peer = name == "leave" && (!command.peer.empty() || command.visitor != 0);
  notes.changes = !forgets_peer;
  if (notes.changes) notes.written = AuditedGraph(command.graph);
  if (name == "rejoin") {
    QR_CO_ASSIGN_OR_RETURN(const auto rounds, co_await merges.Rejoin(command.graph, command.peer,
                                                                     command.unchanged_since));
    notes.rows = rounds.front().counts.inserted;
    co_return MergeJson(merging::RoundsJson(rounds));
  }
  uint64_t removed = 0;
  if (command.visitor != 0) {
    QR_CO_RETURN_IF_ERROR(co_await merges.ForgetVisitor(command.graph, command.visitor));
  } else if (forgets_peer) {
    QR_CO_RETURN_IF_ERROR(co_await merges.ForgetPeer(command.graph, command.peer));
  } else {
    QR_CO_ASSIGN_OR_RETURN(removed, co_await merges.Leave(command.graph, command.force));
    notes.rows = removed;
  }
  JsonObject page;
  page.Add("graph", command.graph);
  page.Add("removed", removed);
  co_return MergeJson(page.Text());
}

}  // namespace quadraft::node
