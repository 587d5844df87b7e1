// Pure functions that say what a request asks of a transaction over several requests.
#ifndef QUADRAFT_NODE_HTTP_TRANSACTION_REQUESTS_H_
#define QUADRAFT_NODE_HTTP_TRANSACTION_REQUESTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/http/message.h"
#include "core/proto/interactive.pb.h"
#include "core/proto/rpc.pb.h"
#include "node/interactive/transaction_id.h"
#include "sparql/protocol/moment.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

inline constexpr std::string_view kTransactionHeader = "quadraft-transaction";

enum class TransactionStep : uint8_t { kRead, kWrite, kPing, kPrepare, kCommit, kRollback };

// Returns the id in the request's path, or else in its header.
StatusOr<InteractiveId> TransactionIdOf(const http::Request& request);
// Returns `path` with the name of a transaction in the place of its id.
std::string PathWithoutSecret(std::string_view path);
// Returns the same for the audit log, and adds ";transaction=NAME" if a header names a transaction.
std::string AuditedPathOf(const http::Request& request);
// A request counts as a write unless it is known to be none.
TransactionStep StepOf(const http::Request& request);
bool IsOfRdf4jTransaction(const http::Request& request);

// The parameters of POST /transactions.
struct BeginParameters {
  bool read_only = false;
  std::optional<sparql::Moment> at;
};
StatusOr<BeginParameters> DecodeBeginParameters(const http::Request& request);

struct CommitParameters {
  // Only `timeout_ms` is used.
  sparql::RequestOptions options;
  // Its fingerprint stands for the commit of that transaction, on whichever node it is computed.
  std::optional<proto::SessionRequest> session;

  // Returns a number that stands for the session and the sequence, or zero if there are none.
  uint64_t SessionKey() const;
};
StatusOr<CommitParameters> DecodeCommitParameters(const InteractiveId& id,
                                                  const http::Request& request);

// Returns the body of GET /transactions. `members` without a list have not answered.
std::string TransactionsJson(const std::vector<NodeId>& members,
                             const std::map<NodeId, proto::TransactionList>& lists);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_TRANSACTION_REQUESTS_H_
