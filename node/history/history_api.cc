// Describes /diff and the parameters for reads of the past, and declares the feature.
#include "node/history/diffs.h"
#include "node/history/history.h"

namespace quadraft::node {
namespace {

HttpAnswer ServeDiff(const Call& call) { return call.Get<Diffs>().Serve(call); }

void InstallHistory(const FeatureContext& context) {
  context.services.Add<History>(context);
  context.services.Add<Diffs>(context);
}

// clang-format off
constexpr Path kHistoryPaths[] = {
    Spec("/diff", auth::kReadData, "Returns the net difference between two moments, as RDF Patch.",
         {OnGet(ServeDiff).Under(kUndecoded)
              .With("from.diff to.diff graph.diff default.diff subj.diff pred.diff obj.diff "
                    "blank-nodes timeout Accept-Encoding").Returns("Diff 400 410 412 422 504")}),
};
// clang-format on

constexpr openapi::Parameter kHistoryParameters[] = {
    {"at", "query", "string",
     "The moment of the past to read: a timestamp, such as the `log_index` of an update, or a time "
     "such as `2027-01-05T10:00:00Z`."},
    {"after", "query", "integer",
     "A timestamp that a stale read must cover, from the `Quadraft-Timestamp` of an earlier "
     "response."},
    {"from.diff", "query", "string",
     "The moment to which the patch applies: a timestamp, a time or `now`.", true},
    {"to.diff", "query", "string",
     "The moment that the patch leads to. It may lie before `from`, and is `now` by default."},
    {"graph.diff", "query", "string[]", "The graphs to compare. The default is all."},
    {"default.diff", "query", "'true'", "Adds the default graph to those. It needs no value."},
    {"subj.diff", "query", "string", "The subject to match, as an IRI or in N-Triples syntax."},
    {"pred.diff", "query", "string", "The predicate to match, as an IRI or in N-Triples syntax."},
    {"obj.diff", "query", "string", "The object to match, as an IRI or in N-Triples syntax."},
};

constexpr openapi::Response kHistoryResponses[] = {
    {"Diff", 200,
     "The body is an RDF Patch with one transaction. Its headers `from` and `to` have the two "
     "timestamps.",
     "application/rdf-patch", "Quadraft-Timestamp Quadraft-Mark Content-Encoding"},
};

constexpr openapi::ResponseHeader kHistoryHeaders[] = {
    {"Quadraft-Timestamp", "integer",
     "The highest timestamp that the response may reflect. It is a value for `at` and `after`."},
    {"Quadraft-Mark", "string",
     "The time of the mark that stood for the time in the request, in the form of RFC 3339."},
};

constexpr openapi::Schema kHistorySchemas[] = {
    {"HistoryMarks", "The marks that translate times into timestamps.",
     "marks:integer oldest_mark:string newest_mark:string"},
};

}  // namespace

ApiPart HistoryApi() {
  return {.paths = kHistoryPaths,
          .parameters = kHistoryParameters,
          .responses = kHistoryResponses,
          .headers = kHistoryHeaders,
          .schemas = kHistorySchemas,
          .scope = DatasetScope::kOne,
          .manual = "history.md"};
}

const Feature kHistoryFeature = {.install = InstallHistory, .api = HistoryApi};

}  // namespace quadraft::node
