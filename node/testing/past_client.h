// The requests with which tests write to a SimCluster and read its past.
//
//   PastClient client(&cluster);
//   const uint64_t first = client.Update(node, "INSERT DATA { <urn:a> <urn:p> 1 }");
//   EXPECT_EQ(client.Objects(node, StrCat("at=", first)), "1");
#ifndef QUADRAFT_NODE_TESTING_PAST_CLIENT_H_
#define QUADRAFT_NODE_TESTING_PAST_CLIENT_H_

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "node/testing/sim_cluster.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {

class PastClient {
 public:
  static constexpr std::string_view kFirstToken = "qr_first-admin_0123";

  explicit PastClient(SimCluster* cluster) : cluster_(*cluster) {}

  // Configures a node for AddUser.
  static void RequireLogins(NodeId, NodeOptions* options) {
    options->auth_required = true;
    options->logins.first_admin_token = kFirstToken;
  }
  // The first user must be an admin, and the client is then logged in as that one.
  int AddUser(NodeId node, const std::string& name, std::string_view role) {
    const bool first = authorization_.empty();
    if (first) authorization_ = StrCat("Bearer ", kFirstToken);
    const std::string account = StrCat(R"({"password": "correct horse", "role": ")", role, "\"}");
    const int status = Send(node, "PUT", "/users/" + name, "", account).status;
    if (first) LogIn(name);
    return status;
  }
  void LogIn(const std::string& name) {
    authorization_ = "Basic " + absl::Base64Escape(name + ":correct horse");
  }

  // The response has status zero if none came.
  http::Response Send(NodeId node, http::Request request) {
    if (!authorization_.empty()) request.headers.emplace_back("authorization", authorization_);
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = 0});
  }
  http::Response Send(NodeId node, std::string method, std::string path, std::string query = {},
                      std::string body = {}, http::Headers headers = {}) {
    return Send(node, {.method = std::move(method),
                       .path = std::move(path),
                       .query = std::move(query),
                       .headers = std::move(headers),
                       .body = std::move(body)});
  }

  // Returns the timestamp of the update, or zero if it has failed.
  uint64_t Update(NodeId node, std::string text) {
    return TimestampOf(Send(node, SimCluster::UpdateRequest(std::move(text))));
  }
  http::Response Query(NodeId node, std::string text, std::string parameters) {
    return Send(node, SimCluster::QueryRequest(std::move(text), std::move(parameters), "text/csv"));
  }
  // Returns the sorted values of ?o between spaces, or the status if that is not 200.
  std::string Objects(NodeId node, std::string parameters, std::string_view pattern = "?s ?p ?o") {
    const http::Response response =
        Query(node, StrCat("SELECT ?o { ", pattern, " }"), std::move(parameters));
    if (response.status != 200) return StrCat(response.status);
    std::vector<std::string> lines = LinesOf(response.body);
    lines.erase(lines.begin());
    return Joined(std::move(lines), " ");
  }
  http::Response Diff(NodeId node, std::string parameters) {
    return Send(node, "GET", "/diff", std::move(parameters));
  }
  // Returns the sorted A and D rows of a diff, or the status if that is not 200.
  std::string DiffRows(NodeId node, std::string parameters) {
    const http::Response response = Diff(node, std::move(parameters));
    if (response.status != 200) return StrCat(response.status);
    std::vector<std::string> lines = LinesOf(response.body);
    std::erase_if(lines, [](const std::string& line) { return line[0] != 'A' && line[0] != 'D'; });
    return Joined(std::move(lines), "\n");
  }
  http::Response Patch(NodeId node, std::string patch, std::string parameters = {},
                       http::Headers headers = {}) {
    headers.emplace_back("content-type", "application/rdf-patch");
    return Send(node, "PATCH", "/store", std::move(parameters), std::move(patch),
                std::move(headers));
  }

  // Returns the wall time of `node` as a value for `at`.
  std::string Time(NodeId node, Duration later = {}) {
    const WallTime now = cluster_.process(node).env()->clock().WallNow();
    return sparql::FormatMomentTime({now.unix_us + later / microseconds(1)});
  }
  static uint64_t TimestampOf(const http::Response& response) {
    const std::string text(http::Find(response.headers, "quadraft-timestamp"));
    return std::strtoull(text.c_str(), nullptr, 10);
  }

 private:
  static std::vector<std::string> LinesOf(std::string_view text) {
    std::vector<std::string> lines;
    while (!text.empty()) {
      lines.emplace_back(text.substr(0, text.find_first_of("\r\n")));
      text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
    }
    return lines;
  }
  static std::string Joined(std::vector<std::string> lines, std::string_view between) {
    std::ranges::sort(lines);
    std::string text;
    for (const std::string& line : lines) StrAppend(&text, text.empty() ? "" : between, line);
    return text;
  }

  SimCluster& cluster_;
  std::string authorization_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_PAST_CLIENT_H_
