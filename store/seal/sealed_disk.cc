#include "store/seal/sealed_disk.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/env/read_hint.h"
#include "store/seal/folder_files.h"

namespace quadraft::seal {
namespace {

// No other process reads a temporary file, so its key needs no id of its own.
constexpr KeyId kTemporaryKeyId = 1;

class SealedHandle : public File, public HintedFile {
 public:
  SealedHandle(std::shared_ptr<SharedFile> file, Executor& executor, std::string_view path,
               OpenMode mode, BadFrames bad_frames)
      : file_(std::move(file)),
        executor_(executor),
        path_(path),
        mode_(mode),
        bad_frames_(bad_frames) {}

  StatusOr<std::string> Read(uint64_t offset, size_t length) const override {
    return file_->Read(offset, length, bad_frames_);
  }
  void WillRead(uint64_t offset, size_t length) const override { file_->WillRead(offset, length); }
  Status Append(std::string_view bytes) override {
    if (mode_ == OpenMode::kRead) return FailedPrecondition(path_, " was opened to be read");
    return file_->Append(bytes);
  }
  void Sync(absl::AnyInvocable<void(Status)> done) override {
    file_->Sync(executor_, std::move(done));
  }
  Status SyncNow() override { return file_->SyncNow(); }
  uint64_t size() const override { return file_->size(); }

