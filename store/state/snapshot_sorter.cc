#include "store/state/snapshot_sorter.h"

#include <algorithm>
#include <functional>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/compress.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"

namespace quadraft::store {
namespace {

// A node empties this folder when it starts, which covers a crash while a file still has its name.
constexpr std::string_view kSortFolder = "spill";
// A merge holds one page of each run, so a page is this part of the memory. After so many runs the
// further ones have twice the size. With the default memory, one pass thus sorts 250 GB.
constexpr size_t kRunsOfOneSize = 512, kRunSizeDoublingsMax = 4;
constexpr size_t kSpilledRunsMax = kRunsOfOneSize * (kRunSizeDoublingsMax + 1);
constexpr size_t kSpilledBytesPerSlice = 2u << 20;

}  // namespace

SnapshotSorter::SnapshotSorter(const SnapshotSortOptions& options, uint64_t from, uint64_t to)
    : options_(options), from_(from), end_(to), may_spill_(options.disk != nullptr) {}

void SnapshotSorter::Add(uint64_t key, std::string_view bytes) {
  entries_.push_back({key, buffer_.size()});
  PutLengthPrefixed(&buffer_, bytes);
}

// A single record is kept however large it is, so that every pass returns something.
bool SnapshotSorter::full() const {
  const size_t doublings = std::min(runs_.size() / kRunsOfOneSize, kRunSizeDoublingsMax);
  return entries_.size() > 1 &&
         buffer_.size() + entries_.size() * sizeof(Entry) >= options_.memory_bytes << doublings;
}

std::string_view SnapshotSorter::BytesOf(const Entry& entry) const {
  std::string_view rest = std::string_view(buffer_).substr(entry.offset), bytes;
  const bool whole = GetLengthPrefixed(&rest, &bytes);
  QR_CHECK(whole);
  return bytes;
}

void SnapshotSorter::SortEntries() {
  if (QR_MUTANT("snapshot-places-out-of-order")) return;
  std::sort(entries_.begin(), entries_.end(),
            [](const Entry& a, const Entry& b) { return a.key < b.key; });
}

void SnapshotSorter::MakeRoom() {
  if (next_entry_ == 0) {
    SortEntries();
    may_spill_ = may_spill_ && runs_.size() < kSpilledRunsMax && HasRoomForRun();
  }
  if (may_spill_) {
    if (SpillSome().ok()) return;
    disk_failed_ = true;
    may_spill_ = false;
    open_run_.clear();
    next_entry_ = 0;
  }
  NarrowWindow();
}

// The file must not bring the disk near the point at which clients' inserts are refused.
bool SnapshotSorter::HasRoomForRun() const {
  const StatusOr<DiskSpace> space = SpaceOn(*options_.disk);
  return !space.ok() || HasRoomFor(*space, 2 * ReserveFor(space->total_bytes) + buffer_.size());
}

Status SnapshotSorter::OpenFile() {
  const std::string path = StrCat(kSortFolder, "/snapshot-", options_.file_number);
  QR_RETURN_IF_ERROR(options_.disk->CreateDirectory(kSortFolder));
  QR_ASSIGN_OR_RETURN(file_, options_.disk->Open(path, OpenMode::kCreate));
  return options_.disk->Remove(path);
}

// A page is a sequence of records, each as its key, its length and its bytes.
Status SnapshotSorter::SpillSome() {
  if (file_ == nullptr) QR_RETURN_IF_ERROR(OpenFile());
  const size_t page_bytes = options_.memory_bytes / kRunsOfOneSize;
  std::string pages, page;
  for (size_t bytes = 0; next_entry_ < entries_.size() && bytes < kSpilledBytesPerSlice;) {
    const uint64_t first_key = entries_[next_entry_].key;
    page.clear();
    do {
      PutFixed<uint64_t>(&page, entries_[next_entry_].key);
      PutLengthPrefixed(&page, BytesOf(entries_[next_entry_]));
    } while (++next_entry_ < entries_.size() && page.size() < page_bytes);
    bytes += page.size();
    const std::optional<std::string> packed = Compress(page);
    const std::string& stored = packed ? *packed : page;
    open_run_.push_back({.first_key = first_key,
                         .offset = file_->size() + pages.size(),
                         .bytes = stored.size(),
                         .checksum = Crc32c(stored),
                         .compressed = packed.has_value()});
    pages += stored;
  }
  QR_RETURN_IF_ERROR(file_->Append(pages));
  if (next_entry_ < entries_.size()) return OkStatus();
  SIM_SOMETIMES(true, "snapshot-sort-spilled");
  runs_.push_back({.pages = std::exchange(open_run_, {})});
  buffer_.clear();
  entries_.clear();
  next_entry_ = 0;
  return OkStatus();
}

// Keeps the lower two thirds of the sorted records in memory.
void SnapshotSorter::NarrowWindow() {
  const size_t kept = std::max<size_t>(entries_.size() * 2 / 3, 1);
  end_ = entries_[kept].key;
  entries_.resize(kept);
  std::string buffer;
  buffer.reserve(buffer_.size());
  for (Entry& entry : entries_) {
    const std::string_view bytes = BytesOf(entry);
    entry.offset = buffer.size();
    PutLengthPrefixed(&buffer, bytes);
  }
  buffer_ = std::move(buffer);
}

void SnapshotSorter::Enqueue(uint64_t key, size_t source) {
  heap_.emplace_back(key, source);
  std::push_heap(heap_.begin(), heap_.end(), std::greater<>());
}

void SnapshotSorter::Finish() {
  SortEntries();
  for (size_t run = 0; run < runs_.size(); ++run) Enqueue(runs_[run].pages.front().first_key, run);
  if (!entries_.empty()) Enqueue(entries_.front().key, runs_.size());
}

std::optional<SnapshotSorter::Record> SnapshotSorter::Next() {
  if (heap_.empty() || heap_.front().first >= end_) return std::nullopt;
  std::pop_heap(heap_.begin(), heap_.end(), std::greater<>());
  const auto [key, source] = heap_.back();
  heap_.pop_back();
  if (source < runs_.size()) return NextOfRun(source, key);
  const Entry& entry = entries_[next_entry_++];
  if (next_entry_ < entries_.size()) Enqueue(entries_[next_entry_].key, source);
  return Record{key, BytesOf(entry)};
}

Status SnapshotSorter::LoadPage(Run* run) const {
  const Page& page = run->pages[run->next_page++];
  QR_ASSIGN_OR_RETURN(std::string stored, file_->Read(page.offset, page.bytes));
  if (stored.size() != page.bytes || Crc32c(stored) != page.checksum)
    return DataLoss("snapshot: the temporary file has other bytes than were written");
  if (page.compressed) {
    QR_ASSIGN_OR_RETURN(stored, Decompress(stored, SIZE_MAX));
  }
  run->loaded = std::move(stored);
  run->read = 0;
  return OkStatus();
}

// All lower keys have been returned, so the window can end at a page that cannot be read.
std::optional<SnapshotSorter::Record> SnapshotSorter::NextOfRun(size_t number, uint64_t key) {
  Run& run = runs_[number];
  if (run.read == run.loaded.size() && !LoadPage(&run).ok()) {
    disk_failed_ = true;
    end_ = key;
    return std::nullopt;
  }
  std::string_view rest = std::string_view(run.loaded).substr(run.read);
  Record record;
  const bool whole = GetFixed(&rest, &record.key) && GetLengthPrefixed(&rest, &record.bytes);
  QR_CHECK(whole);
  run.read = run.loaded.size() - rest.size();
  if (!rest.empty()) {
    Enqueue(LoadFixed<uint64_t>(rest.data()), number);
  } else if (run.next_page < run.pages.size()) {
    Enqueue(run.pages[run.next_page].first_key, number);
  }
  return record;
}

}  // namespace quadraft::store
