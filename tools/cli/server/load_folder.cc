#include "tools/cli/server/load_folder.h"

#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

namespace quadraft::cli {
namespace {

StatusOr<std::string> ReadBelow(const std::string& folder, const std::string& path, size_t bytes_max) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  // The same words for what is outside and for what does not exist: a query must not find out which.
  if (error || !real.string().starts_with(folder)) {
    return Status(absl::StatusCode::kPermissionDenied, Absl(StrCat("there is no file ", path, " below ", folder, ", which --load-folder allows")));
  }
  if (!std::filesystem::is_regular_file(real, error)) return InvalidArgument(path, " is not a file");
  const uintmax_t size = std::filesystem::file_size(real, error);
  if (!error && size > bytes_max) {
    return ResourceExhausted(path, " has ", size, " bytes, an update may load ", bytes_max, "; use `quadraft load`");
  }
  std::ifstream in(real, std::ios::binary);
  std::string text(error ? 0 : static_cast<size_t>(size), '\0');
  if (error || !in.read(text.data(), static_cast<std::streamsize>(text.size()))) return InvalidArgument(path, " cannot be read");
  return text;
}

}  // namespace

StatusOr<std::function<StatusOr<std::string>(const std::string& path, size_t bytes_max)>> LoadFolder(const std::string& folder) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(folder, error);
  if (error || !std::filesystem::is_directory(real, error)) return InvalidArgument("--load-folder: ", folder, " is not a folder");
  const std::string prefix = real == real.root_path() ? real.string() : real.string() + "/";
  return [prefix](const std::string& path, size_t bytes_max) { return ReadBelow(prefix, path, bytes_max); };
}

}  // namespace quadraft::cli
