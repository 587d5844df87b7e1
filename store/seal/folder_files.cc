#include "store/seal/folder_files.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quadraft::seal {
namespace {

constexpr std::string_view kTemporaryDirectory = "spill";
constexpr std::string_view kGuardPrefix = "state/DO-NOT-REMOVE-";
// A released program reads these before it reaches the guard, and would rewrite one that it takes
// for damaged. Each holds a number or nothing. The prefixes also cover their `.copy` files.
constexpr std::string_view kLayoutFiles[] = {"log/shards", "log/elastic", "log/dense"};

}  // namespace

std::string_view DirectoryOf(std::string_view path) {
  const size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? std::string_view() : path.substr(0, slash);
}

FileClass ClassOf(std::string_view path) {
  const std::string_view directory = DirectoryOf(path);
  const auto begins = [path](std::string_view prefix) { return path.starts_with(prefix); };
  if (directory.empty() || begins(kGuardPrefix) || std::ranges::any_of(kLayoutFiles, begins))
    return FileClass::kPlain;
  if (directory == kTemporaryDirectory) return FileClass::kTemporary;
  const bool durable =
      std::ranges::find(kSealedDirectories, directory) != std::end(kSealedDirectories);
  return durable ? FileClass::kDurable : FileClass::kUnknown;
}

StatusOr<std::vector<std::string>> DurableFilesIn(Disk& disk, std::string_view directory) {
  std::vector<std::string> paths;
  if (!disk.Exists(directory)) return paths;
  QR_ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.List(directory));
  for (const std::string& name : names) {
    std::string path = StrCat(directory, "/", name);
    if (!IsCopyName(name) && ClassOf(path) == FileClass::kDurable) paths.push_back(std::move(path));
  }
  return paths;
}

}  // namespace quadraft::seal
