#include "tools/cli/operations/merge_differences.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/rdf/patch.h"
#include "tools/cli/common/download.h"

namespace quadraft::cli {
namespace {

Status DifferencesFileError(const std::string& path) {
  const std::string reason = std::generic_category().message(errno);
  return FailedPrecondition("cannot write ", path, ": ", reason);
}

Status AppendDifferences(int file, const std::string& path, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(file, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return DifferencesFileError(path);
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return OkStatus();
}

Status SyncDifferences(int file, const std::string& path) {
  if (fsync(file) != 0) return DifferencesFileError(path);
  const std::filesystem::path parent = std::filesystem::path(path).parent_path() / ".";
  const int folder = open(parent.c_str(), O_RDONLY | O_CLOEXEC);
  if (folder < 0) return DifferencesFileError(path);
  const Status synced = fsync(folder) == 0 ? OkStatus() : DifferencesFileError(path);
  close(folder);
  return synced;
}

// The patch is parsed while it is written, so a file that `quadraft patch` cannot read is noticed
// while the quads still exist.
Task<StatusOr<SavedDifferences>> FillDifferences(Env& env, std::vector<std::string> endpoints,
                                                 http::Request request, Duration timeout, int file,
                                                 const std::string& path) {
  SavedDifferences saved;
  rdf::PatchReader rows([&saved](rdf::PatchRow&& row) {
    saved.only_here += row.kind == rdf::PatchRow::Kind::kAdd ? 1 : 0;
    saved.only_there += row.kind == rdf::PatchRow::Kind::kDelete ? 1 : 0;
    return OkStatus();
  });
  Status written;
  DownloadReader reader;
  reader.take = [&](std::string_view piece) {
    if (written.ok()) written = AppendDifferences(file, path, piece);
    if (written.ok()) written = Annotate(rows.Feed(piece), "the node's patch");
  };
  QR_CO_RETURN_IF_ERROR(
      co_await Download(env, std::move(endpoints), std::move(request), timeout, &reader));
  QR_CO_RETURN_IF_ERROR(written);
  QR_CO_RETURN_IF_ERROR(Annotate(rows.Finish(), "the node's patch"));
  if (!absl::SimpleAtoi(reader.timestamp, &saved.timestamp))
    co_return DataLoss("the node's patch has no timestamp");
  QR_CO_RETURN_IF_ERROR(SyncDifferences(file, path));
  co_return saved;
}

}  // namespace

Task<StatusOr<SavedDifferences>> SaveDifferences(Env& env, std::vector<std::string> endpoints,
                                                 http::Request request, Duration timeout,
                                                 std::string path) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0 && errno == EEXIST)
    co_return AlreadyExists(path, " exists; name a new file with --save");
  if (file < 0) co_return DifferencesFileError(path);
  StatusOr<SavedDifferences> saved =
      co_await FillDifferences(env, std::move(endpoints), std::move(request), timeout, file, path);
  close(file);
  if (!saved.ok() || saved->only_here + saved->only_there == 0) unlink(path.c_str());
  co_return saved;
}

}  // namespace quadraft::cli
