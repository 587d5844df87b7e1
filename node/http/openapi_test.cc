// Sends requests to every operation, and checks them and their responses against the document that
// the node serves. A new operation needs a request in one of the functions of OpenApiTest.
#include "node/http/openapi.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "core/auth/encoding.h"
#include "core/auth/totp.h"
#include "core/keys/memory_key_provider.h"
#include "net/http/percent.h"
#include "node/alerts/config.h"
#include "node/keys/sealed_env.h"
#include "node/testing/merge_bed.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/web_receiver.h"
#include "sparql/protocol/negotiate.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

// Follows a $ref. It throws, and so fails the test, if the reference leads nowhere.
const json& Resolved(const json& document, const json& node) {
  if (!node.contains("$ref")) return node;
  return document.at(json::json_pointer(node.at("$ref").get<std::string>().substr(1)));
}

bool HasJsonType(const json& value, const std::string& type) {
  if (type == "integer") return value.is_number_integer();
  return type == value.type_name();
}

// Returns where `value` first violates the schema, or an empty string. This is stricter than JSON
// Schema: an object may have only the members that its schema lists, so that none is undocumented.
std::string Violation(const json& document, const json& reference, const json& value) {
  const json& schema = Resolved(document, reference);
  if (schema.contains("anyOf")) {
    std::string all;
    for (const json& choice : schema.at("anyOf")) {
      const std::string wrong = Violation(document, choice, value);
      if (wrong.empty()) return "";
      StrAppend(&all, "(", wrong, ")");
    }
    return all;
  }
  if (schema.contains("type") && !HasJsonType(value, schema.at("type")))
    return StrCat("is no ", schema.at("type").dump());
  if (schema.contains("enum") &&
      std::count(schema.at("enum").begin(), schema.at("enum").end(), value) == 0)
    return "is not in the enum";
  for (const json& name : schema.value("required", json::array())) {
    if (!value.contains(name.get<std::string>())) return StrCat("lacks ", name.dump());
  }
  if (!value.is_structured()) return "";
  for (const auto& item : value.items()) {
    const json* inner = nullptr;
    if (schema.contains("items")) inner = &schema.at("items");
    if (schema.contains("additionalProperties")) inner = &schema.at("additionalProperties");
    if (schema.contains("properties")) {
      if (!schema.at("properties").contains(item.key())) return item.key() + " is not documented";
      inner = &schema.at("properties").at(item.key());
    }
    const std::string wrong = inner == nullptr ? "" : Violation(document, *inner, item.value());
    if (!wrong.empty()) return StrCat(item.key(), ": ", wrong);
  }
  return "";
}

// Checks a body against the `content` of a request body or a response.
std::string BodyViolation(const json& document, const json& described, const http::Headers& headers,
                          const std::string& body) {
  if (!described.contains("content")) return body.empty() ? "" : "has an undocumented body";
  const json& content = described.at("content");
  const std::string type = sparql::MediaTypeOf(http::Find(headers, "content-type"));
  if (content.contains("*/*")) return "";
  if (!content.contains(type)) return StrCat("has the undocumented media type '", type, "'");
  if (!type.ends_with("json") || !content.at(type).contains("schema")) return "";
  const json value = json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (value.is_discarded()) return "is not JSON";
  return Violation(document, content.at(type).at("schema"), value);
}

void CollectReferences(const json& document, const json& node, std::set<std::string>* found) {
  if (node.contains("$ref") && found->insert(node.at("$ref").get<std::string>()).second)
    CollectReferences(document, Resolved(document, node), found);
  if (!node.is_structured()) return;
  for (const json& child : node) CollectReferences(document, child, found);
}

TEST(OpenApiDocumentTest, ReferencesResolveAndEveryComponentIsUsed) {
  const json document = json::parse(openapi::DocumentJson());
  std::set<std::string> used;
  CollectReferences(document, document.at("paths"), &used);
  for (const auto& section : document.at("components").items()) {
    if (section.key() == "securitySchemes") continue;
    for (const auto& piece : section.value().items()) {
      EXPECT_TRUE(used.contains(StrCat("#/components/", section.key(), "/", piece.key())))
          << piece.key() << " is not used";
    }
  }
}

TEST(OpenApiDocumentTest, NamesAreUniqueWhereOpenApiRequiresIt) {
  const json document = json::parse(openapi::DocumentJson());
  std::set<std::string> ids;
  for (const Path& path : Paths()) {
    const json& item = document.at("paths").at(openapi::TemplateOf(path));
    for (const openapi::Operation& operation : openapi::OperationsOf(path)) {
      const json& described = item.at(absl::AsciiStrToLower(std::string(operation.method)));
      const std::string id = described.at("operationId");
      EXPECT_TRUE(ids.insert(id).second) << id;
      EXPECT_EQ(described.at("responses").size(), openapi::ResponsesOf(path, operation).size() + 1)
          << id << " has two responses with one status";
      std::set<std::string> names;
      for (const json& parameter : described.value("parameters", json::array()))
        EXPECT_TRUE(names.insert(Resolved(document, parameter).at("name").dump()).second) << id;
    }
  }
}

