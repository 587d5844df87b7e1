#include "node/cluster/metadata_batch.h"

#include "core/env/executor.h"

namespace quadraft::node {

Task<Status> MetadataBatch::Add(txn::RecordChange change, MonotonicTime deadline) {
  const bool opens = open_ == nullptr || open_->changes.size() == kChangesMax;
  if (opens) open_ = std::make_shared<Batch>();
  const std::shared_ptr<Batch> batch = open_;
  batch->changes.push_back(std::move(change));
  if (opens) {
    co_await Sleep(env_.executor(), kOpenFor);
    if (open_ == batch) open_ = nullptr;
    batch->result = co_await commit_(batch->changes, deadline);
    ended_.Notify();
  }
  while (!batch->result && env_.clock().Now() < deadline)
    co_await ended_.After(ended_.count(), deadline);
  co_return batch->result.value_or(DeadlineExceeded("the change was not applied in time"));
}

}  // namespace quadraft::node
