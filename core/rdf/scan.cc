#include "core/rdf/scan.h"

namespace quadraft::rdf {
namespace {

constexpr size_t kPartMax = 8;

}  // namespace

int StartsLabel(const char* p, const char* end) {
  if (p == end) return -1;
  char32_t c;
  const int length = DecodeUtf8(p, end, &c);
  if (length <= 0) return length;
  return IsPnCharsU(c) || (c < 0x80 && IsAsciiDigit(*p));
}

const char* SkipNameAndDots(const char* p, const char* end) {
  while (true) {
    while (p < end && (IsNameAscii(*p) || *p == '.')) ++p;
    if (p == end || !IsNonAscii(*p)) return p;
    char32_t c;
    const int length = DecodeUtf8(p, end, &c);
    if (length <= 0 || !IsPnChars(c)) return p;
    p += length;
  }
}

const char* FindTagError(const char* p, const char* end) {
  const std::string_view tag(p, static_cast<size_t>(end - p));
  if (const size_t mark = tag.find("--"); mark != std::string_view::npos) {
    const std::string_view direction = tag.substr(mark + 2);
    if (direction != "ltr" && direction != "rtl") return p + mark + 2;
    end = p + mark;
  }
  bool first = true;
  while (true) {
    const char* const part = p;
    while (p < end && *p != '-') {
      if (first && (!IsAsciiLetter(*p) || p == part + kPartMax)) return p;
      ++p;
    }
    if (p == part) return p;
    if (p == end) return nullptr;
    first = false;
    ++p;
  }
}

std::string_view ExpectedOfTag(const char* tag, const char* error, std::string_view otherwise) {
  const std::string_view before(tag, static_cast<size_t>(error - tag));
  if (before.size() < kPartMax || before.find('-') != std::string_view::npos) return otherwise;
  return "a language tag whose first subtag has at most eight letters (BCP 47)";
}

}  // namespace quadraft::rdf
