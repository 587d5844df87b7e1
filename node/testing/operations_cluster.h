// An ElasticCluster whose nodes keep their history, as in production, with helpers for its pages.
#ifndef QUADRAFT_NODE_TESTING_OPERATIONS_CLUSTER_H_
#define QUADRAFT_NODE_TESTING_OPERATIONS_CLUSTER_H_

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {

class OperationsCluster : public ElasticCluster {
 public:
  explicit OperationsCluster(Shape shape, Configure configure = {},
                             const sim::WorldOptions& world = {})
      : ElasticCluster(
            /*seed=*/1, shape,
            [configure = std::move(configure)](NodeId id, NodeOptions* options) {
              options->remembers_metrics = true;
              options->formats_before_upgrade = replica::kWireVersionReleased;
              if (configure) configure(id, options);
            },
            world) {
    QR_CHECK(shape.replicas == 0 ? WaitForLeader() : WaitUntilSettled());
    // The nodes agree on their formats.
    Run(seconds(2));
  }

  void Run(Duration duration) { world().RunFor(duration); }

  // Returns the JSON of an answer that must be successful.
  nlohmann::json Page(NodeId id, std::string path, std::string query = {},
                      std::string method = "GET") {
    const http::Response response = Ask(id, std::move(method), std::move(path), std::move(query));
    QR_CHECK(response.status == 200) << response.status << " " << response.body;
    return nlohmann::json::parse(response.body);
  }

  // Returns the sum of a metric over its labels.
  double Metric(NodeId id, const std::string& name) {
    const std::string text = Ask(id, "GET", "/metrics").body;
    double sum = 0;
    for (size_t at = text.find("\n" + name); at != std::string::npos;
         at = text.find("\n" + name, at + 1)) {
      sum += std::stod(text.substr(text.rfind(' ', text.find('\n', at + 1))));
    }
    return sum;
  }

  void Restart(NodeId id) {
    process(id).Crash();
    process(id).Start();
    Run(seconds(5));
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_OPERATIONS_CLUSTER_H_
