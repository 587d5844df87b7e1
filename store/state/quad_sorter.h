// Brings the quads of a scan into the order of their places, together with their terms. Snapshots,
// backups and streams of changes all read a dense store through it (docs/adr/0059-bulk-form.md).
//
//   QuadSorter sorter(dictionary, options, from, to);
//   for (each quad of the scan) {
//     if (sorter.Takes(key)) sorter.Add(key, ids, there, toggles);
//     while (sorter.busy()) QR_RETURN_IF_ERROR(sorter.Work().status());
//   }
//   sorter.Finish();
//   while (sorter.busy()) QR_RETURN_IF_ERROR(sorter.Work().status());
//   while (const auto place = sorter.NextPlace()) QR_RETURN_IF_ERROR(sorter.MoveNextTo(&chunk));
//
// Subjects, and the terms that came into the dictionary with them, lie in the order of the scan.
// They are read during the scan and sorted with their quads. Any other object is *far*, and only
// its id is sorted. Its text is read when its quad leaves the sorter, if the cache can hold the
// dictionary. Otherwise two further sorts bring the far objects into the order of the dictionary,
// and their texts into the order of the quads, so that each block of terms is read once.
//
// Like a SnapshotSorter, it serves one pass, and may lower the end of its window.
#ifndef QUADRAFT_STORE_STATE_QUAD_SORTER_H_
#define QUADRAFT_STORE_STATE_QUAD_SORTER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/dictionary/dictionary.h"
#include "store/runs/row.h"
#include "store/state/far_terms.h"
#include "store/state/snapshot_chunk_builder.h"
#include "store/state/snapshot_sorter.h"
#include "store/state/term_queue.h"

namespace quadraft::store {

class QuadSorter {
 public:
  struct Totals {
    // These count the bytes of the sorted records.
    uint64_t bytes_added = 0, bytes_returned = 0;
    // The window narrowed past so many quads before they became part of a record.
    uint64_t quads_dropped = 0;
  };

  // A key is a place or a bucket, followed by the quad's ordinal in the scan.
  static constexpr int kOrdinalBits = 44;
  static uint64_t KeyOf(uint32_t place, uint64_t ordinal) {
    return uint64_t{place} << kOrdinalBits | ordinal;
  }
  static uint32_t PlaceOfKey(uint64_t key) { return static_cast<uint32_t>(key >> kOrdinalBits); }

  // The window is [from, to). `dictionary` must outlive the sorter.
  QuadSorter(const Dictionary& dictionary, const SnapshotSortOptions& options, uint64_t from,
             uint64_t to);

  uint64_t end() const { return records_.end(); }
  bool Takes(uint64_t key) const { return records_.Takes(key); }
  bool disk_failed() const { return records_.disk_failed(); }
  const Totals& totals() const { return totals_; }

  // The ordinals must ascend. `toggles` is passed on to the chunk.
  void Add(uint64_t key, const IdQuad& ids, bool there, std::string_view toggles);
  // Ends the input.
  void Finish();
  // While this is true, only Work may be called.
  bool busy() const;
  // Does a few milliseconds of work at most, and returns its cost in the units of ReadBudget.
  StatusOr<uint64_t> Work();

  // Returns the place of the next quad, or nullopt at the end of the window.
  std::optional<uint32_t> NextPlace();
  // Adds that quad to `chunk`, in which the quads return to the order of the scan.
  Status MoveNextTo(ChunkBuilder* chunk);

 private:
  enum class Phase : uint8_t { kAdding, kRecordingLast, kSorted };
  // These say for each position of a quad whether something holds for its term.
  using Positions = std::array<bool, 4>;
  struct Scanned {
    uint64_t key = 0;
    IdQuad ids;
    bool there = true;
    size_t toggle_bytes = 0;
    // The record gets the `carried` terms, and `terms_` has those that the last quad did not carry.
    Positions carried{}, queued{};
  };
  struct Sorted {
    uint64_t record_key = 0;
    IdQuad ids;
    bool there = true;
    // `far_` has been asked for the object.
    bool requested = false;
    Positions queued{};
    std::array<std::string_view, 4> terms{};
    std::string_view toggles;
    size_t bytes = 0;
  };

  bool IsNear(const IdQuad& ids);
  StatusOr<uint64_t> RecordScanned();
  void Record(const Scanned& quad, std::string_view toggles);
  void CloseRecord();
  void ReadAhead();
  void ParseRecord(uint64_t key, std::string_view record);

  static constexpr size_t kPredicateSlots = 256;

  const size_t memory_bytes_;
  Phase phase_ = Phase::kAdding;
  SnapshotSorter records_;
  // This is set if the cache cannot hold the dictionary.
  std::optional<FarTerms> far_;
  // This serves `scanned_` first, and `sorted_` afterwards.
  TermQueue terms_;
  Totals totals_;

  // Quads wait here until there are enough to look their terms up together.
  std::vector<Scanned> scanned_;
  std::string scanned_toggles_;
  size_t next_scanned_ = 0, next_toggle_ = 0;
  // This is the sequence number of each predicate's last object, by the low bits of the predicate.
  std::array<uint64_t, kPredicateSlots> last_objects_{};
  // For each position, these are the last id that was queued and the last term that was read.
  IdQuad last_queued_{};
  std::array<std::string, 4> last_terms_;

  // The record that is being written holds neighbouring quads of one subject and place.
  std::string record_;
  uint64_t record_key_ = 0;
  IdQuad last_recorded_{};

  // These quads have been read ahead, and their views point into `read_ahead_`.
  std::vector<Sorted> sorted_;
  size_t next_sorted_ = 0;
  std::string read_ahead_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_QUAD_SORTER_H_
