#include "core/text/spelling.h"

#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "core/text/characters.h"
#include "core/text/folding.h"

namespace quadraft::text {
namespace {

// These are the lists of Lucene's analyzers for the three languages.
constexpr std::array<std::string_view, 28> kElided = {
    "agl",    "all", "b",      "c", "coll",   "d",    "dagl", "dall", "degl", "dell",
    "gl",     "j",   "jusqu",  "l", "lorsqu", "m",    "n",    "negl", "nell", "pell",
    "puisqu", "qu",  "quoiqu", "s", "sugl",   "sull", "t",    "un"};
static_assert(std::ranges::is_sorted(kElided));

constexpr UChar32 kDropped = -1;

// Returns the character that stands for `c`. Writers of Arabic script usually omit the vowel points
// and the hamza, and Persian and Urdu keyboards have other codes for letters that look the same.
UChar32 CommonVariantOf(UChar32 c) {
  if (c >= 0x064b && c <= 0x0655) return kDropped;
  if (u_isdigit(c) != 0) return '0' + u_charDigitValue(c);
  switch (c) {
    case 0x0640:  // The tatweel only stretches a word.
      return kDropped;
    case 0x02bb:
    case 0x02bc:
    case 0x2018:
    case 0x2019:
      return U'\'';
    case 0x0622:
    case 0x0623:
    case 0x0625:
    case 0x0671:
      return 0x0627;  // Alef.
    case 0x06a9:
      return 0x0643;  // Kaf.
    case 0x0649:
    case 0x06cc:
    case 0x06d2:
      return 0x064a;  // Yeh.
    case 0x0629:
    case 0x06c0:
    case 0x06c1:
      return 0x0647;  // Heh.
    default:
      return c;
  }
}

const icu::Normalizer2& CompatibilityFolding() {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const form = icu::Normalizer2::getNFKCCasefoldInstance(error);
  QR_CHECK(U_SUCCESS(error)) << "ICU cannot normalize: " << u_errorName(error);
  return *form;
}

}  // namespace

void AppendSpelled(std::string_view text, bool turkish, std::string* out) {
  if (!turkish && std::ranges::all_of(text, IsAscii)) return AppendFolded(text, {}, out);
  // Each character is mapped by itself, because AppendFolded bounds the time for ordering marks.
  const icu::Normalizer2& form = CompatibilityFolding();
  icu::UnicodeString mapped, parts;
  for (size_t at = 0; at < text.size();) {
    auto c = static_cast<UChar32>(NextCharacter(text, &at));
    if (turkish && c == U'I') c = U'ı';
    if (c == U'İ') c = U'i';
    if (CommonVariantOf(c) != c || form.getDecomposition(c, parts) == 0) parts = c;
    for (int32_t i = 0; i < parts.length(); i = parts.moveIndex32(i, 1)) {
      const UChar32 part = CommonVariantOf(parts.char32At(i));
      // Lowering "İ" by Unicode's rules leaves its dot behind the "i".
      const bool is_second_dot =
          part == 0x0307 && (mapped.endsWith(u"i", 1) || mapped.endsWith(u"ı", 1));
      if (is_second_dot) mapped.setCharAt(mapped.length() - 1, u'i');
      if (part != kDropped && !is_second_dot) mapped.append(part);
    }
  }
  std::string bytes;
  AppendFolded(mapped.toUTF8String(bytes), {}, out);
}

std::string_view WithoutClitics(std::string_view word) {
  if (word.size() > 2 && word.ends_with("'s")) word.remove_suffix(2);
  const size_t apostrophe = word.find('\'');
  if (apostrophe == std::string_view::npos || apostrophe + 1 == word.size()) return word;
  const bool is_elided = std::ranges::binary_search(kElided, word.substr(0, apostrophe));
  return is_elided ? word.substr(apostrophe + 1) : word;
}

std::string_view ArabicStem(std::string_view word) {
  const auto leaves = [&word](std::string_view affix, size_t letters) {
    return CountCharacters(word) >= CountCharacters(affix) + letters;
  };
  for (const std::string_view prefix : {"ال", "وال", "بال", "كال", "فال", "لل", "و"}) {
    if (!word.starts_with(prefix) || !leaves(prefix, prefix == "و" ? 3 : 2)) continue;
    word.remove_prefix(prefix.size());
    break;
  }
  for (const std::string_view suffix : {"ها", "ان", "ات", "ون", "ين", "يه", "ه", "ي"}) {
    if (word.ends_with(suffix) && leaves(suffix, 2)) word.remove_suffix(suffix.size());
  }
  return word;
}

std::string_view WithoutIberianEnding(std::string_view stem) {
  constexpr size_t kLettersMin = 3;
  for (const std::string_view endings : {"s", "aeo", "i"}) {
    if (CountCharacters(stem) > kLettersMin && endings.contains(stem.back())) stem.remove_suffix(1);
  }
  return stem;
}

void FinishSpelling(size_t begin, bool accents, std::string* text) {
  const std::string_view word = std::string_view(*text).substr(begin);
  if (std::ranges::all_of(word, IsAscii)) return;
  const std::string plain =
      absl::StrReplaceAll({word.data(), word.size()}, {{"ı", "i"}, {"ё", "е"}});
  text->resize(begin);
  if (accents) return AppendFolded(plain, {.accents = true}, text);
  text->append(plain);
}

}  // namespace quadraft::text
