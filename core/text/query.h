// The tree of a text query, which all syntaxes share, and the builder that their parsers use.
#ifndef QUADRAFT_CORE_TEXT_QUERY_H_
#define QUADRAFT_CORE_TEXT_QUERY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/text/analyzer.h"
#include "core/text/matcher.h"

namespace quadraft::text {

inline constexpr size_t kQueryBytesMax = 65536;
inline constexpr size_t kQueryTermsMax = 1024;
// These two bound the wildcard and fuzzy terms, each of which may test every key.
inline constexpr size_t kQueryPatternsMax = 128;
inline constexpr size_t kPatternBytesMax = 4096;
// With these two bounds, no product of boosts overflows.
inline constexpr size_t kQueryDepthMax = 32;
inline constexpr double kBoostMax = 1e6;

// The clauses of a group are sorted in this order.
enum class Occur : uint8_t { kMust, kShould, kMustNot };

// A clause is a term or a group. A group matches if all its kMust clauses and none of its kMustNot
// clauses do. A group without a kMust clause also needs one kShould clause to match.
struct Clause {
  Occur occur = Occur::kShould;
  // In a finished query, the boost of a term includes those of the groups around it.
  double boost = 1;
  // A term has its index in Query::matchers.
  std::optional<size_t> matcher;
  std::vector<Clause> clauses;
  // A phrase is a group of kMust terms, which may lie so many moves away from their order.
  std::optional<uint32_t> slop;

  // An empty clause comes from a text without words. As in Lucene, the parsers leave it out.
  bool empty() const { return !matcher && clauses.empty(); }
  void Add(Occur how, Clause clause);
};

// Which language tags a search accepts.
class LanguageFilter {
 public:
  // Accepts "" for all literals, "none", a tag, or the beginning of a tag followed by `*`.
  static StatusOr<LanguageFilter> Parse(std::string_view text);
  bool Accepts(std::string_view tag) const {
    if (kind_ == Kind::kPrefix) return !tag.empty() && tag.starts_with(text_);
    return kind_ == Kind::kAll || tag == text_;
  }

 private:
  enum class Kind : uint8_t { kAll, kExact, kPrefix };
  Kind kind_ = Kind::kAll;
  std::string text_;
};

struct Query {
  TextAnalyzer analyzer;
  // Equal terms share one matcher.
  std::vector<Matcher> matchers;
  Clause root;
  LanguageFilter language;
};

// Calls `visit` for each term under `clause` that adds to the score, in a fixed order.
template <typename Visit>
void ForEachScoredTerm(const Clause& clause, const Visit& visit) {
  if (clause.occur == Occur::kMustNot) return;
  if (clause.matcher) visit(clause);
  for (const Clause& inner : clause.clauses) ForEachScoredTerm(inner, visit);
}

// Analyzes the pieces of a query's text, from which the parser has removed all escapes.
class QueryBuilder {
 public:
  explicit QueryBuilder(TextAnalyzer analyzer) : analyzer_(analyzer) {}

  // Returns a group with one kShould term for each word of the text.
  Clause AnyWord(std::string_view text);
  // Does the same, but a `*` is a wildcard. At the end of "e-mai*" it belongs to the last word.
  Clause AnyWordWithStars(std::string_view text);
  // Turns the result of one of those two into a phrase.
  static Clause Phrase(Clause words, uint32_t slop);
  // The pattern has kAnyCharacters and kOneCharacter. From version 2 of the analyzers on, a pattern
  // that spans several words becomes a phrase.
  Clause Wildcard(std::string_view pattern);
  Clause Fuzzy(std::string_view word, uint8_t edits);

  // Returns InvalidArgument if the query exceeds a bound.
  StatusOr<Query> Finish(Clause root) &&;

 private:
  Clause TermClause(QueryTerm term);
  Clause WordClause(std::string_view word);
  Clause PatternClause(std::string_view pattern);
  // Adds a term for each word of a pattern.
  void AddWordsOfPattern(std::string_view pattern, Clause* group);

  const TextAnalyzer analyzer_;
  std::map<QueryTerm, size_t> numbers_;
  size_t terms_ = 0;
};

// Returns "the text query is malformed at position N: `what`". N counts characters from 1.
Status MalformedQuery(std::string_view query, size_t offset, std::string_view what);
// Returns Unimplemented in the same form.
Status UnsupportedQuery(std::string_view query, size_t offset, std::string_view construct,
                        std::string_view advice);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_QUERY_H_
