#include "store/log/promises.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/env/framed_disk.h"
#include "core/env/replace_file.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kMagic = "QRPR";
constexpr std::string_view kRemovalMagic = "QRRM";

std::string EncodeRow(std::string_view magic, GroupId group, uint64_t first, uint64_t second) {
  std::string body(magic);
  PutFixed<uint64_t>(&body, group.value());
  PutFixed<uint64_t>(&body, first);
  PutFixed<uint64_t>(&body, second);
  std::string out;
  PutFixed<uint32_t>(&out, Crc32c(body));
  out += body;
  QR_CHECK(out.size() == kPromiseRecordBytes) << out.size();
  return out;
}

std::string EncodeRemovalRow(GroupId group, const GroupRemoval& removal) {
  return EncodeRow(kRemovalMagic, group, removal.count, removal.removed_at.value());
}

// Returns false if the record is damaged.
bool AddRow(std::string_view record, ReadPromisesResult* result) {
  if (record.size() < kPromiseRecordBytes ||
      Crc32c(record.substr(4, kPromiseRecordBytes - 4)) != LoadFixed<uint32_t>(record.data())) {
    return false;
  }
  const std::string_view magic = record.substr(4, 4);
  const GroupId group(LoadFixed<uint64_t>(record.data() + 8));
  const auto first = LoadFixed<uint64_t>(record.data() + 16);
  const auto second = LoadFixed<uint64_t>(record.data() + 24);
  if (magic == kRemovalMagic) {
    GroupRemoval& known = result->removals[group];
    if (first > known.count) known = {.count = first, .removed_at = LogIndex(second)};
    return true;
  }
  if (magic != kMagic) return false;
  const Promise promise{.term = RaftTerm(first), .vote = NodeId(second)};
  Promise& known = result->promises[group];
  if (IsLater(promise, known)) known = promise;
  return true;
}

}  // namespace

std::string EncodePromise(GroupId group, const Promise& promise) {
  return EncodeRow(kMagic, group, promise.term.value(), promise.vote.value());
}

ReadPromisesResult ParsePromises(std::string_view file) {
  ReadPromisesResult result{.promises = {}, .found = true, .damage = {}};
  for (size_t at = 0; at < file.size(); at += kPromiseRecordBytes) {
    if (!AddRow(file.substr(at, kPromiseRecordBytes), &result) && result.damage.empty()) {
      result.damage = StrCat("damaged at offset ", at);
    }
  }
  return result;
}

StatusOr<ReadPromisesResult> ReadPromises(Disk& disk, const std::string& directory) {
  const std::string path = StrCat(directory, "/", kPromisesName);
  if (!disk.Exists(path)) return ReadPromisesResult{};
  QR_ASSIGN_OR_RETURN(const std::string bytes, ReadForRecovery(disk, path));
  return ParsePromises(bytes);
}

Status PromisesFile::WriteAnew(Promises promises, GroupRemovals removals) {
  promises_ = std::move(promises);
  removals_ = std::move(removals);
  news_.clear();
  std::string bytes;
  for (const auto& [group, promise] : promises_) bytes += EncodePromise(group, promise);
  for (const auto& [group, removal] : removals_) bytes += EncodeRemovalRow(group, removal);
  const std::string path = StrCat(directory_, "/", kPromisesName);
  QR_ASSIGN_OR_RETURN(file_, ReplaceFile(disk_, directory_, path, bytes));
  return OkStatus();
}

void PromisesFile::Note(GroupId group, const raft::HardState& state) {
  const Promise promise{state.term, state.vote};
  const auto [known, added] = promises_.try_emplace(group, promise);
  if (!added && known->second == promise) return;
  known->second = promise;
  news_ += EncodePromise(group, promise);
}

void PromisesFile::NoteRemoval(GroupId group, const GroupRemoval& removal) {
  removals_[group] = removal;
  news_ += EncodeRemovalRow(group, removal);
}

void PromisesFile::Sync(absl::AnyInvocable<void(Status)> done) {
  const size_t groups_bytes = (promises_.size() + removals_.size()) * kPromiseRecordBytes;
  Status status;
  if (file_ == nullptr || file_->size() >= std::max(kPromisesBytesMax, 2 * groups_bytes)) {
    status = WriteAnew(std::move(promises_), std::move(removals_));
  } else {
    status = file_->Append(std::exchange(news_, {}));
    if (status.ok()) return file_->Sync(std::move(done));
  }
  done(std::move(status));
}

}  // namespace quadraft::store
