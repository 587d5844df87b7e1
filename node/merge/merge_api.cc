// The operations below /merges, and their description.
#include "node/merge/merge_api.h"

#include <string>
#include <utility>

#include "core/audit/graph_set.h"
#include "core/rdf/patch.h"
#include "node/api/call.h"
#include "node/base/errors.h"
#include "node/merge/commands.h"
#include "node/merge/merges.h"
#include "node/privacy/privacy.h"
#include "node/shard/content_tag.h"

namespace quadraft::node {
namespace merging {
namespace {

constexpr uint64_t kConflictsListedByDefault = 1000;
constexpr ParameterRules kMergeRules = {.unknown = "this request has no parameter {encoded}",
                                        .repeated = {}};

std::string AuditedGraph(std::string_view iri) {
  audit::GraphSet set;
  set.Add(iri);
  return set.Text();
}

Status CheckRight(const Call& call, auth::Action action, std::string_view graph) {
  if (call.by() == nullptr) return OkStatus();
  const Access::RightsPtr rights = call.node.access.RightsOf(*call.by());
  if (rights->graphs.Judge(action, graph).allowed) return OkStatus();
  return GraphRefusal(rights->graphs, action, graph);
}

StatusOr<MergeableName> NameIn(const Call& call, std::string iri) {
  QR_ASSIGN_OR_RETURN(std::string dataset, call.DatasetId());
  return MergeableName{std::move(dataset), std::move(iri)};
}

struct DatasetCommand : Command {
  MergeableName name;
};

StatusOr<DatasetCommand> ReadCommand(const Call& call, std::string_view verb) {
  QR_ASSIGN_OR_RETURN(Command command, ParseCommand(verb, call.request.body));
  QR_ASSIGN_OR_RETURN(MergeableName name, NameIn(call, command.graph));
  return DatasetCommand{std::move(command), std::move(name)};
}

// A denial also binds an admin, who could otherwise send the graph to a site of their own.
StatusOr<DatasetCommand> AdmitCommand(const Call& call, std::string_view verb,
                                      auth::Action action) {
  QR_ASSIGN_OR_RETURN(DatasetCommand command, ReadCommand(call, verb));
  QR_RETURN_IF_ERROR(CheckRight(call, auth::kRead, command.graph));
  QR_RETURN_IF_ERROR(CheckRight(call, action, command.graph));
  return command;
}

HttpAnswer ListGraphs(const Call& call) {
  const FeatureContext& context = call.Get<FeatureContext>();
  const std::string only = call.Text("graph");
  const bool digest = call.Flag("digest");
  // A cluster whose upgrade is not finalized has no mergeable graphs.
  const Status fresh = co_await FreshenGraphs(context);
  if (!absl::IsFailedPrecondition(fresh)) QR_CO_RETURN_IF_ERROR(fresh);
  const bool operates = call.Check(auth::kOperate).ok();
  if (!only.empty()) {
    if (!operates || digest) QR_CO_RETURN_IF_ERROR(CheckRight(call, auth::kRead, only));
    QR_CO_RETURN_IF_ERROR(fresh);
  }
  Json rows;
  QR_CO_ASSIGN_OR_RETURN(const MergeableName name, NameIn(call, only));
  QR_CO_ASSIGN_OR_RETURN(const auto graphs, ChosenGraphs(context, name));
  for (const GraphPtr& graph : graphs) {
    const bool reads = CheckRight(call, auth::kRead, graph->iri()).ok();
    if (!operates && !reads) continue;
    QR_CO_ASSIGN_OR_RETURN(GraphFacts facts,
                           co_await call.Get<Merges>().Describe(graph, digest && reads));
    facts.shows_peers = operates || CheckRight(call, auth::kManage, graph->iri()).ok();
    rows.push_back(RawJson(GraphJson(facts, context.WallNow())));
  }
  co_return JsonResponse(JsonLines(rows));
}

HttpAnswer ListConflicts(const Call& call) {
  const std::string iri = call.Text("graph");
  if (iri.empty()) co_return InvalidArgument("name the mergeable graph with graph=IRI");
  QR_CO_RETURN_IF_ERROR(CheckRight(call, auth::kRead, iri));
  QR_CO_ASSIGN_OR_RETURN(const MergeableName name, NameIn(call, iri));
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph,
                         co_await FindFresh(call.Get<FeatureContext>(), name));
  call.notes().read = AuditedGraph(iri);
  const uint64_t limit = call.Number("limit", kConflictsListedByDefault);
  QR_CO_ASSIGN_OR_RETURN(
      const Conflicts conflicts,
      co_await call.Get<Merges>().ConflictsOf(graph, limit, call.Now() + Endpoint::kScanTimeout));
  call.notes().rows = conflicts.listed.size();
  co_return JsonTextResponse(ConflictsJson(conflicts));
}

HttpAnswer TakeStep(const Call& call) {
  http::AnswerNotes& notes = call.notes();
  // The body has users' terms, which do not belong into the audit log.
  notes.text = "a malformed step of a round";
  const std::string_view type = http::Find(call.request.headers, "content-type");
  if (type != kRoundMediaType) co_return sparql::UnsupportedMediaType(type, kRoundMediaType);
  proto::MergeRequest step;
  if (!step.ParseFromString(std::exchange(call.request.body, std::string())))
    co_return InvalidArgument(
        "nothing was done: the body is no step of a round; only other sites use this path");
  const std::string iri = step.graph();
  QR_CO_RETURN_IF_ERROR(merge::Definition::Make(iri, merge::Policies()).status());
  const bool merges = step.step() == proto::MergeRequest::MERGE;
  notes.text =
      StrCat(proto::MergeRequest::Step_Name(step.step()), " by site ", merge::HexOf(step.caller()));
  notes.graphs.assign(1, iri);
  notes.changes = merges || step.step() == proto::MergeRequest::ADD_ERASURES;
  QR_CO_RETURN_IF_ERROR(CheckRight(call, auth::kRead, iri));
  notes.read = AuditedGraph(iri);
  Caller caller{true, call.by() ? call.by()->name : "", CheckRight(call, auth::kManage, iri)};
  QR_CO_ASSIGN_OR_RETURN(caller.dataset, call.DatasetId());
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer answer,
                         co_await call.Get<Merges>().site().Serve(std::move(step), caller));
  if (merges) {
    notes.rows = answer.inserted() + answer.deleted();
    notes.log_index = answer.at();
  }
  co_return TextResponse(200, answer.SerializeAsString(), kRoundMediaType);
}

HttpAnswer DescribeGraph(const Call& call, MergeableName name, bool created) {
  const FeatureContext& context = call.Get<FeatureContext>();
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await FindFresh(context, name));
  QR_CO_ASSIGN_OR_RETURN(const GraphFacts facts,
                         co_await call.Get<Merges>().Describe(graph, /*with_digest=*/false));
  co_return JsonTextResponse(GraphJson(facts, context.WallNow()), created ? 201 : 200);
}

