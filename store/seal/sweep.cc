#include "store/seal/sweep.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/env/disk_room.h"
#include "store/seal/folder_files.h"

namespace quadraft::seal {
namespace {

constexpr size_t kPieceBytes = 256u << 10;
constexpr size_t kHeadersPerTurn = 32;
// A file may grow faster than it is copied. After this many rounds the final step takes the rest.
constexpr int kCatchUpRoundsMax = 4;
// The sweep rests this many times as long as it has worked, which leaves the loop and the disk to
// the clients.
constexpr int kRestFactor = 9;
constexpr Duration kRestMax = seconds(1);

}  // namespace

uint64_t Sweep::bytes_left() const {
  uint64_t bytes = 0;
  for (const StaleFile& file : stale_) bytes += file.bytes;
  return bytes;
}

Task<void> Sweep::Rest(MonotonicTime busy_since) {
  const Duration worked = env_.clock().Now() - busy_since;
  co_await Sleep(env_.executor(), std::min(worked * kRestFactor, kRestMax));
}

Task<Status> Sweep::Step() {
  if (stale_.empty()) co_return co_await ListOrEnd();
  const Status copied = co_await CopyFile(stale_.front());
  stale_.pop_front();
  co_return absl::IsAborted(copied) ? OkStatus() : copied;
}

// New files are under the current key, so only a rename can hide a stale file from this listing.
Task<Status> Sweep::ListOrEnd() {
  SealedDisk& disk = folder_.disk();
  const uint64_t renames = disk.stale_renames();
  Status unreadable;
  MonotonicTime began = env_.clock().Now();
  size_t looked_at = 0;
  for (const std::string_view directory : kSealedDirectories) {
    QR_CO_ASSIGN_OR_RETURN(const auto paths, DurableFilesIn(env_.disk(), directory));
    for (const std::string& path : paths) {
      const StatusOr<bool> stale = disk.IsStale(path);
      unreadable.Update(stale.status());
      if (stale.value_or(false)) stale_.push_back({path, env_.disk().FileSize(path).value_or(0)});
      if (++looked_at % kHeadersPerTurn != 0) continue;
      co_await Rest(began);
      began = env_.clock().Now();
    }
  }
  if (!stale_.empty() || !unreadable.ok() || disk.stale_renames() != renames) co_return unreadable;
  co_return folder_.EndSweep();
}

Task<Status> Sweep::CopyFile(StaleFile file) {
  SealedDisk& disk = folder_.disk();
  QR_CO_ASSIGN_OR_RETURN(const bool stale, disk.IsStale(file.path));
  if (!stale) co_return OkStatus();
  const StatusOr<DiskSpace> space = disk.Space();
  if (space.ok() && (RoomOf(*space) != DiskRoom::kAmple || !HasRoomFor(*space, file.bytes)))
    co_return ResourceExhausted("the disk has no room for a copy of ", file.path);
  const StatusOr<std::unique_ptr<FileCopy>> begun = disk.BeginCopy(file.path);
  if (!begun.ok()) co_return disk.Exists(file.path) ? begun.status() : OkStatus();
  FileCopy& copy = **begun;
  Status copied = co_await CopyBulk(copy);
  const MonotonicTime began = env_.clock().Now();
  if (copied.ok()) copied = disk.FinishCopy(copy);
  last_copy_failed_ = !copied.ok();
  if (!copied.ok()) {
    disk.AbandonCopy(copy);
    co_return copied;
  }
  ++copied_files_;
  progress_at_ = env_.clock().Now();
  if (copy.found_bad_frames()) {
    env_.Log(LogLevel::kWarning,
             StrCat(file.path, " had damaged parts, which are zeros in its new copy"));
  }
  co_await Rest(began);
  co_return OkStatus();
}

// Only whole frames are copied here, so that the copy can be addressed by arithmetic.
Task<Status> Sweep::CopyBulk(FileCopy& copy) {
  for (int round = 0; round < kCatchUpRoundsMax; ++round) {
    const uint64_t until = copied_bytes_ + copy.remaining() / kFrameBytes * kFrameBytes;
    if (until == copied_bytes_) break;
    while (copied_bytes_ < until && copy.remaining() >= kFrameBytes)
      QR_CO_RETURN_IF_ERROR(co_await CopyPiece(copy));
    const MonotonicTime began = env_.clock().Now();
    QR_CO_RETURN_IF_ERROR(co_await copy.Sync());
    co_await Rest(began);
    if (copy.remaining() <= kPieceBytes) break;
  }
  co_return OkStatus();
}

Task<Status> Sweep::CopyPiece(FileCopy& copy) {
  while (!pacer_.MaySend(env_.clock().Now()))
    co_await Sleep(env_.executor(), pacer_.next_check() - env_.clock().Now());
  const uint64_t wanted = std::min<uint64_t>(pacer_.Portion(kPieceBytes), copy.remaining());
  const size_t length = std::max<size_t>(wanted / kFrameBytes, 1) * kFrameBytes;
  MonotonicTime began = env_.clock().Now();
  QR_CO_ASSIGN_OR_RETURN(FileCopy::PieceRead read, copy.NextRead(length));
  const Duration planning = env_.clock().Now() - began;
  const auto piece = std::make_shared<StatusOr<FileCopy::Piece>>();
  Closure work = [piece, read = std::move(read)]() mutable { *piece = read(); };
  co_await RunOffloaded(env_.executor(), std::move(work));
  if (!piece->ok()) co_return piece->status();
  began = env_.clock().Now() - planning;
  QR_CO_RETURN_IF_ERROR(copy.Append(**piece));
  copied_bytes_ += (*piece)->bytes.size();
  if (!last_copy_failed_) progress_at_ = env_.clock().Now();
  pacer_.Sent((*piece)->bytes.size(), env_.clock().Now());
  co_await Rest(began);
  co_return OkStatus();
}

}  // namespace quadraft::seal
