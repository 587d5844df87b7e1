#include "store/runs/run_copier.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::store {
namespace {

constexpr size_t kUnwrittenBytesMax = 4 * kRunBatchBytes;
// A slice for a run table has about as many bytes.
constexpr size_t kTableSliceRowsMax = 256u << 10;

}  // namespace

StatusOr<RunMerge> RunCopier::BeginOrder() const {
  const KeyPrefix all;
  RunMerge merge;
  for (const auto& run : inputs_.recent) merge.Add(RunCursor(*run, writer_.order(), all));
  for (const auto& run : inputs_.stored)
    merge.AddPaced(RunCursor(*run, *snapshot_, writer_.order(), all));
  QR_RETURN_IF_ERROR(merge.SeekTo({}));
  return merge;
}

StatusOr<size_t> RunCopier::CopyNext(RunMerge& merge, size_t rows_max) {
  if (const std::span<const Row> singles = merge.NextSingles(rows_max); !singles.empty()) {
    QR_RETURN_IF_ERROR(writer_.AddAll(singles));
    return singles.size();
  }
  QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
  if (!found) return size_t{0};
  const size_t toggles = merge.toggles().size();
  writer_.NoteDropped(DropToggles(merge.mutable_toggles(), droppable_.value()));
  SIM_SOMETIMES(merge.toggles().size() < toggles, "old-versions-dropped");
  if (QR_MUTANT("merge-drops-returned") && toggles == 3) return toggles;
  for (const uint64_t at : merge.toggles()) QR_RETURN_IF_ERROR(writer_.Add({merge.ids(), at}));
  return toggles;
}

StatusOr<size_t> RunCopier::CopySome(size_t rows_max) {
  if (writer_.has_table()) rows_max = std::min(rows_max, kTableSliceRowsMax);
  size_t rows = 0;
  while (rows < rows_max && !writer_.complete()) {
    if (!merge_) {
      QR_ASSIGN_OR_RETURN(RunMerge begun, BeginOrder());
      merge_.emplace(std::move(begun));
    }
    QR_ASSIGN_OR_RETURN(const size_t more, CopyNext(*merge_, rows_max - rows));
    rows += more + merge_->TakeSkippedRows();
    if (more == 0) {
      QR_RETURN_IF_ERROR(writer_.EndPermutation());
      merge_.reset();
    }
    if (writer_.unwritten_bytes() >= kUnwrittenBytesMax) break;
  }
  if (writer_.complete()) QR_RETURN_IF_ERROR(writer_.SealSlice());
  return rows;
}

}  // namespace quadraft::store
