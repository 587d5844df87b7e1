// The paths of the change feed, and their description.
#include "node/http/api_parts.h"
#include "node/http/feed_handler.h"

namespace quadraft::node {
namespace {

// The handler checks the owner of a named feed, and that a user who acknowledges may read data.
// clang-format off
constexpr Path kFeedPaths[] = {
    Path("/changes", auth::kReadData,
         "Returns the committed changes after a cursor, as a page of RDF Patch or as server-sent "
         "events.",
         {OnGet()
              .With("since.feed initial.feed feed.feed @feed-filter wait.feed limit.feed "
                    "Last-Event-ID").Returns("FeedChanges 400 404 406 412 FeedReset")})
        .StreamedBy<&FeedHandler::ChangesPage>(),
    Path("/feeds", auth::kSee,
         "Lists the caller's named feeds with their lag. Operators see all feeds.",
         {OnGet().Returns("NamedFeeds 400 412")}).StreamedBy<&FeedHandler::FeedsPage>(),
    Path("/feeds/NAME", auth::kSee, auth::kReadData,
         "Describes, creates or drops a named feed, whose cursor the cluster keeps.",
         {OnGet("Describes a named feed.").Returns("NamedFeed 400 404 412"),
          OnPut("Creates a named feed that belongs to the caller.").With("since.feed @feed-filter")
              .Returns("NamedFeed NamedFeedCreated 400 409 FeedReset 412 422 504")
              .Audited(kAuditShowsNoQuads),
          OnDelete("Drops a named feed, and ends its hold.").Returns("Done 400 404 409 412 504")
              .Audited(kAuditShowsNoQuads)}).StreamedBy<&FeedHandler::FeedsPage>(),
    Path("/feeds/NAME/ack", auth::kSee,
         "Stores the cursor up to which the consumer of a named feed has processed the changes.",
         {OnPost().With("cursor.feed").Returns("Done 400 404 409 FeedReset 412 504")})
        .StreamedBy<&FeedHandler::FeedsPage>(),
};
// clang-format on

constexpr openapi::Group kFeedGroups[] = {
    {"@feed-filter", "subj.feed pred.feed obj.feed graph.feed"},
};

constexpr openapi::Parameter kFeedParameters[] = {
    {"since.feed", "query", "string",
     "A cursor, a timestamp, or `now`, which is the default. The changes begin after it."},
    {"initial.feed", "query", "boolean",
     "Begins with the matching quads that exist now, as one change."},
    {"feed.feed", "query", "string",
     "A named feed. It gives the filter, and its cursor is the default of `since`."},
    {"subj.feed", "query", "string[]",
     "A quad must have one of these IRIs or blank nodes as its subject."},
    {"pred.feed", "query", "string[]", "A quad must have one of these IRIs as its predicate."},
    {"obj.feed", "query", "string[]",
     "A quad must have one of these objects, each an IRI or a term as in N-Triples."},
    {"graph.feed", "query", "string[]",
     "A quad must be in one of these graphs. `default` names the default graph."},
    {"wait.feed", "query", "integer",
     "How many seconds a page waits for its first change, up to 300. The default is 0."},
    {"limit.feed", "query", "integer", "The most changes in a page. The default is 10,000."},
    {"cursor.feed", "query", "string", "The cursor to store. It may also be sent as the body."},
    {"Last-Event-ID", "header", "string", "A cursor that replaces `since` and `initial`."},
};

constexpr openapi::Response kFeedResponses[] = {
    {"FeedChanges", 200, "The body is a page of changes, or a stream of events that does not end.",
     "application/rdf-patch text/event-stream", "Quadraft-Cursor Quadraft-More"},
    {"FeedReset", 410,
     "The cursor is of another epoch, filter or set of rights, or its history is gone. The "
     "consumer must start again.",
     "@error"},
    {"NamedFeeds", 200, "The body lists named feeds.", "application/json=NamedFeeds"},
    {"NamedFeed", 200, "The body describes the feed.", "application/json=NamedFeed"},
    {"NamedFeedCreated", 201, "The feed was created.", "application/json=NamedFeed"},
};

constexpr openapi::ResponseHeader kFeedHeaders[] = {
    {"Quadraft-Cursor", "string", "The cursor after this page."},
    {"Quadraft-More", "boolean", "Whether the page ends before the present."},
};

constexpr openapi::Schema kFeedSchemas[] = {
    {"NamedFeeds", "A list of named feeds.", "feeds:NamedFeed[]"},
    {"NamedFeed", "A named feed. A feed in the state `reset` has no lag.",
     "name:string owner:string filter?:FeedFilter cursor:string state:'held'|'expired'|'reset' "
     "lag_seconds?:integer lag_timestamps?:integer hold_seconds?:integer"},
    {"FeedFilter",
     "The values of a filter. One that an erasure has replaced by its digest is null.",
     "subj?:any[] pred?:any[] obj?:any[] graph?:any[]"},
};

constexpr openapi::Placeholder kFeedPlaceholders[] = {{"feeds", "The name of the feed."}};

}  // namespace

ApiPart FeedApi() {
  return {.paths = kFeedPaths,
          .parameters = kFeedParameters,
          .responses = kFeedResponses,
          .headers = kFeedHeaders,
          .schemas = kFeedSchemas,
          .groups = kFeedGroups,
          .placeholders = kFeedPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "feeds.md"};
}

}  // namespace quadraft::node
