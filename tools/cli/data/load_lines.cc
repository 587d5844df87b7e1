#include "tools/cli/data/load_lines.h"

#include <charconv>
#include <memory>
#include <system_error>

#include "core/rdf/skipping_reader.h"

namespace quadraft::cli {
namespace {

// This is a little less than two reads of an RdfFile.
constexpr size_t kPieceBytes = 480u << 10;

// Returns the position behind the last line end, or 0. A CR at the very end does not count, because
// an LF may follow it.
size_t EndOfLastLine(std::string_view text) {
  size_t end = text.rfind('\n');
  if (end == std::string_view::npos) end = text.substr(0, text.size() - 1).rfind('\r');
  return end == std::string_view::npos ? 0 : end + 1;
}

// A line ends with LF, CR LF, or a lone CR.
uint64_t CountLineEnds(std::string_view text) {
  constexpr size_t kNone = std::string_view::npos;
  uint64_t count = 0;
  for (size_t at = text.find('\n'); at != kNone; at = text.find('\n', at + 1)) ++count;
  for (size_t at = text.find('\r'); at != kNone; at = text.find('\r', at + 1)) {
    if (!text.substr(at).starts_with("\r\n")) ++count;
  }
  return count;
}

// Adds `shift` to the number in a message that begins with "line N".
std::string WithLineShifted(std::string_view message, int64_t shift) {
  constexpr std::string_view kLine = "line ";
  if (!message.starts_with(kLine)) return std::string(message);
  const char* const end = message.data() + message.size();
  int64_t line = 0;
  const auto [behind, error] = std::from_chars(message.data() + kLine.size(), end, line);
  if (error != std::errc()) return std::string(message);
  return StrCat(kLine, line + shift, std::string_view(behind, end));
}

Status WithLineShifted(const Status& status, int64_t shift) {
  if (status.ok()) return status;
  return {status.code(), Absl(WithLineShifted(Message(status), shift))};
}

// A reader takes a byte order mark only at its start, so a later piece gets an empty line first.
Status FeedPiece(std::string_view text, bool is_first, rdf::Reader* reader) {
  if (!is_first) QR_RETURN_IF_ERROR(reader->Feed("\n"));
  QR_RETURN_IF_ERROR(reader->Feed(text));
  return reader->Finish();
}

}  // namespace

void AddQuadsTo(txn::WriteSetBuilder* quads, rdf::Reader* reader) {
  reader->OnQuad([quads](rdf::Quad&& quad) {
    quads->Insert(quads->AddTerms(quad));
    return OkStatus();
  });
}

Status ReadWholeLines(RdfFile* file, std::string* rest, std::string* text) {
  text->assign(*rest);
  size_t whole = 0;
  while (whole == 0 || text->size() < kPieceBytes) {
    const StatusOr<std::string_view> more = file->NextText();
    if (!more.ok()) {
      text->resize(whole);
      return file->Explain(more.status());
    }
    if (more->empty()) return OkStatus();
    if (const size_t end = EndOfLastLine(*more); end > 0) whole = text->size() + end;
    text->append(*more);
    // The parser refuses a line that is this long.
    if (whole == 0 && text->size() > rdf::kStatementBytesMax + kPieceBytes) whole = text->size();
  }
  rest->assign(*text, whole);
  text->resize(whole);
  return OkStatus();
}

ParsedLines ParseLines(std::string_view text, bool is_first, rdf::Syntax syntax,
                       const FileOptions& options, txn::WriteSetBuilder* quads) {
  ParsedLines parsed{.count = CountLineEnds(text)};
  const int64_t shift = is_first ? 0 : -1;
  std::unique_ptr<rdf::Reader> reader = rdf::NewReader(syntax, options.reader);
  AddQuadsTo(quads, reader.get());
  Status status = FeedPiece(text, is_first, reader.get());
  // The reader that skips lines is slower, so only a piece with a bad line goes through it.
  if (!status.ok() && options.skip_bad_lines) {
    quads->Clear();
    reader = rdf::NewSkippingReader(syntax, options.reader, [&](const std::string& what) {
      if (parsed.bad_count++ < RdfFile::kShownBadLinesMax)
        parsed.bad.push_back(WithLineShifted(what, shift));
    });
    AddQuadsTo(quads, reader.get());
    status = FeedPiece(text, is_first, reader.get());
  }
  parsed.status = WithLineShifted(status, shift);
  return parsed;
}

Status ReportLines(const ParsedLines& parsed, uint64_t lines_before, RdfFile* file) {
  const auto shift = static_cast<int64_t>(lines_before);
  for (uint64_t i = 0; i < parsed.bad_count; ++i)
    file->NoteBadLine(i < parsed.bad.size() ? WithLineShifted(parsed.bad[i], shift) : "");
  return file->Explain(WithLineShifted(parsed.status, shift));
}

}  // namespace quadraft::cli
