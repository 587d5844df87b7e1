#include "node/feed/change_request.h"

#include <charconv>
#include <set>

#include "core/rdf/patch.h"
#include "net/http/event_stream.h"
#include "node/txn/changes.h"
#include "node/txn/marks.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/parameters.h"

namespace quadraft::node {
namespace {

std::optional<uint64_t> FeedNumber(std::string_view text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

bool AcceptsPatch(std::string_view accept) {
  for (const std::string_view type :
       {rdf::kPatchMediaType, std::string_view("application/*"), std::string_view("*/*")}) {
    if (accept.find(type) != std::string_view::npos) return true;
  }
  return accept.empty();
}

Status DecodeFeedField(std::string_view name, std::string_view value, FeedRequest* request) {
  const std::optional<uint64_t> number = FeedNumber(value);
  if (name == "since") {
    QR_ASSIGN_OR_RETURN(request->start, FeedStart::Parse(value));
  } else if (name == "initial") {
    if (value != "true" && value != "false") return InvalidArgument("initial is true or false");
    request->asks_initial = value == "true";
  } else if (name == "feed") {
    if (value.empty()) return InvalidArgument("feed is the name of a feed; GET /feeds lists them");
    request->feed = value;
  } else if (name == "blank-nodes") {
    QR_ASSIGN_OR_RETURN(request->bracketed_blanks, sparql::DecodeBracketedBlanks(value));
  } else if ((name == "wait" || name == "limit") && request->events) {
    return InvalidArgument(name, " applies to pages, and this request accepts an event stream");
  } else if (name == "wait") {
    if (!number || *number > FeedRequest::kWaitSecondsMax)
      return InvalidArgument("wait is a number of seconds up to ", FeedRequest::kWaitSecondsMax);
    request->wait = seconds(*number);
  } else if (name == "limit") {
    if (!number || *number == 0 || *number > FeedRequest::kLimitMax)
      return InvalidArgument("limit is a number of changes from 1 to ", FeedRequest::kLimitMax);
    request->limit = *number;
  } else {
    return InvalidArgument(
        "/changes has no parameter '", name,
        "'; it takes since, initial, feed, subj, pred, obj, graph, blank-nodes, wait and limit");
  }
  return OkStatus();
}

}  // namespace

Status ScopeChanged() {
  return CursorGone(
      "the cursor was issued for another filter or for other read rights, so the consumer's copy "
      "may lack quads or have too many");
}

Status AsFeedError(const Status& status) {
  const std::optional<Timestamp> oldest = OldestLeft(status);
  if (!oldest) return status;
  return CursorGone(StrCat("the cluster keeps only the changes after timestamp ", *oldest,
                           "; earlier ones were older than the setting `history`, or an erasure or "
                           "a full disk has removed them"));
}

StatusOr<FeedStart> FeedStart::Parse(std::string_view text) {
  if (text == "now") return FeedStart{.kind = Kind::kNow};
  if (const std::optional<uint64_t> number = FeedNumber(text))
    return FeedStart{.kind = Kind::kTimestamp, .cursor = {.at = Timestamp(*number)}};
  QR_ASSIGN_OR_RETURN(const Cursor cursor, Cursor::Parse(text));
  return FeedStart{.kind = Kind::kCursor, .cursor = cursor};
}

StatusOr<Cursor> FeedStart::Resolve(const Cursor& present, const txn::RecordTable& records,
                                    std::string_view dataset_id) const {
  if (kind != Kind::kCursor && kind != Kind::kTimestamp) return present;
  if (kind == Kind::kCursor) {
    QR_RETURN_IF_ERROR(CheckEpoch(cursor, records));
    if (cursor.scope != present.scope) return ScopeChanged();
  } else if (cursor.at < HistoryStartIn(records)) {
    return CursorGone(
        StrCat("the cluster was recovered or restored after the timestamp ", cursor.at));
  } else if (cursor.at < DatasetStartIn(records, dataset_id).at) {
    return CursorGone(StrCat("the dataset was created after the timestamp ", cursor.at));
  }
  if (cursor.at > present.at) {
    return InvalidArgument("the timestamp ", cursor.at, " lies in the future; the cluster is at ",
                           present.at);
  }
  return Cursor{cursor.at, present.epoch, present.scope};
}

StatusOr<FeedRequest> FeedRequest::Decode(const http::Request& request) {
  FeedRequest decoded;
  decoded.accept = http::Find(request.headers, "accept");
  decoded.events = http::AcceptsEventStream(decoded.accept);
  decoded.head_only = request.method == "HEAD";
  if (!decoded.events && !AcceptsPatch(decoded.accept)) {
    return sparql::NotAcceptable(decoded.accept,
                                 StrCat(rdf::kPatchMediaType, ", ", http::kEventStreamType));
  }
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  std::set<std::string_view> given;
  for (const auto& [name, value] : fields) {
    if (FeedFilter::IsParameter(name)) {
      QR_RETURN_IF_ERROR(decoded.filter.Add(name, value));
      continue;
    }
    QR_RETURN_IF_ERROR(DecodeFeedField(name, value, &decoded));
    if (!given.insert(name).second) return InvalidArgument("the parameter ", name, " is repeated");
  }
  if (!decoded.feed.empty() && !decoded.filter.empty())
    return InvalidArgument("a named feed has its own filter; leave out subj, pred, obj and graph");
  if (decoded.asks_initial) {
    if (decoded.start.kind != FeedStart::Kind::kUnset)
      return InvalidArgument("initial=true begins with the present quads; leave out since");
    decoded.start.kind = FeedStart::Kind::kInitial;
  }
  if (const std::string_view id = http::Find(request.headers, "last-event-id"); !id.empty()) {
    QR_ASSIGN_OR_RETURN(const Cursor cursor, Cursor::Parse(id));
    decoded.start = {FeedStart::Kind::kCursor, cursor};
    decoded.reconnects = true;
  }
  return decoded;
}

}  // namespace quadraft::node
