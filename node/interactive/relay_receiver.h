// Serves the requests that other nodes pass to the home of a transaction (relay_sender.h).
//
// An exchange collects the pieces of one request, gives the request to the ordinary handlers, and
// holds their response until the sender has pulled it. If the sender falls silent, the handlers see
// a client that has gone, and an incomplete request dooms its transaction.
#ifndef QUADRAFT_NODE_INTERACTIVE_RELAY_RECEIVER_H_
#define QUADRAFT_NODE_INTERACTIVE_RELAY_RECEIVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/http/server.h"
#include "node/auth/request_signer.h"
#include "node/base/rpc.h"
#include "node/interactive/open_transactions.h"

namespace quadraft::node {

class RelayReceiver {
 public:
  static constexpr size_t kExchangesMax = 8192;
  // The bound on the announced bodies of all incomplete requests.
  static constexpr size_t kUploadBytesMax = size_t{512} << 20;

  struct Parts {
    Env& env;
    TaskScope& tasks;
    RpcEndpoint& rpc;
    RequestSigner& signer;
    Shard& system;
    OpenTransactions& transactions;
    // Serves a request whose user the sender has authenticated. The id has no home if the request
    // is a query outside any transaction.
    std::function<void(InteractiveId, http::Request, http::ResponseWriter)> serve;
  };
  explicit RelayReceiver(Parts parts);
  RelayReceiver(const RelayReceiver&) = delete;
  RelayReceiver& operator=(const RelayReceiver&) = delete;

  bool has_exchanges() const { return !exchanges_.empty(); }
  // Dooms the transaction if only a part of one of its requests has arrived.
  void DoomIfUploading(const InteractiveId& id);

 private:
  struct Exchange;
  using ExchangePtr = std::shared_ptr<Exchange>;
  // The sender, and its number for the exchange.
  using Key = std::pair<NodeId, uint64_t>;

  void Receive(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply);
  StatusOr<ExchangePtr> Open(Key key, std::string encoded_head);
  // Checks the signature of a complete request, has it served, and answers as Pull does.
  Task<void> Start(ExchangePtr exchange, std::string signature, RpcEndpoint::Reply reply);
  Task<void> Pull(ExchangePtr exchange, Duration wait, RpcEndpoint::Reply reply);
  void Close(Key key);
  // Runs for as long as there are exchanges.
  Task<void> CloseSilentExchanges();

  const Parts parts_;
  std::map<Key, ExchangePtr> exchanges_;
  // The exchanges whose requests are incomplete, with the sizes of their bodies.
  std::map<Key, size_t> uploads_;
  bool watches_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_RELAY_RECEIVER_H_
