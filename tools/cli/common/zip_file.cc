#include "tools/cli/common/zip_file.h"

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <initializer_list>
#include <optional>

namespace quadraft::cli {
namespace {

constexpr uint32_t kFile = 0x04034b50, kEntry = 0x02014b50, kEnd = 0x06054b50;
constexpr uint32_t kVersion = 20, kOnUnix = 3 << 8, kNamesAreUtf8 = 1 << 11, kDeflated = 8;
constexpr uint32_t kMode = 0100600;  // Of each file, where it is unpacked.

void Add2(std::string* out, std::initializer_list<uint32_t> numbers) {
  for (const uint32_t number : numbers) {
    *out += static_cast<char>(number & 0xff);
    *out += static_cast<char>(number >> 8 & 0xff);
  }
}
void Add4(std::string* out, std::initializer_list<uint32_t> numbers) {
  for (const uint32_t number : numbers) Add2(out, {number & 0xffff, number >> 16});
}

uint32_t DosTime(int64_t unix_s) {
  const std::time_t time = unix_s;
  std::tm parts = {};
  gmtime_r(&time, &parts);
  const auto at = [](int value, int shift) { return static_cast<uint32_t>(value) << shift; };
  return at(parts.tm_year - 80, 25) | at(parts.tm_mon + 1, 21) | at(parts.tm_mday, 16) |
         at(parts.tm_hour, 11) | at(parts.tm_min, 5) | at(parts.tm_sec / 2, 0);
}

std::optional<std::string> Deflate(std::string_view text) {
  z_stream stream = {};
  constexpr int kNoHeader = -15, kMemoryLevel = 8;
  if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kNoHeader, kMemoryLevel,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    return std::nullopt;
  std::string packed(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const int result = deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return result == Z_STREAM_END ? std::optional(std::move(packed)) : std::nullopt;
}

}  // namespace

ZipFile::ZipFile(int64_t unix_s) : time_(DosTime(unix_s)) {}

Status ZipFile::Add(std::string_view name, std::string_view text) {
  if (name.size() > kNameBytesMax || files_ == kFilesMax || text.size() > kBytesMax)
    return ResourceExhausted(name, " does not fit into a .zip");
  const auto packed = Deflate(text);
  if (!packed || packed_.size() + packed->size() > kBytesMax)
    return ResourceExhausted("there is no room for ", name, " in the .zip");
  const auto name_bytes = static_cast<uint32_t>(name.size());
  const auto begin = static_cast<uint32_t>(packed_.size());
  const auto sum = static_cast<uint32_t>(
      crc32(0, reinterpret_cast<const Bytef*>(text.data()), static_cast<uInt>(text.size())));
  std::string about;  // In both headers.
  Add2(&about, {kVersion, kNamesAreUtf8, kDeflated});
  Add4(&about,
       {time_, sum, static_cast<uint32_t>(packed->size()), static_cast<uint32_t>(text.size())});
  Add2(&about, {name_bytes, /*extra=*/0});
  Add4(&packed_, {kFile});
  packed_.append(about).append(name).append(*packed);
  Add4(&directory_, {kEntry});
  Add2(&directory_, {kVersion | kOnUnix});
  directory_ += about;
  Add2(&directory_, {/*comment=*/0, /*disk=*/0, /*kind=*/0});
  Add4(&directory_, {kMode << 16, begin});
  directory_ += name;
  ++files_;
  return OkStatus();
}

Status ZipFile::Write(const std::string& path) const {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0 && errno == EEXIST)
    return Status(absl::StatusCode::kAlreadyExists, StrCat(path, " is there already"));
  if (fd < 0) return Unavailable(path, ": ", std::strerror(errno));
  std::string all = packed_ + directory_;
  const auto files = static_cast<uint32_t>(files_);
  Add4(&all, {kEnd});
  Add2(&all, {/*disk=*/0, /*first disk=*/0, files, files});
  Add4(&all, {static_cast<uint32_t>(directory_.size()), static_cast<uint32_t>(packed_.size())});
  Add2(&all, {/*comment=*/0});
  int failed = 0;
  for (std::string_view rest = all; !rest.empty() && failed == 0;) {
    const ssize_t written = write(fd, rest.data(), rest.size());
    if (written < 0 && errno != EINTR) failed = errno;
    rest.remove_prefix(static_cast<size_t>(std::max<ssize_t>(written, 0)));
  }
  if (close(fd) != 0 && failed == 0) failed = errno;
  if (failed == 0) return OkStatus();
  unlink(path.c_str());
  return Unavailable(path, " could not be written: ", std::strerror(failed));
}

}  // namespace quadraft::cli
