#include "core/text/analyzer.h"

#include <algorithm>

#include "core/text/spelling.h"

namespace quadraft::text {
namespace {

// Room for so many words is made at once, which spares most literals any growth.
constexpr size_t kWordsReserved = 32;

}  // namespace

bool IsText(const rdf::TermView& term) {
  constexpr std::string_view kXsd = "http://www.w3.org/2001/XMLSchema#";
  constexpr std::string_view kXsdTexts[] = {"anyURI",  "language",         "Name", "NCName",
                                            "NMTOKEN", "normalizedString", "token"};
  const std::string_view datatype = term.datatype;
  if (!term.is_literal() || datatype.empty()) return term.is_literal();
  if (datatype.starts_with(kXsd))
    return std::ranges::count(kXsdTexts, datatype.substr(kXsd.size())) > 0;
  return !datatype.starts_with("http://www.opengis.net/ont/geosparql#") &&
         datatype != "urn:quadraft:vector";
}

void TextAnalyzer::Analyze(std::string_view text, std::string_view tag, Words* words) const {
  std::string& bytes = words->bytes_;
  bytes.clear();
  words->words_.clear();
  if (keyword()) {
    AppendFolded(text, folding_, &bytes);
    words->words_.push_back({bytes.size(), bytes.size(), {0, text.size()}});
    return;
  }
  bytes.reserve(text.size());
  words->words_.reserve(std::min(text.size(), kWordsReserved));
  const StemmerId language = StemmerFor(tag);
  Stemmer stemmer(language);
  for (WordBreaker breaker(text, normalizes_); const std::optional<Span> span = breaker.Next();) {
    const size_t begin = bytes.size();
    AppendWord(span->In(text), language, &stemmer, &bytes);
    const size_t stem_end = bytes.size();
    if (normalizes_ && language != kNoStemmer) {
      AppendWord(span->In(text), kNoStemmer, nullptr, &bytes);
      const std::string_view both = bytes;
      if (both.substr(stem_end) == both.substr(begin, stem_end - begin)) bytes.resize(stem_end);
    }
    words->words_.push_back({stem_end, bytes.size(), *span});
  }
}

void TextAnalyzer::AppendWord(std::string_view word, StemmerId language, Stemmer* stemmer,
                              std::string* out) const {
  const size_t begin = out->size();
  const auto appended = [&] { return std::string_view(*out).substr(begin); };
  if (!normalizes_) {
    AppendFolded(word, folding_, out);
    if (language != kNoStemmer) out->replace(begin, out->size(), stemmer->Stem(appended()));
    return;
  }
  static const StemmerId kArabic = StemmerOf("ar"), kPortuguese = StemmerOf("pt"),
                         kSpanish = StemmerOf("es"), kTurkish = StemmerOf("tr");
  AppendSpelled(word, language == kTurkish, out);
  std::string_view core = WithoutClitics(appended());
  // Turkish attaches the suffixes of a name with an apostrophe.
  if (language == kTurkish) core = core.substr(0, core.find('\''));
  // A stemmer needs the accents, so they go afterwards.
  if (language != kNoStemmer) core = language == kArabic ? ArabicStem(core) : stemmer->Stem(core);
  if (language == kPortuguese || language == kSpanish) core = WithoutIberianEnding(core);
  if (core != appended()) out->replace(begin, out->size(), core);
  FinishSpelling(begin, folding_.accents, out);
}

std::string TextAnalyzer::Fold(std::string_view text) const {
  std::string folded;
  AppendWord(text, kNoStemmer, nullptr, &folded);
  return folded;
}

std::vector<std::string> TextAnalyzer::StemsOf(std::string_view word) const {
  std::vector<std::string> stems(kStemmerIds);
  for (StemmerId language = 0; language < kStemmerIds; ++language) {
    Stemmer stemmer(language);
    AppendWord(word, language, &stemmer, &stems[language]);
  }
  return stems;
}

size_t CountWords(std::string_view text) {
  size_t count = 0;
  for (WordBreaker breaker(text, /*tailored=*/true); breaker.Next();) ++count;
  return count;
}

}  // namespace quadraft::text
