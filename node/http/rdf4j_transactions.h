// Pure functions that translate the requests of RDF4J's transactions. Every such request goes to
// the transaction's URL, and its parameter `action` says what it does.
//
//   PUT /repositories/ds/transactions/ID?action=SIZE   ->   GET /repositories/ds/size
#ifndef QUADRAFT_NODE_HTTP_RDF4J_TRANSACTIONS_H_
#define QUADRAFT_NODE_HTTP_RDF4J_TRANSACTIONS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/http/message.h"
#include "core/proto/rpc.pb.h"

namespace quadraft::node {

enum class Rdf4jAction : uint8_t {
  kAdd,
  kDelete,
  kUpdate,
  kQuery,
  kGet,
  kSize,
  kPing,
  kPrepare,
  kCommit,
  kRollback,
};

// Returns the last segment of the URL of a transaction, or "" for any other path.
std::string_view Rdf4jTransactionIn(std::string_view path);

// Returns whether the request that begins a transaction asks for serializable reads, which is the
// default. Returns InvalidArgument for an isolation level that RDF4J does not have.
StatusOr<bool> AsksForSerializable(const http::Request& request);

// Returns InvalidArgument if the request names no action, or an unknown one.
StatusOr<Rdf4jAction> Rdf4jActionOf(const http::Request& request);

// Returns the request that does the same outside a transaction. `action` must be kAdd, kUpdate,
// kQuery, kGet or kSize.
StatusOr<http::Request> RequestOfAction(Rdf4jAction action, http::Request request);

// Returns the updates that remove the statements in the body of an action kDelete. A statement
// without a graph means all graphs, unless the request has the parameter `context`, and the IRI
// sesame:wildcard stands for any term. `blank_prefix` must be a fresh one.
StatusOr<std::vector<proto::MutationRequest>> RemovalsOf(http::Request request,
                                                         const std::string& blank_prefix);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_RDF4J_TRANSACTIONS_H_
