#include "node/operations/local_history.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/env/executor.h"
#include "core/env/replace_file.h"
#include "store/log/durable_directory.h"

namespace quadraft::node {
namespace {

// The file is this text, the fingerprint of the message, and the message.
constexpr std::string_view kHistoryMagic = "quadraft history 1\n";
constexpr uint64_t kHistoryFileBytesMax = uint64_t{16} << 20;

std::string EncodeLocalHistory(const capacity::UsageHistory& usage,
                               const std::deque<proto::ClusterEvent>& events) {
  proto::StoredHistory stored;
  for (const capacity::UsageHistory::Sample& sample : usage.samples()) {
    proto::UsageSample& out = *stored.add_samples();
    out.set_unix_s(sample.unix_s);
    out.set_weight(sample.weight);
    for (size_t i = 0; i < capacity::kQuantities; ++i)
      out.add_values(sample.usage[static_cast<capacity::Quantity>(i)]);
  }
  for (const proto::ClusterEvent& event : events) *stored.add_events() = event;
  const std::string message = stored.SerializeAsString();
  std::string bytes(kHistoryMagic);
  PutFixed<uint64_t>(&bytes, Fingerprint64(message));
  return bytes + message;
}

StatusOr<proto::StoredHistory> DecodeLocalHistory(std::string_view bytes) {
  if (!bytes.starts_with(kHistoryMagic)) return DataLoss("its format is not known");
  bytes.remove_prefix(kHistoryMagic.size());
  uint64_t fingerprint = 0;
  proto::StoredHistory stored;
  if (!GetFixed(&bytes, &fingerprint) || fingerprint != Fingerprint64(bytes) ||
      !stored.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return DataLoss("it is damaged");
  }
  return stored;
}

}  // namespace

void LocalHistory::Load() {
  if (const Status read = Read(); !read.ok()) {
    context_.env.Log(LogLevel::kWarning, StrCat("forecasts and events begin anew, because ", kPath,
                                                " cannot be read: ", Message(read)));
  }
}

Status LocalHistory::Read() {
  Disk& disk = context_.env.disk();
  if (!disk.Exists(kPath)) return OkStatus();
  QR_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, disk.Open(kPath, OpenMode::kRead));
  QR_ASSIGN_OR_RETURN(const std::string bytes,
                      file->Read(0, std::min(file->size(), kHistoryFileBytesMax)));
  QR_ASSIGN_OR_RETURN(const proto::StoredHistory stored, DecodeLocalHistory(bytes));
  for (const proto::UsageSample& in : stored.samples()) {
    capacity::UsageHistory::Sample sample{.unix_s = in.unix_s(),
                                          .weight = std::max(in.weight(), 1U)};
    for (int i = 0; i < std::min<int>(in.values_size(), capacity::kQuantities); ++i)
      sample.usage[static_cast<capacity::Quantity>(i)] = in.values(i);
    usage_.Restore(sample);
  }
  events_.assign(stored.events().begin(), stored.events().end());
  return OkStatus();
}

void LocalHistory::AddEvent(std::string_view kind, std::string text) {
  proto::ClusterEvent& event = events_.emplace_back();
  event.set_unix_ms(context_.UnixMilliseconds());
  event.set_kind(std::string(kind));
  event.set_text(std::move(text));
  while (events_.size() > kEventsMax) events_.pop_front();
  has_unsaved_events_ = true;
}

Task<void> LocalHistory::Save() {
  if (saving_ || !context_.has_new_formats() || context_.disk_guard.read_only()) co_return;
  saving_ = true;
  has_unsaved_events_ = false;
  const Status written = co_await Write(EncodeLocalHistory(usage_, events_));
  saving_ = false;
  if (!written.ok() && written != saved_)
    context_.env.Log(LogLevel::kWarning, StrCat(kPath, " cannot be written: ", Message(written)));
  saved_ = written;
}

// Unlike ReplaceFile, this does not stall the event loop.
Task<Status> LocalHistory::Write(std::string bytes) {
  Disk& disk = context_.env.disk();
  const std::string copy = StrCat(kPath, kCopySuffix);
  QR_CO_RETURN_IF_ERROR(disk.CreateDirectory(kDirectory));
  QR_CO_ASSIGN_OR_RETURN(std::unique_ptr<File> file, disk.Open(copy, OpenMode::kCreate));
  QR_CO_RETURN_IF_ERROR(file->Append(bytes));
  auto sync = [&file](Callback<Status>::Done done) { file->Sync(std::move(done)); };
  QR_CO_RETURN_IF_ERROR(co_await Callback<Status>(std::move(sync)));
  file.reset();
  QR_CO_RETURN_IF_ERROR(disk.Rename(copy, kPath));
  const auto synced = std::make_shared<Status>();
  Closure sync_names = [&disk, synced] {
    *synced = store::CreateDirectoryDurably(disk, kDirectory);
    synced->Update(disk.SyncDirectory(kDirectory));
  };
  co_await RunOffloaded(context_.env.executor(), std::move(sync_names));
  co_return *synced;
}

}  // namespace quadraft::node
