// The recent writes of a shard, with their timestamps. The leader uses them to check whether what a
// transaction read at its snapshot is still current.
//
//   RecentWrites recent(state.last());               // When the node becomes the leader.
//   recent.Add(at, footprint);                       // For each write, once it is applied.
//   if (recent.Touch(*prepare.locks, snapshot)) ...  // A later write has changed the data.
//
// Writes may arrive out of timestamp order. At most kQuadsMax quads are kept. A transaction whose
// snapshot is older than the retained writes is told that the data has changed, and reads again.
#ifndef QUADRAFT_CORE_TXN_RECENT_WRITES_H_
#define QUADRAFT_CORE_TXN_RECENT_WRITES_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>

#include "core/base/ids.h"
#include "core/txn/lock_table.h"

namespace quadraft::txn {

class RecentWrites {
 public:
  static constexpr size_t kQuadsMax = 1u << 17;

  // Nothing is known about the writes at or below `known_from`.
  explicit RecentWrites(Timestamp known_from) : known_from_(known_from) {}

  void Add(Timestamp at, const Footprint& written);
  // Returns the position of the last write. Every write that is added later has a higher one.
  uint64_t position() const { return next_ - 1; }
  // Returns true if a write that was added after `position` changes what `reader` reads, or if
  // those writes are no longer known.
  bool TouchSince(const Footprint& reader, uint64_t position) const;
  // Returns true if a write in (after, up_to] overlaps a read or a write of `locks`.
  bool Touch(const Footprint& locks, Timestamp after,
             std::optional<Timestamp> up_to = std::nullopt) const;

 private:
  struct Write {
    Timestamp at;
    size_t quads = 0;
  };
  void DropFirst();

  Timestamp known_from_;
  LockTable::Holder next_ = 1;
  // The writes, in the order in which they were added.
  std::map<LockTable::Holder, Write> writes_;
  LockTable locks_;
  size_t quads_ = 0;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_RECENT_WRITES_H_