HttpAnswer SyncPeers(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetCommand command, ReadCommand(call, "sync"));
  QR_CO_ASSIGN_OR_RETURN(const auto rounds,
                         co_await call.Get<Merges>().Sync(command.name, command.peer));
  co_return JsonTextResponse(RoundsJson(rounds));
}

HttpAnswer CreateGraph(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetCommand command, AdmitCommand(call, "create", auth::kRead));
  QR_CO_ASSIGN_OR_RETURN(const auto policies, merge::Policies::Make(command.last, command.sum));
  QR_CO_ASSIGN_OR_RETURN(const bool created,
                         co_await call.Get<Merges>().lifecycle().Create(command.name, policies));
  co_return co_await DescribeGraph(call, command.name, created);
}

HttpAnswer ShowDifferences(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetCommand command,
                         AdmitCommand(call, "differences", auth::kRead));
  Timestamp at;
  QR_CO_ASSIGN_OR_RETURN(std::string patch,
                         co_await call.Get<Merges>().Differences(command.name, command.peer, &at));
  call.notes().read = AuditedGraph(command.graph);
  http::Response response = TextResponse(200, std::move(patch), rdf::kPatchMediaType);
  AddMomentHeaders(at, nullptr, &response.headers);
  co_return response;
}

HttpAnswer JoinPeer(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetCommand command, AdmitCommand(call, "join", auth::kDelete));
  proto::MergePeer peer;
  peer.set_url(command.peer);
  peer.set_every_ms(command.every_ms);
  peer.set_pull_only(command.pull_only);
  QR_CO_RETURN_IF_ERROR(co_await call.Get<Merges>().Join(command.name, std::move(peer)));
  co_return co_await DescribeGraph(call, command.name, /*created=*/false);
}

HttpAnswer RejoinPeer(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetCommand command, AdmitCommand(call, "rejoin", auth::kDelete));
  call.notes().changes = true;
  call.notes().written = AuditedGraph(command.graph);
  QR_CO_ASSIGN_OR_RETURN(
      const auto rounds,
      co_await call.Get<Merges>().Rejoin(command.name, command.peer, command.unchanged_since));
  call.notes().rows = rounds.front().counts.inserted;
  co_return JsonTextResponse(RoundsJson(rounds));
}

