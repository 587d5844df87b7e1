// Sorts toggles by their timestamps, in memory or by way of a temporary file.
//
// One sorter serves one pass over the toggles of an interval. It returns whole timestamps from the
// beginning of that interval, and usually all of them. If the disk has no room, or the interval is
// very long, the caller gets the rest by another pass.
//
//   ChangeSorter sorter(options, since, until);
//   for (each batch) sorter.Add(std::move(batch));
//   QR_RETURN_IF_ERROR(sorter.Finish());
//   while (true) { QR_ASSIGN_OR_RETURN(auto batch, sorter.Next()); if (batch.empty()) break; ... }
//   since = sorter.complete_through();
//
// One thread at a time may use it.
#ifndef QUADRAFT_NODE_TXN_CHANGE_SORTER_H_
#define QUADRAFT_NODE_TXN_CHANGE_SORTER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "node/txn/changes.h"
#include "store/state/snapshot_sorter.h"

namespace quadraft::node {

class ChangeSorter {
 public:
  // Next returns about this many bytes of terms at most.
  static constexpr size_t kBatchBytes = 512u << 10;

  ChangeSorter(const store::SnapshotSortOptions& options, Timestamp since, Timestamp until);

  // The toggles must lie in (since, until].
  void Add(const std::vector<Toggle>& toggles);
  // Ends the input. Returns ResourceExhausted if not even the first timestamp found room.
  Status Finish();
  // Returns the next toggles, or none at the end. Returns Unavailable if the file cannot be read.
  StatusOr<std::vector<Toggle>> Next();
  // After Finish, the sorter has every toggle up to this timestamp and returns no other.
  Timestamp complete_through() const { return complete_through_; }

 private:
  const Timestamp since_;
  store::SnapshotSorter sorter_;
  uint64_t added_ = 0;
  std::optional<Timestamp> first_;
  Timestamp complete_through_;
  uint64_t end_at_finish_ = 0;
  bool ended_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_CHANGE_SORTER_H_