TEST(OpenApiDocumentTest, TheCheckRejectsWrongValues) {
  const json document = json::parse(openapi::DocumentJson());
  const auto check = [&](const char* schema, const char* text) {
    return Violation(document, document.at("components").at("schemas").at(schema),
                     json::parse(text));
  };
  EXPECT_EQ(check("Drain", R"({"draining": true, "leads": 0})"), "");
  EXPECT_NE(check("Drain", R"({"draining": true})"), "");
  EXPECT_NE(check("Drain", R"({"draining": true, "leads": 0.5})"), "");
  EXPECT_NE(check("Drain", R"({"draining": true, "leads": 0, "more": 1})"), "");
  EXPECT_NE(check("ResultRows", R"({"bindings": [{"x": {"type": "iri", "value": ""}}]})"), "");
  EXPECT_NE(check("Term", R"({"type": "uri", "value": 1})"), "");
}

constexpr char kRootPassword[] = "correct horse", kJsonType[] = "application/json",
               kTurtleType[] = "text/turtle", kPlainType[] = "text/plain",
               kQueryType[] = "application/sparql-query",
               kUpdateType[] = "application/sparql-update", kTriple[] = "<urn:s> <urn:p> 1 .",
               kInsertion[] = "INSERT DATA { <urn:s> <urn:p> 'a'@en, [], 2 }",
               kSelection[] = "SELECT * { ?s ?p ?o }",
               kConstruction[] = "CONSTRUCT WHERE {?s ?p ?o}";
constexpr ConsoleFile kConsoleFiles[] = {{"index.html", "text/html", "<p>"},
                                         {"a.js", "text/javascript", "compressed"}};

