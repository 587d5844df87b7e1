// A simulated cluster that requires logins and audits all requests, with its admin `root`.
//
//   ComplianceBed bed;
//   const http::Headers alice = bed.AddUser("alice", "none");
//   bed.Grant("alice", "allow read for billing graph urn:a");
//   EXPECT_EQ(bed.Graphs(For("billing", alice)), "urn:a");
//
// The graphs urn:a and urn:b have one quad each.
#ifndef QUADRAFT_NODE_TESTING_COMPLIANCE_BED_H_
#define QUADRAFT_NODE_TESTING_COMPLIANCE_BED_H_

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "core/auth/grants.h"
#include "core/base/check.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {

inline http::Headers For(std::string purpose, http::Headers login) {
  login.emplace_back(auth::kPurposeHeader, std::move(purpose));
  return login;
}

class ComplianceBed {
 public:
  static constexpr std::string_view kFirstToken = "qr_first-admin_0123456789";
  static constexpr std::string_view kPassword = "correct horse";

  static void Configure(NodeId, NodeOptions* options) {
    options->auth_required = true;
    options->logins.first_admin_token = kFirstToken;
    options->audit.of = AuditTrailOptions::Of::kAll;
  }

  // `more` changes the options after Configure, at every start of a node.
  explicit ComplianceBed(const SimCluster::Configure& more = {})
      : cluster(1, 3, {}, 0, [more](NodeId id, NodeOptions* options) {
          Configure(id, options);
          if (more) more(id, options);
        }) {
    QR_CHECK(cluster.WaitForLeader());
    cluster.world().RunFor(seconds(2));  // The first formats are agreed on.
    root = {{"authorization", StrCat("Bearer ", kFirstToken)}};
    Must("PUT", "/users/root", StrCat(R"({"role": "admin", "password": ")", kPassword, "\"}"));
    root = LogInBrowser("root");
    root = TokenFor("root", "admin");
    QR_CHECK(Update(root,
                    "INSERT DATA { GRAPH <urn:a> { <urn:s> <urn:p> 1 } "
                    "GRAPH <urn:b> { <urn:t> <urn:p> 2 } }") == 200);
  }

  // The response has status zero if none came.
  http::Response Ask(http::Headers login, std::string method, std::string_view target,
                     std::string body = {}) {
    const size_t mark = std::min(target.find('?'), target.size());
    http::Request request{.method = std::move(method),
                          .path = std::string(target.substr(0, mark)),
                          .query = std::string(target.substr(std::min(mark + 1, target.size()))),
                          .headers = std::move(login),
                          .body = std::move(body)};
    return cluster.Call(node, std::move(request), seconds(60))
        .value_or(http::Response{.status = 0});
  }
  // Sends a request of the admin that must succeed, and returns its JSON.
  nlohmann::json Must(std::string method, std::string_view target, std::string body = {}) {
    const http::Response response = Ask(root, std::move(method), target, std::move(body));
    QR_CHECK(response.status / 100 == 2) << target << ": " << response.body;
    return nlohmann::json::parse(response.body, nullptr, false);
  }

  // Returns the headers with which the new user logs in.
  http::Headers AddUser(const std::string& name, std::string_view role) {
    Must("PUT", "/users/" + name, StrCat(R"({"role": ")", role, "\"}"));
    return TokenFor(name, "admin");
  }
  void Grant(std::string_view user, std::string text) {
    Must("POST", StrCat("/users/", user, "/grants"), std::move(text));
  }
  // Returns the cookie and the CSRF token of a new browser login, or nothing if it is refused.
  http::Headers LogInBrowser(std::string_view user) {
    const http::Response begun =
        Ask({{"content-type", "application/json"}, {"user-agent", "Lynx"}}, "POST", "/login",
            StrCat(R"({"user": ")", user, R"(", "password": ")", kPassword, "\"}"));
    if (begun.status != 204) return {};
    const std::string_view cookie = http::Find(begun.headers, "set-cookie");
    http::Headers login = {{"cookie", std::string(cookie.substr(0, cookie.find(';')))}};
    login.emplace_back("quadraft-csrf", WhoAmI(login).value("csrf", ""));
    return login;
  }
  nlohmann::json WhoAmI(const http::Headers& login) {
    const http::Response response = Ask(login, "GET", "/whoami");
    return response.status == 200 ? nlohmann::json::parse(response.body) : nlohmann::json::object();
  }

  int Update(http::Headers login, std::string text) {
    login.emplace_back("content-type", "application/sparql-update");
    return Ask(std::move(login), "POST", "/sparql", std::move(text)).status;
  }
  // Returns the rows of a query between spaces, or the status of its refusal.
  std::string Select(http::Headers login, std::string text, std::string_view parameters = {}) {
    login.emplace_back("content-type", "application/sparql-query");
    login.emplace_back("accept", "text/csv");
    const http::Response response =
        Ask(std::move(login), "POST", StrCat("/sparql?", parameters), std::move(text));
    if (response.status != 200) return StrCat(response.status);
    std::string rows = response.body.substr(response.body.find('\n') + 1);
    std::erase(rows, '\r');
    std::ranges::replace(rows, '\n', ' ');
    return rows.substr(0, rows.size() - 1);
  }
  // Returns the graphs that the login sees.
  std::string Graphs(http::Headers login, std::string_view parameters = {}) {
    return Select(std::move(login), "SELECT DISTINCT ?g { GRAPH ?g { ?s ?p ?o } } ORDER BY ?g",
                  parameters);
  }

  // Returns the text of the time that lies `seconds` ahead of the clocks.
  std::string In(uint64_t seconds) {
    const WallTime now = cluster.process(node).env()->clock().WallNow();
    return auth::UtcText(static_cast<uint64_t>(now.unix_us / 1'000'000) + seconds);
  }
  nlohmann::json Report(std::string_view graph, std::string_view more = "&since=1970-01-02") {
    return Must("GET", StrCat("/audit/report?graph=", graph, more));
  }
  // Returns one line such as "alice billing read 2" for each use. A "?" marks uncertain ones.
  static std::string UsesIn(const nlohmann::json& report) {
    std::string text;
    for (const nlohmann::json& use : report["uses"]) {
      const std::string purpose = use["purpose"];
      StrAppend(&text, use["user"].get<std::string>(), " ", purpose, purpose.empty() ? "" : " ",
                use["action"].get<std::string>(), use["certain"] == true ? " " : "? ",
                use["requests"].dump(), "\n");
    }
    return text;
  }
  static std::string GapsIn(const nlohmann::json& report) {
    std::string text;
    for (const nlohmann::json& gap : report["gaps"])
      StrAppend(&text, gap.value("node", 0), ": ", gap["why"].get<std::string>(), "\n");
    return text;
  }

  SimCluster cluster;
  // The node that gets the requests.
  NodeId node{1};
  http::Headers root;

 private:
  http::Headers TokenFor(const std::string& user, std::string_view role) {
    const nlohmann::json made = Must("PUT", "/tokens/" + user,
                                     StrCat(R"({"user": ")", user, R"(", "role": ")", role, "\"}"));
    return {{"authorization", StrCat("Bearer ", made["token"].get<std::string>())}};
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_COMPLIANCE_BED_H_
