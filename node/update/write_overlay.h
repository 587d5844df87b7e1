// A dataset with uncommitted writes on top of it, over which further updates can be evaluated.
//
//   WriteOverlay overlay(dataset, limits.memory_bytes_max);
//   QR_RETURN_IF_ERROR(overlay.Add(earlier_writes));
//   QR_RETURN_IF_ERROR(overlay.Evaluate(changes, blank_prefix, limits, &reads));
//   txn::WriteSet all = overlay.TakeWrites();
//
// Any one thread may use it.
#ifndef QUADRAFT_NODE_UPDATE_WRITE_OVERLAY_H_
#define QUADRAFT_NODE_UPDATE_WRITE_OVERLAY_H_

#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "node/auth/access.h"
#include "node/update/update_evaluation.h"
#include "sparql/update/net_writes.h"

namespace quadraft::node {

class WriteOverlay {
 public:
  // `dataset` must be restricted to its rights already. It needs no view unless something reads.
  WriteOverlay(DatasetView dataset, size_t bytes_max)
      : dataset_(std::move(dataset)), writes_(bytes_max) {}

  // Returns ResourceExhausted if all writes together take more than `bytes_max`.
  Status Add(txn::WriteSet writes);
  // Evaluates the changes in order, adds their writes, and appends what they read to `*reads`.
  Status Evaluate(std::span<const ChangePtr> changes, std::string_view blank_prefix,
                  const sparql::QueryLimits& limits, std::vector<txn::ReadPattern>* reads);

  // Returns the dataset with the writes to the graphs that its user may read. The view may outlive
  // this object. The next call changes it, so no scan of it may be open then.
  StatusOr<DatasetView> View();
  // The result keeps the inserts and deletes that change nothing in the dataset.
  txn::WriteSet TakeWrites() { return writes_.Take(); }

 private:
  struct Layer;

  const DatasetView dataset_;
  sparql::NetWrites writes_;
  // This is null until a view needs it.
  std::shared_ptr<Layer> layer_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_WRITE_OVERLAY_H_
