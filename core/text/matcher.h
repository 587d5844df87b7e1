// A matcher is one term of a query: a word, a wildcard pattern or a fuzzy word. It tests the
// analyzed words of literals, and knows where their keys lie.
#ifndef QUADRAFT_CORE_TEXT_MATCHER_H_
#define QUADRAFT_CORE_TEXT_MATCHER_H_

#include <array>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/search/companion.h"
#include "core/text/postings.h"
#include "core/text/stemmer.h"
#include "core/text/work_meter.h"

namespace quadraft::text {

// In a pattern, these bytes stand for `*` and `?`. UTF-8 has neither.
inline constexpr char kAnyCharacters = '\xff';
inline constexpr char kOneCharacter = '\xfe';
inline constexpr uint8_t kEditsMax = 2;

struct QueryTerm {
  enum class Kind : uint8_t { kWord, kWildcard, kFuzzy };
  Kind kind = Kind::kWord;
  // The text is folded, but not stemmed.
  std::string text;
  uint8_t edits = 0;
  // If the analyzer stems, a word has its stems here, by StemmerId.
  std::vector<std::string> stems = {};

  friend auto operator<=>(const QueryTerm&, const QueryTerm&) = default;
};

class Matcher {
 public:
  // With `matches_unstemmed`, a word matches its own text besides its stem.
  Matcher(QueryTerm term, bool matches_unstemmed);

  bool is_word() const { return term_.kind == QueryTerm::Kind::kWord; }
  // Tests a word of a literal, to which `stemmer` has been applied.
  bool Matches(std::string_view word, StemmerId stemmer, WorkMeter& meter) const;
  // Returns the words that a plain word matches. They may be equal.
  std::array<std::string_view, 2> WordsFor(StemmerId stemmer) const {
    const std::string& stem = term_.stems.empty() ? term_.text : term_.stems[stemmer];
    return {stem, matches_unstemmed_ ? term_.text : stem};
  }
  // Returns true if the key's word matches, or if the key is cut and the whole word might.
  bool Wants(const WordKey& key, StemmerId stemmer, WorkMeter& meter) const;
  // Returns ranges that hold all wanted keys.
  std::vector<search::KeyRange> Ranges() const;

 private:
  std::string_view prefix() const { return std::string_view(term_.text).substr(0, prefix_bytes_); }
  bool IsWithinEdits(std::string_view word) const;

  QueryTerm term_;
  bool matches_unstemmed_;
  // Each word that matches a pattern or a fuzzy word begins with so many bytes of its text.
  size_t prefix_bytes_ = 0;
  std::u32string fuzzy_characters_;
};

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_MATCHER_H_
