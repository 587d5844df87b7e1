#include "store/seal/shared_file.h"

#include "core/env/read_hint.h"

namespace quadraft::seal {

StatusOr<std::string> SharedFile::Read(uint64_t offset, size_t length, BadFrames bad_frames) {
  std::unique_lock lock(mutex_);
  QR_ASSIGN_OR_RETURN(const PlannedRead read, stored_.PlanRead(offset, length));
  lock.unlock();
  return read.Run(bad_frames);
}

void SharedFile::WillRead(uint64_t offset, size_t length) {
  std::unique_lock lock(mutex_);
  const StatusOr<PlannedRead> read = stored_.PlanRead(offset, length);
  lock.unlock();
  if (!read.ok()) return;
  if (read->plain) return HintRead(*read->file, offset, length);
  if (read->places.empty()) return;
  const FramePlace &first = read->places.front(), &last = read->places.back();
  HintRead(*read->file, first.stored_at,
           last.stored_at + last.frame.stored_bytes() - first.stored_at);
}

// The key is read under the lock, so a listing either sees it in this file or precedes its choice.
Status SharedFile::Append(std::string_view bytes) {
  const std::lock_guard lock(mutex_);
  QR_RETURN_IF_ERROR(failed_);
  return stored_.Append(bytes, *keys_->Get());
}

uint64_t SharedFile::size() {
  const std::lock_guard lock(mutex_);
  return stored_.size();
}

StatusOr<std::shared_ptr<File>> SharedFile::FileToSync() {
  const std::lock_guard lock(mutex_);
  QR_RETURN_IF_ERROR(failed_);
  return stored_.file();
}

Status SharedFile::SyncNow() {
  QR_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, FileToSync());
  return file->SyncNow();
}

void SharedFile::Sync(Executor& executor, absl::AnyInvocable<void(Status)> done) {
  if (syncs_ == nullptr) syncs_ = std::make_shared<PendingSyncs>();
  const auto sync = std::make_shared<PendingSync>(PendingSync{std::move(done), std::nullopt});
  syncs_->push_back(sync);
  auto finish = [syncs = syncs_, sync](const Status& result) {
    sync->result = result;
    while (!syncs->empty() && syncs->front()->result) {
      const std::shared_ptr<PendingSync> first = std::move(syncs->front());
      syncs->pop_front();
      first->done(*first->result);
    }
  };
  const StatusOr<std::shared_ptr<File>> file = FileToSync();
  if (file.ok()) return (*file)->Sync(std::move(finish));
  executor.Post([finish = std::move(finish), error = file.status()] { finish(error); });
}

}  // namespace quadraft::seal
