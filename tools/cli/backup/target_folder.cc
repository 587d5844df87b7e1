#include "tools/cli/backup/target_folder.h"

#include <string_view>
#include <system_error>

#include "store/seal/keyring.h"

namespace quadraft::cli {
namespace {

Status RemoveTree(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return FailedPrecondition("cannot remove ", path.string(), ": ", error.message());
  return OkStatus();
}

}  // namespace

Status TargetFolder::Check() const {
  const auto has = [this](const std::filesystem::path& name) {
    std::error_code error;
    return std::filesystem::exists(path_ / name, error);
  };
  // A restore writes the identity last, and a node writes it before it promises anything.
  const bool has_identity = has("log/identity") || has("log/identity-shards");
  const bool has_foreign_data = (has("log") || has("state")) && !has("restoring");
  if (!has_identity && !has_foreign_data) return OkStatus();
  return FailedPrecondition(
      path_.string(),
      ": the folder already belongs to a node: name one that is empty or does not exist");
}

Status TargetFolder::Begin() const {
  QR_RETURN_IF_ERROR(Check());
  QR_RETURN_IF_ERROR(End(/*succeeded=*/false));
  std::error_code error;
  std::filesystem::create_directory(scratch(), error);
  if (error) return FailedPrecondition("cannot make ", scratch(), ": ", error.message());
  return OkStatus();
}

Status TargetFolder::End(bool succeeded) const {
  if (!succeeded) {
    QR_RETURN_IF_ERROR(RemoveTree(path_ / "log"));
    QR_RETURN_IF_ERROR(RemoveTree(path_ / "state"));
    for (const std::string_view name : seal::kKeyringFiles)
      QR_RETURN_IF_ERROR(RemoveTree(path_ / name));
  }
  return RemoveTree(scratch());
}

}  // namespace quadraft::cli
