// The hooks through which a node runs a feature that lies above its query and update paths, such as
// the change feed. The node owns its services, and destroys its tasks before them.
//
//   class Feeds : public Service { std::optional<Timestamp> HeldFrom() override; ... };
//
// The node calls every hook on the event loop, and none before all services exist.
#ifndef QUADRAFT_NODE_BASE_SERVICE_H_
#define QUADRAFT_NODE_BASE_SERVICE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/time.h"
#include "node/base/json.h"
#include "node/base/metrics.h"

namespace quadraft::proto {
class NodeReport;
}  // namespace quadraft::proto

namespace quadraft::node {

// The cluster may write the records, entries and messages of the services from these formats on.
inline constexpr uint32_t kFormatsWithApplications = 16;

// Returns FailedPrecondition if a cluster with `formats` cannot offer `feature` yet.
inline Status CheckApplicationFormats(uint32_t formats, std::string_view feature,
                                      uint32_t needed = kFormatsWithApplications) {
  if (formats >= needed) return OkStatus();
  return FailedPrecondition("nothing was done: this cluster offers ", feature,
                            " only after its upgrade has been finalized; run `quadraft upgrade "
                            "finalize` once every node runs this program");
}

// Tells the client of a forced erasure what it has destroyed besides the erased data. The argument
// is a noun phrase, such as "the history of the trigger 't'", and names no term.
using ReportLoss = std::function<void(std::string)>;

struct ErasureRequest {
  // The service's own steps must end by then.
  MonotonicTime deadline;
  // The service may wait this much longer for clients that still need the data.
  Duration blocked_timeout{0};
  // If this is true, the erasure goes ahead without such clients.
  bool force = false;
  ReportLoss report_loss = [](const std::string&) {};
};

class Service {
 public:
  Service() = default;
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;
  virtual ~Service() = default;

  // The node calls this once, after its replicas have started.
  virtual void Start() {}
  // The cluster metadata has changed. The call comes while an entry is applied, so the service may
  // only take note, or spawn a task that waits first.
  virtual void OnRecordsChanged() {}
  // The directory of an elastic cluster has changed, or this node has gained or lost a replica.
  virtual void OnShardsChanged() {}

  // Returns the oldest timestamp whose versions this node's replicas must keep for the service. The
  // node asks after each change of the cluster metadata, and in Node::ConfigureStates.
  virtual std::optional<Timestamp> HeldFrom() { return std::nullopt; }

  // This remains for released subclasses. The node calls TermHolder::BeforeCompaction instead.
  virtual Task<StatusOr<bool>> BeforeErasure(ErasureRequest request) { co_return false; }
  // Every node calls this during an erasure. The service drops the terms that it has in memory.
  virtual void ForgetErased() {}

  // The node is about to stop, and still serves. The service finishes its work by `until`.
  virtual Task<void> Drain(MonotonicTime until) { co_return; }
  // The HTTP server is about to stop, so the service ends the responses that would never finish.
  virtual void EndStreams() {}
  // The node stays for its grace period while another node still pulls an answer from the service.
  virtual bool IsAnsweringNodes() const { return false; }

  // These add the service's series to /metrics, and its members to /status.
  virtual void AddGauges(std::vector<Gauge>* out) const {}
  virtual void AddStatus(JsonObject* status) const {}
  // This adds the members that only a user who may read all graphs sees.
  virtual void AddStatusOfData(JsonObject* status) const {}
  // This adds the service's long tasks to /tasks.
  virtual void AddTasks(proto::NodeReport* report) const {}
  // This appends lines to the body of /readyz, and returns false if the node is not ready.
  virtual bool AddReadiness(std::string* lines) const { return true; }

 protected:
  // `name` and `help` must be literals. A name that ends in "_total" is a counter.
  static Gauge GaugeOf(std::string_view name, std::string_view help, double value,
                       std::string labels = {}) {
    return {name, help, name.ends_with("_total") ? "counter" : "gauge", std::move(labels), value};
  }
};

using Services = std::vector<std::unique_ptr<Service>>;

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_SERVICE_H_
