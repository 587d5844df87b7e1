#include "core/http/content_coding.h"

#include <bzlib.h>
#include <lzma.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "core/base/check.h"

namespace quadraft::http {
namespace {

std::string Lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

// The xz tool writes dictionaries of up to 1.5 GiB.
constexpr uint64_t kXzMemoryBytesMax = uint64_t{2} << 30;
constexpr size_t kZstdHeaderBytesMax = 18;

// Removes the zeros that may follow a stream. Returns true if another stream begins behind them.
bool SkipPadding(std::string_view* bytes) {
  bytes->remove_prefix(std::min(bytes->find_first_not_of('\0'), bytes->size()));
  return !bytes->empty();
}

// `header` begins with a whole frame header (RFC 8878, section 3.1.1.1).
Status WindowTooLarge(std::string_view header, int window_log_max) {
  constexpr size_t kDescriptorAt = 4, kWindowAt = 5;
  constexpr uint8_t kSingleSegment = 0x20;
  uint64_t window = ZSTD_getFrameContentSize(header.data(), header.size());
  if (header.size() > kWindowAt && (header[kDescriptorAt] & kSingleSegment) == 0) {
    const auto field = static_cast<uint8_t>(header[kWindowAt]);
    window = (uint64_t{128} << (field >> 3)) * (8 + (field & 7));
  }
  return InvalidArgument("the Zstandard content needs a window of ", ((window - 1) >> 20) + 1,
                         " MiB, and the limit is ", (uint64_t{1} << window_log_max) >> 20,
                         " MiB; unpack it with `zstd -d --long=31`, or compress it without --long and --ultra");
}

}  // namespace

std::optional<ContentCoding> ContentCodingByName(std::string_view name) {
  while (name.starts_with(' ') || name.starts_with('\t')) name.remove_prefix(1);
  while (name.ends_with(' ') || name.ends_with('\t')) name.remove_suffix(1);
  const std::string lower = Lower(name);
  if (lower.empty() || lower == "identity") return ContentCoding::kIdentity;
  if (lower == "gzip" || lower == "x-gzip") return ContentCoding::kGzip;
  if (lower == "zstd") return ContentCoding::kZstd;
  return std::nullopt;
}

bool AcceptsCoding(std::string_view accept_encoding, ContentCoding coding) {
  for (const absl::string_view part : absl::StrSplit(Absl(accept_encoding), ',', absl::SkipWhitespace())) {
    const std::string_view item(part.data(), part.size());
    const size_t semicolon = item.find(';');
    if (ContentCodingByName(item.substr(0, semicolon)) != coding) continue;
    return semicolon == item.npos || item.find_first_of("123456789", semicolon) != item.npos;
  }
  return false;
}

ContentCoding ContentCodingOfFile(std::string_view* name) {
  const std::string ending = Lower(name->substr(std::min(name->rfind('.'), name->size())));
  const ContentCoding coding = ending == ".gz"                         ? ContentCoding::kGzip
                               : ending == ".zst" || ending == ".zstd" ? ContentCoding::kZstd
                                                                       : ContentCoding::kIdentity;
  if (coding != ContentCoding::kIdentity) name->remove_suffix(ending.size());
  return coding;
}

ContentCoding ContentCodingOfLocalFile(std::string_view* name) {
  const std::string ending = Lower(name->substr(std::min(name->rfind('.'), name->size())));
  if (ending != ".bz2" && ending != ".xz") return ContentCodingOfFile(name);
  name->remove_suffix(ending.size());
  return ending == ".xz" ? ContentCoding::kXz : ContentCoding::kBzip2;
}

ContentCoding ContentCodingBySignature(std::string_view content) {
  if (content.starts_with("\x1F\x8B")) return ContentCoding::kGzip;
  if (content.starts_with("\x28\xB5\x2F\xFD")) return ContentCoding::kZstd;
  if (content.starts_with("\xFD" "7zXZ")) return ContentCoding::kXz;
  if (content.size() < 4) return ContentCoding::kIdentity;
  // pzstd begins with a skippable frame (RFC 8878, section 3.1.2).
  if ((content[0] & 0xF0) == 0x50 && content.substr(1, 3) == "\x2A\x4D\x18") return ContentCoding::kZstd;
  // "BZh9" could begin a name in Turtle, so the mark of a block or of the stream's end must follow.
  const std::string_view mark = content.substr(4, 6);
  const bool is_bzip2 = content.starts_with("BZh") && (mark == "1AY&SY" || mark == "\x17\x72\x45\x38\x50\x90");
  return is_bzip2 ? ContentCoding::kBzip2 : ContentCoding::kIdentity;
}

// One library's stream. Step takes from the front of *bytes and answers how much of `out` it has
// filled; less than all of it: it needs more bytes, or a new part of the content begins.
class ContentDecoder::Stream {
 public:
  virtual ~Stream() = default;
  virtual StatusOr<size_t> Step(std::string_view* bytes, std::string* out) = 0;
  virtual bool at_end() const = 0;  // Nothing is begun: the content may end here.
};

class ContentDecoder::Gzip : public Stream {
 public:
  Gzip() { QR_CHECK(inflateInit2(&stream_, 16 + MAX_WBITS) == Z_OK) << "no memory for zlib"; }
  ~Gzip() override { inflateEnd(&stream_); }
  StatusOr<size_t> Step(std::string_view* bytes, std::string* out) override {
    if (ended_) {
      // Behind one member may come another (RFC 1952, section 2.2), or the zeros that fill up a tape's block.
      if (!SkipPadding(bytes)) return size_t{0};
      inflateReset(&stream_);
      ended_ = false;
    }
    const auto chunk = static_cast<uInt>(std::min<size_t>(bytes->size(), 1u << 30));
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes->data()));
    stream_.avail_in = chunk;
    stream_.next_out = reinterpret_cast<Bytef*>(out->data());
    stream_.avail_out = static_cast<uInt>(out->size());
    const int result = inflate(&stream_, Z_NO_FLUSH);
    bytes->remove_prefix(chunk - stream_.avail_in);
    ended_ = result == Z_STREAM_END;
    begun_ = true;
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR) {
      return InvalidArgument("not gzip: ", stream_.msg == nullptr ? "broken" : stream_.msg);
    }
    return out->size() - stream_.avail_out;
  }
  bool at_end() const override { return ended_ && begun_; }

 private:
  z_stream stream_ = {};
  bool begun_ = false, ended_ = false;
};