HttpAnswer LeaveGraph(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetCommand command, AdmitCommand(call, "leave", auth::kDelete));
  Merges& merges = call.Get<Merges>();
  uint64_t removed = 0;
  if (command.visitor != 0) {
    QR_CO_RETURN_IF_ERROR(co_await merges.ForgetVisitor(command.name, command.visitor));
  } else if (!command.peer.empty()) {
    QR_CO_RETURN_IF_ERROR(co_await merges.ForgetPeer(command.name, command.peer));
  } else {
    call.notes().changes = true;
    call.notes().written = AuditedGraph(command.graph);
    QR_CO_ASSIGN_OR_RETURN(removed, co_await merges.Leave(command.name, command.force));
    call.notes().rows = removed;
  }
  const Json page = {{"graph", command.graph}, {"removed", removed}};
  co_return JsonResponse(page);
}

void InstallMerges(const FeatureContext& context) {
  Merges& merges = context.services.Add<Merges>(context);
  context.services.Get<Privacy>().AskForSitesWith([&merges] { return merges.UnconfirmedSites(); });
}

// clang-format off
constexpr Path kMergePaths[] = {
    Spec("/merges", auth::kSee,
         "Lists the mergeable graphs that the caller may read, with each peer's lag. An operator "
         "sees all.",
         {OnGet(ListGraphs).With("graph.merge digest.merge")
              .Returns("MergeableGraphs 400 403 404")}),
    Spec("/merges/create", auth::kAdmin, "Creates a mergeable graph with its policies.",
         {OnPost(CreateGraph).Takes("NewMergeableGraph")
              .Returns("MergeableGraph MergeableGraphCreated 400 @commit")}),
    Spec("/merges/join", auth::kAdmin,
         "Adds or changes a peer of a mergeable graph, and creates the graph with the peer's "
         "policies if it is missing.",
         {OnPost(JoinPeer).Takes("MergePeer").Returns("MergeableGraph 400 502 @commit")}),
    Spec("/merges/sync", auth::kOperate,
         "Pulls from the peers and pushes to them, and waits for the result.",
         {OnPost(SyncPeers).Takes("MergeChoice").Returns("MergeRounds 400 404 409 412")}),
    Spec("/merges/leave", auth::kAdmin,
         "Removes this site's copy of a mergeable graph, or forgets one peer. It deletes nothing "
         "at other sites.",
         {OnPost(LeaveGraph).Takes("MergeLeave").Returns("MergeLeft 400 404 @commit")}),
    Spec("/merges/differences", auth::kAdmin,
         "Returns the patch that turns a peer's copy of a mergeable graph into this site's.",
         {OnPost(ShowDifferences).Takes("MergeChoice")
              .Returns("MergeDifferences 400 404 409 412 422 502")}),
    Spec("/merges/rejoin", auth::kAdmin,
         "Replaces this site's copy of a mergeable graph by a peer's, under a new name of the "
         "site.",
         {OnPost(RejoinPeer).Takes("MergeRejoin").Returns("MergeRounds 400 404 502 @commit")}),
    Spec("/merges/conflicts", auth::kReadData,
         "Lists the values of a mergeable graph that are in conflict.",
         {OnGet(ListConflicts).With("graph.merge limit.merge")
              .Returns("MergeConflicts 400 404 412")}),
    Spec("/merges/round", auth::kReadData,
         "Takes one step of a round for another site. A push also needs the right to manage the "
         "graph.",
         {OnPost(TakeStep).Takes("MergeStep")
              .Returns("MergeStepAnswer 400 404 410 413 415 422 @commit")}),
};
// clang-format on

constexpr openapi::Parameter kMergeParameters[] = {
    {"graph.merge", "query", "string", "The IRI of a mergeable graph."},
    {"digest.merge", "query", "boolean",
     "Scans each graph that the caller may read, and adds its counts and digests."},
    {"limit.merge", "query", "integer", "The most conflicts to list. The default is 1000.", false,
     1},
};

constexpr openapi::RequestBody kMergeBodies[] = {
    {"NewMergeableGraph", "The body names the graph and its policies.",
     "application/json=NewMergeableGraph"},
    {"MergePeer", "The body names the graph and the peer.", "application/json=NewMergePeer"},
    {"MergeChoice", "The body chooses the graph and the peer.", "application/json=MergeChoice"},
    {"MergeLeave", "The body names the graph.", "application/json=MergeLeave"},
    {"MergeRejoin", "The body names the graph.", "application/json=MergeRejoin"},
    {"MergeStep", "The body is a MergeRequest of core/proto/merge.proto.",
     "application/x-protobuf"},
};