class OpenApiTest : public testing::Test {
 protected:
  OpenApiTest() : cluster_(1, 3, {}, 0, Configure), receiver_(cluster_.world()) {
    // The receiver of alerts is also the identity provider.
    receiver_.answer = [](const http::Request&) {
      return http::Response{.body = R"({"issuer": "http://receiver",
          "authorization_endpoint": "http://receiver/a", "token_endpoint": "http://receiver/t"})"};
    };
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));  // The nodes agree on their formats.
    authorization_ = "Bearer qr_first-admin_0123";
    document_ = json::parse(Exchange(NewRequest("GET", "/openapi.json")).body);
    Send("PUT", "/users/root", 201, kJsonType,
         json{{"role", "admin"}, {"password", kRootPassword}}.dump());
    LogInAs("root");
  }

  static void Configure(NodeId, NodeOptions* options) {
    auto config = std::make_shared<alerts::Config>();
    EXPECT_TRUE(config->AddRules("groups: [{name: a, rules: [{alert: A, expr: up >= 0}]}]").ok());
    EXPECT_TRUE(config
                    ->SetReceivers("receivers:\n"
                                   "- {name: hook, kind: webhook, url: 'http://receiver/hook'}\n")
                    .ok());
    options->alerts = config;
    options->master_keys = std::make_shared<const MasterKeys>(MasterKeys{
        .master = std::make_shared<keys::MemoryKeyProvider>("master"), .old_master = nullptr});
    options->auth_required = true;
    options->logins.first_admin_token = "qr_first-admin_0123";
    options->logins.issuer.issuer = "http://receiver";
    options->logins.issuer.client = "client";
    options->remote.service_allow = {"http://receiver/sparql"};
    options->slow_query = Duration(0);
    options->remembers_metrics = true;
    options->console = kConsoleFiles;
    options->recent_log = [] { return std::string("a line\n"); };
    options->reload = [] { return std::string(R"({"changed": [], "need_restart": []})"); };
  }

  void LogInAs(std::string_view user) {
    authorization_ = StrCat("Basic ", absl::Base64Escape(StrCat(user, ":", kRootPassword)));
  }
  http::Request NewRequest(std::string method, std::string_view target) const {
    const size_t mark = std::min(target.find('?'), target.size());
    http::Request request{.method = std::move(method),
                          .path = std::string(target.substr(0, mark)),
                          .query = std::string(target.substr(std::min(mark + 1, target.size())))};
    if (!authorization_.empty()) request.headers.emplace_back("authorization", authorization_);
    return request;
  }
  http::Response Exchange(const http::Request& request) {
    return cluster_.Call(node_, request).value_or(http::Response{.status = -1});
  }

  // Sends a request, expects `status`, and checks the exchange against the document.
  http::Response Send(std::string method, std::string_view target, int status,
                      std::string_view type = {}, std::string body = {}, http::Headers more = {}) {
    SCOPED_TRACE(StrCat(method, " ", target));
    http::Request request = NewRequest(std::move(method), target);
    request.body = std::move(body);
    if (!type.empty()) request.headers.emplace_back("content-type", type);
    request.headers.insert(request.headers.end(), more.begin(), more.end());
    const http::Response response = Exchange(request);
    EXPECT_EQ(response.status, status) << response.body;
    const json& operation = document_.at("paths")
                                .at(openapi::TemplateOf(*FindPath(request.path).path))
                                .at(absl::AsciiStrToLower(request.method));
    CheckResponse(operation, response);
    if (response.status < 400) CheckAcceptedRequest(operation, request);
    return response;
  }
  http::Response Get(std::string_view target, int status = 200, http::Headers headers = {}) {
    return Send("GET", target, status, {}, {}, std::move(headers));
  }
  static std::string Member(const http::Response& response, const char* name) {
    return json::parse(response.body).at(name);
  }

  void CheckResponse(const json& operation, const http::Response& response) {
    const json& responses = operation.at("responses");
    ASSERT_TRUE(responses.contains(StrCat(response.status))) << response.status << " is not listed";
    const json& described = Resolved(document_, responses.at(StrCat(response.status)));
    EXPECT_EQ(BodyViolation(document_, described, response.headers, response.body), "")
        << response.body;
    for (const auto& header : document_.at("components").at("headers").items()) {
      if (http::Find(response.headers, absl::AsciiStrToLower(header.key())).empty()) continue;
      EXPECT_TRUE(described.value("headers", json::object()).contains(header.key()))
          << header.key() << " is not listed for " << response.status;
    }
  }

  // The document must list whatever the test has used in a request that the node accepted.
  void CheckAcceptedRequest(const json& operation, const http::Request& request) {
    succeeded_.insert(operation.at("operationId").get<std::string>());
    std::set<std::string> known = {"accept", "accept-encoding", "authorization", "content-type"};
    for (const json& parameter : operation.value("parameters", json::array())) {
      const json& described = Resolved(document_, parameter);
      const std::string name = described.at("name");
      known.insert(described.at("in") == "header" ? absl::AsciiStrToLower(name) : name);
    }
    const http::FormFields fields = http::ParseForm(request.query).value();
    for (const auto& field : fields) EXPECT_TRUE(known.contains(field.first)) << field.first;
    for (const auto& field : request.headers)
      EXPECT_TRUE(known.contains(field.first)) << field.first;
    const json body = operation.value("requestBody", json::object());
    EXPECT_EQ(BodyViolation(document_, Resolved(document_, body), request.headers, request.body),
              "");
  }

  void UseSparql(const std::string& path) {
    Send("POST", path, 200, kUpdateType, kInsertion);
    Send("POST", path + "?dry-run=true&timeout=5000", 200, kUpdateType, kInsertion);
    Send("POST", path, 412, kUpdateType, kInsertion, {{"if-match", "\"old\""}});
    Send("POST", path, 400, kUpdateType, "INSERT", {{"accept", kJsonType}});
    Send("POST", path, 415, "image/png", "x");
    if (path == "/ds/update") return;
    Send("POST", path, 200, "application/x-www-form-urlencoded", "query=ASK%7B%7D");
    const std::string select = StrCat(path, "?query=", http::PercentEncode(kSelection));
    for (const char* more :
         {"", "&output=csv", "&consistency=local", "&max-staleness=5000", "&explain=text",
          "&explain=json", "&explain=svg", "&explain=html", "&explain=json&estimate=true"})
      Get(select + more);
    for (const char* type :
         {kJsonType, "application/sparql-results+xml", "text/csv", "application/xml",
          "text/tab-separated-values", "application/x-binary-rdf-results-table"})
      Get(select, 200, {{"accept", type}});
    for (const char* type : {kJsonType, "*/*", "application/ld+json", "application/rdf+xml"})
      Send("POST", path, 200, kQueryType, kConstruction, {{"accept", type}});
    Get(select, 406, {{"accept", "image/png"}});
    Get(select + "&consistency=bounded", 400);
  }

  void UseGraph(const std::string& target) {
    Get(target, 404);
    Send("PUT", target, 201, kTurtleType, kTriple);
    Send("POST", target, 204, kTurtleType, "<urn:s> <urn:p> 2 .");
    const std::string etag(http::Find(Get(target).headers, "etag"));
    Get(target, 304, {{"if-none-match", etag}});
    Get(target, 412, {{"if-match", "\"old\""}});
    Get(target, 200, {{"accept", "application/ld+json"}});
    Send("PUT", target, 412, kTurtleType, kTriple, {{"if-none-match", "*"}});
    Send("PUT", target, 204, kTurtleType, kTriple, {{"if-match", etag}});
    Send("PUT", target, 415, "image/png", "x");
    Send("POST", target, 400, kTurtleType, "<urn:s>");
    Send("DELETE", target, 204);
    Send("DELETE", target, 404);
  }

  void UseSessions() {
    const std::string id = Member(Send("POST", "/sessions", 201), "session");
    const http::Headers first = {{"quadraft-session", id}, {"quadraft-sequence", "1"}};
    Send("POST", "/update", 200, kUpdateType, kInsertion, first);
    Send("POST", "/update", 422, kUpdateType, "INSERT DATA { <urn:s> <urn:p> 3 }", first);
    Send("DELETE", "/sessions/" + id, 204);
    Send("DELETE", "/sessions/x", 400);
    Send("POST", "/update", 410, kUpdateType, kInsertion, first);
  }

  void UseRdf4j() {
    const std::string ds = "/repositories/ds", statements = ds + "/statements";
    for (const char* rest : {"/size", "/contexts", "/statements", "/config"}) {
      Get(ds + rest);
      Get(StrCat("/repositories/other", rest), 404);
    }
    Send("PUT", statements + "?context=%3Curn:g%3E", 201, kTurtleType, kTriple);
    Send("POST", statements, 204, kTurtleType, kTriple);
    Send("POST", statements, 200, kUpdateType, kInsertion);
    Send("DELETE", statements + "?obj=%221%22", 200);
    for (const std::string& prefix : {ds + "/namespaces/", ds + "/namespaces/ex"}) {
      Send("PUT", prefix, 204, kPlainType, "http://example.org/");
      Get(prefix);
      Get(ds + "/namespaces");
      Send("DELETE", prefix, 204);
      Get(prefix, 404);
    }
    Send("DELETE", ds + "/namespaces", 204);
    const std::string begun = Member(Send("POST", ds + "/transactions", 201), "transaction");
    const std::string transaction = StrCat(ds, "/transactions/", begun);
    Send("PUT", transaction + "?action=SIZE", 200);
    Send("POST", transaction + "?action=PING", 200);
    Send("DELETE", transaction, 204);
  }

  void UseTransactions() {
    const std::string id = Member(Send("POST", "/transactions", 201), "transaction");
    const http::Headers inside = {{"quadraft-transaction", id}};
    Send("POST", "/sparql", 204, kUpdateType, kInsertion, inside);
    Get("/store?all", 200, inside);
    Get("/transactions");
    Send("POST", StrCat("/transactions/", id, "/commit"), 200);
    Send("DELETE", "/transactions/" + id, 410);
    const http::Response reading = Send("POST", "/transactions?read-only=true", 201);
    Send("DELETE", "/transactions/" + Member(reading, "transaction"), 204);
  }

  void UseThePast() {
    for (const char* path : {"/store", "/ds", "/ds/patch"})
      Send("PATCH", path, 200, "application/rdf-patch", "A <urn:s> <urn:p> 9 .");
    for (const char* path : {"/ds", "/ds/patch"})
      Send("POST", path, 200, "application/rdf-patch", "A <urn:s> <urn:p> 9 .");
    const std::string at(http::Find(Get("/store?all").headers, "quadraft-timestamp"));
    Get(StrCat("/store?all&at=", at));
    Get("/store?all&at=2001-01-01T00:00:00Z", 410);
    Get(StrCat("/diff?blank-nodes=bracketed&from=0&to=", at));
  }

  void UseFeeds() {
    for (const int status : {201, 200}) Send("PUT", "/feeds/search?pred=urn:p", status);
    Send("POST", "/update", 200, kUpdateType, kInsertion);
    const std::string cursor(http::Find(Get("/changes?feed=search").headers, "quadraft-cursor"));
    Send("POST", "/feeds/search/ack?cursor=" + cursor, 204);
    Get("/changes?initial=true&graph=default&limit=5");
    Get("/changes?since=x", 400);
    Get("/feeds");
    Get("/feeds/search");
    Send("DELETE", "/feeds/search", 204);
  }

  void UseAccounts() {
    for (const std::string kind : {"/users", "/groups", "/tokens"}) {
      const std::string account = kind + "/a", grant = "allow read default";
      Send("PUT", account, 201, kJsonType, R"({"role": "reader"})");
      Send("PUT", account, kind == "/tokens" ? 409 : 200, kJsonType, R"({"role": "none"})");
      Send("PUT", account, 400, kJsonType, R"({"role": "king"})");
      Send("POST", account + "/grants", 200, kPlainType, grant);
      Get(kind);
      Send("DELETE", account + "/grants?grant=" + http::PercentEncode(grant), 200);
      Send("DELETE", account, 204);
      Send("DELETE", account, 404);
    }
    Send("PUT", "/tokens/b", 201, kJsonType, R"({"user": "root", "days": 1})");
    Send("DELETE", "/users/root", 412);
    Get("/users/root/check?text=" + http::PercentEncode(kInsertion));
    Get("/users/root/check", 400);
    Send("PUT", "/roles/reader", 200, kJsonType, R"({"rows": 10, "seconds": 5})");
    Get("/roles");
    Send("DELETE", "/roles/reader", 200);
    Send("DELETE", "/roles/king", 404);
  }

  // The second step fails. The undo of the first assigns a parameter, so it fails too.
  void UseSagas() {
    const std::string steps = R"({"steps": [
        {"name": "a", "do": {"update": "INSERT DATA { <urn:s> <urn:saga> 1 }"},
         "undo": {"update": "INSERT { <urn:s> <urn:saga> ?x } WHERE { BIND(2 AS ?x) }"}},
        {"name": "b", "after": ["a"], "require": "ASK { FILTER(false) }", "timeout": 5,
         "do": {"update": "INSERT DATA { <urn:s> <urn:saga> 3 }"}}]})";
    const std::string trigger = R"({"saga": "order", "predicate": "<urn:ordered>"})";
    for (const int status : {201, 200}) {
      Send("PUT", "/sagas/order", status, kJsonType, steps);
      Send("PUT", "/triggers/orders", status, kJsonType, trigger);
      Send("PUT", "/sagas/order/1", status, kJsonType, R"({"x": 1})");
    }
    Send("PUT", "/sagas/order/2", 201, kJsonType, R"({"x": 1})");
    Send("PUT", "/sagas/order/2", 409, kJsonType, R"({"x": 2})");
    Get("/sagas/order");
    Get("/triggers");
    Send("DELETE", "/triggers/orders", 204);
    for (int i = 0; i < 3; ++i) Get("/sagas/order/2?wait=20");
    Get("/sagas?name=order&state=stuck&limit=1&after=a");
    Send("POST", "/sagas/order/1/cancel", 200);
    Send("POST", "/sagas/order/1/retry", 200);
    Send("POST", "/sagas/order/2/skip?step=a", 200);
    Send("POST", "/sagas/resume?scan=true", 200);
    Send("DELETE", "/sagas/order", 204);
    Get("/sagas/order", 404);
    Send("POST", "/update?in-batches=none", 202, kUpdateType, "DELETE WHERE { ?s <urn:none> ?o }");
    Get("/update/batched");
    Get("/update/batched/none");
    Send("POST", "/update/batched/none", 200);
    Send("DELETE", "/update/batched/none", 204);
  }

  void UseMerges() {
    MergeBed ship = AddLoneSite(cluster_, NodeId{51});
    ship.Create();
    ship.Add(":a :name 'ship'");
    const json graph = {{"graph", kStock}};
    const auto post = [&](std::string_view name, int status, json more = json::object()) {
      more.update(graph);
      Send("POST", StrCat("/merges/", name), status, kJsonType, more.dump());
    };
    const json policies = {{"last", json::array({"urn:name"})},
                           {"sum", json::array({"urn:count"})}};
    for (const int status : {201, 200}) post("create", status, policies);
    post("create", 409);
    post("join", 502, {{"peer", "http://receiver"}});
    post("join", 200, {{"peer", ship.url()}, {"every_seconds", 600}});
    Send("POST", "/update", 200, kUpdateType,
         StrCat("INSERT DATA { GRAPH <", kStock, "> { <urn:a> <urn:name> 1 } }"));
    for (const char* name : {"sync", "differences"}) post(name, 200);
    Get(StrCat("/merges/conflicts?limit=1&graph=", kStock));
    for (const char* target : {"/merges?digest=true", "/status"}) Get(target);
    // This is the greeting of another site.
    Send("POST", "/merges/round", 200, "application/x-protobuf",
         StrCat("\x08\x01\x10\x01\x1a\x18", kStock));
    for (const char* name : {"rejoin", "leave"}) post(name, 200);
    post("leave", 404);
  }

  void UseIndexes() {
    const std::string text = R"({"kind": "text", "predicates": ["urn:p"], "analyzer": "stems"})";
    Send("PUT", "/indexes/t?dry-run=true", 200, kJsonType, text);
    for (const int status : {201, 200})
      Send("PUT", "/indexes/t?timeout=9000", status, kJsonType, text);
    Send("PUT", "/indexes/u", 409, kJsonType, text);
    Send("PUT", "/indexes/g", 201, kJsonType, R"({"kind": "geo", "relations": true})");
    Send("PUT", "/indexes/v", 400, kJsonType, R"({"kind": "vector"})");
    Send("PUT", "/indexes/v", 201, kJsonType, R"({"kind": "vector", "dimensions": 3})");
    for (const char* target : {"/indexes", "/indexes?figures=false"}) Get(target);
    Send("POST", "/indexes/t/verify", 200);
    Send("DELETE", "/indexes/t?dry-run=true", 200);
    for (const char* target : {"/indexes/t", "/indexes/g", "/indexes/v"})
      Send("DELETE", target, 200);
    Send("DELETE", "/indexes/t", 404);
  }

  // The cluster is its own cosigner.
  void UseDatasets() {
    const std::string form = "application/x-www-form-urlencoded";
    Send("POST", "/$/datasets", 200, form, "dbName=a");
    Send("PUT", "/$/datasets/a", 200, form, "entailment=rdfs");
    Send("POST", "/rest/repositories", 201, kJsonType, R"({"id": "b"})");
    Send("PUT", "/rest/repositories/c", 201, kJsonType, R"({"id": "c"})");
    Send("PUT", "/repositories/d", 204, form, "dbName=d");
    for (const char* path : {"/$/ping", "/$/server", "/$/datasets", "/$/datasets/a",
                             "/rest/repositories", "/rest/repositories/a", "/ds/get?default",
                             "/rest/repositories/a/size", "/.well-known/void?max-staleness=1"})
      Get(path);
    Send("DELETE", "/$/datasets/a", 200);
    Send("DELETE", "/rest/repositories/b", 200);
    Send("DELETE", "/repositories/d", 204);
    Get("/$/datasets/a", 404);
  }

  void UseLedgers() {
    const std::string books = "/ledgers/books", scope = R"({"graph_prefixes": ["urn:books"]})";
    for (const int status : {201, 200}) Send("PUT", books, status, kJsonType, scope);
    Send("PUT", books, 409, kJsonType, R"({"all_graphs": true})");
    Send("POST", "/update", 200, kUpdateType,
         "INSERT DATA { GRAPH <urn:books> { <urn:s> <urn:p> 1 } }");
    Send("POST", books + "/proof?at=now", 200, "application/n-quads",
         "<urn:s> <urn:p> 1 <urn:books>");
    const std::string note = Get(books + "/checkpoint").body,
                      origin = note.substr(0, note.find('\n'));
    Send("POST", "/cosigner/origins", 204, kJsonType,
         json{{"key", Member(Get(books), "key")}, {"origin", origin}}.dump());
    const std::string extension = Get(books + "/extension?old=0").body;
    const std::string cosigned =
        Send("POST", "/cosigner/checkpoints", 200, kPlainType, extension).body;
    Send("POST", "/cosigner/checkpoints", 409, kPlainType, extension);
    Send("POST", books + "/cosigned", 204, kJsonType,
         json{{"key", Member(Get("/cosigner"), "key")}, {"checkpoint", cosigned}}.dump());
    Get(books + "/proof?leaf=0&cosigner=any");
    Get(StrCat(books, "/leaves?from=1&origin=", origin));
    for (const char* target : {"/ledgers", "/status"}) Get(target);
    for (const int status : {204, 404}) Send("DELETE", books, status);
  }

  void UseErasures() {
    constexpr char kFormType[] = "application/x-www-form-urlencoded";
    Get("/backup/erasures", 204);
    Send("PUT", "/expiry?graph=urn:g&after=86400&erase=true", 200);
    Get("/expiry");
    for (const int status : {204, 404}) Send("DELETE", "/expiry?graph=urn:g", status);
    Send("PUT",
         StrCat("/backup/place?name=/backups&last=", Hash128().ToHex(),
                "&oldest-backup=1&oldest-time=1&oldest-index=1"),
         204);
    Send("POST", "/update", 200, kUpdateType, "INSERT DATA { <urn:erased> <urn:p> 1 }");
    Send("POST", "/export", 200, kFormType, "subject=urn:erased");
    Send("POST", "/erasures?dry-run=true", 200, kFormType, "subject=urn:erased");
    Send("POST", "/erasures", 200, kFormType, "subject=urn:erased");
    Send("POST", "/erasures", 400, kFormType, "");
    Get("/erasures");
    Get("/backup/erasures?known=0");
    for (const int status : {204, 404}) Send("DELETE", "/backup/place?name=/backups", status);
  }

  void UseKeys() {
    Send("PUT", "/settings/encryption", 200, kPlainType, "on");
    Send("POST", "/keys/rotate", 200);
    Get("/keys");
  }

  void UseLogins() {
    const std::string login = json{{"user", "root"}, {"password", kRootPassword}}.dump();
    Send("POST", "/login", 204, kJsonType, login);
    Send("POST", "/login", 401, kJsonType, R"({"user": "nobody", "password": "wrong"})");
    Send("POST", "/logout", 204);
    Send("POST", "/rest/login", 200, kJsonType,
         json{{"username", "root"}, {"password", kRootPassword}}.dump());
    Send("POST", "/rest/login/root", 200, {}, {}, {{"x-graphdb-password", kRootPassword}});
    Get("/rest/security/authenticated-user");
    const std::string id = json::parse(Get("/logins?user=root").body).at("logins").at(0).at("id");
    for (const int status : {200, 404}) Send("DELETE", "/logins/" + id, status);
    Get("/store?all", 200, {{"quadraft-purpose", "billing"}});
    Get("/audit/report?graph=urn:g&since=2020-01-01&until=2099-01-01&only=changes&timeout=9000");
    Get("/audit/report", 400);
    Get("/login?return_to=/console/", 303);
    Get("/login/provider");
    Get("/login/done?state=x", 400);
    Send("PUT", "/whoami", 204, kJsonType, json{{"password", kRootPassword}}.dump());
    Send("DELETE", "/whoami/code", 400);
    // A user with one-time codes can log in only as a browser does, so root does not get them.
    Send("PUT", "/users/b", 201, kJsonType, json{{"password", kRootPassword}}.dump());
    LogInAs("b");
    const std::string secret = Member(Send("POST", "/whoami/code", 200, kJsonType, "{}"), "secret");
    const int64_t step = auth::TotpStepAt(cluster_.process(node_).env()->clock().WallNow());
    const std::string code = auth::TotpCode(auth::DecodeBase32(secret).value(), step);
    Send("POST", "/whoami/code", 204, kJsonType, json{{"secret", secret}, {"code", code}}.dump());
    Send("POST", "/login", 401, kJsonType, json{{"user", "b"}, {"password", kRootPassword}}.dump());
    LogInAs("root");
  }

  void UseMonitoring() {
    cluster_.world().RunFor(seconds(30));  // The nodes sample their metrics and evaluate the rule.
    const std::string id = Member(Send("POST", "/alerts/silences", 200, kJsonType,
                                       R"({"match": "{alertname=\"A\"}", "for": "1h"})"),
                                  "id");
    for (const char* target : {"/",
                               "/livez",
                               "/readyz",
                               "/stopz",
                               "/stopz?node=1",
                               "/status",
                               "/cluster",
                               "/tasks",
                               "/tasks?jobs=all",
                               "/metrics",
                               "/log",
                               "/alerts",
                               "/metrics/history?seconds=60",
                               "/queries/slow",
                               "/queries/shapes?sort=calls&limit=200",
                               "/shards",
                               "/shards?subject=urn:s",
                               "/partitioner",
                               "/audit/heads",
                               "/version",
                               "/whoami",
                               "/protocol",
                               "/repositories",
                               "/console/",
                               "/openapi.json"})
      Get(target);
    Send("DELETE", "/alerts/silences/" + id, 200);
    Send("DELETE", "/alerts/silences/" + id, 404);
    Send("POST", "/alerts/test/hook", 200);
    Send("POST", "/alerts/test/other", 404);
    Get("/metrics/history?seconds=0", 400);
    Get("/shards?subject=x", 400);
    Get("/queries/shapes?limit=0", 400);
    Send("DELETE", "/queries/shapes", 200);
    Get("/stopz?node=x", 400);
    Get("/", 303, {{"accept", "text/html"}});
    Get("/console", 308);
    Get("/console/a.js", 200, {{"accept-encoding", "gzip"}});
    Get("/console/b.js", 404);
  }

  // The query keeps running because its SERVICE cannot be reached.
  void CancelQuery() {
    cluster_.world().network().Cut(node_, WebReceiver::kId);
    const std::string text = "SELECT * { SERVICE <http://receiver/sparql> { ?s ?p ?o } }";
    cluster_.Send(node_, NewRequest("GET", "/sparql?query=" + http::PercentEncode(text)),
                  [](StatusOr<http::Response>) {});
    cluster_.world().RunFor(milliseconds(500));
    const json running = json::parse(Get("/queries").body);
    ASSERT_EQ(running.size(), 1u);
    Send("DELETE", "/queries/" + running[0].at("id").dump(), 204);
    Send("DELETE", "/queries/0", 404);
    cluster_.Send(NodeId{2}, NewRequest("GET", "/sparql?query=" + http::PercentEncode(text)),
                  [](const StatusOr<http::Response>&) {});
    cluster_.world().network().Cut(NodeId{2}, WebReceiver::kId);
    cluster_.world().RunFor(milliseconds(500));
    const json remote = json::parse(Get("/cluster/queries?limit=5").body).at("queries").at(0);
    Send("DELETE", "/nodes/2/queries/" + remote.at("id").dump(), 204);
  }

  void OperateMembers() {
    for (const char* target : {"/cluster/queries/slow", "/events?limit=2&before=99999999999999",
                               "/forecast?add=2", "/doctor", "/nodes/2/log", "/nodes/2/drain",
                               "/cluster/history?seconds=60&names=quadraft_query_duration_seconds",
                               "/cluster/history?names=quadraft_queries_total&by=node&node=2"})
      Get(target);
    Get("/events?limit=0", 400);
    Get("/nodes/9/log", 404);
    for (const char* target :
         {"/nodes/2/drain?dry-run=true", "/nodes/2/drain", "/upgrade?dry-run=true"})
      Send("POST", target, 200);
    Send("DELETE", "/nodes/2/drain", 200);
    Send("PUT", "/settings/union-default-graph?dry-run=true", 200, kPlainType, "true");
    if (TestIsElastic()) {
      Send("DELETE", "/members/changes/1", 412);
      return;
    }
    cluster_.world().RunFor(seconds(5));
    const NodeId asked = std::exchange(node_, cluster_.leader().value());
    Send("POST", "/members?add=9@node9:7000", 200);
    const std::string id = json::parse(Get("/tasks").body).at("tasks").back().at("id").dump();
    Send("DELETE", StrCat("/members/changes/", id, "?dry-run=true"), 200);
    Send("DELETE", "/members/changes/" + id, 200);
    cluster_.world().RunFor(seconds(5));
    node_ = asked;
  }

  void Administer() {
    for (const char* target : {"/settings", "/upgrade", "/drain", "/members"}) Get(target);
    Get("/backup/log?from=0", 400);
    Get("/backup/ranges?bucket=1", 400);
    Get("/backup/times?since=x", 400);
    Send("POST", StrCat("/restore?step=begin&digest=", Hash128().ToHex()), 412);
    Send("DELETE", "/restore", 404);
    for (const char* target : {"/settings/reload", "/upgrade", "/backup/done"})
      Send("POST", target, 200);
    Send("PUT", "/settings/union-default-graph", 200, kPlainType, "true");
    Send("PUT", "/settings/union-default-graph", 400, kPlainType, "perhaps");
    Send("DELETE", "/settings/union-default-graph", 200);
    Send("DELETE", "/settings/http", 412);
    Send("POST", "/compact?erase=perhaps", 400);
    Send("POST", "/compact", 200);
    Get("/compact");
    Send("POST", "/drain", 200);
    Get("/readyz", 503);
    Send("DELETE", "/drain", 200);
    cluster_.world().RunFor(seconds(5));
    node_ = cluster_.leader().value();
    Get("/status");
    Send("POST", "/members", 400);
    Send("POST", StrCat("/members?transfer=", cluster_.follower()), 200);
  }

  // Afterwards the cluster is elastic, with two copies of each shard.
  void KeepTwoCopies() {
    if (TestIsElastic()) {
      Send("POST", "/cluster/grow?replicas=2", 412);
      Send("PUT", "/settings/replicas", 412, kPlainType, "4");
      Send("PUT", "/settings/replicas", 200, kPlainType, "2");
      return;
    }
    Get("/nodes", 412);
    Send("PUT", "/settings/replicas", 412, kPlainType, "2");
    Send("POST", "/cluster/grow", 400);
    Send("POST", "/cluster/grow?replicas=4", 412);
    Send("POST", "/cluster/grow?replicas=2", 200);
  }

  void ChangePartitioner() {
    const char* const plan = R"({"by": "prefix", "segments": 1})";
    Send("POST", "/partitioner/change", 400);
    Send("DELETE", "/partitioner/change", 404);
    Send("POST", "/partitioner/change?dry-run=true", 200, kJsonType, plan);
    Send("POST", "/partitioner/change?shards=2", 200, kJsonType, plan);
    Send("DELETE", "/partitioner/change", 200);
    cluster_.world().RunFor(seconds(5));
    Get("/partitioner/change");
  }

  void UsePlacement() {
    KeepTwoCopies();
    cluster_.world().RunFor(seconds(20));  // Each shard drops its third copy.
    Send("POST", "/balance/pause?kind=colour", 400);
    Send("POST", "/balance/pause", 200);
    const json voters = json::parse(Get("/shards").body).at(0).at("voters");
    ASSERT_EQ(voters.size(), 2u);
    const uint64_t from = voters[0];
    NodeId to;
    for (const NodeId id : cluster_.holders()) {
      if (id.value() != from && voters[1] != id.value()) to = id;
    }
    Send("POST", StrCat("/shards/1/move?from=", to, "&to=", from), 412);
    const json move =
        json::parse(Send("POST", StrCat("/shards/1/move?from=", from, "&to=", to), 200).body);
    Send("DELETE", "/balance/moves/" + move.at("id").dump(), 200);
    cluster_.world().RunFor(seconds(5));
    Send("POST", "/shards/1/split?at=16384", 400);
    Send("POST", "/shards/1/split?dry-run=true", 200);
    Send("POST", "/shards/1/split", 200);
    for (const char* target : {"/shards", "/balance"}) Get(target);
    cluster_.world().RunFor(seconds(5));
    const std::string upper = json::parse(Get("/shards").body).at(1).at("shard").dump();
    Send("POST", "/shards/1/merge?with=99", 404);
    Send("POST", "/shards/1/merge?with=" + upper, 200);
    cluster_.world().RunFor(seconds(5));
    ChangePartitioner();
    Send("POST", "/nodes/9/decommission?dry-run=true", 404);
    Send("POST", "/nodes/3/decommission?with=2", 412);
    Send("POST", "/nodes/3/decommission", 200);
    Send("POST", "/nodes/2/decommission", 412);
    Send("DELETE", "/nodes/3/decommission", 200);
    Send("POST", "/balance/resume", 200);
    for (const char* target : {"/nodes", "/balance", "/forecast", "/events"}) Get(target);
  }

  // Each shard has two copies, so the loss of one node stops it.
  void RecoverShard() {
    Send("POST", "/balance/pause", 200);
    cluster_.world().RunFor(seconds(5));
    Send("POST", "/shards/1/recover?empty=perhaps", 400);
    Send("POST", "/shards/1/recover?dry-run=true", 412);
    Get("/shards/1/recover", 404);
    const json voters = json::parse(Get("/shards").body).at(0).at("voters");
    const NodeId first(voters.at(0).get<uint64_t>()), second(voters.at(1).get<uint64_t>());
    cluster_.process(first == node_ ? second : first).Crash();
    cluster_.world().RunFor(seconds(10));
    Send("POST", "/shards/1/recover", 200);
    cluster_.world().RunFor(seconds(2));
    Get("/shards/1/recover");
  }

  SimCluster cluster_;
  WebReceiver receiver_;
  NodeId node_{1};
  std::string authorization_;
  json document_;
  // The ids of the operations that have answered with a status below 400.
  std::set<std::string> succeeded_;
};

