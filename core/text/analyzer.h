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
    return {bytes_.data() + begin, words_[i].end - begin};
  }
  // Returns where the word stands in the text.
  Span source(size_t i) const { return words_[i].source; }

 private:
  friend class TextAnalyzer;
  struct Word {
    size_t end;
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
        folding_{.full = !keyword(), .accents = definition.fold_accents} {}

  bool keyword() const { return kind_ == search::Analyzer::kKeyword; }
  bool stems() const { return kind_ == search::Analyzer::kStems; }
  // Returns the stemmer that this analyzer applies to a text with the language tag.
  StemmerId StemmerFor(std::string_view tag) const { return stems() ? StemmerOf(tag) : kNoStemmer; }

  // Replaces *words. Without a tag, they are not stemmed.
  void Analyze(std::string_view text, std::string_view tag, Words* words) const;
  // Returns the text with the case and the accents of this analyzer's words.
  std::string Fold(std::string_view text) const;

 private:
  search::Analyzer kind_;
  Folding folding_;
};

// Returns true for the literals that are searched: all but geometries, vectors, and those of XSD's
// datatypes that are not strings.
bool IsText(const rdf::TermView& term);

// Returns the length of a text under the analyzer `words`.
size_t CountWords(std::string_view text);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_ANALYZER_H_
