#include "tools/cli/common/rdf_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <system_error>

#include "core/rdf/skipping_reader.h"
#include "tools/cli/common/inputs.h"
#include "tools/cli/common/quote.h"

namespace quadraft::cli {
namespace {

constexpr size_t kReadBytes = 256 << 10;

// The signatures of archives and compressed files that must be unpacked first, with their names.
constexpr std::pair<std::string_view, std::string_view> kForeignSignatures[] = {
    {"PK\x03\x04", "zip"}, {"7z\xBC\xAF\x27\x1C", "7z"}, {"\x04\x22\x4D\x18", "LZ4"}, {"LZIP\x01", "lzip"}, {"\x1F\x9D", "compress (.Z)"}};

}  // namespace

StatusOr<FileContexts> FileContexts::Of(const std::vector<std::string>& pairs) {
  FileContexts contexts;
  for (const std::string& pair : pairs) {
    // An IRI may hold '=': the last one counts.
    const size_t split = pair.rfind('=');
    if (split == std::string::npos) return InvalidArgument("--context ", pair, ": expected IRI=FILE");
    std::ifstream in(pair.substr(split + 1), std::ios::binary);
    if (!in) return InvalidArgument("--context ", pair, ": ", pair.substr(split + 1), " cannot be read");
    contexts.texts_[pair.substr(0, split)] = std::string(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
  }
  return contexts;
}

StatusOr<std::string> FileContexts::Load(const std::string& iri) const {
  const auto found = texts_.find(iri);
  if (found != texts_.end()) return found->second;
  return NotFound("no context is given for ", iri, "; nothing is fetched: fetch it yourself and add --context ", iri, "=FILE");
}

Hash128 FileContexts::Digest() const {
  RunHash hash;
  for (const auto& [iri, text] : texts_) {
    hash.Fold(iri);
    hash.Fold(text);
  }
  return hash.value();
}

RdfFile::RdfFile(std::string path, const FileOptions& options, rdf::Syntax syntax, http::ContentCoding coding)
    : path_(std::move(path)), coding_(coding), in_(&file_), syntax_(syntax), skips_(options.skip_bad_lines) {
  if (skips_ && rdf::CanSkipErrors(syntax)) {
    reader_ = rdf::NewSkippingReader(syntax, options.reader, [this](const std::string& what) { NoteBadLine(what); });
  } else if (syntax == rdf::Syntax::kJsonLd) {
    auto reader = std::make_unique<rdf::jsonld::JsonLdReader>(options.reader);
    json_ld_ = reader.get();
    reader_ = std::move(reader);
  } else {
    reader_ = rdf::NewReader(syntax, options.reader);
  }
  buffer_.resize(kReadBytes);
  if (path_ == kStandardInput) {
    in_ = &std::cin;
    return;
  }
  std::error_code error;
  const uintmax_t size = std::filesystem::file_size(path_, error);
  if (!error) bytes_total_ = size;  // Pipes have none.
  file_.open(path_, std::ios::binary);
}

std::optional<rdf::Syntax> SyntaxOfFile(std::string_view name) {
  http::ContentCodingOfLocalFile(&name);
  if (name.ends_with(".turtle")) return rdf::Syntax::kTurtle;
  return rdf::SyntaxByExtension(name);
}

StatusOr<rdf::Syntax> SyntaxOfInput(const std::string& path, const FileOptions& options) {
  std::error_code error;
  if (path != kStandardInput && !std::filesystem::exists(path, error)) {
    return InvalidArgument(path, error ? StrCat(": cannot be read: ", error.message()) : ": no such file");
  }
  const auto syntax = options.syntax ? options.syntax : SyntaxOfFile(path);
  if (!syntax) {
    return InvalidArgument(path == kStandardInput ? std::string("standard input") : path,
                           ": its syntax is unknown: name it, as in --syntax ttl; the known extensions are ", kRdfEndings);
  }
  return *syntax;
}

StatusOr<std::unique_ptr<RdfFile>> RdfFile::Open(const std::string& path, FileOptions options) {
  QR_ASSIGN_OR_RETURN(const rdf::Syntax syntax, SyntaxOfInput(path, options));
  if (options.reader.base.empty()) options.reader.base = BaseIriOf(path);
  std::string_view name = path;
  const http::ContentCoding coding = http::ContentCodingOfLocalFile(&name);
  errno = 0;
  std::unique_ptr<RdfFile> file(new RdfFile(path, options, syntax, coding));
  if (path != kStandardInput && !file->file_.is_open()) return InvalidArgument(path, ": cannot be read: ", std::strerror(errno));
  return file;
}

Status RdfFile::Read() {
  in_->read(buffer_.data(), static_cast<std::streamsize>(buffer_.size()));
  const auto count = static_cast<size_t>(in_->gcount());
  if (in_->bad()) return Unavailable("reading failed");
  bytes_read_ += count;
  rest_ = std::string_view(buffer_).substr(0, count);
  if (decoder_) return OkStatus();
  for (const auto& [signature, name] : kForeignSignatures) {
    if (rest_.starts_with(signature)) return InvalidArgument("it is packed with ", name, "; unpack it first, because only gzip, Zstandard, bzip2 and xz are read");
  }
  if (const auto found = http::ContentCodingBySignature(rest_); found != http::ContentCoding::kIdentity) coding_ = found;
  decoder_ = std::make_unique<http::ContentDecoder>(coding_, http::ContentLimits{.zstd_window_log_max = http::kZstdWindowLogMax});
  return OkStatus();
}

StatusOr<std::string_view> RdfFile::NextText() {
  do {
    if (decoder_) {
      QR_ASSIGN_OR_RETURN(const std::string_view plain, decoder_->Next(&rest_));
      if (!plain.empty()) return plain;
    }
    QR_RETURN_IF_ERROR(Read());
  } while (!rest_.empty());
  done_ = true;
  QR_RETURN_IF_ERROR(decoder_->Finish());
  return std::string_view();
}

Status RdfFile::Feed() {
  QR_ASSIGN_OR_RETURN(const std::string_view text, NextText());
  return text.empty() ? reader_->Finish() : reader_->Feed(text);
}

void RdfFile::NoteBadLine(std::string_view what) {
  if (bad_lines_++ < kShownBadLinesMax) StrAppend(&shown_bad_lines_, "\n  ", what);
}

std::string RdfFile::Notes() const {
  if (bad_lines_ > 0) {
    return StrCat(path_, ": ", bad_lines_, rdf::HasLines(syntax_) ? " bad line" : " bad statement", bad_lines_ == 1 ? " was left out:" : "s were left out:", shown_bad_lines_,
                  bad_lines_ > kShownBadLinesMax ? "\n  ..." : "");
  }
  const std::string losses = json_ld_ == nullptr ? std::string() : json_ld_->DescribeLosses();
  return losses.empty() ? losses : StrCat(path_, ": ", losses);
}

Status RdfFile::Step() {
  const Status status = Feed();
  if (!status.ok()) done_ = true;
  return Explain(status);
}

Status RdfFile::Explain(const Status& status) const {
  if (status.ok()) return status;
  const std::string_view hint = skips_ && !rdf::CanSkipErrors(syntax_) ? " (--skip-bad-lines applies only to N-Triples, N-Quads, Turtle and TriG)" : "";
  return Status(status.code(), Absl(StrCat(path_, ": ", status.message(), hint, Quote(Message(status)))));
}

// The line that a reader's "line L, column C: ..." speaks of, with a mark below the column.
std::string RdfFile::Quote(std::string_view message) const {
  if (coding_ != http::ContentCoding::kIdentity || bytes_total_ == 0) return {};  // A pipe cannot be read again.
  std::ifstream in(path_, std::ios::binary);
  return QuoteOf(message, in);
}

}  // namespace quadraft::cli
