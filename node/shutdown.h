// The steps by which a node stops without failing a request.
#ifndef QUADRAFT_NODE_SHUTDOWN_H_
#define QUADRAFT_NODE_SHUTDOWN_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "net/http/server.h"
#include "node/backup/backups.h"
#include "node/base/rpc.h"
#include "node/base/service.h"
#include "node/http/audit_trail.h"

namespace quadraft::node {

struct ShutdownParts {
  Env& env;
  replica::ReplicaHost& replicas;
  RpcEndpoint& rpc;
  http::HttpServer& server;
  // Null if the node keeps no audit log.
  AuditTrail* audit = nullptr;
  // If this is set, its streams of the log are ended, since they would never finish.
  Backups* backups = nullptr;
  // This may be null.
  const Services* services = nullptr;
};

// Serves for `delay` more, drains the services, hands over every leadership, finishes the requests
// of clients and of other nodes, and calls `done` once no other node should take this one for a
// leader. That is soon after `delay` and `grace` at the latest, or up to ten seconds later if a
// service has unfinished work.
Task<void> ShutDown(ShutdownParts parts, Duration delay, Duration grace,
                    absl::AnyInvocable<void()> done);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHUTDOWN_H_