constexpr openapi::Response kMergeResponses[] = {
    {"MergeableGraphs", 200, "The body lists the mergeable graphs.",
     "application/json=MergeableGraph[]"},
    {"MergeableGraph", 200, "The body describes the graph.", "application/json=MergeableGraph"},
    {"MergeableGraphCreated", 201, "The graph has been created.",
     "application/json=MergeableGraph"},
    {"MergeRounds", 200, "The body reports each round, also those that have failed.",
     "application/json=MergeRounds"},
    {"MergeLeft", 200, "The copy has been removed, or the peer forgotten.",
     "application/json=MergeLeft"},
    {"MergeDifferences", 200, "The body is the patch.", "application/rdf-patch",
     "Quadraft-Timestamp"},
    {"MergeConflicts", 200, "The body lists the conflicts.", "application/json=MergeConflicts"},
    {"MergeStepAnswer", 200, "The body is a MergeAnswer of core/proto/merge.proto.",
     "application/x-protobuf"},
};

constexpr openapi::Schema kMergeSchemas[] = {
    {"NewMergeableGraph",
     "A mergeable graph, with the predicates that have the policies `last` and `sum`.",
     "graph:string last?:string[] sum?:string[]"},
    {"NewMergePeer", "A peer. If `every_seconds` is missing or 0, rounds run only on request.",
     "graph:string peer:string every_seconds?:number pull_only?:boolean"},
    {"MergeChoice",
     "A sync without `graph` or `peer` covers all. The differences need `graph`, and are those to "
     "the first peer by default.",
     "graph?:string peer?:string"},
    {"MergeLeave",
     "With `peer` or `visitor`, the site only forgets that one. With `force`, it leaves even if no "
     "peer has "
     "its writes.",
     "graph:string peer?:string visitor?:string force?:boolean"},
    {"MergeRejoin",
     "The request fails if the graph has changed after the timestamp `unchanged_since`.",
     "graph:string peer?:string unchanged_since?:integer"},
    {"MergeableGraph",
     "A mergeable graph at this site. `peers` and `visitors` are empty unless the caller may "
     "operate the cluster or manage the graph.",
     "graph:string site:string last:string[] sum:string[] "
     "state:'active'|'starting'|'paused'|'stopped'|'leaving' reason?:string "
     "sites:integer peers:MergePeer[] visitors:MergeVisitor[] quads?:integer digest?:string "
     "dots?:integer root?:string"},
    {"MergePeer", "A site that this one has joined. `error` is that of the last round.",
     "url:string every_seconds:number pull_only:boolean site?:string pulled_seconds_ago?:number "
     "pushed_seconds_ago?:number "
     "lag_seconds?:number error?:string"},
    {"MergeVisitor", "A site that has joined this one.",
     "site:string user?:string pulled_seconds_ago?:number pushed_seconds_ago?:number "
     "lag_seconds?:number"},
    {"MergeRounds", "The rounds of one request. `ok` is true if all have completed.",
     "ok:boolean rounds:MergeRound[]"},
    {"MergeRound", "One pull or push. `bytes` counts the bodies of its requests and answers.",
     "graph:string peer:string direction:'pull'|'push' method:'history'|'tree' subjects:integer "
     "dots:integer inserted:integer "
     "deleted:integer transactions:integer bytes:integer seconds:number error?:string"},
    {"MergeLeft", "The graph, and the number of quads that this site has removed.",
     "graph:string removed:integer"},
    {"MergeConflicts", "The number of all conflicts, and the first ones.",
     "total:integer conflicts:MergeConflict[]"},
    {"MergeConflict",
     "A subject and a predicate with values from several sites. Terms are in the syntax of "
     "N-Triples.",
     "subject:string predicate:string policy:'all'|'last' values:MergeValue[]"},
    {"MergeValue", "One site's value. It has a `time` under the policy `last`.",
     "object:string site:string shown:boolean time?:string"},
    {"MergesStatus", "The number of mergeable graphs, and of those that wait for a rejoin.",
     "graphs:integer stopped:integer"},
};

}  // namespace
}  // namespace merging

ApiPart MergeApi() {
  return {.paths = merging::kMergePaths,
          .parameters = merging::kMergeParameters,
          .bodies = merging::kMergeBodies,
          .responses = merging::kMergeResponses,
          .schemas = merging::kMergeSchemas,
          .scope = DatasetScope::kOne,
          .manual = "merging.md",
          .rules = &merging::kMergeRules};
}

const Feature kMergeFeature = {.install = merging::InstallMerges, .api = MergeApi};

}  // namespace quadraft::node
