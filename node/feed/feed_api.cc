// Serves and describes /changes and /feeds.
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "node/api/call.h"
#include "node/feed/feeds.h"
#include "node/feed/named_feeds.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kOneFeedCursor =
    "an acknowledgement takes one cursor, as the parameter cursor or as the body";
constexpr std::string_view kOddFeedParameter =
    "the parameter '{name}' is unknown or repeated; a feed takes subj, pred, obj, graph and since";
constexpr ParameterRules kFeedAckRules = {
    .unknown = kOneFeedCursor, .repeated = kOneFeedCursor, .strict = true};
constexpr ParameterRules kNewFeedRules = {
    .unknown = kOddFeedParameter, .repeated = {}, .strict = true};

Status CheckNoFeedParameters(const http::Request& request) {
  if (request.query.empty()) return OkStatus();
  return InvalidArgument(request.method, " ", request.path, " takes no parameters");
}

HttpAnswer GetChanges(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(FeedRequest request, FeedRequest::Decode(call.request));
  call.Get<Feeds>().ServeChanges(std::move(request), call.by(), call.TakeWriter());
  co_return Streamed();
}

HttpAnswer DescribeFeeds(const Call& call, std::optional<std::string> name) {
  QR_CO_RETURN_IF_ERROR(CheckNoFeedParameters(call.request));
  co_return JsonTextResponse(co_await call.Get<Feeds>().named().Describe(name, call.by()));
}
HttpAnswer GetFeeds(const Call& call) { return DescribeFeeds(call, std::nullopt); }
HttpAnswer GetFeed(const Call& call) { return DescribeFeeds(call, call.segment()); }

HttpAnswer PutFeed(const Call& call) {
  if (!call.request.body.empty())
    co_return InvalidArgument("a feed is described by the parameters of its URL; send no body");
  FeedFilter filter;
  FeedStart start;
  for (const auto& [key, value] : call.fields()) {
    if (FeedFilter::IsParameter(key)) {
      QR_CO_RETURN_IF_ERROR(filter.Add(key, value));
    } else if (start.kind == FeedStart::Kind::kUnset) {
      QR_CO_ASSIGN_OR_RETURN(start, FeedStart::Parse(value));
    } else {
      co_return InvalidArgument(absl::StrReplaceAll(Absl(kOddFeedParameter), {{"{name}", key}}));
    }
  }
  NamedFeeds& named = call.Get<Feeds>().named();
  const std::string& name = call.segment();
  QR_CO_ASSIGN_OR_RETURN(const bool created, co_await named.Create(name, filter, start, call.by()));
  const StatusOr<std::string> json = co_await named.Describe(name, call.by());
  co_return JsonTextResponse(json, created ? 201 : 200);
}

HttpAnswer DeleteFeed(const Call& call) {
  QR_CO_RETURN_IF_ERROR(CheckNoFeedParameters(call.request));
  co_return NoContent(co_await call.Get<Feeds>().named().Drop(call.segment(), call.by()));
}

// The audit log omits acknowledgements, which a consumer sends all the time.
HttpAnswer PostFeedAck(const Call& call) {
  std::string_view body = Std(absl::StripAsciiWhitespace(Absl(call.request.body)));
  if (body.starts_with("cursor=")) body.remove_prefix(body.find('=') + 1);
  if (call.Has("cursor") != body.empty()) co_return InvalidArgument(kOneFeedCursor);
  QR_CO_ASSIGN_OR_RETURN(const Cursor cursor, Cursor::Parse(call.Text("cursor", body)));
  NamedFeeds& named = call.Get<Feeds>().named();
  co_return NoContent(co_await named.Acknowledge(call.segment(), cursor, call.by()));
}

// The operations check the owner of a named feed, and that a user who acknowledges may read data.
// clang-format off
constexpr Path kFeedPaths[] = {
    Spec("/changes", auth::kReadData,
         "Returns the committed changes after a cursor, as a page of RDF Patch or as server-sent "
         "events.",
         {OnGet(GetChanges)
              .With("since.feed initial.feed feed.feed @feed-filter wait.feed limit.feed "
                    "blank-nodes Last-Event-ID").Returns("FeedChanges 400 404 406 412 FeedReset")}),
    Spec("/feeds", auth::kSee,
         "Lists the caller's named feeds with their lag. Operators see all feeds.",
         {OnGet(GetFeeds).Returns("NamedFeeds 400 412")}),
    Spec("/feeds/NAME", auth::kSee, auth::kReadData,
         "Describes, creates or drops a named feed, whose cursor the cluster keeps.",
         {OnGet(GetFeed, "Describes a named feed.").Returns("NamedFeed 400 404 412"),
          OnPut(PutFeed, "Creates a named feed that belongs to the caller.")
              .With("since.feed @feed-filter")
              .Returns("NamedFeed NamedFeedCreated 400 409 FeedReset 412 422 504")
              .Audited(kAuditAsChange | kAuditShowsNoQuads).Under(kNewFeedRules),
          OnDelete(DeleteFeed, "Drops a named feed, and ends its hold.")
              .Returns("Done 400 404 409 412 504").Audited(kAuditAsChange | kAuditShowsNoQuads)}),
    Spec("/feeds/NAME/ack", auth::kSee,
         "Stores the cursor up to which the consumer of a named feed has processed the changes.",
         {OnPost(PostFeedAck).With("cursor.feed").Returns("Done 400 404 409 FeedReset 412 504")
              .Under(kFeedAckRules)}),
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

constexpr openapi::Placeholder kFeedPlaceholders[] = {
    openapi::Verbatim("feeds", "The name of the feed.")};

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
          .manual = "feeds.md",
          .rules = &kUndecoded};
}

constinit const Feature kFeedFeature = {
    .install = [](const FeatureContext& context) { context.services.Add<Feeds>(context); },
    .erase_from_restored = EraseFromRestoredFeeds,
    .api = FeedApi};

}  // namespace quadraft::node
