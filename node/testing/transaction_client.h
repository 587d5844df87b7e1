// A client of one transaction over several requests, for tests on a SimCluster.
//
//   TransactionClient transaction(cluster, NodeId{1});
//   EXPECT_EQ(transaction.Update("INSERT DATA { <urn:a> <urn:p> 1 }").status, 204);
//   EXPECT_EQ(transaction.Via(NodeId{2}).Commit().status, 200);
#ifndef QUADRAFT_NODE_TESTING_TRANSACTION_CLIENT_H_
#define QUADRAFT_NODE_TESTING_TRANSACTION_CLIENT_H_

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {

// Returns a request for `target`, which may have a query string.
inline http::Request RequestTo(std::string method, std::string_view target, std::string body = {},
                               std::string type = {}) {
  const size_t mark = std::min(target.find('?'), target.size());
  http::Request request{.method = std::move(method),
                        .path = std::string(target.substr(0, mark)),
                        .query = std::string(target.substr(std::min(mark + 1, target.size()))),
                        .body = std::move(body)};
  if (!type.empty()) request.headers.emplace_back("content-type", std::move(type));
  return request;
}

// Returns the value of a string member of a small JSON object, or "".
inline std::string StringMemberOf(const std::string& json, std::string_view name) {
  const std::string label = StrCat("\"", name, "\": \"");
  const size_t at = json.find(label);
  if (at == std::string::npos) return {};
  const size_t from = at + label.size();
  return json.substr(from, json.find('"', from) - from);
}

// Runs the world until every running node offers transactions.
inline bool AwaitTransactions(SimCluster& cluster) {
  const auto offers = [&cluster](NodeId id) {
    Node* const node = cluster.node(id);
    return node == nullptr || node->shards().system().is_witness() ||
           node->shards().system().formats() >= kFormatsWithApplications;
  };
  return cluster.WaitForLeader() &&
         cluster.world().RunUntilTrue(
             [&] { return std::ranges::all_of(cluster.all_nodes(), offers); }, seconds(10));
}

// Returns the headers of a user whose password is that of AddTestUser.
inline http::Headers LoginOf(std::string_view user) {
  return {{"authorization", StrCat("Basic ", absl::Base64Escape(StrCat(user, ":correct horse")))}};
}

inline constexpr std::string_view kTestAdminToken = "qr_first-admin_0123";

// The first user must be the admin "root", whom kTestAdminToken makes. Returns the HTTP status.
inline int AddTestUser(SimCluster& cluster, std::string_view user, std::string_view role) {
  http::Request request =
      RequestTo("PUT", StrCat("/users/", user),
                StrCat(R"({"role": ")", role, R"(", "password": "correct horse"})"));
  request.headers = LoginOf("root");
  if (user == "root") request.headers = {{"authorization", StrCat("Bearer ", kTestAdminToken)}};
  return cluster.Call(NodeId{1}, std::move(request)).value().status;
}

class TransactionClient {
 public:
  // Begins a transaction on `home`. All requests have the headers `login`.
  TransactionClient(SimCluster& cluster, NodeId home, std::string_view parameters = {},
                    http::Headers login = {})
      : cluster_(cluster), via_(home), headers_(std::move(login)) {
    begun_ = Send(RequestTo("POST", StrCat("/transactions?", parameters)));
    id_ = StringMemberOf(begun_.body, "transaction");
    headers_.emplace_back("quadraft-transaction", id_);
  }

  const http::Response& begun() const { return begun_; }
  const std::string& id() const { return id_; }

  // These return a client of the same transaction that asks another node, or sends other headers.
  TransactionClient Via(NodeId node) const {
    TransactionClient other = *this;
    other.via_ = node;
    return other;
  }
  TransactionClient With(http::Headers headers) const {
    TransactionClient other = *this;
    std::erase_if(other.headers_, [&](const auto& own) { return own.first == headers[0].first; });
    other.headers_.insert(other.headers_.end(), headers.begin(), headers.end());
    return other;
  }

  // Adds the client's headers to `request`.
  http::Request Inside(http::Request request) const {
    request.headers.insert(request.headers.end(), headers_.begin(), headers_.end());
    return request;
  }
  // The response has status zero if none came.
  http::Response Send(http::Request request) const {
    return cluster_.Call(via_, Inside(std::move(request))).value_or(http::Response{.status = 0});
  }
  http::Response Update(std::string text) const {
    return Send(SimCluster::UpdateRequest(std::move(text)));
  }
  // Returns the rows of the CSV answer between spaces, or the status and the text of an error.
  std::string Select(std::string text) const {
    const http::Response answer = Send(SimCluster::QueryRequest(std::move(text), "", "text/csv"));
    if (answer.status != 200) return StrCat(answer.status, ": ", answer.body);
    std::string rows = answer.body.substr(answer.body.find('\n') + 1);
    std::erase(rows, '\r');
    std::ranges::replace(rows, '\n', ' ');
    if (!rows.empty()) rows.pop_back();
    return rows;
  }
  http::Request CommitRequest() const {
    return RequestTo("POST", StrCat("/transactions/", id_, "/commit"));
  }
  http::Response Commit() const { return Send(CommitRequest()); }
  http::Response RollBack() const {
    return Send(RequestTo("DELETE", StrCat("/transactions/", id_)));
  }

 private:
  SimCluster& cluster_;
  NodeId via_;
  http::Headers headers_;
  http::Response begun_;
  std::string id_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_TRANSACTION_CLIENT_H_
