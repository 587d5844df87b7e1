#include "node/audit/audit_files.h"

#include <algorithm>
#include <utility>

#include "core/audit/record.h"
#include "core/env/disk_room.h"
#include "core/env/framed_disk.h"
#include "store/log/durable_directory.h"

namespace quadraft::node {
namespace {

// As much as LevelDB leaves to others: this part of the reserve.
constexpr uint64_t kLeavesPart = 4;
// More than a crash can have harmed, with whole records before it.
constexpr uint64_t kTailBytes = 2 * (kAuditBatchBytesMax + audit::kLineBytesMax);

std::string PathOf(std::string_view name) { return StrCat(audit::kFolder, "/", name); }

// Beside "x.jsonl": what crashes left behind its last whole record.
std::string TornPathOf(std::string_view path) { return StrCat(path, ".torn"); }

}  // namespace

Status AuditFiles::Open() {
  QR_RETURN_IF_ERROR(store::CreateDirectoryDurably(env_.disk(), audit::kFolder));
  QR_ASSIGN_OR_RETURN(const std::vector<audit::FileName> names, List());
  end_ = {};
  path_.clear();
  newest_.clear();
  for (size_t i = names.size(); i-- > 0;) {
    QR_ASSIGN_OR_RETURN(const bool found, FindEndIn(names[i], i + 1 == names.size()));
    if (found) break;
  }
  return OkStatus();
}

StatusOr<std::vector<audit::FileName>> AuditFiles::List() const {
  QR_ASSIGN_OR_RETURN(const std::vector<std::string> found, env_.disk().List(audit::kFolder));
  std::vector<audit::FileName> names;
  for (const std::string& text : found) {
    if (auto name = audit::FileName::Parse(text)) names.push_back(*std::move(name));
  }
  return names;
}

StatusOr<bool> AuditFiles::FindEndIn(const audit::FileName& name, bool newest) {
  const std::string path = PathOf(name.text());
  QR_ASSIGN_OR_RETURN(const auto file, OpenForRecovery(env_.disk(), path));
  const uint64_t size = file->size();
  std::optional<audit::Tail> tail;
  uint64_t from = size;
  for (uint64_t bytes = kTailBytes; !tail && from > 0; bytes *= 4) {
    from = size - std::min(size, bytes);
    QR_ASSIGN_OR_RETURN(const std::string text, file->Read(from, size - from));
    tail = audit::FindTail(text, /*whole=*/from == 0);
  }
  if (tail) end_ = tail->end;
  if (newest) {
    const uint64_t whole = tail ? from + tail->bytes : 0;
    if (whole < size) QR_RETURN_IF_ERROR(CutOff(path, *file, whole));
    path_ = newest_ = path;
    day_ = name.day;
    durable_bytes_ = newest_bytes_ = whole;
  }
  return tail.has_value();
}

Status AuditFiles::CutOff(const std::string& path, const File& file, uint64_t size) {
  const uint64_t bytes = file.size() - size;
  QR_ASSIGN_OR_RETURN(const std::string torn, file.Read(size, bytes));
  // For people who want to know. Nothing rests on it, and a full disk may refuse it.
  const auto kept = env_.disk().Open(TornPathOf(path), OpenMode::kAppend);
  Status copied = kept.status();
  if (copied.ok()) copied = (*kept)->Append(torn + "\n");
  if (!copied.ok())
    env_.Log(LogLevel::kWarning,
             StrCat("what a crash left of an audit record is not kept: ", Message(copied)));
  QR_RETURN_IF_ERROR(env_.disk().Truncate(path, size));
  mend_ = {.file = path, .bytes = bytes};
  return OkStatus();
}

Status AuditFiles::CheckRoom(uint64_t bytes) const {
  const auto space = SpaceOn(env_.disk());
  if (!space.ok()) return OkStatus();  // Its own errors will tell.
  const uint64_t left = space->free_bytes + space->reserve_bytes,
                 others = ReserveFor(space->total_bytes) / kLeavesPart;
  if (left >= others + bytes) return OkStatus();
  return ResourceExhausted("only ", left >> 20, " MB are left on the disk");
}

Status AuditFiles::Prepare(uint64_t first, const std::string& day) {
  Disk& disk = env_.disk();
  if (path_.empty() || day != day_) {
    const std::string path = PathOf(audit::FileName{.first = first, .day = day}.text());
    QR_ASSIGN_OR_RETURN(file_, disk.Open(path, OpenMode::kAppend));
    path_ = path;
    day_ = day;
    durable_bytes_ = file_->size();
    return disk.SyncDirectory(audit::kFolder);
  }
  if (file_ != nullptr) return OkStatus();
  QR_ASSIGN_OR_RETURN(auto file, disk.Open(path_, OpenMode::kAppend));
  if (file->size() > durable_bytes_) QR_RETURN_IF_ERROR(disk.Truncate(path_, durable_bytes_));
  QR_RETURN_IF_ERROR(disk.SyncDirectory(audit::kFolder));
  file_ = std::move(file);
  return OkStatus();
}

Task<Status> AuditFiles::Append(std::string lines, uint64_t first, std::string day) {
  QR_CO_RETURN_IF_ERROR(CheckRoom(lines.size()));
  Status done = Prepare(first, day);
  if (done.ok()) done = file_->Append(lines);
  if (done.ok()) {
    Callback<Status> synced([this](auto told) { file_->Sync(std::move(told)); });
    done = co_await synced;
  }
  if (done.ok()) {
    durable_bytes_ += lines.size();
  } else {
    file_ = nullptr;  // What it holds behind durable_bytes_ is unknown.
  }
  co_return done;
}

StatusOr<AuditFiles::Old> AuditFiles::FindBefore(std::string_view day, uint64_t last) const {
  QR_ASSIGN_OR_RETURN(const std::vector<audit::FileName> names, List());
  Old old;
  size_t kept = names.size();
  for (std::string_view earliest = "9999"; kept > 0; --kept) {
    earliest = std::min<std::string_view>(earliest, names[kept - 1].day);
    if (earliest < day) break;
  }
  if (kept == 0) return old;
  for (size_t i = 0; i < kept; ++i) old.files.push_back(PathOf(names[i].text()));
  old.through = kept < names.size() ? names[kept].first - 1 : last;
  return old;
}

Status AuditFiles::Remove(const std::vector<std::string>& files) {
  for (const std::string& path : files) {
    Status torn = env_.disk().Remove(TornPathOf(path));
    if (!torn.ok() && !absl::IsNotFound(torn)) return torn;
    QR_RETURN_IF_ERROR(env_.disk().Remove(path));
  }
  return env_.disk().SyncDirectory(audit::kFolder);
}

StatusOr<std::vector<AuditFiles::Part>> AuditFiles::PartsFrom(uint64_t record) const {
  QR_ASSIGN_OR_RETURN(const std::vector<audit::FileName> names, List());
  std::vector<Part> parts;
  for (size_t i = 0; i < names.size(); ++i) {
    if (i + 1 < names.size() && names[i + 1].first <= record) continue;
    const std::string path = PathOf(names[i].text());
    if (path > newest_) break;  // Begun since.
    QR_ASSIGN_OR_RETURN(auto file, OpenForRecovery(env_.disk(), path));
    const uint64_t bytes = path == newest_ ? newest_bytes_ : file->size();
    parts.push_back({.name = names[i].text(), .file = std::move(file), .bytes = bytes});
  }
  return parts;
}

}  // namespace quadraft::node
