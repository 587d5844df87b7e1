// Carries many requests to their shards and follows each over as many pages as it takes.
//
// A subclass numbers its requests and takes their results. The batch packs them into bounded
// questions, asks the shards in parallel, and counts each row once across failovers. All virtual
// methods run on a worker, one at a time.
//
// Requests can first go to whole nodes, with one question each. What that question does not finish
// begins anew shard by shard, so cursors and failovers always belong to single shards.
#ifndef QUADRAFT_SPARQL_GATHER_REQUEST_BATCH_H_
#define QUADRAFT_SPARQL_GATHER_REQUEST_BATCH_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/base/task.h"
#include "sparql/gather/messages.h"
#include "sparql/gather/shard_link.h"

namespace quadraft::sparql {

class RequestBatch {
 public:
  // This bounds the pages that are in memory at once.
  static constexpr size_t kShardsAtOnce = 32;
  // A question ends with the first request that takes its terms beyond this size.
  static constexpr size_t kQuestionBytes = 128u << 10;

  virtual ~RequestBatch() = default;

  // Returns once every request has finished. Call it on the event loop.
  // AddByNode asks nodes only if the link has chosen them.
  static Task<Status> Run(std::shared_ptr<RequestBatch> batch, ShardLink& link);

 protected:
  // Queues the request with this number for a shard.
  void Add(size_t shard, uint32_t number) { queues_[shard].numbers.push_back(number); }
  // Like Add for each of `shards`, but asks their nodes first. The request must be for quads, have
  // no cursor, and match nothing in other remote shards. Finish may report the rows of a whole node
  // for one of its shards.
  void AddByNode(std::span<const size_t> shards, uint32_t number);

  // Calls Add for all requests.
  virtual Status Plan() = 0;
  // Returns a request as it is at its start. It may be called several times.
  virtual StatusOr<ShardRequest> RequestOf(size_t shard, uint32_t number) = 0;
  // Takes the quads of a page, most of which belong to the request `largest`. After a failover,
  // quads may come again.
  virtual Status TakeQuads(size_t shard, const ShardPage& page, uint32_t largest) {
    return OkStatus();
  }
  // A request has ended with `rows` in all. `rest` is set if it stopped at its rows_max.
  virtual Status Finish(size_t shard, uint32_t number, uint64_t rows,
                        const std::optional<ShardCursor>& rest) = 0;
  // All requests have finished.
  virtual Status End() { return OkStatus(); }

 private:
  // The requests for one shard. Only the one at `next` can be under way.
  struct Queue {
    std::vector<uint32_t> numbers;
    size_t next = 0;
    // The rows that the request at `next` has had, and where it goes on.
    uint64_t rows = 0;
    std::optional<ShardCursor> cursor;
    // The rows_max with which each request of the open question started.
    std::vector<uint64_t> asked;
    // The most requests in the next question. It follows how many the last page has answered.
    size_t window = kRequestsMax;
    int restarts = 0;
  };

  // The one question to a node.
  struct NodeQuestion {
    // Returns false if the question is full.
    bool Join(size_t shard, uint32_t number);

    Queue queue;
    // The shards that each request of the queue stands for.
    std::vector<std::vector<size_t>> shards;
  };

  Status Advance();
  void FindSites();
  Status AskNodes();
  Status TakePageOfNode(const ShardMessage& message);
  StatusOr<ShardPage> DecodeAndTakeQuads(const ShardMessage& message, const Queue& queue);
  Status TakePage(const ShardMessage& message);
  StatusOr<std::string> NextQuestion(size_t shard, Queue* queue);

  std::optional<std::vector<auth::Grant>> grants_;
  std::shared_ptr<const ShardSource> source_;
  std::map<size_t, Queue> queues_;
  // This is ShardLink::nodes.
  std::vector<uint64_t> nodes_;
  // These are the remote shards of each node that has several.
  std::map<uint64_t, std::vector<size_t>> sites_;
  std::map<uint64_t, NodeQuestion> node_questions_;
  bool planned_ = false;
  // Advance replaces the pages in here by the next questions.
  std::vector<ShardMessage> messages_;
  Status status_;
  uint64_t quads_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_REQUEST_BATCH_H_
