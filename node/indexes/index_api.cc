// Serves and describes /indexes, and declares the feature.
#include "node/api/call.h"
#include "node/indexes/indexes.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kIndexTimeoutMsMax = 86'400'000;

constexpr ParameterRules kIndexRules = {.unknown = "this request has no parameter {encoded}",
                                        .repeated = {}};
constexpr ParameterRules kNewIndexRules = {
    .unknown =
        "this request has no parameter {encoded}; the options of an index belong into the body",
    .repeated = {}};

HttpAnswer ListIndexes(const Call& call) {
  const bool figures = call.Flag("figures", true);
  co_return JsonTextResponse(co_await call.Get<Indexes>().List(call.by(), figures));
}

HttpAnswer CreateIndex(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const auto wish, ParseIndexRequest(call.segment(), call.request.body));
  Duration timeout = milliseconds(call.Number("timeout"));
  if (timeout == Duration(0)) timeout = call.Get<FeatureContext>().settings.Now().query_timeout;
  QR_CO_ASSIGN_OR_RETURN(
      const Indexes::Created created,
      co_await call.Get<Indexes>().Create(wish, timeout, call.Flag("dry-run"), call.by()));
  co_return JsonTextResponse(created.json, created.is_new ? 201 : 200);
}

HttpAnswer DropIndex(const Call& call) {
  const bool dry_run = call.Flag("dry-run");
  co_return JsonTextResponse(co_await call.Get<Indexes>().Drop(call.segment(), dry_run, call.by()));
}

HttpAnswer VerifyIndex(const Call& call) {
  const std::function<bool()> wanted = std::not_fn(call.gone());
  co_return JsonTextResponse(
      co_await call.Get<Indexes>().Verify(call.segment(), wanted, call.by()));
}

// clang-format off
constexpr Path kIndexPaths[] = {
    Spec("/indexes", auth::kSee,
         "Lists the text, spatial, vector and key indexes for a caller who may query or operate.",
         {OnGet(ListIndexes).With("figures.index").Tolerates("dry-run.change")
              .Returns("Indexes 400 403")})
        .AlsoNeeds({auth::kReadData | auth::kOperate, "read or operate"}),
    Spec("/indexes/NAME", auth::kAdmin, "Creates or drops an index.",
         {OnPut(CreateIndex, "Creates an index, which the nodes then build in the background.")
              .With("dry-run.change timeout.index").Takes("NewIndex").Under(kNewIndexRules)
              .Returns("IndexExists IndexCreated 400 422 @commit"),
          OnDelete(DropIndex, "Drops an index.").With("dry-run.change")
              .Returns("IndexDropped 400 404 @commit")}),
    Spec("/indexes/NAME/verify", auth::kOperate,
         "Makes every node compare its part of an index with its data, and waits for the result.",
         {OnPost(VerifyIndex).Tolerates("dry-run.change").Returns("IndexVerified 400 404 412")}),
};
// clang-format on

constexpr openapi::Parameter kIndexParameters[] = {
    {"figures.index", "query", "boolean",
     "With `false` the answer has only the definitions, and no other node is asked for figures."},
    {"timeout.index", "query", "integer",
     "How many milliseconds the measurement of the mean length may take. The default is the "
     "setting `query-timeout`.",
     false, 0, kIndexTimeoutMsMax, "timeout must be a number of milliseconds up to {most}"},
};

constexpr openapi::RequestBody kIndexBodies[] = {
    {"NewIndex", "The body is the definition.", "application/json=NewIndex"},
};

constexpr openapi::Response kIndexResponses[] = {
    {"Indexes", 200, "The body lists the indexes, oldest first.", "application/json=Index[]"},
    {"IndexExists", 200, "The same index exists already, or this was a dry run.",
     "application/json=Index|DryRun"},
    {"IndexCreated", 201, "The index has been created.", "application/json=Index"},
    {"IndexDropped", 200, "The index has been dropped, or this was a dry run.",
     "application/json=DroppedIndex|DryRun"},
    {"IndexVerified", 200, "The body says what each node has found.",
     "application/json=IndexVerification"},
};

constexpr openapi::Schema kIndexSchemas[] = {
    {"NewIndex",
     "The definition of an index, with only the options of its kind. Without predicates it covers "
     "all. A key index needs `predicates`, a vector index needs `dimensions`, and a missing "
     "`mean_length` is measured.",
     "name?:string kind:'text'|'geo'|'vector'|'key' predicates?:string[] "
     "analyzer?:'words'|'keyword'|'stems' fold_accents?:boolean mean_length?:number "
     "relations?:boolean dimensions?:integer metric?:'cosine'|'dot'|'euclidean'"},
    {"Index",
     "An index. Only a caller who may read all graphs or operate the cluster sees `progress`, "
     "which runs from 0 to 1, `bytes` and `nodes`. They cover the nodes that are not in `unknown`. "
     "A key index has only `progress`, and `unused` in a classic cluster. A text index with "
     "`older_analyzer` does not normalize spelling until it is dropped and created again.",
     "name:string kind:'text'|'geo'|'vector'|'key' predicates:string[] "
     "analyzer?:'words'|'keyword'|'stems' fold_accents?:boolean mean_length?:number "
     "relations?:boolean dimensions?:integer metric?:'cosine'|'dot'|'euclidean' progress?:number "
     "bytes?:integer nodes?:IndexOnNode[] unknown?:UnknownNode[] unused?:boolean "
     "older_analyzer?:boolean"},
    {"IndexOnNode", "One node's part of an index. `problem` says what keeps it from building.",
     "node:integer progress:number bytes:integer problem?:string"},
    {"DroppedIndex", "A dropped index, and the nodes that have not confirmed the change.",
     "name:string unknown:UnknownNode[]"},
    {"IndexVerification",
     "The result of a verification. `sound` is true if every node has finished without finding "
     "damage.",
     "name:string sound:boolean nodes:IndexVerdict[] unknown:UnknownNode[]"},
    {"IndexVerdict",
     "How many stored companions a node has compared, and how many of them it is rebuilding. "
     "`unchecked_rows` counts the stored rows that had no companion. For a key index, one node "
     "compares the entries of all shards, and `stale_entries` counts those whose quads are gone.",
     "node:integer companions:integer damaged:integer unchecked_rows:integer problems:string[] "
     "stale_entries?:integer"},
    {"IndexInProgress", "An index that a node is building.", "name:string progress:number"},
};

constexpr openapi::Placeholder kIndexPlaceholders[] = {
    {"indexes", "The name of the index.", CheckIndexName}};

}  // namespace

ApiPart IndexApi() {
  return {.paths = kIndexPaths,
          .parameters = kIndexParameters,
          .bodies = kIndexBodies,
          .responses = kIndexResponses,
          .schemas = kIndexSchemas,
          .placeholders = kIndexPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "indexes.md",
          .rules = &kIndexRules};
}

const Feature kIndexFeature = {
    .install = [](const FeatureContext& context) { context.services.Add<Indexes>(context); },
    .api = IndexApi};

}  // namespace quadraft::node
