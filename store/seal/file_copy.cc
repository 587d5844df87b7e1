#include "store/seal/file_copy.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "store/seal/folder_files.h"

namespace quadraft::seal {
namespace {

constexpr size_t kTailPieceBytes = 1u << 20;

StatusOr<FileCopy::Piece> ReadPiece(const PlannedRead& read) {
  // A plain file has no tags, and a bit that flipped on the way would be stored for good.
  StatusOr<std::string> bytes = read.plain
                                    ? ReadTwice(*read.file, *read.path, read.offset, read.length)
                                    : read.Run(BadFrames::kFail);
  const bool bad = !read.plain && absl::IsDataLoss(bytes.status());
  if (bad) bytes = read.Run(BadFrames::kReadAsZeros);
  if (!bytes.ok()) return bytes.status();
  if (bytes->size() != read.length) return Unavailable(*read.path, " has shrunk while it was read");
  return FileCopy::Piece{*std::move(bytes), bad};
}

}  // namespace

FileCopy::FileCopy(Env& env, std::shared_ptr<SharedFile> source, StoredFile target)
    : env_(env),
      source_(std::move(source)),
      version_(source_->version_),
      path_(source_->stored_.path()),
      copy_path_(target.path()),
      target_(std::move(target)) {}

uint64_t FileCopy::remaining() const {
  const uint64_t size = source_->size();
  return size - std::min(size, target_.size());
}

Status FileCopy::CheckOriginal() const {
  if (source_->version_ == version_ || QR_MUTANT("sweep-revives-file")) return source_->failed_;
  return Aborted(path_, " was removed or replaced while it was copied");
}

StatusOr<FileCopy::PieceRead> FileCopy::PlanPiece(size_t length) {
  const uint64_t size = source_->stored_.size(), offset = std::min(size, target_.size());
  QR_ASSIGN_OR_RETURN(PlannedRead read,
                      source_->stored_.PlanRead(offset, std::min<uint64_t>(length, size - offset)));
  return PieceRead([read = std::move(read)] { return ReadPiece(read); });
}

StatusOr<FileCopy::PieceRead> FileCopy::NextRead(size_t length) {
  const std::lock_guard lock(source_->mutex_);
  QR_RETURN_IF_ERROR(CheckOriginal());
  return PlanPiece(length);
}

Status FileCopy::Append(const Piece& piece) {
  synced_ = false;
  found_bad_frames_ |= piece.has_bad_frames;
  return target_.Append(piece.bytes, *source_->keys_->Get());
}

Task<Status> FileCopy::Sync() {
  Callback<Status> sync([this](auto done) { target_.file()->Sync(std::move(done)); });
  const Status synced = co_await sync;
  synced_ = synced.ok();
  co_return synced;
}

Status FileCopy::Replace(uint64_t size) {
  QR_RETURN_IF_ERROR(CheckOriginal());
  while (target_.size() < size) {
    QR_ASSIGN_OR_RETURN(PieceRead read,
                        PlanPiece(std::min<uint64_t>(kTailPieceBytes, size - target_.size())));
    QR_ASSIGN_OR_RETURN(const Piece piece, read());
    if (piece.bytes.empty()) return Unavailable(path_, " has shrunk while it was copied");
    QR_RETURN_IF_ERROR(Append(piece));
  }
  if (!synced_) QR_RETURN_IF_ERROR(target_.file()->SyncNow());
  Disk& disk = env_.disk();
  Status named = disk.Rename(copy_path_, path_);
  if (!named.ok() && disk.Exists(copy_path_)) return named;
  if (named.ok()) named = disk.SyncDirectory(DirectoryOf(path_));
  target_.NoteRenamed(path_);
  source_->stored_ = std::move(target_);
  source_->copy_path_.clear();
  ++source_->version_;
  // A crash may bring the original back, without what is appended from now on.
  if (!named.ok())
    source_->failed_ = Unavailable(path_, " may not have been replaced durably: ", Message(named));
  return source_->failed_;
}

}  // namespace quadraft::seal
