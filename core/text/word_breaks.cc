#include "core/text/word_breaks.h"

#include <unicode/ubrk.h>
#include <unicode/uchar.h>
#include <unicode/uscript.h>
#include <unicode/utext.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "core/base/check.h"
#include "core/text/characters.h"

namespace quadraft::text {
namespace {

// The classes up to kConnector make up ordinary words. The tests below rely on this order.
enum class Class : uint8_t {
  kLetter,
  kHebrew,
  kDigit,
  kKatakana,
  kConnector,
  kMidLetter,
  kMidDigit,
  kMidBoth,
  kSingleQuote,
  kDoubleQuote,
  kExtend,
  kIdeograph,
  kDictionary,
  kEmoji,
  kFlagHalf,
  kOther,
};

constexpr std::string_view kZeroWidthJoiner = "\u200d", kZeroWidthNonJoiner = "\u200c";

constexpr std::array<Class, 128> kAsciiClasses = [] {
  std::array<Class, 128> classes{};
  classes.fill(Class::kOther);
  for (size_t c = 'a'; c <= 'z'; ++c) classes[c] = classes[c - 'a' + 'A'] = Class::kLetter;
  for (size_t c = '0'; c <= '9'; ++c) classes[c] = Class::kDigit;
  classes['_'] = Class::kConnector;
  classes[':'] = Class::kMidLetter;
  classes[','] = classes[';'] = Class::kMidDigit;
  classes['.'] = Class::kMidBoth;
  classes['\''] = Class::kSingleQuote;
  classes['"'] = Class::kDoubleQuote;
  return classes;
}();

Class ClassByScript(UChar32 c) {
  UErrorCode error = U_ZERO_ERROR;
  const UScriptCode script = uscript_getScript(c, &error);
  if (script == USCRIPT_HAN || script == USCRIPT_HIRAGANA) return Class::kIdeograph;
  if (u_getIntPropertyValue(c, UCHAR_LINE_BREAK) == U_LB_COMPLEX_CONTEXT) return Class::kDictionary;
  return u_hasBinaryProperty(c, UCHAR_EXTENDED_PICTOGRAPHIC) ? Class::kEmoji : Class::kOther;
}

Class ClassBeyondAscii(UChar32 c) {
  switch (u_getIntPropertyValue(c, UCHAR_WORD_BREAK)) {
    case U_WB_ALETTER:
      return Class::kLetter;
    case U_WB_HEBREW_LETTER:
      return Class::kHebrew;
    case U_WB_NUMERIC:
      return Class::kDigit;
    case U_WB_KATAKANA:
      return Class::kKatakana;
    case U_WB_EXTENDNUMLET:
      return Class::kConnector;
    case U_WB_MIDLETTER:
      return Class::kMidLetter;
    case U_WB_MIDNUM:
      return Class::kMidDigit;
    case U_WB_MIDNUMLET:
      return Class::kMidBoth;
    case U_WB_EXTEND:
    case U_WB_FORMAT:
    case U_WB_ZWJ:
      return Class::kExtend;
    case U_WB_REGIONAL_INDICATOR:
      return Class::kFlagHalf;
    default:
      return ClassByScript(c);
  }
}

// A character together with the marks that follow it (rule WB4).
struct Unit {
  Class kind;
  size_t end;
};

Unit CharacterAt(std::string_view text, size_t at) {
  const char32_t c = NextCharacter(text, &at);
  return {c < kAsciiClasses.size() ? kAsciiClasses[c] : ClassBeyondAscii(static_cast<UChar32>(c)),
          at};
}

Unit UnitBeyondAscii(std::string_view text, size_t at) {
  Unit unit = CharacterAt(text, at);
  while (unit.end < text.size()) {
    const Unit mark = CharacterAt(text, unit.end);
    if (mark.kind != Class::kExtend) break;
    unit.end = mark.end;
  }
  return unit;
}

inline Unit UnitAt(std::string_view text, size_t at) {
  if (at == text.size()) return {Class::kOther, at};
  if (IsAscii(text[at]) && (at + 1 == text.size() || IsAscii(text[at + 1])))
    return {kAsciiClasses[static_cast<uint8_t>(text[at])], at + 1};
  return UnitBeyondAscii(text, at);
}

// Rules WB5, WB8 to WB10, and WB13 to WB13b.
bool Joins(Class left, Class right) {
  if (right > Class::kConnector) return false;
  return left == Class::kConnector || right == Class::kConnector ||
         (left == Class::kKatakana) == (right == Class::kKatakana);
}

// Rules WB6, WB7, WB7b, WB7c, WB11 and WB12.
bool Bridges(Class left, Class middle, Class right) {
  const bool either = middle == Class::kMidBoth || middle == Class::kSingleQuote;
  if (left == Class::kDigit) return right == left && (either || middle == Class::kMidDigit);
  if (left > Class::kHebrew || right > Class::kHebrew) return false;
  if (middle == Class::kDoubleQuote) return left == Class::kHebrew && right == left;
  return either || middle == Class::kMidLetter;
}

// Moves *last to the end of its word. Returns false if the word has only connectors, such as "__".
bool ExtendWord(std::string_view text, Unit* last) {
  bool has_content = last->kind != Class::kConnector;
  while (true) {
    Unit next = UnitAt(text, last->end);
    if (!Joins(last->kind, next.kind)) {
      if (next.kind < Class::kMidLetter || next.kind > Class::kDoubleQuote) return has_content;
      const Unit after = UnitAt(text, next.end);
      if (!Bridges(last->kind, next.kind, after.kind)) {
        if (last->kind == Class::kHebrew && next.kind == Class::kSingleQuote) *last = next;
        return has_content;
      }
      next = after;
    }
    has_content |= next.kind != Class::kConnector;
    *last = next;
  }
}

// Moves *last, which ends a word, over the subscript and superscript digits and all that they join.
void ExtendOverIndices(std::string_view text, Unit* last) {
  while (last->end < text.size() && !IsAscii(text[last->end])) {
    size_t end = last->end;
    const auto c = static_cast<UChar32>(NextCharacter(text, &end));
    const int32_t form = u_getIntPropertyValue(c, UCHAR_DECOMPOSITION_TYPE);
    if ((form != U_DT_SUB && form != U_DT_SUPER) || u_charType(c) != U_OTHER_NUMBER) return;
    *last = {Class::kDigit, end};
    ExtendWord(text, last);
  }
}

// Returns the ends of the parts of a word, the last first, if it has a non-joiner behind a letter
// of the basic Arabic block. Otherwise the result is empty.
std::vector<size_t> EndsAtNonJoiners(std::string_view text, Span word) {
  std::vector<size_t> ends;
  text = text.substr(0, word.end);
  for (size_t at = word.begin + 2; (at = text.find(kZeroWidthNonJoiner, at)) < word.end;) {
    const auto lead = static_cast<uint8_t>(text[at - 2]);
    at += kZeroWidthNonJoiner.size();
    if (lead >= 0xd8 && lead <= 0xdb && at < word.end) ends.push_back(at);
  }
  if (!ends.empty()) ends.push_back(word.end);
  std::ranges::reverse(ends);
  return ends;
}

size_t EndOfEmoji(std::string_view text, size_t end) {
  while (text.substr(0, end).ends_with(kZeroWidthJoiner)) {
    const Unit next = UnitAt(text, end);
    if (next.kind != Class::kEmoji) break;
    end = next.end;
  }
  return end;
}

// Returns the ends of the words in the run of dictionary characters at `begin`, the last first.
std::vector<size_t> DictionaryEnds(std::string_view text, size_t begin) {
  size_t end = begin;
  for (Unit unit = UnitAt(text, end); unit.kind == Class::kDictionary; unit = UnitAt(text, end))
    end = unit.end;

  UErrorCode error = U_ZERO_ERROR;
  static const UBreakIterator* const kPrototype = ubrk_open(UBRK_WORD, "", nullptr, 0, &error);
  const icu::LocalUTextPointer run(
      utext_openUTF8(nullptr, text.data() + begin, static_cast<int64_t>(end - begin), &error));
  const icu::LocalUBreakIteratorPointer breaks(ubrk_clone(kPrototype, &error));
  QR_CHECK(U_SUCCESS(error)) << "ICU cannot break words: " << u_errorName(error);
  ubrk_setUText(breaks.getAlias(), run.getAlias(), &error);
  std::vector<size_t> ends;
  for (int32_t at = 0; (at = ubrk_next(breaks.getAlias())) != UBRK_DONE;)
    ends.push_back(begin + at);
  if (ends.empty()) ends.push_back(end);
  std::ranges::reverse(ends);
  return ends;
}

}  // namespace

std::optional<Span> WordBreaker::Next() {
  while (found_ends_.empty()) {
    if (at_ == text_.size()) return std::nullopt;
    Unit unit = UnitAt(text_, at_);
    bool is_word = unit.kind == Class::kIdeograph;
    if (unit.kind <= Class::kConnector) {
      is_word = ExtendWord(text_, &unit);
      if (is_word && tailored_ && unit.kind != Class::kDigit) ExtendOverIndices(text_, &unit);
      if (is_word && tailored_ && !IsAscii(text_[at_]))
        found_ends_ = EndsAtNonJoiners(text_, {at_, unit.end});
      if (!found_ends_.empty()) break;
    } else if (unit.kind == Class::kEmoji) {
      is_word = true;
      unit.end = EndOfEmoji(text_, unit.end);
    } else if (unit.kind == Class::kFlagHalf) {
      const Unit second = UnitAt(text_, unit.end);
      is_word = second.kind == Class::kFlagHalf;
      if (is_word) unit = second;
    } else if (unit.kind == Class::kDictionary) {
      found_ends_ = DictionaryEnds(text_, at_);
      break;
    }
    const size_t begin = std::exchange(at_, unit.end);
    if (is_word) return Span{begin, at_};
  }
  const size_t begin = std::exchange(at_, found_ends_.back());
  found_ends_.pop_back();
  return Span{begin, at_};
}

}  // namespace quadraft::text
