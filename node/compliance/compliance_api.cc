// The paths for limited grants, logins and audit reports.
#include <algorithm>
#include <optional>

#include "core/rdf/chars.h"
#include "core/rdf/iri.h"
#include "node/api/call.h"
#include "node/compliance/compliance.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kReportTimeoutMs = 600'000, kReportTimeoutMsMax = uint64_t{24} * 3600 * 1000;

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

HttpAnswer MakeAuditReport(const Call& call) {
  const std::string graph = call.Text("graph");
  const bool is_iri = rdf::IsAbsoluteIri(graph) && std::ranges::all_of(graph, rdf::IsIriByte);
  if (!is_iri && graph != "default")
    co_return InvalidArgument("graph: expected an absolute IRI, or `default`");
  QR_CO_ASSIGN_OR_RETURN(const int64_t since_us, ReportTimeOf("since", call.Text("since")));
  if (call.Text("timeout").find_first_not_of("0123456789") != std::string::npos)
    co_return InvalidArgument("timeout: expected 1 to ", kReportTimeoutMsMax, " milliseconds");
  // Without an end, the period also covers the records of nodes whose clocks are ahead.
  int64_t until_us = kOpenReportEndUs;
  if (call.Has("until")) {
    QR_CO_ASSIGN_OR_RETURN(until_us, ReportTimeOf("until", call.Text("until")));
  }
  proto::ScanQuestion question;
  question.set_graph(is_iri ? graph : "");
  question.set_dataset(call.dataset());
  question.set_only_changes(call.Has("only"));
  question.set_since_us(since_us);
  question.set_until_us(std::min(until_us, kOpenReportEndUs));
  if (since_us >= question.until_us()) co_return InvalidArgument("`since` must lie before `until`");
  const MonotonicTime deadline =
      call.Now() + milliseconds(call.Number("timeout", kReportTimeoutMs));
  AuditReports& reports = call.Get<Compliance>().reports();
  co_return JsonTextResponse(co_await reports.Make(std::move(question), deadline, call.gone()));
}

HttpAnswer ListBrowserLogins(const Call& call) {
  const auto user = call.Has("user") ? std::optional(call.Text("user")) : std::nullopt;
  co_return JsonTextResponse(co_await call.Get<Compliance>().logouts().List(call.by(), user));
}

HttpAnswer EndBrowserLogin(const Call& call) {
  Logouts& logouts = call.Get<Compliance>().logouts();
  co_return JsonTextResponse(co_await logouts.End(call.by(), call.segment()));
}

void InstallCompliance(const FeatureContext& context) { context.services.Add<Compliance>(context); }

constexpr std::string_view kLoginsTakeUser = "the list of logins takes only the parameter `user`";
constexpr ParameterRules kLoginListRules = {.unknown = kLoginsTakeUser,
                                            .repeated = kLoginsTakeUser};
constexpr std::string_view kReportNeeds =
    "a report needs `graph` and `since`, and takes each parameter once";
constexpr ParameterRules kAuditReportRules = {
    .unknown = "a report takes only the parameters graph, since, until, only and timeout",
    .repeated = kReportNeeds,
    .missing = kReportNeeds,
    .choice = "only: expected `changes`"};

// Only admins see other users' logins. A report tells much about users, so it counts as a change.
// clang-format off
constexpr Path kCompliancePaths[] = {
    Spec("/logins", auth::kSee, "Lists the caller's browser logins. Admins see those of all users.",
         {OnGet(ListBrowserLogins).With("user.logins").Under(kLoginListRules)
              .Returns("BrowserLogins 400 412 504").See("security.md")}),
    Spec("/logins/ID", auth::kSee, "Ends a browser login on all nodes.",
         {OnDelete(EndBrowserLogin).Under(kUndecoded).Audited(kAuditAsChange)
              .Returns("LoginEnded 404 412 504").See("security.md")}),
    Spec("/audit/report", auth::kAdmin,
         "Reports who has read or changed a graph, from the audit logs of all nodes.",
         {OnGet(MakeAuditReport).Under(kAuditReportRules).Audited(kAuditAsChange)
              .With("graph.report since.report until.report only.report timeout.report")
              .Returns("AuditReport 400 412 422").See("audit.md")})
        .In(DatasetScope::kOne),
};
// clang-format on

