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
#include "node/feature/context.h"
#include "node/http/authorizer.h"
#include "node/http/paths.h"
#include "node/interactive/open_transactions.h"
#include "node/interactive/relay_receiver.h"
#include "node/interactive/relay_sender.h"
#include "node/update/mutations.h"

namespace quadraft::node {

class TransactionHandler : public Service {
 public:
  explicit TransactionHandler(const FeatureContext& node);

  void EndStreams() override { is_stopping_ = true; }
  bool IsAnsweringNodes() const override { return receiver_.has_exchanges(); }

  HttpAnswer List(const Call& call);
  // Serves the request here, or has the home of its transaction serve it.
  void Route(http::Request request, http::ResponseWriter writer);
  // Does the same for RDF4J's URL of a transaction.
  void Rdf4jTransaction(http::Request request, http::ResponseWriter writer);

  // Returns true if the request has the header Quadraft-Transaction, or RDF4J's URL of a
  // transaction.
  static bool Concerns(const http::Request& request);
  // Routes calls this for such a request before anything can refuse it. A write that is refused
  // before it reaches its transaction then dooms that transaction.
  void Watch(const http::Request& request, http::ResponseWriter& writer);
  // Takes the place of the Dispatcher for such a request.
  void Serve(const Path& path, http::Request request, http::ResponseWriter writer);
  // The server calls this for every request whose body has not arrived.
  void NoteBrokenBody(const http::Request& request);

 private:
  class Scope;
  using TransactionPtr = OpenTransactions::TransactionPtr;

  void Doom(const InteractiveId& id, std::string_view reason);

  Task<void> Relay(InteractiveId id, http::Request request, http::ResponseWriter writer);
  // The receiver also gets the queries that query_relay.h passes on.
  void ServeRelayedQuery(http::Request request, http::ResponseWriter writer);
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

  const FeatureContext& node_;
  OpenTransactions& transactions_;
  const Dispatcher& dispatcher_;
  RelaySender sender_;
  RelayReceiver receiver_;
  bool is_stopping_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_TRANSACTION_HANDLER_H_
