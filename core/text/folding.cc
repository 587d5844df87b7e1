#include "core/text/folding.h"

#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>
#include <unicode/uversion.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/text/characters.h"

namespace quadraft::text {
namespace {

// ICU orders combining marks by insertion, which takes quadratic time. A text of more code units
// is therefore given to it with its marks in order, which does not change the normal form.
constexpr int32_t kUnorderedUnitsMax = 256;

// Returns the normal form D (The Unicode Standard, section 3.11).
icu::UnicodeString WithOrderedMarks(const icu::UnicodeString& text, const icu::Normalizer2& form) {
  icu::UnicodeString ordered, parts;
  std::vector<UChar32> marks;
  const auto append_marks = [&] {
    std::ranges::stable_sort(marks, {}, u_getCombiningClass);
    for (const UChar32 mark : marks) ordered.append(mark);
    marks.clear();
  };
  for (int32_t at = 0; at < text.length(); at = text.moveIndex32(at, 1)) {
    if (form.getDecomposition(text.char32At(at), parts) == 0) parts = text.char32At(at);
    for (int32_t i = 0; i < parts.length(); i = parts.moveIndex32(i, 1)) {
      if (const UChar32 c = parts.char32At(i); u_getCombiningClass(c) != 0) {
        marks.push_back(c);
      } else {
        append_marks();
        ordered.append(c);
      }
    }
  }
  append_marks();
  return ordered;
}

icu::UnicodeString Normalized(icu::UnicodeString text, UNormalization2Mode mode) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const form = icu::Normalizer2::getInstance(nullptr, "nfc", mode, error);
  QR_CHECK(U_SUCCESS(error)) << "ICU cannot normalize: " << u_errorName(error);
  if (form->spanQuickCheckYes(text, error) == text.length()) return text;
  if (text.length() > kUnorderedUnitsMax) text = WithOrderedMarks(text, *form);
  return form->normalize(text, error);
}

// Accents are the marks that stand above, below or across a letter, and the vowel points of Hebrew
// and Arabic. The vowels and tones of Indic scripts and Thai, and the voicing of kana, are none.
bool IsAccent(UChar32 c) {
  const uint8_t position = u_getCombiningClass(c);
  return position == 1 || (position >= 10 && position <= 35) || position >= 200;
}

// Returns the plain spelling of a small Latin letter that has no decomposition, or null.
const char16_t* PlainLetters(UChar32 c) {
  switch (c) {
    case U'æ':
      return u"ae";
    case U'đ':
    case U'ð':
      return u"d";
    case U'ħ':
      return u"h";
    case U'ı':
      return u"i";
    case U'ł':
      return u"l";
    case U'ŋ':
      return u"n";
    case U'ø':
      return u"o";
    case U'œ':
      return u"oe";
    case U'ß':
      return u"ss";
    case U'ŧ':
      return u"t";
    case U'þ':
      return u"th";
    default:
      return nullptr;
  }
}

icu::UnicodeString WithoutAccents(const icu::UnicodeString& text) {
  const icu::UnicodeString parts = Normalized(text, UNORM2_DECOMPOSE);
  icu::UnicodeString plain;
  for (int32_t at = 0; at < parts.length(); at = parts.moveIndex32(at, 1)) {
    const UChar32 c = parts.char32At(at);
    if (const char16_t* const letters = PlainLetters(c)) {
      plain.append(letters, -1);
    } else if (!IsAccent(c)) {
      plain.append(c);
    }
  }
  return plain;
}

}  // namespace

void AppendFoldedByIcu(std::string_view text, Folding folding, std::string* out) {
  const icu::UnicodeString composed =
      Normalized(icu::UnicodeString::fromUTF8({text.data(), static_cast<int32_t>(text.size())}),
                 UNORM2_COMPOSE);
  icu::UnicodeString folded;
  // Lowering first turns the Turkish "İ" into a plain "i", as Lucene does.
  for (int32_t at = 0; at < composed.length(); at = composed.moveIndex32(at, 1))
    folded.append(u_foldCase(u_tolower(composed.char32At(at)), U_FOLD_CASE_DEFAULT));
  if (folding.full) folded.foldCase();
  if (folding.accents) folded = WithoutAccents(folded);
  Normalized(std::move(folded), UNORM2_COMPOSE).toUTF8String(*out);
}

void AppendFolded(std::string_view text, Folding folding, std::string* out) {
  const size_t begin = out->size();
  out->append(text);
  bool ascii = true;
  for (char& c : std::span(*out).subspan(begin)) {
    ascii &= IsAscii(c);
    c = AsciiLower(c);
  }
  if (ascii) return;
  out->resize(begin);
  AppendFoldedByIcu(text, folding, out);
}

std::string IcuVersion() {
  UVersionInfo version;
  u_getVersion(version);
  std::array<char, U_MAX_VERSION_STRING_LENGTH> text{};
  u_versionToString(version, text.data());
  return text.data();
}

}  // namespace quadraft::text
