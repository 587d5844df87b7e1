#include "node/http/compliance_handler.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "core/rdf/chars.h"
#include "core/rdf/iri.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/compliance/compliance.h"

namespace quadraft::node {
namespace {

constexpr Duration kReportTimeout = std::chrono::minutes(10);
constexpr uint64_t kReportTimeoutMsMax = uint64_t{24} * 3600 * 1000;

struct ReportRequest {
  proto::ScanQuestion question;
  Duration timeout = kReportTimeout;
};

// As in `quadraft audit show`, the text names a day, a minute or a second, and a period ends with
// the end of that.
StatusOr<int64_t> ReportTimeOf(std::string_view name, std::string text) {
  const bool is_day = text.size() == audit::kDayDigits;
  if (!is_day && !text.ends_with('Z')) text += 'Z';
  const std::optional<uint64_t> time = auth::ParseUtc(text);
  if (!time) {
    return InvalidArgument(name, ": expected a time in UTC, such as 2027-01-05 or ",
                           "2027-01-05T10:00:00Z");
  }
  const uint64_t length = is_day ? 86'400 : std::ranges::count(text, ':') == 1 ? 60 : 1;
  return static_cast<int64_t>(*time + (name == "until" ? length : 0)) * 1'000'000;
}

Status AddReportParameter(const std::string& name, const std::string& value, ReportRequest* out) {
  if (name == "graph") {
    const bool is_iri = rdf::IsAbsoluteIri(value) && std::ranges::all_of(value, rdf::IsIriByte);
    if (!is_iri && value != "default")
      return InvalidArgument("graph: expected an absolute IRI, or `default`");
    out->question.set_graph(is_iri ? value : "");
  } else if (name == "since") {
    QR_ASSIGN_OR_RETURN(const int64_t since_us, ReportTimeOf(name, value));
    out->question.set_since_us(since_us);
  } else if (name == "until") {
    QR_ASSIGN_OR_RETURN(const int64_t until_us, ReportTimeOf(name, value));
    out->question.set_until_us(until_us);
  } else if (name == "only") {
    if (value != "changes") return InvalidArgument("only: expected `changes`");
    out->question.set_only_changes(true);
  } else if (name == "timeout") {
    uint64_t ms = 0;
    const char* const end = value.data() + value.size();
    if (std::from_chars(value.data(), end, ms).ptr != end || ms == 0 || ms > kReportTimeoutMsMax)
      return InvalidArgument("timeout: expected 1 to ", kReportTimeoutMsMax, " milliseconds");
    out->timeout = milliseconds(ms);
  } else {
    return InvalidArgument("a report takes only the parameters graph, since, until, only and ",
                           "timeout");
  }
  return OkStatus();
}

StatusOr<ReportRequest> DecodeReportRequest(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(query));
  const std::map<std::string, std::string> values(fields.begin(), fields.end());
  if (values.size() != fields.size() || !values.contains("graph") || !values.contains("since"))
    return InvalidArgument("a report needs `graph` and `since`, and takes each parameter once");
  ReportRequest request;
  // Without an end, the period also covers the records of nodes whose clocks are ahead.
  request.question.set_until_us(kOpenReportEndUs);
  for (const auto& [name, value] : values)
    QR_RETURN_IF_ERROR(AddReportParameter(name, value, &request));
  request.question.set_until_us(std::min(request.question.until_us(), kOpenReportEndUs));
  if (request.question.since_us() >= request.question.until_us())
    return InvalidArgument("`since` must lie before `until`");
  return request;
}

}  // namespace

void ComplianceHandler::Page(http::Request request, http::ResponseWriter writer) {
  // A report tells much about users, so it is recorded like a change.
  writer.notes().changes = request.method == "DELETE" || request.path == "/audit/report";
  parts_.tasks.Spawn(Answer(std::move(request), std::move(writer)));
}

Task<void> ComplianceHandler::Answer(http::Request request, http::ResponseWriter writer) {
  StatusOr<std::string> json;
  if (request.path == "/audit/report") {
    json = co_await Report(request, writer);
  } else {
    json = co_await Logins(request);
  }
  if (!json.ok()) co_return RespondError(writer, json.status(), AcceptOf(request));
  RespondJson(writer, *std::move(json));
}

Task<StatusOr<std::string>> ComplianceHandler::Logins(const http::Request& request) {
  Logouts& logouts = parts_.compliance.logouts();
  if (request.method == "DELETE") {
    std::string id = request.path.substr(request.path.rfind('/') + 1);
    co_return co_await logouts.End(request.by, std::move(id));
  }
  QR_CO_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
  if (fields.size() > 1 || (!fields.empty() && fields.front().first != "user"))
    co_return InvalidArgument("the list of logins takes only the parameter `user`");
  std::optional<std::string> user;
  if (!fields.empty()) user = fields.front().second;
  co_return co_await logouts.List(request.by, std::move(user));
}

Task<StatusOr<std::string>> ComplianceHandler::Report(const http::Request& request,
                                                      http::ResponseWriter& writer) {
  QR_CO_ASSIGN_OR_RETURN(ReportRequest decoded, DecodeReportRequest(request.query));
  if (request.by != nullptr) decoded.question.set_dataset(request.by->dataset);
  std::function<bool()> gone = [&writer] { return writer.client_gone(); };
  const MonotonicTime deadline = parts_.env.clock().Now() + decoded.timeout;
  co_return co_await parts_.compliance.reports().Make(std::move(decoded.question), deadline,
                                                      std::move(gone));
}

}  // namespace quadraft::node
