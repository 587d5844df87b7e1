// The analyzers, which turn a text into the words that a search compares.
//
//   Words words;
//   TextAnalyzer(definition).Analyze("The foxes", "en", &words);   // With stems: "the", "fox".
#ifndef QUADRAFT_CORE_TEXT_ANALYZER_H_
#define QUADRAFT_CORE_TEXT_ANALYZER_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/rdf/term_view.h"
#include "core/search/definition.h"
#include "core/text/folding.h"
#include "core/text/stemmer.h"
#include "core/text/word_breaks.h"

namespace quadraft::text {

// The analyzed words of one text, in their order.
class Words {
 public:
  size_t size() const { return words_.size(); }
  std::string_view operator[](size_t i) const {
    const size_t begin = i == 0 ? 0 : words_[i - 1].end;
    return {bytes_.data() + begin, words_[i].stem_end - begin};
  }
  // Returns the word as the analyzer `words` has it, if the analyzer keeps that beside a different
  // stem. Otherwise the result is empty.
  std::string_view unstemmed(size_t i) const {
    return {bytes_.data() + words_[i].stem_end, words_[i].end - words_[i].stem_end};
  }
  // Returns where the word stands in the text.
  Span source(size_t i) const { return words_[i].source; }

 private:
  friend class TextAnalyzer;
  struct Word {
    size_t stem_end, end;
    Span source;
  };
  std::string bytes_;
  std::vector<Word> words_;
};

// Several threads may use an analyzer at once.
class TextAnalyzer {
 public:
  explicit TextAnalyzer(const search::IndexDefinition& definition)
      : kind_(definition.analyzer),
        normalizes_(!keyword() && definition.analyzer_version > search::kFirstAnalyzerVersion),
        folding_{.full = !keyword(), .accents = definition.fold_accents} {}

  bool keyword() const { return kind_ == search::Analyzer::kKeyword; }
  bool stems() const { return kind_ == search::Analyzer::kStems; }
  // Returns true from version 2 of `words` and `stems` on.
  bool normalizes() const { return normalizes_; }
  // Returns the stemmer that this analyzer applies to a text with the language tag.
  StemmerId StemmerFor(std::string_view tag) const { return stems() ? StemmerOf(tag) : kNoStemmer; }

  // Replaces *words. Without a tag, they are not stemmed.
  void Analyze(std::string_view text, std::string_view tag, Words* words) const;
  // Returns the text with the case and the accents of this analyzer's words.
  std::string Fold(std::string_view text) const;
  // Returns what one word, as it stands in a text, becomes under each stemmer, by StemmerId.
  std::vector<std::string> StemsOf(std::string_view word) const;

 private:
  void AppendWord(std::string_view word, StemmerId language, Stemmer* stemmer,
                  std::string* out) const;

  search::Analyzer kind_;
  bool normalizes_;
  Folding folding_;
};

// Returns true for the literals that are searched: all but geometries, vectors, and those of XSD's
// datatypes that are not strings.
bool IsText(const rdf::TermView& term);

// Returns the length of a text under the analyzer `words`.
size_t CountWords(std::string_view text);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_ANALYZER_H_
