#include "sparql/shacl/java_regex.h"

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/rdf/chars.h"

namespace quadraft::sparql::shacl {
namespace {

constexpr std::string_view kXpathPunctuation = R"(\|.?*+(){}-[]^$)";
constexpr size_t kUnitEscapeBytes = 6;
constexpr char32_t kFirstHighSurrogate = 0xD800, kFirstLowSurrogate = 0xDC00, kSurrogates = 0x400;

// Flags that stand first, or right after `^`, apply to the whole pattern.
void MoveLeadingFlags(std::string* pattern, std::string* flags) {
  const size_t begin = pattern->starts_with('^') ? 1 : 0;
  if (pattern->compare(begin, 2, "(?") != 0) return;
  // An `m` would change the `^` before it.
  const size_t end = pattern->find_first_not_of(begin == 0 ? "isum" : "isu", begin + 2);
  if (end == std::string::npos || (*pattern)[end] != ')') return;
  for (size_t i = begin + 2; i < end; ++i) {
    // XPath always compares the cases of all of Unicode.
    if ((*pattern)[i] != 'u') flags->push_back((*pattern)[i]);
  }
  pattern->erase(begin, end + 1 - begin);
}

std::optional<char32_t> TakeUtf16Unit(std::string_view* text) {
  if (text->size() < kUnitEscapeBytes || !text->starts_with("\\u")) return std::nullopt;
  const char* const end = text->data() + kUnitEscapeBytes;
  uint16_t unit = 0;
  if (std::from_chars(text->data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  text->remove_prefix(kUnitEscapeBytes);
  return unit;
}

// Takes an escape that stands for one character, or returns nullopt and leaves the text as it is.
std::optional<char32_t> TakeEscapedCharacter(std::string_view* text) {
  std::string_view rest = *text;
  if (rest.size() > 1 && rest[0] == '\\' && absl::ascii_ispunct(static_cast<uint8_t>(rest[1]))) {
    text->remove_prefix(2);
    return rest[1];
  }
  std::optional<char32_t> c = TakeUtf16Unit(&rest);
  if (c && *c - kFirstHighSurrogate < kSurrogates) {
    const char32_t low = TakeUtf16Unit(&rest).value_or(0) - kFirstLowSurrogate;
    if (low < kSurrogates) c = 0x10000 + (*c - kFirstHighSurrogate) * kSurrogates + low;
  }
  if (!c || !rdf::IsScalarValue(*c)) return std::nullopt;
  *text = rest;
  return c;
}

void AppendLiterally(char32_t c, std::string* out) {
  if (c < 0x80 && kXpathPunctuation.find(static_cast<char>(c)) != std::string_view::npos)
    out->push_back('\\');
  rdf::AppendUtf8(out, c);
}

}  // namespace

void RewriteJavaRegex(std::string* pattern, std::string* flags) {
  // With this flag, no character is special.
  if (flags->find('q') != std::string::npos) return;
  MoveLeadingFlags(pattern, flags);
  std::string out;
  for (std::string_view rest = *pattern; !rest.empty();) {
    if (const std::optional<char32_t> c = TakeEscapedCharacter(&rest)) {
      AppendLiterally(*c, &out);
    } else {
      out.push_back(rest.front());
      rest.remove_prefix(1);
    }
  }
  *pattern = std::move(out);
}

}  // namespace quadraft::sparql::shacl
