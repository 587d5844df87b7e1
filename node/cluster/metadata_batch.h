// Collects changes of the cluster metadata that are in no hurry, and logs them as one entry.
//
// Every node of a large cluster stores the head of its audit log once a minute, and every entry of
// the system group goes to all nodes. With one entry for each head, the leader's messages would
// grow with the square of the nodes.
#ifndef QUADRAFT_NODE_CLUSTER_METADATA_BATCH_H_
#define QUADRAFT_NODE_CLUSTER_METADATA_BATCH_H_

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/txn/records.h"
#include "node/base/signal.h"

namespace quadraft::node {

class MetadataBatch {
 public:
  // A batch stays open for this long, and takes no more changes once it has this many.
  static constexpr Duration kOpenFor = seconds(3);
  static constexpr size_t kChangesMax = 512;

  using Commit = std::function<Task<Status>(const std::vector<txn::RecordChange>&, MonotonicTime)>;
  MetadataBatch(Env& env, Commit commit) : env_(env), commit_(std::move(commit)), ended_(env) {}

  // Returns the result of the whole batch, so `change` should have no condition.
  Task<Status> Add(txn::RecordChange change, MonotonicTime deadline);

 private:
  struct Batch {
    std::vector<txn::RecordChange> changes;
    std::optional<Status> result;
  };

  Env& env_;
  const Commit commit_;
  std::shared_ptr<Batch> open_;
  Signal ended_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_METADATA_BATCH_H_