class ContentDecoder::Zstd : public Stream {
 public:
  explicit Zstd(int window_log_max) : stream_(ZSTD_createDStream()), window_log_max_(window_log_max) {
    QR_CHECK(stream_ != nullptr) << "no memory for zstd";
    ZSTD_DCtx_setParameter(stream_, ZSTD_d_windowLogMax, window_log_max);
  }
  ~Zstd() override { ZSTD_freeDStream(stream_); }
  StatusOr<size_t> Step(std::string_view* bytes, std::string* out) override {
    ZSTD_inBuffer in = {bytes->data(), bytes->size(), 0};
    ZSTD_outBuffer filled = {out->data(), out->size(), 0};
    const size_t result = ZSTD_decompressStream(stream_, &filled, &in);
    if (ZSTD_getErrorCode(result) == ZSTD_error_frameParameter_windowTooLarge)
      return WindowTooLarge(header_.append(bytes->substr(0, kZstdHeaderBytesMax)), window_log_max_);
    if (ZSTD_isError(result)) return InvalidArgument("not zstd: ", ZSTD_getErrorName(result));
    header_.append(bytes->substr(0, std::min(in.pos, kZstdHeaderBytesMax - header_.size())));
    bytes->remove_prefix(in.pos);
    at_end_ = result == 0;
    if (at_end_) header_.clear();
    return filled.pos;
  }
  bool at_end() const override { return at_end_; }

 private:
  ZSTD_DStream* const stream_;
  const int window_log_max_;
  std::string header_;  // The first bytes of the current frame.
  bool at_end_ = false;
};

// Parallel compressors such as pbzip2 write many streams, one behind the other.
class ContentDecoder::Bzip2 : public Stream {
 public:
  Bzip2() { Begin(); }
  ~Bzip2() override { BZ2_bzDecompressEnd(&stream_); }
  StatusOr<size_t> Step(std::string_view* bytes, std::string* out) override {
    if (ended_) {
      if (!SkipPadding(bytes)) return size_t{0};
      BZ2_bzDecompressEnd(&stream_);
      Begin();
    }
    const auto chunk = static_cast<unsigned>(std::min<size_t>(bytes->size(), 1u << 30));
    stream_.next_in = const_cast<char*>(bytes->data());
    stream_.avail_in = chunk;
    stream_.next_out = out->data();
    stream_.avail_out = static_cast<unsigned>(out->size());
    const int result = BZ2_bzDecompress(&stream_);
    bytes->remove_prefix(chunk - stream_.avail_in);
    ended_ = result == BZ_STREAM_END;
    if (result == BZ_OK || ended_) return out->size() - stream_.avail_out;
    if (result == BZ_MEM_ERROR) return ResourceExhausted("there is no memory to read bzip2");
    return InvalidArgument(result == BZ_DATA_ERROR_MAGIC ? "not bzip2: a stream lacks its signature" : "the bzip2 content is damaged");
  }
  bool at_end() const override { return ended_; }

