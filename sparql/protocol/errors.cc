#include "sparql/protocol/errors.h"

#include <charconv>

#include "absl/strings/cord.h"
#include "core/base/unavailable_here.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/shape_refusal.h"
#include "sparql/results/escape.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kAllowPayload = "quadraft/http-allow";
constexpr std::string_view kAdvicePayload = "quadraft/what-next";
constexpr std::string_view kLabelPayload = "quadraft/label";

struct Row {
  absl::StatusCode code;
  int http_status;
  std::string_view what_next;  // Empty: the message says it all.
};
constexpr Row kRows[] = {
    {absl::StatusCode::kInvalidArgument, 400, ""},
    {absl::StatusCode::kOutOfRange, 400, ""},
    {absl::StatusCode::kUnauthenticated, 401, "Send credentials."},
    {absl::StatusCode::kPermissionDenied, 403, "Ask an administrator for the right."},
    {absl::StatusCode::kNotFound, 404, ""},
    {absl::StatusCode::kAborted, 409, "Nothing was changed. Send the whole request again."},
    {absl::StatusCode::kAlreadyExists, 409, ""},
    {absl::StatusCode::kFailedPrecondition, 412, ""},
    {absl::StatusCode::kResourceExhausted, 429,
     "Nothing was changed. Send it again in a moment, ask for less, or raise the limit that is named."},
    {absl::StatusCode::kResourceExhausted, 422,
     "Nothing was changed. A retry would fail in the same way: ask for less, or raise the limit that is named."},
    {absl::StatusCode::kResourceExhausted, 413,
     "Nothing was changed. Split the update into several smaller ones."},
    {absl::StatusCode::kResourceExhausted, 507, ""},
    {absl::StatusCode::kCancelled, 499, "Nothing was changed."},
    {absl::StatusCode::kUnimplemented, 501, "Nothing was done. This version does not support it."},
    {absl::StatusCode::kUnavailable, 503,
     "Nothing was done. Send the request again in a moment, here or to another node."},
    {absl::StatusCode::kDeadlineExceeded, 504,
     "A query may be sent again. Whether an update was done is not known: look before sending it "
     "again; in a session, just send it again with its sequence."},
};

std::string Payload(const Status& status, std::string_view name) {
  const auto payload = status.GetPayload(Absl(name));
  return payload.has_value() ? std::string(*payload) : "";
}

// Of a code that has several rows the one with the status's own number; else the first.
const Row* FindRow(const Status& status) {
  const Row* found = nullptr;
  const std::string own = Payload(status, kHttpStatusPayload);
  for (const Row& row : kRows) {
    if (row.code != status.code()) continue;
    if (found == nullptr || StrCat(row.http_status) == own) found = &row;
  }
  return found;
}

// Returns the advice that replaces that of the status's code, or an empty text.
std::string OwnAdviceOf(const Status& status) {
  std::string advice = Payload(status, kAdvicePayload);
  if (!advice.empty() || !IsUnavailableHere(status)) return advice;
  return StrCat(Message(status).starts_with("nothing was done") ? "" : "Nothing was done. ", "Send the request to another node.");
}

}  // namespace

int HttpStatusFor(const Status& status) {
  if (status.ok()) return 200;
  if (IsShapeRefusal(status)) return 409;
  if (const std::string own = Payload(status, kHttpStatusPayload); !own.empty()) {
    int number = 500;
    std::from_chars(own.data(), own.data() + own.size(), number);
    return number;
  }
  const Row* row = FindRow(status);
  return row == nullptr ? 500 : row->http_status;
}

std::string_view HttpReason(int http_status) {
  switch (http_status) {
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 204:
      return "No Content";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 406:
      return "Not Acceptable";
    case 409:
      return "Conflict";
    case 410:
      return "Gone";
    case 412:
      return "Precondition Failed";
    case 413:
      return "Content Too Large";
    case 415:
      return "Unsupported Media Type";
    case 422:
      return "Unprocessable Content";
    case 429:
      return "Too Many Requests";
    case 499:
      return "Client Closed Request";
    case 501:
      return "Not Implemented";
    case 502:
      return "Bad Gateway";
    case 503:
      return "Service Unavailable";
    case 504:
      return "Gateway Timeout";
    case 507:
      return "Insufficient Storage";
    default:
      return "Internal Server Error";
  }
}

Status MethodNotAllowed(std::string_view method, std::string_view allowed) {
  Status status =
      InvalidArgument("the method ", method, " is not allowed here; allowed are: ", allowed);
  status.SetPayload(Absl(kAllowPayload), absl::Cord(Absl(allowed)));
  return WithHttpStatus(std::move(status), 405);
}

Status UnsupportedMediaType(std::string_view found, std::string_view expected) {
  const std::string what = found.empty()
                               ? "the request has no Content-Type"
                               : StrCat("the Content-Type '", found, "' is not supported here");
  return WithHttpStatus(InvalidArgument(what, "; supported are: ", expected), 415);
}

Status NotAcceptable(std::string_view accept, std::string_view offered) {
  return WithHttpStatus(InvalidArgument("nothing that Accept: ", accept,
                                        " names can be sent; offered are: ", offered),
                        406);
}

Status Gone(std::string_view what) { return WithHttpStatus(FailedPrecondition(what), 410); }

Status UnprocessableContent(std::string_view why) { return WithHttpStatus(InvalidArgument(why), 422); }

Status BadGateway(std::string_view why) { return WithHttpStatus(Aborted(why), 502); }

Status WithAdvice(Status status, std::string_view what_next) {
  status.SetPayload(Absl(kAdvicePayload), absl::Cord(Absl(what_next)));
  return status;
}

Status WithHttpStatus(Status status, int http_status) {
  status.SetPayload(Absl(kHttpStatusPayload), absl::Cord(Absl(StrCat(http_status))));
  return status;
}

Status WithLabel(Status status, std::string_view label) {
  status.SetPayload(Absl(kLabelPayload), absl::Cord(Absl(label)));
  return status;
}

std::string AllowedMethods(const Status& status) { return Payload(status, kAllowPayload); }

Body ErrorBody(const Status& status, std::string_view accept) {
  if (IsShapeRefusal(status)) return {std::string(kRefusalReportType), BodyOfRefusal(status)};
  if (const std::string label = Payload(status, kLabelPayload); !label.empty())
    return {"text/plain; charset=utf-8", StrCat(label, ": ", status.message(), "\n")};
  const int http_status = HttpStatusFor(status);
  const Row* row = FindRow(status);
  const std::string advice = OwnAdviceOf(status);
  const std::string_view what_next = !advice.empty()  ? std::string_view(advice)
                                     : row == nullptr ? "This is a fault of the server; its log says more."
                                                      : row->what_next;
  if (accept.find("json") == std::string_view::npos) {
    std::string text =
        StrCat(http_status, " ", HttpReason(http_status), "\n", status.message(), "\n");
    if (!what_next.empty()) StrAppend(&text, what_next, "\n");
    return {"text/plain; charset=utf-8", std::move(text)};
  }
  std::string text = StrCat("{\"status\":", http_status, ",\"title\":");
  AppendJsonString(&text, HttpReason(http_status));
  text += ",\"detail\":";
  AppendJsonString(&text, Std(status.message()));
  if (!what_next.empty()) {
    text += ",\"next\":";
    AppendJsonString(&text, what_next);
  }
  text += "}\n";
  return {"application/problem+json", std::move(text)};
}

}  // namespace quadraft::sparql
