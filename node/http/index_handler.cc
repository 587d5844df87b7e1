#include "node/http/index_handler.h"

#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/http/parameters.h"
#include "node/indexes/indexes.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kIndexTimeoutMsMax = 86'400'000;

struct IndexParameters {
  bool dry_run = false;
  bool figures = true;
  // Zero stands for the node's default.
  uint64_t timeout_ms = 0;
};

// An unknown parameter is an error, because it may be an option that belongs into the body.
StatusOr<IndexParameters> ParseIndexParameters(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
  const bool creates = request.method == "PUT";
  IndexParameters parameters;
  for (const auto& [name, value] : fields) {
    if (name == "dry-run") {
      QR_ASSIGN_OR_RETURN(parameters.dry_run, ParseTrueOrFalse(name, value));
    } else if (name == "figures" && request.path == "/indexes") {
      QR_ASSIGN_OR_RETURN(parameters.figures, ParseTrueOrFalse(name, value));
    } else if (name == "timeout" && creates) {
      if (!absl::SimpleAtoi(value, &parameters.timeout_ms) ||
          parameters.timeout_ms > kIndexTimeoutMsMax) {
        return InvalidArgument("timeout must be a number of milliseconds up to ",
                               kIndexTimeoutMsMax);
      }
    } else {
      return InvalidArgument("this request has no parameter ", http::PercentEncode(name),
                             creates ? "; the options of an index belong into the body" : "");
    }
  }
  return parameters;
}

StatusOr<std::string> IndexNameIn(std::string_view path) {
  path.remove_prefix(std::string_view("/indexes/").size());
  QR_ASSIGN_OR_RETURN(std::string name, http::PercentDecode(path.substr(0, path.find('/'))));
  QR_RETURN_IF_ERROR(CheckIndexName(name));
  return name;
}

StatusOr<http::Response> IndexResponse(const StatusOr<std::string>& json, int status = 200) {
  QR_RETURN_IF_ERROR(json.status());
  return TextResponse(status, *json + "\n", "application/json");
}

}  // namespace

void IndexHandler::IndexesPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(std::move(request), std::move(writer)));
}

Task<void> IndexHandler::Serve(http::Request request, http::ResponseWriter writer) {
  std::function<bool()> wanted = [&writer] { return !writer.client_gone(); };
  StatusOr<http::Response> response = co_await Answer(request, std::move(wanted));
  if (response.ok()) co_return SendResponse(writer, *std::move(response));
  writer.notes().reason = Message(response.status());
  RespondError(writer, response.status(), AcceptOf(request));
}

Task<StatusOr<http::Response>> IndexHandler::Answer(const http::Request& request,
                                                    std::function<bool()> wanted) {
  Indexes& indexes = parts_.indexes;
  QR_CO_ASSIGN_OR_RETURN(const IndexParameters parameters, ParseIndexParameters(request));
  if (request.path == "/indexes")
    co_return IndexResponse(co_await indexes.List(request.by, parameters.figures));
  QR_CO_ASSIGN_OR_RETURN(const std::string name, IndexNameIn(request.path));
  if (request.method == "POST")
    co_return IndexResponse(co_await indexes.Verify(name, std::move(wanted), request.by));
  if (request.method == "DELETE")
    co_return IndexResponse(co_await indexes.Drop(name, parameters.dry_run, request.by));
  QR_CO_ASSIGN_OR_RETURN(IndexRequest wish, ParseIndexRequest(name, request.body));
  Duration timeout = parts_.settings.Now().query_timeout;
  if (parameters.timeout_ms != 0) timeout = milliseconds(parameters.timeout_ms);
  QR_CO_ASSIGN_OR_RETURN(
      const Indexes::Created created,
      co_await indexes.Create(std::move(wish), timeout, parameters.dry_run, request.by));
  co_return IndexResponse(created.json, created.is_new ? 201 : 200);
}

}  // namespace quadraft::node
