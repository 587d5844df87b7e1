// Takes every HTTP request to its handler. It finds the path (paths.h), begins the trace and the audit
// record, checks the login, and undoes the body's compression.
#ifndef QUADRAFT_NODE_HTTP_ROUTES_H_
#define QUADRAFT_NODE_HTTP_ROUTES_H_

#include <span>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/trace/tracer.h"
#include "net/http/server.h"
#include "node/base/metrics.h"
#include "node/cluster/live_settings.h"
#include "node/http/audit_trail.h"
#include "node/http/authorizer.h"
#include "node/http/dataset_routing.h"
#include "node/http/paths.h"
#include "node/http/request_decoder.h"
#include "node/shard/disk_space.h"
#include "node/shard/shards.h"

namespace quadraft::node {

struct Dispatcher;

class Routes {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    LiveSettings& settings;
    Metrics& metrics;
    Authorizer& authorizer;
    const Dispatcher& dispatcher;
    // Both are null when they are switched off.
    trace::Tracer* tracer = nullptr;
    AuditTrail* audit = nullptr;
    // The operator wants an audit log, and this node is a witness, which cannot keep one.
    bool lacks_audit = false;
    // If this is set, it tells whether the node has left its cluster.
    const Shards* shards = nullptr;
    const DiskGuard* disk_guard = nullptr;
    const class QueryRelay* query_relay = nullptr;
  };
  explicit Routes(Parts parts);

  void Handle(http::Request request, http::ResponseWriter writer);
  static std::span<const Path> Table() { return Paths(); }

 private:
  // The path names a dataset, and this node has not heard of any but `ds`, or the path has another meaning without that dataset.
  Task<void> HandleAfterCatchingUp(DatasetInPath named, http::Request request, http::ResponseWriter writer);
  // `named` is what the path says about a dataset, if that is to be followed.
  void HandleIn(std::optional<DatasetInPath> named, http::Request&& request, http::ResponseWriter writer);
  Task<void> Admit(const Path& path, http::Request request, AuditTrail::RecordPtr record, http::ResponseWriter writer);
  void Dispatch(const Path& path, http::Request&& request, http::ResponseWriter writer);

  const Parts parts_;
  const ApiTable& api_;
  RequestDecoder decoder_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_ROUTES_H_
