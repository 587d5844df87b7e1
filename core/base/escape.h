// The backslash escapes that JSON (RFC 8259, section 7), N-Triples and Turtle share. The caller
// decides which characters its format must escape, and copies the others itself.
#ifndef QUADRAFT_CORE_BASE_ESCAPE_H_
#define QUADRAFT_CORE_BASE_ESCAPE_H_

#include <string>

namespace quadraft {

// A parser reads both styles alike. There are two because released output keeps its bytes.
enum class EscapeStyle {
  // Hexadecimal digits are in upper case, and every two-character escape is used, as in canonical
  // N-Triples. Query results have this style.
  kCanonical,
  // Hexadecimal digits are in lower case, and backspace and form feed are written as numbers. The
  // audit log has this style.
  kLowerCase,
};

// Appends a backslash, the letter u and the four hexadecimal digits of a UTF-16 code unit.
void AppendUnicodeEscape(std::string* out, char16_t unit,
                         EscapeStyle style = EscapeStyle::kCanonical);

// Appends the two-character escape of `c` if the style has one, and its Unicode escape otherwise.
void AppendBackslashEscape(std::string* out, unsigned char c,
                           EscapeStyle style = EscapeStyle::kCanonical);

}  // namespace quadraft

#endif  // QUADRAFT_CORE_BASE_ESCAPE_H_
