// The paths at which the clients of GraphDB and RDF4J log in, and ask for the size and the
// configuration of a repository. dataset_handler.cc has those that create and drop repositories.
#include <string>
#include <utility>
#include <vector>

#include "node/auth/graphdb_login.h"
#include "node/datasets/datasets.h"
#include "node/http/api_parts.h"
#include "node/http/dataset_routing.h"
#include "node/http/handlers.h"
#include "node/http/rdf4j.h"

namespace quadraft::node {
namespace {

HttpAnswer ShowGraphDbUser(const Call& call) {
  co_return GraphDbUserResponse(call.by(), call.node.access);
}

// No inferred statement is stored, so the explicit ones are the total.
HttpAnswer ShowGraphDbSize(const Call& call) {
  QR_CO_RETURN_IF_ERROR(CheckDatasetWasFound(call.request.path));
  call.request.path = StrCat("/repositories/", kRepository, "/size");
  QR_CO_ASSIGN_OR_RETURN(const http::Response size, co_await CountStatements(call));
  co_return JsonTextResponse(
      StrCat(R"({"inferred": 0, "total": )", size.body, R"(, "explicit": )", size.body, "}"));
}

// The answer is a configuration that creates such a dataset again (node/datasets/configuration.h).
HttpAnswer ShowRdf4jConfiguration(const Call& call) {
  UseRegisteredTypes(&call.request.headers);
  QR_CO_RETURN_IF_ERROR(CheckDatasetWasFound(call.request.path));
  const std::string name = call.dataset().empty() ? std::string(kRepository) : call.dataset();
  QR_CO_ASSIGN_OR_RETURN(const std::vector<Datasets::Listed> found,
                         co_await call.Get<Datasets>().List(call.by(), name));
  if (found.empty()) co_return NoSuchDataset(name);
  sparql::ProtocolRequest query = Rdf4jRead(call.request);
  query.options.entailment = sparql::Entailment::kSimple;
  query.text = StrCat(
      "PREFIX rep: <http://www.openrdf.org/config/repository#> "
      "PREFIX graphdb: <http://www.ontotext.com/config/graphdb#> "
      "CONSTRUCT { [] a rep:Repository ; rep:repositoryID '",
      name, "'");
  if (const std::string& rules = found.front().entailment; !rules.empty())
    StrAppend(&query.text, " ; graphdb:ruleset '", rules == "none" ? "empty" : rules, "'");
  query.text += " } {}";
  co_return StreamRdf4jList(call, std::move(query));
}

// clang-format off
constexpr Path kGraphDbPaths[] = {
    Spec("/rest/login", auth::kOpen, "Logs a client in with a password, as GraphDB 10 does.",
         {OnPost(ServeLogin).Takes("GraphDbCredentials").Returns("GraphDbLogin 400 401 429 503")}),
    Spec("/rest/login/NAME", auth::kOpen, "Logs a client in with a password, as GraphDB 9 does.",
         {OnPost(ServeLogin).With("X-GraphDB-Password").Returns("GraphDbLogin 400 401 429 503")}),
    Spec("/rest/security/authenticated-user", auth::kSee, "Describes the caller, as GraphDB does.",
         {OnGet(ShowGraphDbUser).Returns("GraphDbUser")}),
    Spec("/rest/repositories/ID/size", auth::kReadData,
         "Counts the statements of a dataset, as GraphDB does.",
         {OnGet(ShowGraphDbSize).Returns("GraphDbSize 400 404")}).In(DatasetScope::kOne),
    Spec("/repositories/ID/config", auth::kReadData,
         "Returns the name and the rule set of a dataset, as an RDF4J configuration.",
         {OnGet(ShowRdf4jConfiguration).Returns("Graph 404 406").Audited(kAuditShowsNoQuads)})
        .In(DatasetScope::kOne),
};
// clang-format on

constexpr openapi::Parameter kGraphDbParameters[] = {
    {"X-GraphDB-Password", "header", "string", "The user's password, or an access token.", true}};

constexpr openapi::RequestBody kGraphDbBodies[] = {
    {"GraphDbCredentials",
     "The body has the members `username` and `password`. The latter may be an access token.",
     "application/json=object"}};

constexpr openapi::Response kGraphDbResponses[] = {
    {"GraphDbLogin", 200,
     "The client sends the header `Authorization` of this response with its further requests. The "
     "body has the user's `username` and `authorities`.",
     "application/json=object", "Authorization"},
    {"GraphDbUser", 200, "The body has the caller's `username` and `authorities`.",
     "application/json=object"},
    {"GraphDbSize", 200,
     "The members `total` and `explicit` count the readable quads. `inferred` is 0, because "
     "inferred statements are not stored.",
     "application/json=integer{}"},
};

constexpr openapi::ResponseHeader kGraphDbHeaders[] = {
    {"Authorization", "string",
     "The proof of a login. It ends like the session of a browser, or with its access token."}};

constexpr openapi::Placeholder kGraphDbPlaceholders[] = {{"login", "The name of the user."}};

}  // namespace

ApiPart GraphDbApi() {
  return {.paths = kGraphDbPaths,
          .parameters = kGraphDbParameters,
          .bodies = kGraphDbBodies,
          .responses = kGraphDbResponses,
          .headers = kGraphDbHeaders,
          .placeholders = kGraphDbPlaceholders,
          .scope = DatasetScope::kIgnored,
          .manual = "develop/rdf4j.md",
          .rules = &kUndecoded};
}

}  // namespace quadraft::node
