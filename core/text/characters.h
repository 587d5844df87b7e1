// Steps through UTF-8. These functions accept any bytes, because a key may end inside a character.
#ifndef QUADRAFT_CORE_TEXT_CHARACTERS_H_
#define QUADRAFT_CORE_TEXT_CHARACTERS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/rdf/chars.h"

namespace quadraft::text {

inline bool IsAscii(char c) { return static_cast<uint8_t>(c) < 0x80; }
inline bool IsContinuation(char c) { return (static_cast<uint8_t>(c) & 0xc0) == 0x80; }
inline char AsciiLower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

// Returns the character at *at, which lies inside `text`, and moves *at behind it. A byte that
// begins no character counts as U+FFFD.
inline char32_t NextCharacter(std::string_view text, size_t* at) {
  if (IsAscii(text[*at])) return static_cast<uint8_t>(text[(*at)++]);
  char32_t c = 0;
  const int bytes = rdf::DecodeUtf8(text.data() + *at, text.data() + text.size(), &c);
  *at += std::max(bytes, 1);
  return bytes > 0 ? c : U'\ufffd';
}

inline size_t CountCharacters(std::string_view text) {
  return text.size() - std::ranges::count_if(text, IsContinuation);
}

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_CHARACTERS_H_
