#include "core/http/content_coding.h"

#include <zlib.h>
#include <zstd.h>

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
      bytes->remove_prefix(std::min(bytes->find_first_not_of('\0'), bytes->size()));
      if (bytes->empty()) return size_t{0};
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
  explicit Zstd(int window_log_max) : stream_(ZSTD_createDStream()) {
    QR_CHECK(stream_ != nullptr) << "no memory for zstd";
    ZSTD_DCtx_setParameter(stream_, ZSTD_d_windowLogMax, window_log_max);
  }
  ~Zstd() override { ZSTD_freeDStream(stream_); }
  StatusOr<size_t> Step(std::string_view* bytes, std::string* out) override {
    ZSTD_inBuffer in = {bytes->data(), bytes->size(), 0};
    ZSTD_outBuffer filled = {out->data(), out->size(), 0};
    const size_t result = ZSTD_decompressStream(stream_, &filled, &in);
    if (ZSTD_isError(result)) return InvalidArgument("not zstd: ", ZSTD_getErrorName(result));
    bytes->remove_prefix(in.pos);
    at_end_ = result == 0;
    return filled.pos;
  }
  bool at_end() const override { return at_end_; }

 private:
  ZSTD_DStream* const stream_;
  bool at_end_ = false;
};

ContentDecoder::ContentDecoder(ContentCoding coding, const ContentLimits& limits)
    : limits_(limits) {
  if (coding == ContentCoding::kGzip) stream_ = std::make_unique<Gzip>();
  if (coding == ContentCoding::kZstd) stream_ = std::make_unique<Zstd>(limits.zstd_window_log_max);
  if (stream_ != nullptr) piece_.resize(kDecodedPieceBytes);
}

ContentDecoder::~ContentDecoder() = default;

StatusOr<std::string_view> ContentDecoder::Count(std::string_view plain) {
  decoded_bytes_ += plain.size();
  if (decoded_bytes_ <= limits_.bytes_max) return plain;
  return status_ =
             ResourceExhausted("the compressed content stands for more than ", limits_.bytes_max,
                               " bytes, which is all that is taken at once: send it in parts");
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
