// Reads the quads that a snapshot must carry for one part of its base, in the order of places.
//
// The rows of a bucketed store are in that order already. Those of a dense store are read once in
// their own order, in which their terms lie as well, and go through a QuadSorter together with
// those terms. Only the quads that are to be sent are sorted. Within a chunk the quads return to
// the sender's order, so that the receiver gives related terms neighbouring ids.
//
//   PartReader reader(source, part);
//   while (!reader.done()) {
//     ReadBudget budget(source.work_per_chunk);
//     QR_RETURN_IF_ERROR(reader.Read(bytes_target, &budget, &builder));    // It may add nothing.
//     Send(builder.Take(), reader.through());
//   }
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_PART_READER_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_PART_READER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "store/runs/run_cursor.h"
#include "store/state/snapshot_chunk_builder.h"
#include "store/state/snapshot_reader.h"
#include "store/state/snapshot_sorter.h"
#include "store/state/space_merge.h"

namespace quadraft::store {

class QuadSorter;

// Bounds the time of one call. The unit is the work of passing over one row.
class ReadBudget {
 public:
  explicit ReadBudget(uint64_t units) : left_(units) {}
  void Spend(uint64_t units) { left_ -= units < left_ ? units : left_; }
  bool spent() const { return left_ == 0; }

 private:
  uint64_t left_;
};

class PartReader {
 public:
  struct Part {
    BasePart base;
    Place end = kPlaceEnd;
    // The receiver has the rows up to this timestamp, or needs only their sum.
    uint64_t since = 0;
    // False is for a receiver that cannot resume and so takes the quads in any order.
    bool ordered = true;
  };

  // `source` must outlive the reader.
  PartReader(const SnapshotSource& source, const Part& part);
  PartReader(PartReader&&) noexcept;
  ~PartReader();

  // Adds quads until `chunk` has `bytes_target`, the budget is spent or the part has ended.
  Status Read(size_t bytes_target, ReadBudget* budget, ChunkBuilder* chunk);
  bool done() const { return done_; }
  // All quads before this place have been read, and some of its own may have been.
  Place through() const { return done_ ? part_.end : through_; }
  // Estimates the share of the part's work that is done. Zero means that it is not known.
  double share_read() const;

 private:
  enum class News { kNone, kThere, kGone };
  // What the first pass over the rows has found out about the size of the part.
  struct Survey {
    uint64_t rows = 0;        // The rows of all runs that are read,
    uint64_t rows_read = 0;   // and how many of them were.
    uint64_t candidates = 0;  // The quads that may have to be sent,
    uint64_t examined = 0;    // how many of them were in the window,
    uint64_t bytes = 0;       // and the size of their records.
    bool ended = false;
    bool was_long = false;  // It took more than one call.
  };

  Status BeginScan();
  StatusOr<bool> NextQuad(ReadBudget* budget);
  bool MayBeNews() const;
  StatusOr<News> NewsAt(Place place, ReadBudget* budget) const;
  IdQuad QuadAtHand() const;
  std::string_view TogglesAtHand();
  Status ReadInRowOrder(ReadBudget* budget, ChunkBuilder* chunk);
  Status SortOne(ReadBudget* budget);
  void EndSurvey();
  Status ReadSorted(ReadBudget* budget, ChunkBuilder* chunk);
  void EndPass();

  const SnapshotSource& source_;
  const Part part_;
  const bool sorts_;
  bool done_ = false;
  Place through_;
  Survey survey_;
  std::string toggles_;

  std::optional<SpaceMerge> merge_;  // It is set while the rows are scanned.
  bool merges_all_runs_ = true;
  uint64_t ordinal_ = 0;  // So many quads of the scan were passed.

  SnapshotSortOptions sort_options_;
  uint64_t pass_from_;  // All lower keys have been read.
  std::unique_ptr<QuadSorter> sorter_;
  TermId subject_;               // The last subject whose place was looked up,
  Place place_ = 0;              // and that place.
  uint64_t bytes_returned_ = 0;  // Earlier passes have returned records of this size.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_PART_READER_H_