constexpr openapi::Parameter kComplianceParameters[] = {
    {"user.logins", "query", "string", "Lists only the logins of this user."},
    {"graph.report", "query", "string", "The IRI of the graph, or `default`.", true},
    {"since.report", "query", "string",
     "The beginning of the period in UTC, such as `2027-01-05` or `2027-01-05T10:00:00Z`.", true},
    {"until.report", "query", "string", "The last day, minute or second of the period."},
    {"only.report", "query", "'changes'", "Leaves reads out, so that `--audit changes` suffices."},
    {"timeout.report", "query", "integer",
     "How many milliseconds the nodes may take to read their logs. The default is ten minutes.",
     false, 1, kReportTimeoutMsMax, "timeout: expected 1 to {most} milliseconds"},
    {"Quadraft-Purpose", "header", "string",
     "The purpose of the request. It is audited, and grants for this purpose count."},
};

constexpr openapi::Response kComplianceResponses[] = {
    {"BrowserLogins", 200, "The body lists logins, oldest first.",
     "application/json=BrowserLogins"},
    {"LoginEnded", 200, "The login has ended.", "application/json=LoginEnded"},
    {"AuditReport", 200, "The body is the report. It is complete only if it has no gaps.",
     "application/json=AuditReport"},
};

constexpr openapi::Schema kComplianceSchemas[] = {
    {"BrowserLogins", "A list of browser logins.", "logins:BrowserLogin[]"},
    {"BrowserLogin", "A browser login, with the address and the `User-Agent` that began it.",
     "id:string user:string proof:string from:string agent:string begun:string ends:string"},
    {"LoginEnded", "An ended login, and the nodes that have not confirmed its end.",
     "ended:BrowserLogin unconfirmed:integer[]"},
    {"AuditReport", "What the audit logs of all nodes say about one graph.",
     "graph:string since:string until?:string complete:boolean uses:AuditUse[] "
     "rights:AuditRight[] events:AuditEvent[] nodes:AuditNode[] gaps:AuditGap[]"},
    {"AuditUse", "The requests of one user for one purpose.",
     "user:string purpose:string action:'read'|'changed'|'refused' certain:boolean "
     "requests:integer without_tls:integer first:string last:string"},
    {"AuditRight", "A role or a grant that concerns the graph now.", "account:string right:string"},
    {"AuditEvent", "A change of rights, an erasure, or a change of keys or TLS.",
     "section:'grants'|'erasures'|'keys'|'tls' time:string node:integer user:string what:string"},
    {"AuditNode", "A node that has answered.",
     "node:integer audit:'off'|'changes'|'all'|'witness' records:integer verified:boolean "
     "certificates:AuditCertificate[]"},
    {"AuditCertificate", "A certificate that a node uses.", "name:string ends:string"},
    {"AuditGap", "A node or a period that the report does not cover.",
     "node?:integer since?:string until?:string why:string"},
};

constexpr openapi::Placeholder kCompliancePlaceholders[] = {
    openapi::Verbatim("logins", "The id of the login, as `GET /logins` lists it.")};

}  // namespace

ApiPart ComplianceApi() {
  return {.paths = kCompliancePaths,
          .parameters = kComplianceParameters,
          .responses = kComplianceResponses,
          .schemas = kComplianceSchemas,
          .placeholders = kCompliancePlaceholders};
}

const Feature kComplianceFeature = {.install = InstallCompliance, .api = ComplianceApi};

}  // namespace quadraft::node
