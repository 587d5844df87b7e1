#include "core/env/overlay_env.h"

#include <algorithm>
#include <set>
#include <utility>

namespace quadraft {
namespace {

class OverlayFile : public File {
 public:
  OverlayFile(std::shared_ptr<OverlayDisk::Content> content, bool writable, Executor& executor)
      : content_(std::move(content)), writable_(writable), executor_(executor) {}

  StatusOr<std::string> Read(uint64_t offset, size_t length) const override {
    std::string bytes;
    if (offset < content_->below_bytes) {
      const size_t part = std::min<uint64_t>(length, content_->below_bytes - offset);
      QR_ASSIGN_OR_RETURN(bytes, content_->below->Read(offset, part));
      if (bytes.size() < part) return bytes;
    }
    const uint64_t next =
        offset + bytes.size() - std::min<uint64_t>(offset + bytes.size(), content_->below_bytes);
    if (bytes.size() < length && next < content_->written.size())
      bytes += content_->written.substr(next, length - bytes.size());
    return bytes;
  }
  Status Append(std::string_view bytes) override {
    if (!writable_) return FailedPrecondition("the file was opened for reading");
    content_->written += bytes;
    return OkStatus();
  }
  void Sync(absl::AnyInvocable<void(Status)> done) override {
    executor_.Post([done = std::move(done)]() mutable { done(OkStatus()); });
  }
  Status SyncNow() override { return OkStatus(); }
  uint64_t size() const override { return content_->size(); }

 private:
  const std::shared_ptr<OverlayDisk::Content> content_;
  const bool writable_;
  Executor& executor_;
};

}  // namespace

StatusOr<std::shared_ptr<OverlayDisk::Content>> OverlayDisk::Find(std::string_view path) {
  if (const auto found = changed_.find(path); found != changed_.end()) return found->second;
  if (!below_.Exists(path)) return std::shared_ptr<Content>();
  auto content = std::make_shared<Content>();
  QR_ASSIGN_OR_RETURN(content->below, below_.Open(path, OpenMode::kRead));
  content->below_bytes = content->below->size();
  return content;
}

StatusOr<std::unique_ptr<File>> OverlayDisk::Open(std::string_view path, OpenMode mode) {
  std::shared_ptr<Content> content;
  if (mode != OpenMode::kCreate) {
    QR_ASSIGN_OR_RETURN(content, Find(path));
    if (content == nullptr && mode == OpenMode::kRead) return NotFound(path, ": no such file");
  }
  if (content == nullptr) content = std::make_shared<Content>();
  if (mode != OpenMode::kRead) changed_[std::string(path)] = content;
  return std::make_unique<OverlayFile>(std::move(content), mode != OpenMode::kRead, executor_);
}

// A recovery reads a file before it changes it, and then keeps only the sound beginning.
StatusOr<std::unique_ptr<File>> OverlayDisk::OpenForRecovery(std::string_view path) {
  return changed_.contains(path) ? Open(path, OpenMode::kRead)
                                 : quadraft::OpenForRecovery(below_, path);
}

Status OverlayDisk::Remove(std::string_view path) {
  if (!Exists(path)) return NotFound(path, ": no such file");
  changed_[std::string(path)] = nullptr;
  return OkStatus();
}

Status OverlayDisk::Rename(std::string_view from, std::string_view to) {
  QR_ASSIGN_OR_RETURN(auto content, Find(from));
  if (content == nullptr) return NotFound(from, ": no such file");
  changed_[std::string(to)] = std::move(content);
  changed_[std::string(from)] = nullptr;
  return OkStatus();
}

Status OverlayDisk::Truncate(std::string_view path, uint64_t size) {
  QR_ASSIGN_OR_RETURN(auto content, Find(path));
  if (content == nullptr) return NotFound(path, ": no such file");
  if (size > content->size()) return InvalidArgument(path, ": truncation beyond the end");
  content->written.resize(size - std::min(size, content->below_bytes));
  content->below_bytes = std::min(size, content->below_bytes);
  changed_[std::string(path)] = std::move(content);
  return OkStatus();
}

StatusOr<std::vector<std::string>> OverlayDisk::List(std::string_view directory) {
  std::set<std::string> names;
  if (directory.empty() || below_.Exists(directory)) {
    QR_ASSIGN_OR_RETURN(const std::vector<std::string> below, below_.List(directory));
    names.insert(below.begin(), below.end());
  }
  const std::string prefix = directory.empty() ? "" : StrCat(directory, "/");
  for (const auto& [path, content] : changed_) {
    if (!path.starts_with(prefix)) continue;
    const std::string name = path.substr(prefix.size());
    if (name.find('/') != std::string::npos) continue;
    if (content == nullptr) {
      names.erase(name);
    } else {
      names.insert(name);
    }
  }
  return std::vector<std::string>(names.begin(), names.end());
}

StatusOr<uint64_t> OverlayDisk::FileSize(std::string_view path) {
  QR_ASSIGN_OR_RETURN(const auto content, Find(path));
  if (content == nullptr) return NotFound(path, ": no such file");
  return content->size();
}

bool OverlayDisk::Exists(std::string_view path) {
  const auto found = changed_.find(path);
  return found == changed_.end() ? below_.Exists(path) : found->second != nullptr;
}

StatusOr<DiskSpace> OverlayDisk::Space() {
  constexpr uint64_t kAmple = uint64_t{1} << 40;
  return DiskSpace{.total_bytes = kAmple, .free_bytes = kAmple};
}

}  // namespace quadraft
