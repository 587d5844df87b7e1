#include "core/base/escape.h"

namespace quadraft {
namespace {

// Returns the character that follows the backslash, or zero if `c` has no two-character escape.
char EscapeLetter(unsigned char c, EscapeStyle style) {
  switch (c) {
    case '"':
      return '"';
    case '\\':
      return '\\';
    case '\n':
      return 'n';
    case '\r':
      return 'r';
    case '\t':
      return 't';
    case '\b':
      return style == EscapeStyle::kCanonical ? 'b' : '\0';
    case '\f':
      return style == EscapeStyle::kCanonical ? 'f' : '\0';
    default:
      return '\0';
  }
}

}  // namespace

void AppendUnicodeEscape(std::string* out, char16_t unit, EscapeStyle style) {
  const char* const hex =
      style == EscapeStyle::kCanonical ? "0123456789ABCDEF" : "0123456789abcdef";
  const char escape[] = {
      '\\', 'u', hex[unit >> 12], hex[unit >> 8 & 15], hex[unit >> 4 & 15], hex[unit & 15]};
  out->append(escape, sizeof(escape));
}

void AppendBackslashEscape(std::string* out, unsigned char c, EscapeStyle style) {
  const char letter = EscapeLetter(c, style);
  if (letter == '\0') return AppendUnicodeEscape(out, c, style);
  out->push_back('\\');
  out->push_back(letter);
}

}  // namespace quadraft
