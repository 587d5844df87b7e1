// The W3C tests use these clients to reach a cluster of real processes or of simulated nodes
// (simulated_nodes.h).
//
//   QR_ASSIGN_OR_RETURN(auto cluster,
//                       ClusterAt({"127.0.0.1:8001", "127.0.0.1:8002", "127.0.0.1:8003"}));
//
// Each request goes to the next node, and again to another one when nothing was done. Updates are
// done in a session: once, however often they are sent.
#ifndef QUADRAFT_SPARQL_W3C_CLUSTERS_H_
#define QUADRAFT_SPARQL_W3C_CLUSTERS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sparql/w3c/live_node.h"

namespace quadraft::sparql::w3c {

// A client of several nodes.
class Cluster : public LiveNode {
 public:
  std::vector<StatusOr<http::Response>> CallAll(std::vector<http::Request> requests) override;
  std::string address() const override { return "a cluster"; }

  // A client that does not retry sends each request once and returns every error.
  void set_retries(bool retries) { retries_ = retries; }
  void set_uses_sessions(bool uses_sessions) { uses_sessions_ = uses_sessions; }
  // Sets the Authorization header of the requests that have none. A session is kept for one user.
  void LogIn(std::string authorization) { authorization_ = std::move(authorization); }

 protected:
  // Sends the request to some node.
  virtual StatusOr<http::Response> Send(const http::Request& request) = 0;
  virtual void Pause() = 0;

 private:
  StatusOr<http::Response> Persist(http::Request request);
  void InSession(http::Request* request);

  bool retries_ = true, uses_sessions_ = true;
  std::string authorization_;
  std::string session_, session_owner_;
  uint64_t sequence_ = 0;
};

// Returns three simulated nodes that crash and lose messages.
std::unique_ptr<LiveNode> SimulatedCluster(uint64_t seed, uint32_t shards);
StatusOr<std::unique_ptr<LiveNode>> ClusterAt(std::vector<std::string> addresses);

}  // namespace quadraft::sparql::w3c

#endif  // QUADRAFT_SPARQL_W3C_CLUSTERS_H_
