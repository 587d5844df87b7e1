// Sends many requests to one node at the same moment, as the clients of a busy node do.
#ifndef QUADRAFT_NODE_TESTING_BURST_H_
#define QUADRAFT_NODE_TESTING_BURST_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {

// Returns the responses in the order of the requests. One that did not come has status zero.
inline std::vector<http::Response> SendBurst(SimCluster& cluster, NodeId node,
                                             std::vector<http::Request> requests) {
  const size_t count = requests.size();
  const auto responses = std::make_shared<std::vector<http::Response>>(count);
  const auto answered = std::make_shared<size_t>(0);
  for (size_t i = 0; i < count; ++i) {
    cluster.Send(node, std::move(requests[i]), [=](StatusOr<http::Response> response) {
      (*responses)[i] = std::move(response).value_or(http::Response{.status = 0});
      ++*answered;
    });
  }
  cluster.world().RunUntilTrue([&] { return *answered == count; }, seconds(60));
  return *responses;
}

inline http::Request UpdateAs(const http::Headers& login, std::string text) {
  http::Request request = SimCluster::UpdateRequest(std::move(text));
  request.headers.insert(request.headers.end(), login.begin(), login.end());
  return request;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_BURST_H_
