// The paths for limited grants, logins and audit reports.
#include "node/http/api_parts.h"
#include "node/http/compliance_handler.h"

namespace quadraft::node {
namespace {

// The handler shows other users' logins only to admins.
// clang-format off
constexpr Path kCompliancePaths[] = {
    Path("/logins", auth::kSee, "Lists the caller's browser logins. Admins see those of all users.",
         {OnGet().With("user.logins").Returns("BrowserLogins 400 412 504").See("security.md")})
        .StreamedBy<&ComplianceHandler::Page>(),
    Path("/logins/ID", auth::kSee, "Ends a browser login on all nodes.",
         {OnDelete().Returns("LoginEnded 404 412 504").See("security.md")})
        .StreamedBy<&ComplianceHandler::Page>(),
    Path("/audit/report", auth::kAdmin,
         "Reports who has read or changed a graph, from the audit logs of all nodes.",
         {OnGet().With("graph.report since.report until.report only.report timeout.report")
              .Returns("AuditReport 400 412 422").See("audit.md")})
        .In(DatasetScope::kOne).StreamedBy<&ComplianceHandler::Page>(),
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
     "How many milliseconds the nodes may take to read their logs. The default is ten minutes."},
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
    {"logins", "The id of the login, as `GET /logins` lists it."}};

}  // namespace

ApiPart ComplianceApi() {
  return {.paths = kCompliancePaths,
          .parameters = kComplianceParameters,
          .responses = kComplianceResponses,
          .schemas = kComplianceSchemas,
          .placeholders = kCompliancePlaceholders};
}

}  // namespace quadraft::node