 private:
  const std::shared_ptr<SharedFile> file_;
  Executor& executor_;
  const std::string path_;
  const OpenMode mode_;
  const BadFrames bad_frames_;
};

FileKeys NewTemporaryKeys(Env& env) {
  return {.known = {{kTemporaryKeyId, crypto::Key::FromSecret(env.Secret(crypto::kKeyBytes))}},
          .current = kTemporaryKeyId,
          .accepts_plain = false};
}

Status RemoveIfPresent(Disk& disk, std::string_view path) {
  return disk.Exists(path) ? disk.Remove(path) : OkStatus();
}

}  // namespace

void SealedDisk::UseKeys(FileKeys keys) {
  const bool seals = !keys.known.empty() && !QR_MUTANT("spill-in-plain");
  if (seals != (temporary_keys_->Get()->current != kNoKey))
    temporary_keys_->Set(seals ? NewTemporaryKeys(env_) : FileKeys());
  durable_keys_->Set(std::move(keys));
}

void SealedDisk::UseOnlyTemporaryKey() {
  temporary_keys_->Set(NewTemporaryKeys(env_));
  only_temporary_ = true;
}

StatusOr<std::shared_ptr<const KeySlot>> SealedDisk::KeysFor(std::string_view path) const {
  const FileClass kind = ClassOf(path);
  if (kind == FileClass::kPlain) return std::shared_ptr<const KeySlot>();
  if (kind == FileClass::kTemporary || only_temporary_) return temporary_keys_;
  if (kind == FileClass::kDurable) return durable_keys_;
  return InvalidArgument("there is no rule for encrypting the files in ", DirectoryOf(path), "/");
}

std::shared_ptr<SharedFile> SealedDisk::FindOpen(std::string_view path) {
  const auto found = open_.find(path);
  return found == open_.end() ? nullptr : found->second.lock();
}

StatusOr<std::shared_ptr<SharedFile>> SealedDisk::Share(std::string_view path, OpenMode mode,
                                                        std::shared_ptr<const KeySlot> keys) {
  std::shared_ptr<SharedFile> file = FindOpen(path);
  if (file == nullptr) {
    QR_ASSIGN_OR_RETURN(StoredFile stored, StoredFile::Open(env_, path, mode, *keys->Get()));
    file = std::make_shared<SharedFile>(std::move(stored), std::move(keys));
    open_.insert_or_assign(std::string(path), file);
    return file;
  }
  const std::lock_guard lock(file->mutex_);
  if (mode == OpenMode::kAppend) QR_RETURN_IF_ERROR(file->stored_.MakeWritable());
  if (mode == OpenMode::kCreate) {
    InvalidateCopy(*file);
    QR_ASSIGN_OR_RETURN(file->stored_, StoredFile::Open(env_, path, mode, *keys->Get()));
  }
  return file;
}

StatusOr<std::unique_ptr<File>> SealedDisk::OpenHandle(std::string_view path, OpenMode mode,
                                                       BadFrames bad_frames) {
  QR_ASSIGN_OR_RETURN(auto keys, KeysFor(path));
  if (keys == nullptr) return below().Open(path, mode);
  const std::lock_guard lock(mutex_);
  QR_ASSIGN_OR_RETURN(auto file, Share(path, mode, std::move(keys)));
  return std::make_unique<SealedHandle>(std::move(file), env_.executor(), path, mode, bad_frames);
}

StatusOr<std::unique_ptr<File>> SealedDisk::Open(std::string_view path, OpenMode mode) {
  return OpenHandle(path, mode, BadFrames::kFail);
}

StatusOr<std::unique_ptr<File>> SealedDisk::OpenForRecovery(std::string_view path) {
  return OpenHandle(path, OpenMode::kRead, BadFrames::kReadAsZeros);
}

// The copy goes at once, because an erasure relies on removed bytes being gone.
void SealedDisk::InvalidateCopy(SharedFile& file) {
  ++file.version_;
  if (file.copy_path_.empty() || QR_MUTANT("sweep-revives-file")) return;
  below().Remove(std::exchange(file.copy_path_, {})).IgnoreError();
}

void SealedDisk::Unregister(std::string_view path) {
  const auto found = open_.find(path);
  if (found == open_.end()) return;
  if (const std::shared_ptr<SharedFile> file = found->second.lock()) {
    const std::lock_guard lock(file->mutex_);
    file->stored_.NoteRemoved();
    InvalidateCopy(*file);
  }
  open_.erase(found);
}

Status SealedDisk::Remove(std::string_view path) {
  const std::lock_guard lock(mutex_);
  Status removed = below().Remove(path);
  if (removed.ok() || !below().Exists(path)) Unregister(path);
  return removed;
}

Status SealedDisk::Rename(std::string_view from, std::string_view to) {
  QR_ASSIGN_OR_RETURN(const auto keys, KeysFor(from));
  QR_ASSIGN_OR_RETURN(const auto keys_there, KeysFor(to));
  if (keys != keys_there)
    return InvalidArgument(from, " and ", to, " are not encrypted in the same way");
  if (keys == nullptr || from == to) return below().Rename(from, to);
  const std::lock_guard lock(mutex_);
  const std::shared_ptr<const FileKeys> now = keys->Get();
  const bool sweeps = now->known.size() + (now->accepts_plain ? 1 : 0) > 1;
  if (sweeps && IsStaleLocked(from).value_or(true)) ++stale_renames_;
  const std::shared_ptr<SharedFile> file = FindOpen(from);
  std::unique_lock<std::mutex> file_lock;
  if (file != nullptr) file_lock = std::unique_lock(file->mutex_);
  Status renamed = below().Rename(from, to);
  if (!renamed.ok() && (absl::IsNotFound(renamed) || below().Exists(from))) return renamed;
  open_.erase(std::string(from));
  if (file != nullptr) {
    file->stored_.NoteRenamed(to);
    InvalidateCopy(*file);
    file_lock.unlock();
  }
  Unregister(to);
  if (file != nullptr) open_.emplace(to, file);
  return renamed;
}

Status SealedDisk::Truncate(std::string_view path, uint64_t size) {
  QR_ASSIGN_OR_RETURN(auto keys, KeysFor(path));
  if (keys == nullptr) return below().Truncate(path, size);
  const std::lock_guard lock(mutex_);
  QR_ASSIGN_OR_RETURN(const auto file, Share(path, OpenMode::kRead, std::move(keys)));
  const std::lock_guard file_lock(file->mutex_);
  InvalidateCopy(*file);
  QR_ASSIGN_OR_RETURN(const bool in_place, file->stored_.Truncate(size));
  if (in_place) return OkStatus();
  QR_ASSIGN_OR_RETURN(const auto copy, NewCopy(file, kTruncationCopyName));
  Status replaced = copy->Replace(size);
  if (!replaced.ok()) RemoveIfPresent(below(), copy->copy_path_).IgnoreError();
  return replaced;
}

StatusOr<std::vector<std::string>> SealedDisk::List(std::string_view directory) {
  QR_ASSIGN_OR_RETURN(std::vector<std::string> names, below().List(directory));
  std::erase_if(names, [](const std::string& name) { return IsCopyName(name); });
  return names;
}

StatusOr<uint64_t> SealedDisk::FileSize(std::string_view path) {
  QR_ASSIGN_OR_RETURN(auto keys, KeysFor(path));
  if (keys == nullptr || keys->Get()->known.empty()) return below().FileSize(path);
  const std::lock_guard lock(mutex_);
  QR_ASSIGN_OR_RETURN(const auto file, Share(path, OpenMode::kRead, std::move(keys)));
  return file->size();
}

Status SealedDisk::KeepReserve(uint64_t bytes) {
  auto* const sized = dynamic_cast<SizedDisk*>(&below());
  return sized != nullptr ? sized->KeepReserve(bytes) : Unimplemented("the disk keeps no reserve");
}

uint64_t SealedDisk::stale_renames() {
  const std::lock_guard lock(mutex_);
  return stale_renames_;
}

StatusOr<bool> SealedDisk::IsStale(std::string_view path) {
  const std::lock_guard lock(mutex_);
  return IsStaleLocked(path);
}

StatusOr<bool> SealedDisk::IsStaleLocked(std::string_view path) {
  const std::shared_ptr<const FileKeys> keys = durable_keys_->Get();
  if (const std::shared_ptr<SharedFile> file = FindOpen(path)) {
    const std::lock_guard lock(file->mutex_);
    return file->stored_.sealing().IsStale(keys->current);
  }
  const auto file = below().Open(path, OpenMode::kRead);
  // The second error is that of a directory.
  if (absl::IsNotFound(file.status()) || absl::IsInvalidArgument(file.status())) return false;
  if (!file.ok()) return file.status();
  QR_ASSIGN_OR_RETURN(const Sealing sealing, ReadSealing(**file, path, *keys));
  return sealing.IsStale(keys->current);
}

StatusOr<std::unique_ptr<FileCopy>> SealedDisk::NewCopy(const std::shared_ptr<SharedFile>& file,
                                                        std::string_view name) {
  const std::string path = StrCat(DirectoryOf(file->stored_.path()), "/", name);
  QR_RETURN_IF_ERROR(RemoveIfPresent(below(), path));
  QR_ASSIGN_OR_RETURN(StoredFile target, StoredFile::Open(env_, path, OpenMode::kCreate, {}));
  return std::make_unique<FileCopy>(env_, file, std::move(target));
}

StatusOr<std::unique_ptr<FileCopy>> SealedDisk::BeginCopy(std::string_view path) {
  const std::lock_guard lock(mutex_);
  QR_ASSIGN_OR_RETURN(const auto file, Share(path, OpenMode::kRead, durable_keys_));
  const std::lock_guard file_lock(file->mutex_);
  QR_ASSIGN_OR_RETURN(auto copy, NewCopy(file, kSweepCopyName));
  file->copy_path_ = copy->copy_path_;
  return copy;
}

Status SealedDisk::FinishCopy(FileCopy& copy) {
  const std::lock_guard lock(mutex_);
  const std::lock_guard file_lock(copy.source_->mutex_);
  return copy.Replace(QR_MUTANT("sweep-loses-tail") ? 0 : copy.source_->stored_.size());
}

void SealedDisk::AbandonCopy(FileCopy& copy) {
  const std::lock_guard lock(mutex_);
  const std::lock_guard file_lock(copy.source_->mutex_);
  InvalidateCopy(*copy.source_);
}

Status SealedDisk::RemoveCopies() {
  const std::lock_guard lock(mutex_);
  for (const std::string_view directory : kSealedDirectories) {
    for (const std::string_view name : {kSweepCopyName, kTruncationCopyName})
      QR_RETURN_IF_ERROR(RemoveIfPresent(below(), StrCat(directory, "/", name)));
  }
  return OkStatus();
}

}  // namespace quadraft::seal
