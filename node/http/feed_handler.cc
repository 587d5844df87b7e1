#include "node/http/feed_handler.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/feed/feeds.h"
#include "node/feed/named_feeds.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kFeedsPrefix = "/feeds/";

// The cursor is the parameter `cursor`, or else the body.
StatusOr<Cursor> AcknowledgedCursor(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  std::string_view body = Std(absl::StripAsciiWhitespace(Absl(request.body)));
  if (body.starts_with("cursor=")) body.remove_prefix(body.find('=') + 1);
  if (fields.empty() && !body.empty()) return Cursor::Parse(body);
  if (fields.size() == 1 && fields[0].first == "cursor" && body.empty())
    return Cursor::Parse(fields[0].second);
  return InvalidArgument(
      "an acknowledgement takes one cursor, as the parameter cursor or as the body");
}

http::Response FeedJsonResponse(int status, const std::string& json) {
  return TextResponse(status, json + "\n", "application/json");
}

}  // namespace

void FeedHandler::ChangesPage(http::Request request, http::ResponseWriter writer) {
  StatusOr<FeedRequest> decoded = FeedRequest::Decode(request);
  if (!decoded.ok()) return RespondError(writer, decoded.status(), AcceptOf(request));
  parts_.feeds.ServeChanges(*std::move(decoded), std::move(request.by), std::move(writer));
}

void FeedHandler::FeedsPage(http::Request request, http::ResponseWriter writer) {
  // The audit log records these. It omits acknowledgements, which a consumer sends all the time.
  writer.notes().changes = request.method == "PUT" || request.method == "DELETE";
  parts_.tasks.Spawn(Answer(std::move(request), std::move(writer)));
}

Task<void> FeedHandler::Answer(http::Request request, http::ResponseWriter writer) {
  StatusOr<http::Response> response = co_await Respond(request);
  if (!response.ok()) co_return RespondError(writer, response.status(), AcceptOf(request));
  SendResponse(writer, *std::move(response));
}

Task<StatusOr<http::Response>> FeedHandler::Respond(const http::Request& request) {
  NamedFeeds& named = parts_.feeds.named();
  std::optional<std::string> name;
  if (request.path.starts_with(kFeedsPrefix)) {
    const std::string_view rest = std::string_view(request.path).substr(kFeedsPrefix.size());
    name = rest.substr(0, rest.find('/'));
  }
  const std::string own = name.value_or("");
  if (request.method == "PUT") co_return co_await Create(own, request);
  if (request.method == "POST") {
    QR_CO_ASSIGN_OR_RETURN(const Cursor cursor, AcknowledgedCursor(request));
    QR_CO_RETURN_IF_ERROR(co_await named.Acknowledge(own, cursor, request.by));
    co_return http::Response{.status = 204};
  }
  if (!request.query.empty())
    co_return InvalidArgument(request.method, " ", request.path, " takes no parameters");
  if (request.method == "DELETE") {
    QR_CO_RETURN_IF_ERROR(co_await named.Drop(own, request.by));
    co_return http::Response{.status = 204};
  }
  QR_CO_ASSIGN_OR_RETURN(const std::string json, co_await named.Describe(name, request.by));
  co_return FeedJsonResponse(200, json);
}

Task<StatusOr<http::Response>> FeedHandler::Create(std::string name, const http::Request& request) {
  if (!request.body.empty())
    co_return InvalidArgument("a feed is described by the parameters of its URL; send no body");
  QR_CO_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  FeedFilter filter;
  FeedStart start;
  for (const auto& [key, value] : fields) {
    if (FeedFilter::IsParameter(key)) {
      QR_CO_RETURN_IF_ERROR(filter.Add(key, value));
    } else if (key == "since" && start.kind == FeedStart::Kind::kUnset) {
      QR_CO_ASSIGN_OR_RETURN(start, FeedStart::Parse(value));
    } else {
      co_return InvalidArgument(
          "the parameter '", key,
          "' is unknown or repeated; a feed takes subj, pred, obj, graph and since");
    }
  }
  NamedFeeds& named = parts_.feeds.named();
  QR_CO_ASSIGN_OR_RETURN(const bool created,
                         co_await named.Create(name, filter, start, request.by));
  QR_CO_ASSIGN_OR_RETURN(const std::string json, co_await named.Describe(name, request.by));
  co_return FeedJsonResponse(created ? 201 : 200, json);
}

}  // namespace quadraft::node
