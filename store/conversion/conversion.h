// Converts a store from the bucketed layout to the dense one, in place (store/FORMAT.md).
//
//   QR_RETURN_IF_ERROR(Conversion::CheckRoom(kv));
//   QR_ASSIGN_OR_RETURN(auto conversion, Conversion::Begin(kv, options));
//   for (bool done = false; !done; /* let the event loop run */) {
//     QR_ASSIGN_OR_RETURN(done, conversion->Step());
//   }
//
// The conversion goes through these stages:
//
// 1. It drops staged snapshots and sweeps all that is marked, such as an interrupted conversion.
// 2. It writes the terms, with their sequence numbers, as a dense dictionary beside the old one.
// 3. For each group, it copies the rows with their timestamps into a new space, and then the
//    sessions, transactions and records. It reads the copy back and compares it with the original,
//    and with the group's count and digest.
// 4. One synced batch switches the layout and all groups, and marks the old data for sweeping.
//
// Until that batch, everything new is marked for sweeping. So a crash, an error, or the destruction
// of this object leaves the old state, and the next GraphState::Open removes the rest.
//
// No GraphState of the store may be open while this object exists. Use it on the event loop only.
#ifndef QUADRAFT_STORE_CONVERSION_CONVERSION_H_
#define QUADRAFT_STORE_CONVERSION_CONVERSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "core/base/status.h"
#include "store/dictionary/dictionary.h"
#include "store/kv/kv_store.h"
#include "store/runs/quad_index.h"

namespace quadraft::store {

class Conversion {
 public:
  struct Options {
    // The most terms or rows that one step handles. This bounds its time and its memory.
    size_t items_per_step = size_t{64} << 10;
    // These must be the options that the store's states are opened with.
    QuadIndex::Options index;
    Dictionary::Options dictionary;
  };
  struct Progress {
    // What the conversion does now, such as "rewriting the terms".
    std::string_view stage;
    // The share of the work that is done, in thousandths.
    uint32_t permille = 0;
  };

  // Returns ResourceExhausted, with the amount that is missing, unless the disk has room for the
  // dense copy beside the old data. States may be open.
  static Status CheckRoom(const KvStore& kv);

  // `kv` is bucketed and outlives the conversion. Each of its groups must have been opened once by
  // this program, which brings the oldest formats up to date.
  static StatusOr<std::unique_ptr<Conversion>> Begin(KvStore& kv, const Options& options);
  ~Conversion();

  // Does a bounded piece of the work, or nothing while the background work is behind. Returns true
  // once the store is dense. Every error is final. ResourceExhausted means that the disk has filled
  // up, Aborted that an earlier attempt could not be removed, and DataLoss that the old state is
  // damaged. After these three the store is still bucketed.
  StatusOr<bool> Step();

  Progress progress() const;

 private:
  class Work;
  explicit Conversion(std::unique_ptr<Work> work);

  const std::unique_ptr<Work> work_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_CONVERSION_CONVERSION_H_
