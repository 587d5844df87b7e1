#include "core/text/stemmer.h"

#include <libstemmer.h>

#include <algorithm>
#include <array>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/strings.h"

namespace quadraft::text {
namespace {

constexpr std::string_view kRelease = "2.2.0";
// A longer word stays as it is. No language has one, and some stemmers take quadratic time.
constexpr size_t kStemmedBytesMax = 1024;

constexpr std::array<std::string_view, kStemmerIds> kLanguages = {
    "",   "ar", "ca", "da", "de", "el", "en", "es", "eu", "fi", "fr", "ga", "hi", "hu", "hy",
    "id", "it", "lt", "ne", "nl", "no", "pt", "ro", "ru", "sr", "sv", "ta", "tr", "yi"};

// If the library is replaced and kRelease is forgotten, the stems of these words should differ.
constexpr std::array kProbes = {"generously",  "universities", "häusern",   "schueler",
                                "lichamelijk", "continuações", "nationaux", "kitaplarımız",
                                "taloissa",    "важнейшие",    "الكتابات",  "ανθρώπων"};

std::string VersionText() {
  std::string seen;
  for (const char** name = sb_stemmer_list(); *name != nullptr; ++name)
    StrAppend(&seen, *name, ' ');
  for (size_t id = 0; id < kStemmerIds; ++id) {
    Stemmer stemmer(static_cast<StemmerId>(id));
    for (const char* const word : kProbes) StrAppend(&seen, stemmer.Stem(word), ' ');
  }
  return StrCat(kRelease, '+', Fingerprint64(seen));
}

}  // namespace

StemmerId StemmerOf(std::string_view tag) {
  std::string_view language = tag.substr(0, tag.find('-'));
  if (language == "nb" || language == "nn") language = "no";
  const auto* const found = std::ranges::lower_bound(kLanguages, language);
  if (found == kLanguages.end() || *found != language) return kNoStemmer;
  return static_cast<StemmerId>(found - kLanguages.begin());
}

const std::string& StemmerVersion() {
  static const std::string* const kVersion = new std::string(VersionText());
  return *kVersion;
}

Stemmer::Stemmer(StemmerId id) : stemmer_(nullptr, sb_stemmer_delete) {
  if (id == kNoStemmer) return;
  stemmer_.reset(sb_stemmer_new(kLanguages[id].data(), "UTF_8"));
  QR_CHECK(stemmer_ != nullptr) << "libstemmer has no stemmer for " << kLanguages[id];
}

std::string_view Stemmer::Stem(std::string_view word) {
  if (stemmer_ == nullptr || word.empty() || word.size() > kStemmedBytesMax) return word;
  const sb_symbol* const stem =
      sb_stemmer_stem(stemmer_.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                      static_cast<int>(word.size()));
  QR_CHECK(stem != nullptr) << "libstemmer is out of memory";
  const size_t bytes = sb_stemmer_length(stemmer_.get());
  return bytes == 0 ? word : std::string_view(reinterpret_cast<const char*>(stem), bytes);
}

}  // namespace quadraft::text
