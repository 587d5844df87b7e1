#include "tools/cli/common/quote.h"

#include <algorithm>
#include <cstdio>

#include "core/base/strings.h"
#include "core/rdf/chars.h"
#include "core/rdf/text.h"
#include "tools/cli/common/terminal.h"

namespace quadraft::cli {
namespace {

constexpr size_t kShownCharactersMax = 160;

// The byte at which character `number` of `line` begins; its end when it has fewer.
size_t ByteOf(std::string_view line, size_t number) {
  size_t at = 0;
  for (; at < line.size() && number > 0; --number) {
    char32_t c = 0;
    const int length = rdf::DecodeUtf8(line.data() + at, line.data() + line.size(), &c);
    at += static_cast<size_t>(std::max(length, 1));  // A byte that is not UTF-8 counts as one.
  }
  return at;
}

}  // namespace

std::string QuoteOf(std::string_view message, std::istream& text) {
  unsigned line_number = 0, column = 0;
  if (std::sscanf(std::string(message).c_str(), "line %u, column %u", &line_number, &column) != 2 ||
      column == 0)
    return {};
  std::string whole;
  for (unsigned i = 0; i < line_number; ++i) {
    if (!std::getline(text, whole)) return {};
  }
  std::string_view line = whole;
  if (line_number == 1) line = rdf::WithoutByteOrderMark(line);
  if (line.ends_with('\r')) line.remove_suffix(1);
  // Characters shown left of the mark.
  const size_t before = std::min<size_t>(column - 1, kShownCharactersMax / 2);
  line.remove_prefix(ByteOf(line, column - 1 - before));
  line = line.substr(0, ByteOf(line, kShownCharactersMax));
  std::string mark;
  for (const char c : Printable(line.substr(0, ByteOf(line, before)), TextLayout::kLines)) {
    if ((c & 0xC0) != 0x80) mark.push_back(c == '\t' ? '\t' : ' ');
  }
  return StrCat("\n  ", Printable(line, TextLayout::kLines), "\n  ", mark, "^");
}

}  // namespace quadraft::cli
