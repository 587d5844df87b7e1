// Finds the words of a text by the rules of Unicode's annex 29, on ICU's character properties.
//
//   for (WordBreaker words("ann@example.org"); const auto span = words.Next();) Use(*span);
//
// The words are those of Lucene's StandardTokenizer: `@` separates, each ideograph and each
// hiragana stands alone, and an emoji is a word. ICU's own iterator differs in these points, and
// is used only for the scripts that need its dictionaries, such as Thai.
#ifndef QUADRAFT_CORE_TEXT_WORD_BREAKS_H_
#define QUADRAFT_CORE_TEXT_WORD_BREAKS_H_

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace quadraft::text {

// The bytes of a text from `begin` up to but without `end`.
struct Span {
  size_t begin = 0;
  size_t end = 0;

  std::string_view In(std::string_view text) const { return text.substr(begin, end - begin); }
};

class WordBreaker {
 public:
  // `text` must outlive the breaker. A byte that is not UTF-8 separates words.
  explicit WordBreaker(std::string_view text) : text_(text) {}
  // With `tailored`, a subscript or superscript digit continues a word, as in "CO₂", and a
  // zero-width non-joiner ends a word of Arabic script, as Persian uses it.
  WordBreaker(std::string_view text, bool tailored) : text_(text), tailored_(tailored) {}
  // Returns nullopt after the last word.
  std::optional<Span> Next();

 private:
  const std::string_view text_;
  const bool tailored_ = false;
  size_t at_ = 0;
  // The ends of the words that were found together after `at_`, with the nearest last.
  std::vector<size_t> found_ends_;
};

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_WORD_BREAKS_H_
