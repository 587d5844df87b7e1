// The path through which `quadraft backup restore --into` fills a running cluster. The steps are
// those of node/backup/cluster_restore.h.
#ifndef QUADRAFT_NODE_HTTP_RESTORE_HANDLER_H_
#define QUADRAFT_NODE_HTTP_RESTORE_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "net/http/server.h"
#include "node/auth/access.h"
#include "node/backup/cluster_restore.h"
#include "node/update/mutations.h"

namespace quadraft::node {

class RestoreHandler {
 public:
  struct Parts {
    ClusterRestore::Parts cluster;
    Mutations& mutations;
    Access& access;
    // How long a request waits for a leader.
    Duration leader_timeout;
  };
  explicit RestoreHandler(Parts parts) : parts_(parts), restore_(parts.cluster) {}

  void RestorePage(http::Request request, http::ResponseWriter writer);

  // Returns Unavailable while a restore keeps the cluster from serving data.
  Status CheckServesData() const { return parts_.cluster.shards.CheckServesData(); }

 private:
  Task<void> Answer(http::Request request, http::ResponseWriter writer);
  // Returns the JSON of the answer, or an empty string for an answer without a body.
  Task<StatusOr<std::string>> TakeStep(http::Request& request, http::ResponseWriter& writer);
  Task<StatusOr<std::string>> Begin(RestoredContent content);
  Task<Status> WriteQuads(RestoredContent content, http::Request& request,
                          http::ResponseWriter& writer);

  const Parts parts_;
  ClusterRestore restore_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_RESTORE_HANDLER_H_
