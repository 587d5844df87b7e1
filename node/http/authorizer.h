// Finds out who sent a request, and whether that user has the right that its path needs.
//
// The accounts are replicated, so this node may be behind. It never refuses a request before it has
// caught up, and it catches up before it allows anything that only operators or admins may do.
#ifndef QUADRAFT_NODE_HTTP_AUTHORIZER_H_
#define QUADRAFT_NODE_HTTP_AUTHORIZER_H_

#include <cstdint>
#include <memory>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "net/http/server.h"
#include "node/auth/access.h"
#include "node/auth/browser_login.h"
#include "node/auth/logins.h"
#include "node/auth/witness_logins.h"
#include "node/shard/shard.h"

namespace quadraft::node {

class Authorizer {
 public:
  struct Parts {
    Env& env;
    const replica::ReplicaHost& replicas;
    Shard& system;
    Access& access;
    Logins& logins;
    BrowserLogin& browser_login;
    WitnessLogins& witness_logins;
    bool witness = false;
  };
  explicit Authorizer(Parts parts) : parts_(parts) {}

  // Returns false if the request may go on without a call of Authorize.
  bool Applies(auth::Right needed) const {
    return needed != auth::kOpen &&
           (parts_.access.required() || needed == auth::kAdmin || parts_.witness);
  }
  // Returns true if the request has a login, and this node may have yet to learn that logins are
  // required, because it has just joined or restarted. The caller must then call CatchUp before it
  // asks Applies, or this node would ignore a login that the others demand.
  bool MustCatchUp(auth::Right needed, const http::Request& request) const;
  // Waits for a short time until this node has the cluster's settings, and fails if it has not.
  Task<Status> CatchUp();
  // Sets `request->by` with the request's purpose, and adds to `answer` the headers that the login
  // wants sent. Returns Unauthenticated or PermissionDenied for a refusal, and Unavailable if the
  // accounts are needed and cannot be read.
  Task<Status> Authorize(auth::Right needed, http::Request* request, http::Headers* answer);
  bool has_datasets() const { return parts_.access.has_datasets(); }
  bool is_witness() const { return parts_.witness; }
  // Returns Unavailable on a witness of a cluster that requires logins, where an answer about
  // accounts would describe a cluster without any. Authorize must have admitted the request.
  Status CheckKnowsAccounts() const;
  // Gives the request a principal in the dataset that its header names, also where no login is
  // required. Returns NotFound if there is no such dataset for that principal.
  Task<Status> EnterDataset(http::Request* request);

  // Checks a further right of a user whom Authorize has identified.
  Task<Status> MayDo(auth::Right needed, PrincipalPtr by);
  // Returns the 401 response for a refused login.
  http::Response Challenge(const http::Request& request, const Status& refused) const;
  // The number of requests that were answered with 403. It is shared, because a response may end
  // after the node.
  const std::shared_ptr<uint64_t>& denials() const { return denials_; }

 private:
  Task<Status> AuthorizeByLocalAccounts(auth::Right needed, http::Request* request,
                                        http::Headers* answer);

  const Parts parts_;
  const std::shared_ptr<uint64_t> denials_ = std::make_shared<uint64_t>(0);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_AUTHORIZER_H_