TEST_F(OpenApiTest, EveryOperationAnswersAsDescribed) {
  for (const char* path :
       {"/sparql", "/query", "/update", "/ds", "/ds/sparql", "/ds/query", "/ds/update",
        "/repositories/ds", "/bigdata/sparql", "/bigdata/namespace/ds/sparql", "/blazegraph/sparql",
        "/blazegraph/namespace/ds/sparql"})
    UseSparql(path);
  Get("/sparql");
  for (const char* path : {"/store", "/ds", "/ds/data", "/repositories/ds/rdf-graphs/service"})
    UseGraph(StrCat(path, "?graph=urn:g"));
  UseGraph("/store/a/b");
  Send("POST", "/store", 201, kTurtleType, kTriple);
  Get("/store?all");
  Send("POST", "/ds/shacl", 200, kTurtleType, kTriple);
  Send("POST", "/ds/shacl?graph=urn:missing", 404, kTurtleType,
       "<urn:shape> <http://www.w3.org/ns/shacl#targetNode> <urn:a> .");
  UseSessions();
  UseRdf4j();
  UseTransactions();
  UseAccounts();
  UseLogins();
  UseThePast();
  // A backup of this kind is refused in a cluster with shards once that has sagas.
  Get("/backup");
  UseFeeds();
  UseSagas();
  UseIndexes();
  UseLedgers();
  UseErasures();
  UseMerges();
  UseDatasets();
  OperateMembers();
  UseKeys();
  UseMonitoring();
  CancelQuery();
  Administer();
  UsePlacement();
  RecoverShard();

  // These operations got only requests that fail. The first never ends,
  // and the others need shards or a browser's login, which other tests have.
  std::set<std::string> failing = {"getBackupLog",    "getBackupRanges", "getBackupTimes",
                                   "postRestore",     "deleteRestore",   "getLoginDone",
                                   "deleteWhoamiCode"};
  if (TestIsElastic()) failing.insert({"postClusterGrow", "deleteMembersChangesId"});
  for (const json& item : document_.at("paths")) {
    for (const json& operation : item) {
      if (!operation.contains("operationId")) continue;
      const std::string id = operation.at("operationId");
      EXPECT_NE(succeeded_.contains(id), failing.contains(id)) << id << " needs a request here";
    }
  }
}

TEST_F(OpenApiTest, OperationsThatNeedARightRefuseAsDescribed) {
  Send("PUT", "/users/guest", 201, kJsonType, json{{"password", kRootPassword}}.dump());
  for (const Path& path : Paths()) {
    const json& item = document_.at("paths").at(openapi::TemplateOf(path));
    for (const openapi::Operation& operation : openapi::OperationsOf(path)) {
      const std::string method(operation.method);
      const json& described = item.at(absl::AsciiStrToLower(method));
      EXPECT_EQ(described.at("x-right") == "open", described.contains("security"));
      if (described.at("x-right") == "open") continue;
      authorization_.clear();
      Send(method, path.pattern, 401, {}, {}, {{"accept", kJsonType}});
      LogInAs("guest");
      if (described.at("x-right") != "see") Send(method, path.pattern, 403);
    }
  }
}

}  // namespace
}  // namespace quadraft::node
