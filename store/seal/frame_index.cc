#include "store/seal/frame_index.h"

#include <algorithm>
#include <iterator>
#include <optional>

namespace quadraft::seal {
namespace {

constexpr size_t kScanWindowBytes = 256u << 10;
constexpr uint64_t kSizeUnknown = UINT64_MAX;
// LevelDB takes up to six zeros at the end of a block for padding, and would keep a shorter tail.
constexpr uint64_t kBadTailBytesMin = 8;

bool IsAuthentic(const crypto::Aead& cipher, const Frame& frame, std::string_view stored,
                 std::string* scratch) {
  scratch->clear();
  return OpenFrame(cipher, frame, stored, scratch);
}

// Returns the authentic frame with which `tail` ends.
std::optional<Frame> LastFrameOf(const crypto::Aead& cipher, std::string_view tail) {
  std::string scratch;
  for (; !tail.empty(); tail.remove_prefix(1)) {
    const std::optional<Frame> frame = ParseFrame(tail);
    if (frame && frame->stored_bytes() == tail.size() &&
        IsAuthentic(cipher, *frame, tail, &scratch))
      return frame;
  }
  return std::nullopt;
}

}  // namespace

StatusOr<std::string> ReadTwice(const File& file, std::string_view path, uint64_t offset,
                                size_t length) {
  QR_ASSIGN_OR_RETURN(std::string bytes, file.Read(offset, length));
  QR_ASSIGN_OR_RETURN(const std::string again, file.Read(offset, length));
  if (again != bytes) return Unavailable(path, ": two reads of the same bytes differ");
  return bytes;
}

StatusOr<FrameIndex> FrameIndex::Open(const Source& source) {
  FrameIndex index;
  const uint64_t stored = source.file.size();
  if (stored <= kHeadersBytes) return index;
  index.stored_bytes_ = stored;
  const uint64_t frames_bytes = stored - kHeadersBytes;
  const size_t tail_bytes = std::min<uint64_t>(frames_bytes, kStoredFrameBytesMax);
  QR_ASSIGN_OR_RETURN(const std::string tail, source.file.Read(stored - tail_bytes, tail_bytes));
  const std::optional<Frame> last = LastFrameOf(source.cipher, tail);
  // A frame that was copied from elsewhere must not make the file longer than it is stored.
  if (!last || last->end() >= frames_bytes) {
    QR_RETURN_IF_ERROR(index.Extend(source));
    return index;
  }
  index.size_ = last->end();
  if (frames_bytes == index.size_ + FrameCount(0, index.size_) * kFrameOverheadBytes)
    index.Advance(index.size_);
  return index;
}

Status FrameIndex::Extend(const Source& source) {
  if (ends_badly()) CutBefore({{runs_.back().offset, 0}, runs_.back().stored_at, /*bad=*/true});
  stored_bytes_ = std::max(scanned_at_, source.file.size());
  size_ = kSizeUnknown;
  Status scanned = ReachEnd(source);
  size_ = scanned_;
  return scanned;
}

FrameIndex FrameIndex::AllBad(uint64_t stored_bytes) {
  FrameIndex index;
  index.scanned_at_ = 0;
  index.stored_bytes_ = stored_bytes;
  index.size_ = kSizeUnknown;
  index.EndBadly();
  return index;
}

void FrameIndex::Advance(uint64_t length) {
  if (runs_.empty() || runs_.back().bad || scanned_ % kFrameBytes != 0)
    runs_.push_back({.offset = scanned_, .stored_at = scanned_at_});
  scanned_at_ += length + FrameCount(scanned_, length) * kFrameOverheadBytes;
  scanned_ += length;
}

void FrameIndex::Append(uint64_t length) {
  if (length == 0) return;
  Advance(length);
  size_ = scanned_;
  stored_bytes_ = scanned_at_;
}

void FrameIndex::EndBadly() {
  if (size_ == kSizeUnknown)
    size_ = scanned_ + std::max(stored_bytes_ - scanned_at_, kBadTailBytesMin);
  runs_.push_back({.offset = scanned_, .stored_at = scanned_at_, .bad = true});
  scanned_ = size_;
  scanned_at_ = stored_bytes_;
}

bool FrameIndex::MayFollow(const Frame& frame, uint64_t skipped) const {
  if (frame.end() > size_ || scanned_at_ + skipped + frame.stored_bytes() > stored_bytes_)
    return false;
  if (skipped == 0) return frame.offset == scanned_;
  if (frame.offset <= scanned_) return false;
  const uint64_t missing = frame.offset - scanned_;
  return skipped > missing && (skipped - missing) % kFrameOverheadBytes == 0;
}

// Returns false if the window does not begin with the next frame.
bool FrameIndex::ScanWindow(const Source& source, std::string_view window) {
  const uint64_t before = scanned_;
  std::string scratch;
  for (auto frame = ParseFrame(window); frame; frame = ParseFrame(window)) {
    if (!MayFollow(*frame, 0) || !IsAuthentic(source.cipher, *frame, window, &scratch)) break;
    Advance(frame->length);
    window.remove_prefix(frame->stored_bytes());
  }
  return scanned_ > before;
}

Status FrameIndex::Reach(const Source& source, uint64_t end) {
  while (scanned_ < end && scanned_at_ < stored_bytes_) {
    const size_t length = std::min<uint64_t>(kScanWindowBytes, stored_bytes_ - scanned_at_);
    QR_ASSIGN_OR_RETURN(const std::string window, source.file.Read(scanned_at_, length));
    if (!ScanWindow(source, window)) QR_RETURN_IF_ERROR(SkipDamage(source));
  }
  // The file has been replaced behind this process if its frames end too early.
  if (size_ != kSizeUnknown && scanned_ < std::min(end, size_)) EndBadly();
  return OkStatus();
}

// Finds the next authentic frame, which says by itself at which offset it belongs.
Status FrameIndex::SkipDamage(const Source& source) {
  std::string scratch;
  for (uint64_t at = scanned_at_; at < stored_bytes_; at += kScanWindowBytes) {
    const size_t length =
        std::min<uint64_t>(kScanWindowBytes + kStoredFrameBytesMax, stored_bytes_ - at);
    QR_ASSIGN_OR_RETURN(const std::string window, ReadTwice(source.file, source.path, at, length));
    for (size_t i = 0; i < std::min(window.size(), kScanWindowBytes); ++i) {
      const std::string_view rest = std::string_view(window).substr(i);
      const std::optional<Frame> frame = ParseFrame(rest);
      if (!frame || !MayFollow(*frame, at + i - scanned_at_) ||
          !IsAuthentic(source.cipher, *frame, rest, &scratch)) {
        continue;
      }
      if (frame->offset > scanned_)
        runs_.push_back({.offset = scanned_, .stored_at = scanned_at_, .bad = true});
      scanned_ = frame->offset;
      scanned_at_ = at + i;
      Advance(frame->length);
      return OkStatus();
    }
  }
  EndBadly();
  return OkStatus();
}

FramePlace FrameIndex::At(uint64_t offset) const {
  const auto next = std::ranges::upper_bound(runs_, offset, {}, &Run::offset);
  const Run& run = *std::prev(next);
  const uint64_t run_end = next == runs_.end() ? scanned_ : next->offset;
  if (run.bad) return {{run.offset, run_end - run.offset}, run.stored_at, /*bad=*/true};
  const uint64_t block = offset - offset % kFrameBytes, begin = std::max(run.offset, block);
  const uint64_t before = begin - run.offset;
  return {{begin, std::min(run_end, block + kFrameBytes) - begin},
          run.stored_at + before + FrameCount(run.offset, before) * kFrameOverheadBytes,
          /*bad=*/false};
}

std::vector<FramePlace> FrameIndex::Find(uint64_t offset, uint64_t end) const {
  std::vector<FramePlace> places;
  places.reserve(FrameCount(offset, end - offset));
  while (offset < end) {
    FramePlace& place = places.emplace_back(At(offset));
    if (place.bad) place.frame = {offset, std::min(end, place.frame.end()) - offset};
    offset = place.frame.end();
  }
  return places;
}

void FrameIndex::CutBefore(const FramePlace& place) {
  while (!runs_.empty() && runs_.back().offset >= place.frame.offset) runs_.pop_back();
  size_ = scanned_ = place.frame.offset;
  stored_bytes_ = scanned_at_ = place.stored_at;
}

}  // namespace quadraft::seal
