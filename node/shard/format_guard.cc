#include "node/shard/format_guard.h"

#include <string>

#include "absl/strings/numbers.h"
#include "core/env/replace_file.h"
#include "store/log/durable_directory.h"
#include "store/seal/folder_files.h"

namespace quadraft::node {
namespace {

// Releases cc73618 and eacbf9c stop at both names, and 3195bf9c stops only at the second.
constexpr std::string_view kDenseGuard =
    "state/DO-NOT-REMOVE-this-data-needs-a-newer-quadraft.copy";
constexpr std::string_view kFormatsGuard = seal::kGuardDirectory;

// The file is empty, so it has no bytes that could be damaged.
Status WriteGuard(Disk& disk, std::string_view guard, std::string_view name) {
  const std::string folder(guard), file = StrCat(guard, "/", name);
  if (disk.Exists(file)) return OkStatus();
  QR_RETURN_IF_ERROR(store::CreateDirectoryDurably(disk, folder));
  return ReplaceFile(disk, folder, file, "").status();
}

}  // namespace

bool IsFormatGuard(std::string_view name) {
  const std::string path = StrCat("state/", name);
  return path == kDenseGuard || path == kFormatsGuard;
}

Status GuardDenseLayout(Disk& disk) { return WriteGuard(disk, kDenseGuard, "dense"); }

Status GuardFormats(Disk& disk, uint32_t formats) {
  return WriteGuard(disk, kFormatsGuard, StrCat(formats));
}

Status CheckGuardedFormats(Disk& disk, uint32_t known) {
  const auto names = disk.List(kFormatsGuard);
  if (absl::IsNotFound(names.status())) return OkStatus();
  QR_RETURN_IF_ERROR(names.status());
  for (const std::string& name : *names) {
    uint32_t formats = 0;
    if (!absl::SimpleAtoi(name, &formats) || formats <= known) continue;
    return FailedPrecondition("this folder's cluster was finalized with formats ", formats,
                              ", and this program knows only ", known,
                              ": start the newer program again");
  }
  return OkStatus();
}

}  // namespace quadraft::node
