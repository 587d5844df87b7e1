// The coordinator's side of the upload of large prepares (node/txn/prepare_upload.h).
//
//   StatusOr<txn::ShardAnswer> answer = co_await sender.Send(shard, leader, std::move(job));
//
// All uploads to one node share a small window of chunks and take turns in it. Other requests to
// that node, such as those that allocate or close timestamps, therefore wait behind one window at
// most. Use it on the event loop only.
#ifndef QUADRAFT_NODE_TXN_PREPARE_SENDER_H_
#define QUADRAFT_NODE_TXN_PREPARE_SENDER_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/rpc.h"
#include "node/shard/leader_call.h"
#include "node/shard/shard.h"
#include "node/txn/prepare_upload.h"

namespace quadraft::node {

class PrepareSender {
 public:
  static constexpr size_t kChunkBytes = 256u << 10;
  // This many chunks may be unacknowledged by one node.
  static constexpr size_t kWindowChunks = 4;
  // RpcEndpoint repeats what is lost, and a call ends when its leader is replaced, so this only
  // limits the wait for a leader that is alive and extremely slow.
  static constexpr Duration kCallTimeout = seconds(30);
  // How long a call outlasts the news that its receiver may no longer lead.
  static constexpr Duration kFormerLeaderTimeout = milliseconds(200);
  // How long to wait after a leader had no capacity for another upload.
  static constexpr Duration kNoRoomPause = milliseconds(500);

  struct Job {
    txn::ShardRequest request;
    size_t chunk_bytes = kChunkBytes;
    // Returns false once the transaction no longer needs its prepares. The upload then stops.
    std::function<bool()> wanted;
    // Is called whenever the leader takes a chunk or answers a request.
    std::function<void()> progressed;
  };

  PrepareSender(Env& env, RpcEndpoint& rpc, TaskScope& tasks)
      : env_(env), tasks_(tasks), calls_(env, rpc, tasks) {}

  // Uploads what `leader` lacks of the prepare and returns its answer. An error says nothing about
  // the transaction: call again, with the node that leads `shard` by then.
  Task<StatusOr<txn::ShardAnswer>> Send(const Shard& shard, NodeId leader, Job job);

 private:
  struct Upload;
  struct Window {
    size_t chunks = 0;
    // Each upload waits for one place at a time, so this is no longer than the open prepares.
    std::deque<Callback<bool>::Done> waiting;
  };

  Task<StatusOr<UploadState>> AskLeader(Upload& upload);
  Task<StatusOr<txn::ShardAnswer>> SendWhole(Upload& upload);
  Task<Status> SendChunksFrom(std::shared_ptr<Upload> upload, uint64_t offset);
  Task<void> SendChunk(std::shared_ptr<Upload> upload, std::string message);
  Task<std::string> Encode(txn::ShardRequest request);
  Task<void> EnterWindow(NodeId node);
  void LeaveWindow(NodeId node);

  Env& env_;
  TaskScope& tasks_;
  LeaderCalls calls_;
  std::map<NodeId, Window> windows_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_PREPARE_SENDER_H_
