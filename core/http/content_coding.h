// Compressed content: gzip (RFC 1952) and Zstandard (RFC 8878), undone as it comes. For HTTP bodies
// (RFC 9110, section 8.4) and for files by their ending.
//
//   const auto coding = ContentCodingByName("gzip");              // None: not one of ours.
//   ContentDecoder decoder(*coding, {.bytes_max = 64u << 20});
//   while (true) {
//     QR_ASSIGN_OR_RETURN(const std::string_view plain, decoder.Next(&bytes));
//     if (plain.empty()) break;                                  // `bytes` is used up: go on with
//     the next ones.
//     ...
//   }
//   QR_RETURN_IF_ERROR(decoder.Finish());                        // When there are no next ones.
//
// What comes out is asked for piece by piece and counted, so little input that stands for very much
// ("zip bomb") fills no memory and ends at the limit with ResourceExhausted. Held are one piece and
// the window.
#ifndef QUADRAFT_CORE_HTTP_CONTENT_CODING_H_
#define QUADRAFT_CORE_HTTP_CONTENT_CODING_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::http {

// kBzip2 and kXz are for local files. HTTP has no names for them, and nothing encodes them.
enum class ContentCoding : uint8_t { kIdentity, kGzip, kZstd, kBzip2, kXz };

inline constexpr std::string_view kContentCodings =
    "gzip, zstd";  // For Accept-Encoding, and to say what we know.

std::optional<ContentCoding> ContentCodingByName(
    std::string_view name);  // "gzip", "x-gzip", "zstd", "identity" or "", in any case.
// Returns true if the value of an Accept-Encoding header names `coding` with a quality above zero.
bool AcceptsCoding(std::string_view accept_encoding, ContentCoding coding);
// By the file's last ending, which is cut off: "x.nt.gz" -> kGzip, "x.nt". Others stay as they are:
// kIdentity.
ContentCoding ContentCodingOfFile(std::string_view* name);
// The same, but it also knows the endings ".bz2" and ".xz".
ContentCoding ContentCodingOfLocalFile(std::string_view* name);
// Returns the coding whose signature `content` begins with, or kIdentity. No RDF document begins
// with one of them.
ContentCoding ContentCodingBySignature(std::string_view content);

// The largest window of the Zstandard format that the library reads, as from `zstd --long=31`.
inline constexpr int kZstdWindowLogMax = 31;

inline constexpr size_t kDecodedPieceBytes = 256u << 10;

struct ContentLimits {
  uint64_t bytes_max = UINT64_MAX;  // Of all that comes out.
  int zstd_window_log_max =
      27;  // 128 MiB, what the zstd tool makes at most. Over HTTP 23 (RFC 9659).
};

class ContentDecoder {
 public:
  ContentDecoder(ContentCoding coding, const ContentLimits& limits);
  ~ContentDecoder();

  // The next piece of what *bytes stand for, at most kDecodedPieceBytes (of kIdentity: all), good
  // until the next call; what was used is taken from the front of *bytes. Empty when all is used.
  // InvalidArgument: no such content. Errors are final.
  StatusOr<std::string_view> Next(std::string_view* bytes);
  Status Finish();  // InvalidArgument when the content is cut off.

 private:
  class Stream;
  class Gzip;
  class Zstd;
  class Bzip2;
  class Xz;

  StatusOr<std::string_view> Count(std::string_view plain);

  const ContentLimits limits_;
  std::unique_ptr<Stream> stream_;  // None for kIdentity.
  std::string piece_;
  bool more_ = false;  // The last piece was full: there may be more without further bytes.
  uint64_t decoded_bytes_ = 0;
  Status status_;
};

// The whole content at once.
StatusOr<std::string> DecodeContent(std::string_view bytes, ContentCoding coding,
                                    const ContentLimits& limits);

}  // namespace quadraft::http

#endif  // QUADRAFT_CORE_HTTP_CONTENT_CODING_H_
