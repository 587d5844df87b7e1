// Says where the frames of a sealed file are stored, and which parts of the file are bad.
//
//   QR_ASSIGN_OR_RETURN(FrameIndex index, FrameIndex::Open(stored, cipher));
//   QR_RETURN_IF_ERROR(index.Reach(stored, cipher, end));
//   for (const FramePlace& place : index.Find(offset, end)) ...
//
// The index has one entry for each run of frames that end only at multiples of kFrameBytes. The
// last frame of a file gives its size, and its position proves whether the whole file is one run.
// Any other file is scanned once, and only as far as it is read.
#ifndef QUADRAFT_STORE_SEAL_FRAME_INDEX_H_
#define QUADRAFT_STORE_SEAL_FRAME_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "core/env/disk.h"
#include "store/seal/format.h"

namespace quadraft::seal {

// Returns Unavailable if two reads differ, because a bit that flipped on the way is no damage.
StatusOr<std::string> ReadTwice(const File& file, std::string_view path, uint64_t offset,
                                size_t length);

struct FramePlace {
  // This is one frame, unless it is bad. A bad range may have any length.
  Frame frame;
  uint64_t stored_at = 0;
  bool bad = false;
};

class FrameIndex {
 public:
  // The stored file, and what is needed to read it.
  struct Source {
    const File& file;
    const crypto::Aead& cipher;
    std::string_view path;
  };

  // This is the index of a file that has only its headers.
  FrameIndex() = default;
  // Errors are the disk's.
  static StatusOr<FrameIndex> Open(const Source& source);
  // Returns the index of a file that has `stored_bytes` and no sound header.
  static FrameIndex AllBad(uint64_t stored_bytes);

  // The size of the plain file. A bad tail counts with at least as many bytes as it has stored.
  uint64_t size() const { return size_; }
  uint64_t stored_bytes() const { return stored_bytes_; }

  // Scans the file until the index covers all plain bytes before `end`. Errors are the disk's.
  Status Reach(const Source& source, uint64_t end);
  Status ReachEnd(const Source& source) { return Reach(source, UINT64_MAX); }

  // Returns the frames that overlap [offset, end), which must have been reached and not be empty.
  // Bad ranges are clipped to it.
  std::vector<FramePlace> Find(uint64_t offset, uint64_t end) const;

  // The following methods require that the end has been reached.
  bool ends_badly() const { return !runs_.empty() && runs_.back().bad; }
  // Returns the frame or the whole bad range that holds the byte at `offset`.
  FramePlace At(uint64_t offset) const;
  // Scans what another process has appended. A bad tail may have been an unfinished append.
  Status Extend(const Source& source);
  // Notes the frames of one append.
  void Append(uint64_t length);
  // Forgets `place`, which is a result of At, and everything behind it.
  void CutBefore(const FramePlace& place);

 private:
  // A run ends where the next one begins.
  struct Run {
    uint64_t offset = 0;
    uint64_t stored_at = 0;
    bool bad = false;
  };

  void Advance(uint64_t length);
  // Returns true if a frame can be stored `skipped` bytes behind the scanned part.
  bool MayFollow(const Frame& frame, uint64_t skipped) const;
  bool ScanWindow(const Source& source, std::string_view window);
  Status SkipDamage(const Source& source);
  void EndBadly();

  std::vector<Run> runs_;
  // The runs cover the plain bytes before `scanned_`, which are stored before `scanned_at_`.
  uint64_t scanned_ = 0;
  uint64_t scanned_at_ = kHeadersBytes;
  uint64_t size_ = 0;
  uint64_t stored_bytes_ = kHeadersBytes;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_FRAME_INDEX_H_
