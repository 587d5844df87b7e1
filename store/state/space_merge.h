// Reads the present space of a state and its retired ones (retired_spaces.h) in the order of SPOG,
// as if all rows lay in one space. Every quad of a retired space goes when that space ends.
//
//   SpaceMerge merge;
//   merge.present().Add(RunCursor(run, Permutation::kSpog, {}));
//   merge.AddRetired(space, snapshot);
//   QR_RETURN_IF_ERROR(merge.SeekTo({}));  // From here on it is used like a RunMerge.
#ifndef QUADRAFT_STORE_STATE_SPACE_MERGE_H_
#define QUADRAFT_STORE_STATE_SPACE_MERGE_H_

#include <cstdint>
#include <span>
#include <vector>

#include "core/base/status.h"
#include "store/runs/run_cursor.h"
#include "store/state/retired_spaces.h"

namespace quadraft::store {

class SpaceMerge {
 public:
  RunMerge& present() { return present_.merge; }
  // The runs of `space`, and `snapshot`, must outlive this object.
  void AddRetired(const RetiredSpace& space, const KvSnapshot& snapshot);

  // Call this once, before Next.
  Status SeekTo(std::span<const uint64_t> target);
  StatusOr<bool> Next() { return retired_.empty() ? present_.merge.Next() : NextOfAll(); }
  const KeyIds& ids() const { return retired_.empty() ? present_.merge.ids() : ids_; }
  const std::vector<uint64_t>& toggles() const {
    return retired_.empty() ? present_.merge.toggles() : toggles_;
  }
  uint64_t TakeSkippedRows();

 private:
  struct Space {
    RunMerge merge;
    // The first timestamp that a retired space does not serve.
    uint64_t end = UINT64_MAX;
    // The quad at hand has been returned, so the merge must advance.
    bool taken = true;
    bool has_quad = false;
  };

  StatusOr<bool> NextOfAll();
  Status Advance(Space* space, const KeyIds** least);
  void TakeToggles(Space* space);

  Space present_;
  std::vector<Space> retired_;
  KeyIds ids_{};
  std::vector<uint64_t> toggles_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SPACE_MERGE_H_
