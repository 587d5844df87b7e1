// The paths of mergeable graphs, and their description.
#include "node/http/api_parts.h"
#include "node/http/merge_handler.h"

namespace quadraft::node {
namespace {

// clang-format off
constexpr Path kMergePaths[] = {
    Path("/merges", auth::kSee,
         "Lists the mergeable graphs that the caller may read, with each peer's lag. An operator "
         "sees all.",
         {OnGet().With("graph.merge digest.merge").Returns("MergeableGraphs 400 403 404")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/create", auth::kAdmin, "Creates a mergeable graph with its policies.",
         {OnPost().Takes("NewMergeableGraph")
              .Returns("MergeableGraph MergeableGraphCreated 400 @commit")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/join", auth::kAdmin,
         "Adds or changes a peer of a mergeable graph, and creates the graph with the peer's "
         "policies if it is missing.",
         {OnPost().Takes("MergePeer").Returns("MergeableGraph 400 502 @commit")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/sync", auth::kOperate,
         "Pulls from the peers and pushes to them, and waits for the result.",
         {OnPost().Takes("MergeChoice").Returns("MergeRounds 400 404 409 412")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/leave", auth::kAdmin,
         "Removes this site's copy of a mergeable graph, or forgets one peer. It deletes nothing "
         "at other sites.", {OnPost().Takes("MergeLeave").Returns("MergeLeft 400 404 @commit")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/differences", auth::kAdmin,
         "Returns the patch that turns a peer's copy of a mergeable graph into this site's.",
         {OnPost().Takes("MergeChoice").Returns("MergeDifferences 400 404 409 412 422 502")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/rejoin", auth::kAdmin,
         "Replaces this site's copy of a mergeable graph by a peer's, under a new name of the "
         "site.", {OnPost().Takes("MergeRejoin").Returns("MergeRounds 400 404 502 @commit")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/conflicts", auth::kReadData,
         "Lists the values of a mergeable graph that are in conflict.",
         {OnGet().With("graph.merge limit.merge").Returns("MergeConflicts 400 404 412")})
        .StreamedBy<&MergeHandler::MergesPage>(),
    Path("/merges/round", auth::kReadData,
         "Takes one step of a round for another site. A push also needs the right to manage the "
         "graph.",
         {OnPost().Takes("MergeStep").Returns("MergeStepAnswer 400 404 410 413 415 422 @commit")})
        .StreamedBy<&MergeHandler::MergesPage>(),
};
// clang-format on

constexpr openapi::Parameter kMergeParameters[] = {
    {"graph.merge", "query", "string", "The IRI of a mergeable graph."},
    {"digest.merge", "query", "boolean",
     "Scans each graph that the caller may read, and adds its counts and digests."},
    {"limit.merge", "query", "integer", "The most conflicts to list. The default is 1000."},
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

ApiPart MergeApi() {
  return {.paths = kMergePaths,
          .parameters = kMergeParameters,
          .bodies = kMergeBodies,
          .responses = kMergeResponses,
          .schemas = kMergeSchemas,
          .scope = DatasetScope::kFirst,
          .manual = "merging.md"};
}

}  // namespace quadraft::node
