#include "core/text/collation.h"

#include <unicode/coll.h>
#include <unicode/locid.h>
#include <unicode/uchar.h>
#include <unicode/ucol.h>
#include <unicode/unistr.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>

#include "core/base/strings.h"

namespace quadraft::text {
namespace {

// No tag that selects a collation is longer.
constexpr size_t kCollationTagBytesMax = 128;

// ICU takes quadratic time for a run of combining marks. As in the Stream-Safe Text Format of
// Unicode's annex 15, a character that collations ignore ends each run of this length.
constexpr size_t kMarksInRunMax = 30;

icu::UnicodeString WithShortRunsOfMarks(const icu::UnicodeString& text) {
  constexpr UChar32 kGraphemeJoiner = 0x034f;
  icu::UnicodeString cut;
  size_t marks = 0;
  for (int32_t at = 0; at < text.length(); at = text.moveIndex32(at, 1)) {
    const UChar32 c = text.char32At(at);
    marks = u_getIntPropertyValue(c, UCHAR_LEAD_CANONICAL_COMBINING_CLASS) == 0 ? 0 : marks + 1;
    if (marks > kMarksInRunMax) {
      cut.append(kGraphemeJoiner);
      marks = 1;
    }
    cut.append(c);
  }
  return cut;
}

bool HasCollation(const std::string& locale) {
  static const std::set<std::string>* const kAvailable = [] {
    auto* const names = new std::set<std::string>;
    for (int32_t i = 0; i < ucol_countAvailable(); ++i) names->emplace(ucol_getAvailable(i));
    return names;
  }();
  return kAvailable->contains(locale);
}

// ICU remembers each name that it is asked for until the process ends, so it only gets names that
// it has. The likely script matters for a tag such as "zh-TW".
icu::Locale LocaleOf(std::string_view tag) {
  if (tag.empty() || tag.size() > kCollationTagBytesMax) return icu::Locale::getRoot();
  UErrorCode error = U_ZERO_ERROR;
  icu::Locale wanted =
      icu::Locale::forLanguageTag({tag.data(), static_cast<int32_t>(tag.size())}, error);
  if (U_FAILURE(error)) return icu::Locale::getRoot();
  if (*wanted.getCountry() != '\0') wanted.addLikelySubtags(error);
  const std::string_view name = wanted.getName();
  const std::string_view keywords = name.substr(std::min(name.find('@'), name.size()));
  const std::string language = wanted.getLanguage();
  for (const std::string& base : {StrCat(language, '_', wanted.getCountry()),
                                  StrCat(language, '_', wanted.getScript()), language}) {
    if (HasCollation(base)) return {StrCat(base, keywords).c_str()};
  }
  return {std::string(keywords).c_str()};
}

}  // namespace

std::optional<std::string> CollationKey(std::string_view tag, std::string_view text) {
  UErrorCode error = U_ZERO_ERROR;
  const std::unique_ptr<icu::Collator> collator(
      icu::Collator::createInstance(LocaleOf(tag), error));
  if (U_FAILURE(error)) return std::nullopt;
  collator->setAttribute(UCOL_NORMALIZATION_MODE, UCOL_ON, error);
  const auto source = WithShortRunsOfMarks(
      icu::UnicodeString::fromUTF8({text.data(), static_cast<int32_t>(text.size())}));
  std::string key(2 * text.size() + 16, '\0');
  const auto fill = [&]() -> size_t {
    return collator->getSortKey(source, reinterpret_cast<uint8_t*>(key.data()),
                                static_cast<int32_t>(key.size()));
  };
  const size_t bytes = fill();
  if (bytes == 0) return std::nullopt;
  if (bytes > key.size()) {
    key.resize(bytes);
    fill();
  }
  // The last byte is a terminating zero.
  key.resize(bytes - 1);
  return key;
}

}  // namespace quadraft::text
