// A node that passes an update on says for whom, and vouches for it: with a key that only the cluster's nodes have. So nobody who can
// send a node messages, but is none of them, writes in another's name.
//
//   QR_CO_RETURN_IF_ERROR(co_await vouching.Sign(*request, &signature, deadline));    // On the node that has proven who it is.
//   QR_RETURN_IF_ERROR(vouching.Check(request));                                      // On the one that does it.
//
// The key stands in the cluster's records and is made when it is first needed.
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

  // `system`: the shard that keeps the records.
  RequestSigner(Shard& system, ClusterMetadata& records, Logins& logins)
      : system_(system), records_(records), logins_(logins) {}

  // Nothing to do for a request without a principal.
  Task<Status> Sign(const proto::MutationRequest& request, std::string* signature,
                    MonotonicTime deadline);
  // Makes the cluster's key if there is none yet. Unavailable, or as ClusterMetadata::Change: it is not here.
  Task<Status> MakeKey(MonotonicTime deadline);
  // A key that the cluster's nodes have for this purpose alone. Empty: MakeKey comes first. `purpose` is a short text of our own, so that
  // it is never what Sign signs.
  std::string KeyFor(std::string_view purpose) const;
  // PermissionDenied: no node of this cluster has signed it.
  Status Check(const proto::MutationRequest& request) const;

 private:
  Shard& system_;
  ClusterMetadata& records_;
  Logins& logins_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_REQUEST_SIGNER_H_
