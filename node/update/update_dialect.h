// The dialect of an update (sparql/dialect/dialect.h) on its way to the node that evaluates it.
//
// A request has a dialect only when that changes the update's meaning. It then travels under an RPC
// method of its own, so a leader that runs an older program refuses the update instead of
// evaluating it by the standard.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_DIALECT_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_DIALECT_H_

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/proto/rpc.pb.h"
#include "node/auth/access.h"
#include "sparql/dialect/dialect.h"

namespace quadraft::node {

proto::Dialect EncodeDialect(const sparql::Dialect& dialect);
// Returns Unimplemented for a vendor that this program does not know, and DataLoss for a bad term.
StatusOr<sparql::Dialect> DecodeDialect(const proto::Dialect& encoded);

// Returns the status of a call that forwarded `request` to `leader`. If the leader did not know the
// RPC method, the result also says what to do about that.
Status ExplainDialectRefusal(const proto::MutationRequest& request, NodeId leader,
                             const Status& status);

// These bits of MutationRequest::defaults say that the client has left the choice to the settings.
// The higher bits have the values for which the request's dialect was made.
inline constexpr uint32_t kDefaultRegime = 1, kDefaultUnion = 2;

// Sets the parts of `dialect` that `defaults` names from the settings of `by`'s dataset, as this
// node knows them now. Returns `defaults` with those values.
uint32_t ApplyDefaults(uint32_t defaults, LiveSettings& settings, Access& access,
                       const PrincipalPtr& by, sparql::Dialect* dialect);

// Returns `request` with the dialect that this node's settings give, or null if it is the same.
// The node that received the update may be a witness, or may have been behind.
std::shared_ptr<const proto::MutationRequest> WithPresentDefaults(
    const proto::MutationRequest& request, LiveSettings& settings, Access& access);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_DIALECT_H_
