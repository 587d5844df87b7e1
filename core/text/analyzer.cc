#include "core/text/analyzer.h"

#include <algorithm>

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
    words->words_.push_back({bytes.size(), {0, text.size()}});
    return;
  }
  bytes.reserve(text.size());
  words->words_.reserve(std::min(text.size(), kWordsReserved));
  const StemmerId language = StemmerFor(tag);
  Stemmer stemmer(language);
  for (WordBreaker breaker(text); const std::optional<Span> span = breaker.Next();) {
    const size_t begin = bytes.size();
    AppendFolded(span->In(text), folding_, &bytes);
    if (language != kNoStemmer)
      bytes.replace(begin, bytes.size(), stemmer.Stem(std::string_view(bytes).substr(begin)));
    words->words_.push_back({bytes.size(), *span});
  }
}

std::string TextAnalyzer::Fold(std::string_view text) const {
  std::string folded;
  AppendFolded(text, folding_, &folded);
  return folded;
}

size_t CountWords(std::string_view text) {
  size_t count = 0;
  for (WordBreaker breaker(text); breaker.Next();) ++count;
  return count;
}

}  // namespace quadraft::text
