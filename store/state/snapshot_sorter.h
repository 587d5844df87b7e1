// An external sort of records by a 64-bit key, which never fails for want of disk space.
//
// One sorter serves one pass over the records and returns those of a window of keys. What exceeds
// its memory goes into a temporary file as sorted runs. If the disk is nearly full or fails, the
// sorter lowers the end of its window instead, and the caller gets the rest by another pass.
//
//   SnapshotSorter sorter(options, from, to);
//   for (each record) {
//     if (sorter.Takes(key)) sorter.Add(key, bytes);
//     while (sorter.full()) sorter.MakeRoom();
//   }
//   sorter.Finish();
//   while (const auto record = sorter.Next()) ...    // All keys in [from, sorter.end()).
//
// The file loses its name as soon as it is open, so its space returns when the sorter or the
// process ends. It is never synced. A sorter may be used by one Offload worker at a time.
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_SORTER_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_SORTER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/env/disk.h"

namespace quadraft::store {

struct SnapshotSortOptions {
  // The records in memory take about this much. The pages of a merge take as much again at most.
  // Both grow slowly once the input has 512 times this size, to 21 times in all.
  size_t memory_bytes = 16u << 20;
  // The disk for the temporary file, which must outlive the sorter. Null means that there is none.
  Disk* disk = nullptr;
  // This names the file while it is opened, and must differ from that of every sorter that another
  // thread may use at that moment.
  uint64_t file_number = 0;
  // This tells a QuadSorter that the cache cannot hold the dictionary.
  bool sorts_far_terms = false;
};

class SnapshotSorter {
 public:
  struct Record {
    uint64_t key = 0;
    std::string_view bytes;
  };

  // The window is [from, to).
  SnapshotSorter(const SnapshotSortOptions& options, uint64_t from, uint64_t to);

  // Returns the present end of the window. It may fall in MakeRoom and in Next.
  uint64_t end() const { return end_; }
  bool Takes(uint64_t key) const { return key >= from_ && key < end_; }
  // Returns false once the sorter has to do without the disk.
  bool may_spill() const { return may_spill_; }
  // Returns true if the disk has reported an error or returned other bytes than were written.
  bool disk_failed() const { return disk_failed_; }

  // The key must be in the window. If keys repeat, a further pass may make no progress.
  void Add(uint64_t key, std::string_view bytes);
  bool full() const;
  // Does a few milliseconds of the work that makes full() false. After one call, neither Add nor
  // Finish may be called until it is false.
  void MakeRoom();

  // Ends the input.
  void Finish();
  // Returns the record with the next key, or nullopt at the end of the window. Its bytes are valid
  // until the next call.
  std::optional<Record> Next();

 private:
  struct Entry {
    uint64_t key = 0;
    size_t offset = 0;  // The record lies here in `buffer_`, behind its length.
  };
  struct Page {
    uint64_t first_key = 0;
    uint64_t offset = 0;
    size_t bytes = 0;
    uint32_t checksum = 0;
    bool compressed = false;
  };
  struct Run {
    std::vector<Page> pages;
    size_t next_page = 0;
    std::string loaded;  // The decompressed page that is being merged.
    size_t read = 0;     // So many of its bytes were returned.
  };

  std::string_view BytesOf(const Entry& entry) const;
  void SortEntries();
  bool HasRoomForRun() const;
  Status OpenFile();
  Status SpillSome();
  void NarrowWindow();
  Status LoadPage(Run* run) const;
  std::optional<Record> NextOfRun(size_t number, uint64_t key);
  void Enqueue(uint64_t key, size_t source);

  const SnapshotSortOptions options_;
  const uint64_t from_;
  uint64_t end_;
  bool may_spill_;
  bool disk_failed_ = false;
  std::string buffer_;
  std::vector<Entry> entries_;
  size_t next_entry_ = 0;  // The entries before it were spilled, or returned after Finish.
  std::unique_ptr<File> file_;
  std::vector<Page> open_run_;
  std::vector<Run> runs_;
  // A min-heap of the next key of each run. The source `runs_.size()` stands for the memory.
  std::vector<std::pair<uint64_t, size_t>> heap_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_SORTER_H_
