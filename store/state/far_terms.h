// Fetches the terms of any number of scattered ids with one pass over the dictionary. It sorts the
// requests by id, reads their terms in that order, and sorts the terms by the requests' keys.
//
//   far.Request(key, id);                        // For each id, in any order.
//   far.Finish();
//   std::string_view term = far.Take(key, id);   // For each id, in the order of the keys.
//
// After Request and Finish, the caller calls Work until busy() is false. Long terms are left out,
// and so is what a full or failing disk cannot keep. The caller looks those up by itself.
#ifndef QUADRAFT_STORE_STATE_FAR_TERMS_H_
#define QUADRAFT_STORE_STATE_FAR_TERMS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/dictionary/dictionary.h"
#include "store/state/snapshot_sorter.h"
#include "store/state/term_queue.h"

namespace quadraft::store {

class FarTerms {
 public:
  // `dictionary` must outlive this object, which takes half of the memory in `options`.
  FarTerms(const Dictionary& dictionary, const SnapshotSortOptions& options);

  // Returns false if the request is not taken. No two requests have the same key.
  bool Request(uint64_t key, TermId id);
  void Finish();
  bool busy() const { return requests_ && (requests_ended_ || requests_->full()); }
  // Does a few milliseconds of work at most, and returns the number of terms that it has read.
  StatusOr<size_t> Work();

  // Passes over the requests with keys below `key`. If the next one is for `id`, this returns its
  // term, which is valid until the next call. Otherwise the result is empty.
  std::string_view Take(uint64_t key, TermId id);

 private:
  // This is reset when all its terms have been read.
  std::optional<SnapshotSorter> requests_;
  bool requests_ended_ = false;
  // These requests have left that sorter, and `queue_` has the ids from `next_waiting_` on.
  std::vector<std::pair<uint64_t, TermId>> waiting_;
  size_t next_waiting_ = 0;
  TermQueue queue_;
  SnapshotSorter terms_;
  // That sorter has returned this record, and Take has not.
  std::optional<SnapshotSorter::Record> next_term_;
  std::string record_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_FAR_TERMS_H_
