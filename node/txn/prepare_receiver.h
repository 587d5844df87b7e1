// The leader's side of the upload of large prepares (node/txn/prepare_upload.h). It collects the
// chunks, has a worker decode them, and keeps the prepare until it is answered.
//
//   PrepareReceiver receiver(env, shards, rpc, tasks, answer);   // Registers its RPC handlers.
//
// Uploads live in memory only, and nothing depends on them: a coordinator sends again what the
// leader has dropped. Use it on the loop only.
#ifndef QUADRAFT_NODE_TXN_PREPARE_RECEIVER_H_
#define QUADRAFT_NODE_TXN_PREPARE_RECEIVER_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/rpc.h"
#include "node/shard/shards.h"
#include "node/txn/prepare_upload.h"

namespace quadraft::node {

class PrepareReceiver {
 public:
  // The most that a node holds of uploads, each counted at its full size from its first chunk on.
  // Further uploads get ResourceExhausted.
  static constexpr size_t kHeldBytesMax = 256u << 20;
  // An upload is dropped when its coordinator has been silent for one to two of these.
  static constexpr Duration kIdleMax = seconds(10);
  // How long a request waits for a new leader to apply its log.
  static constexpr Duration kReadyTimeout = seconds(1);

  // Handles a complete request as the leader of its shard, like ShardLeader::Answer.
  using Answer = std::function<Task<StatusOr<txn::ShardAnswer>>(txn::ShardRequest)>;

  // The references must outlive this object, and `tasks` must be destroyed before it.
  PrepareReceiver(Env& env, Shards& shards, RpcEndpoint& rpc, TaskScope& tasks, Answer answer);
  PrepareReceiver(const PrepareReceiver&) = delete;
  PrepareReceiver& operator=(const PrepareReceiver&) = delete;

  size_t held_bytes() const { return held_bytes_; }

 private:
  struct Upload;

  Status AddChunk(std::string_view message);
  Task<void> ReplyWithState(UploadKey key, RpcEndpoint::Reply reply);
  Task<StatusOr<UploadState>> StateOf(UploadKey key);
  Task<Status> Decode(UploadKey key, std::shared_ptr<Upload> upload);
  void Drop(const UploadKey& key);
  Task<void> DropIdleUploads();

  Env& env_;
  Shards& shards_;
  TaskScope& tasks_;
  const Answer answer_;
  std::map<UploadKey, std::shared_ptr<Upload>> uploads_;
  size_t held_bytes_ = 0;
  // DropIdleUploads is running.
  bool drops_idle_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_PREPARE_RECEIVER_H_
