// A node that forwards an update names its principal, and signs the request with a key that only
// the cluster's nodes have. So an outsider that can send messages to a node cannot write in a
// user's name.
//
//   // On the node that has authenticated the user:
//   QR_CO_RETURN_IF_ERROR(co_await signer.Sign(*request, &signature, deadline));
//   // On the node that does the update:
//   QR_RETURN_IF_ERROR(signer.Check(request));
//
// The key is stored in the cluster metadata, and is created when it is first needed.
#ifndef QUADRAFT_NODE_AUTH_REQUEST_SIGNER_H_
#define QUADRAFT_NODE_AUTH_REQUEST_SIGNER_H_

#include <string>
#include <string_view>

#include "core/base/task.h"
#include "core/proto/rpc.pb.h"
#include "node/auth/logins.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shard.h"

namespace quadraft::node {

inline constexpr std::string_view kVouchingRecord = "auth/key";

class RequestSigner {
 public:
  static constexpr size_t kKeyBytes = 32;

  // `system` is the shard that keeps the cluster metadata.
  RequestSigner(Shard& system, ClusterMetadata& records, Logins& logins)
      : system_(system), records_(records), logins_(logins) {}

  // Signs `request`. Does nothing if it has no principal.
  Task<Status> Sign(const proto::MutationRequest& request, std::string* signature,
                    MonotonicTime deadline);
  // Creates the cluster's key if there is none yet. If this node does not have the key afterwards,
  // the error is Unavailable or one of ClusterMetadata::Change.
  Task<Status> MakeKey(MonotonicTime deadline);
  // Returns a key that the cluster's nodes use only for `purpose`, or "" if MakeKey must be called
  // first. `purpose` must be a short text from our own code, so that it never equals what Sign
  // signs.
  std::string KeyFor(std::string_view purpose) const;
  // Returns PermissionDenied if no node of this cluster has signed the request.
  Status Check(const proto::MutationRequest& request) const;

  // These two do the same for the read of a remote shard (node/txn/shard_read_service.h).
  Task<StatusOr<std::string>> SignRead(std::string text, MonotonicTime deadline);
  bool IsSignedRead(std::string_view text, std::string_view signature) const;

 private:
  Shard& system_;
  ClusterMetadata& records_;
  Logins& logins_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_REQUEST_SIGNER_H_