 private:
  void Begin() {
    stream_ = {};
    QR_CHECK(BZ2_bzDecompressInit(&stream_, /*verbosity=*/0, /*small=*/0) == BZ_OK) << "no memory for bzip2";
  }

  bz_stream stream_ = {};
  bool ended_ = false;
};

class ContentDecoder::Xz : public Stream {
 public:
  Xz() { Begin(); }
  ~Xz() override { lzma_end(&stream_); }
  StatusOr<size_t> Step(std::string_view* bytes, std::string* out) override {
    if (ended_) {
      if (!SkipPadding(bytes)) return size_t{0};
      Begin();
    }
    stream_.next_in = reinterpret_cast<const uint8_t*>(bytes->data());
    stream_.avail_in = bytes->size();
    stream_.next_out = reinterpret_cast<uint8_t*>(out->data());
    stream_.avail_out = out->size();
    const lzma_ret result = lzma_code(&stream_, LZMA_RUN);
    bytes->remove_prefix(bytes->size() - stream_.avail_in);
    ended_ = result == LZMA_STREAM_END;
    if (result == LZMA_OK || result == LZMA_BUF_ERROR || ended_) return out->size() - stream_.avail_out;
    if (result == LZMA_MEMLIMIT_ERROR || result == LZMA_MEM_ERROR) {
      return ResourceExhausted("the xz content needs ", lzma_memusage(&stream_) >> 20, " MiB of memory, and at most ",
                               kXzMemoryBytesMax >> 20, " MiB are used if they are free; unpack it with `xz -d`");
    }
    if (result == LZMA_FORMAT_ERROR) return InvalidArgument("not xz: a stream lacks its signature");
    return InvalidArgument(result == LZMA_OPTIONS_ERROR ? "the xz content uses an unknown filter; unpack it with `xz -d`" : "the xz content is damaged");
  }
  bool at_end() const override { return ended_; }

 private:
  void Begin() { QR_CHECK(lzma_stream_decoder(&stream_, kXzMemoryBytesMax, /*flags=*/0) == LZMA_OK) << "no memory for xz"; }

  lzma_stream stream_ = LZMA_STREAM_INIT;
  bool ended_ = false;
};

ContentDecoder::ContentDecoder(ContentCoding coding, const ContentLimits& limits)
    : limits_(limits) {
  if (coding == ContentCoding::kGzip) stream_ = std::make_unique<Gzip>();
  if (coding == ContentCoding::kZstd) stream_ = std::make_unique<Zstd>(limits.zstd_window_log_max);
  if (coding == ContentCoding::kBzip2) stream_ = std::make_unique<Bzip2>();
  if (coding == ContentCoding::kXz) stream_ = std::make_unique<Xz>();
  if (stream_ != nullptr) piece_.resize(kDecodedPieceBytes);
}

ContentDecoder::~ContentDecoder() = default;

StatusOr<std::string_view> ContentDecoder::Count(std::string_view plain) {
  decoded_bytes_ += plain.size();
  if (decoded_bytes_ <= limits_.bytes_max) return plain;
  return status_ =
             ResourceExhausted("the compressed content expands to more than ", limits_.bytes_max,
                               " bytes, which is the limit for one request: send it in parts");
}

StatusOr<std::string_view> ContentDecoder::Next(std::string_view* bytes) {
  if (!status_.ok()) return status_;
  if (stream_ == nullptr) return Count(std::exchange(*bytes, {}));
  while (more_ || !bytes->empty()) {
    const StatusOr<size_t> filled = stream_->Step(bytes, &piece_);
    if (!filled.ok()) return status_ = filled.status();
    more_ = *filled == piece_.size() && !stream_->at_end();
    if (*filled > 0) return Count(std::string_view(piece_).substr(0, *filled));
  }
  return std::string_view();
}

Status ContentDecoder::Finish() {
  if (status_.ok() && stream_ != nullptr && !stream_->at_end())
    status_ = InvalidArgument("the compressed content is cut off");
  return status_;
}

StatusOr<std::string> DecodeContent(std::string_view bytes, ContentCoding coding,
                                    const ContentLimits& limits) {
  ContentDecoder decoder(coding, limits);
  std::string out;
  while (true) {
    QR_ASSIGN_OR_RETURN(const std::string_view plain, decoder.Next(&bytes));
    if (plain.empty()) break;
    out.append(plain);
  }
  QR_RETURN_IF_ERROR(decoder.Finish());
  return out;
}

}  // namespace quadraft::http
