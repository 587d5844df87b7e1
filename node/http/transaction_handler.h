// The HTTP side of transactions over several requests (node/interactive), in the plain form and in
// RDF4J's protocol.
//
// The node that receives a request authenticates and audits it. If it is not the transaction's
// home, it relays the request. The home waits for the transaction's turn, and gives a query or an
// update to its ordinary handler, with a TransactionScope in the response writer.
#ifndef QUADRAFT_NODE_HTTP_TRANSACTION_HANDLER_H_
#define QUADRAFT_NODE_HTTP_TRANSACTION_HANDLER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/task.h"
#include "core/replica/replica_host.h"
#include "net/http/server.h"
#include "node/api/call.h"
#include "node/http/authorizer.h"
#include "node/http/paths.h"
#include "node/interactive/open_transactions.h"
#include "node/interactive/relay_receiver.h"
#include "node/interactive/relay_sender.h"
#include "node/update/mutations.h"

namespace quadraft::node {

class TransactionHandler {
 public:
  struct Parts {
    Env& env;
    NodeId self;
    TaskScope& tasks;
    LiveSettings& settings;
    const replica::ReplicaHost& replicas;
    Shard& system;
    RpcEndpoint& rpc;
    RequestSigner& signer;
    Access& access;
    Authorizer& authorizer;
    Mutations& mutations;
    OpenTransactions& transactions;
    const Dispatcher& dispatcher;
    // How long a request waits for a leader.
    Duration leader_timeout;
  };
  explicit TransactionHandler(const Parts& parts);

  // These serve /transactions and the paths below it.
  void TransactionsPage(http::Request request, http::ResponseWriter writer);
  void TransactionPage(http::Request request, http::ResponseWriter writer);
  // These serve /repositories/ID/transactions and the URL of one transaction.
  void Rdf4jBegin(http::Request request, http::ResponseWriter writer);
  void Rdf4jTransaction(http::Request request, http::ResponseWriter writer);

  // Returns true if the request has the header Quadraft-Transaction, or RDF4J's URL of a
  // transaction.
  static bool Concerns(const http::Request& request);
  // Routes calls this for such a request before anything can refuse it. A write that is refused
  // before it reaches its transaction then dooms that transaction.
  void Watch(const http::Request& request, http::ResponseWriter& writer);
  // Takes the place of `path.handle` for such a request.
  void Serve(const Path& path, http::Request request, http::ResponseWriter writer);
  // The server calls this for every request whose body has not arrived.
  void NoteBrokenBody(const http::Request& request);

 private:
  class Scope;
  using TransactionPtr = OpenTransactions::TransactionPtr;

  Task<void> Begin(InteractiveOptions options, std::optional<Freshness> past, http::Request request,
                   http::ResponseWriter writer);
  Task<void> List(http::Request request, http::ResponseWriter writer);
  void Doom(const InteractiveId& id, std::string_view reason);

  // Serves the request here, or has the home of its transaction serve it.
  void Route(http::Request request, http::ResponseWriter writer);
  Task<void> Relay(InteractiveId id, http::Request request, http::ResponseWriter writer);
  Task<void> ServeAtHome(InteractiveId id, http::Request request, http::ResponseWriter writer);
  // These run in the turn of the transaction.
  Task<void> ServeInTurn(TransactionPtr transaction, http::Request request,
                         http::ResponseWriter writer);
  Task<void> ServeData(TransactionPtr transaction, http::Request request,
                       http::ResponseWriter writer);
  Task<void> RemoveStatements(std::shared_ptr<Scope> scope, http::Request request,
                              http::ResponseWriter writer);
  Task<void> Commit(TransactionPtr transaction, http::Request request, http::ResponseWriter writer);
  Task<void> RollBack(InteractiveId id, http::Request request, http::ResponseWriter writer);
  // Answers the commit of a transaction that is not open, or whose home does not answer.
  Task<void> AnswerLateCommit(InteractiveId id, TransactionEnding ending, http::Request request,
                              http::ResponseWriter writer);

  const Parts parts_;
  RelaySender sender_;
  RelayReceiver receiver_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_TRANSACTION_HANDLER_H_
