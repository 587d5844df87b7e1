// Sends a request about indexes to every full member, and serves those of the others. A request to
// this node takes the same path without the network. None needs a leader.
//
//   QR_CO_ASSIGN_OR_RETURN(const IndexReplies replies, co_await calls.AskAll(request, timeout));
#ifndef QUADRAFT_NODE_INDEXES_INDEX_CALLS_H_
#define QUADRAFT_NODE_INDEXES_INDEX_CALLS_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>

#include "core/proto/indexes.pb.h"
#include "node/indexes/parts.h"

namespace quadraft::node {

using IndexReply = StatusOr<proto::IndexesReply>;
using IndexReplies = std::map<NodeId, IndexReply>;

class IndexCalls {
 public:
  using Handler = std::function<Task<IndexReply>(proto::IndexesRequest)>;

  // `parts` outlives this object.
  IndexCalls(const IndexParts& parts, Handler handler);
  IndexCalls(const IndexCalls&) = delete;
  IndexCalls& operator=(const IndexCalls&) = delete;

  // Returns an entry for this node and for each other member that is no witness. A node that does
  // not answer one call within `timeout` has an error. A node whose verification is still running
  // is asked again, for as long as `wanted` returns true. `wanted` may be null.
  Task<IndexReplies> AskAll(proto::IndexesRequest request, Duration timeout,
                            std::function<bool()> wanted = nullptr);

 private:
  struct Survey;

  void Receive(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply);
  Task<void> Answer(proto::IndexesRequest request, RpcEndpoint::Reply reply);
  Task<IndexReply> Ask(NodeId node, proto::IndexesRequest request, Duration timeout);
  Task<void> AskUntilDone(std::shared_ptr<Survey> survey, NodeId node);

  const IndexParts& parts_;
  const Handler handler_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_INDEX_CALLS_H_
