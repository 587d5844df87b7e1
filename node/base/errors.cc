#include "node/base/errors.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "net/http/percent.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {

http::Response ErrorResponse(const Status& status, std::string_view accept) {
  sparql::Body body = sparql::ErrorBody(status, accept);
  http::Response response{.status = sparql::HttpStatusFor(status),
                          .headers = {{"content-type", std::move(body.content_type)}},
                          .body = std::move(body.text)};
  std::string allowed = sparql::AllowedMethods(status);
  if (!allowed.empty()) response.headers.emplace_back("allow", std::move(allowed));
  // A read that ran out of time is 503 at RDF4J's paths, and would run out of time again.
  const bool transient = (response.status == 503 && !absl::IsDeadlineExceeded(status)) || response.status == 429;
  if (transient) response.headers.emplace_back("retry-after", "1");
  return response;
}

http::Response InterimResponse(const http::Request& request, std::string_view check,
                               std::string_view why) {
  const bool live = request.path == "/livez";
  if (!live && request.path != "/readyz")
    return ErrorResponse(Unavailable("nothing was done: ", why),
                         http::Find(request.headers, "accept"));
  return {.status = live ? 200 : 503,
          .headers = {{"content-type", "text/plain; charset=utf-8"}},
          .body = live ? std::string("ok\n") : StrCat("[-]", check, " failed: ", why, "\n")};
}

void RespondError(http::ResponseWriter& writer, const Status& status, std::string_view accept) {
  writer.notes().reason = Message(status);
  writer.Respond(ErrorResponse(status, accept)).IgnoreError();  // A client that has gone needs no answer.
}

namespace {

// These keep the head of an answer within the limits of clients and proxies.
constexpr size_t kWarningHeadersMax = 10, kWarningBytesMax = 400;

// A warning has text of the request, and a header holds only printable ASCII.
std::string AsHeaderValue(std::string_view warning) {
  std::string value;
  for (const char c : warning.substr(0, kWarningBytesMax))
    value += c >= ' ' && c <= '~' ? std::string(1, c) : http::PercentEncode({&c, 1});
  // HTTP joins repeated headers with commas, so a client takes "., " for the end of a warning.
  absl::StrReplaceAll({{"., ", ".%2C "}}, &value);
  return warning.size() > kWarningBytesMax ? value + "..." : value;
}

}  // namespace

void AddWarnings(std::span<const std::string> warnings, http::Headers* headers) {
  const size_t shown = std::min(warnings.size(), kWarningHeadersMax);
  for (const std::string& warning : warnings.first(shown))
    headers->emplace_back("quadraft-warning", AsHeaderValue(warning));
  if (shown == warnings.size()) return;
  headers->emplace_back("quadraft-warning",
                        StrCat("There are ", warnings.size() - shown, " more warnings."));
}

}  // namespace quadraft::node
