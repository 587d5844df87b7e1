#include "core/text/query.h"

#include <algorithm>
#include <utility>

#include "core/text/characters.h"

namespace quadraft::text {
namespace {

constexpr size_t kLanguageBytesMax = 1024;

bool IsWildcard(char c) { return c == kAnyCharacters || c == kOneCharacter; }

// Brings a parsed clause into the form that Clause describes for a finished query.
void Normalize(double outer_boost, Clause* clause) {
  while (clause->clauses.size() == 1 && clause->clauses[0].occur != Occur::kMustNot) {
    Clause only = std::move(clause->clauses[0]);
    only.occur = clause->occur;
    only.boost *= clause->boost;
    *clause = std::move(only);
  }
  clause->boost *= outer_boost;
  if (!std::ranges::is_sorted(clause->clauses, {}, &Clause::occur))
    std::ranges::stable_sort(clause->clauses, {}, &Clause::occur);
  for (Clause& inner : clause->clauses) Normalize(clause->boost, &inner);
}

Status TooLarge(size_t count, std::string_view what, size_t count_max) {
  return InvalidArgument("the text query has ", count, " ", what, ", and at most ", count_max,
                         " are allowed; shorten it or divide it among several searches");
}

}  // namespace

void Clause::Add(Occur how, Clause clause) {
  if (clause.empty()) return;
  clause.occur = how;
  clauses.push_back(std::move(clause));
}

StatusOr<LanguageFilter> LanguageFilter::Parse(std::string_view text) {
  LanguageFilter filter;
  if (text.empty()) return filter;
  if (text.size() > kLanguageBytesMax)
    return InvalidArgument("the option lang: has more than ", kLanguageBytesMax, " bytes");
  filter.kind_ = text.ends_with('*') ? Kind::kPrefix : Kind::kExact;
  if (filter.kind_ == Kind::kPrefix) text.remove_suffix(1);
  for (const char written : text) {
    const char c = AsciiLower(written);
    if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-') {
      return InvalidArgument("the option lang: is malformed at position ", filter.text_.size() + 1,
                             "; write a tag such as en-GB, a prefix such as en*, or none");
    }
    filter.text_.push_back(c);
  }
  // A base direction, as in "ar--rtl", is no part of the tag.
  filter.text_.resize(std::min(filter.text_.find("--"), filter.text_.size()));
  if (filter.kind_ == Kind::kExact && filter.text_ == "none") filter.text_.clear();
  return filter;
}

Clause QueryBuilder::TermClause(QueryTerm term) {
  ++terms_;
  return {.matcher = numbers_.try_emplace(std::move(term), numbers_.size()).first->second};
}

Clause QueryBuilder::WordClause(std::string_view word) {
  QueryTerm term{.text = analyzer_.Fold(word)};
  // Finish refuses a query with more terms, so those need no stems.
  if (analyzer_.stems() && terms_ < kQueryTermsMax) term.stems = analyzer_.StemsOf(word);
  return TermClause(std::move(term));
}

Clause QueryBuilder::AnyWord(std::string_view text) {
  Words words;
  analyzer_.Analyze(text, {}, &words);
  Clause group;
  for (size_t i = 0; i < words.size(); ++i)
    group.Add(Occur::kShould, WordClause(words.source(i).In(text)));
  return group;
}

void QueryBuilder::AddWordsOfPattern(std::string_view pattern, Clause* group) {
  // With letters in the place of its wildcards, the pattern breaks into words that include them.
  std::string masked(pattern);
  std::ranges::replace_if(masked, IsWildcard, 'x');
  const bool trailing_only = pattern.size() > 1 && pattern.back() == kAnyCharacters &&
                             std::ranges::count_if(pattern, IsWildcard) == 1;
  if (trailing_only) masked.pop_back();
  Words words;
  analyzer_.Analyze(masked, {}, &words);
  for (size_t i = 0; i < words.size(); ++i) {
    std::string word(words.source(i).In(pattern));
    const bool is_last = i + 1 == words.size();
    if (trailing_only && is_last) word.push_back(kAnyCharacters);
    // A star before or behind the other words may stand for nothing.
    const bool is_outer_star = words.size() > 1 && (i == 0 || is_last) &&
                               word.find_first_not_of(kAnyCharacters) == std::string::npos;
    if (is_outer_star && analyzer_.normalizes()) continue;
    group->Add(Occur::kShould,
               std::ranges::any_of(word, IsWildcard) ? PatternClause(word) : WordClause(word));
  }
}

Clause QueryBuilder::AnyWordWithStars(std::string_view text) {
  Clause group;
  const std::string_view separators = analyzer_.keyword() ? "" : " \t\r\n";
  for (size_t begin = 0; begin < text.size();) {
    const size_t end = std::min(text.find_first_of(separators, begin), text.size());
    std::string pattern(text.substr(begin, end - begin));
    std::ranges::replace(pattern, '*', kAnyCharacters);
    AddWordsOfPattern(pattern, &group);
    begin = end + 1;
  }
  return group;
}

Clause QueryBuilder::Phrase(Clause words, uint32_t slop) {
  for (Clause& word : words.clauses) word.occur = Occur::kMust;
  words.slop = slop;
  return words;
}

Clause QueryBuilder::Wildcard(std::string_view pattern) {
  if (!analyzer_.normalizes()) return PatternClause(pattern);
  Clause words;
  AddWordsOfPattern(pattern, &words);
  return words.empty() ? PatternClause(pattern) : Phrase(std::move(words), 0);
}

Clause QueryBuilder::PatternClause(std::string_view pattern) {
  std::string folded;
  for (size_t begin = 0; begin < pattern.size();) {
    size_t end = begin;
    while (end < pattern.size() && !IsWildcard(pattern[end])) ++end;
    StrAppend(&folded, analyzer_.Fold(pattern.substr(begin, end - begin)), pattern.substr(end, 1));
    begin = end + 1;
  }
  return TermClause({.kind = QueryTerm::Kind::kWildcard, .text = std::move(folded)});
}

Clause QueryBuilder::Fuzzy(std::string_view word, uint8_t edits) {
  return TermClause(
      {.kind = QueryTerm::Kind::kFuzzy, .text = analyzer_.Fold(word), .edits = edits});
}

StatusOr<Query> QueryBuilder::Finish(Clause root) && {
  if (terms_ > kQueryTermsMax) return TooLarge(terms_, "terms", kQueryTermsMax);
  std::vector<const QueryTerm*> terms(numbers_.size());
  size_t patterns = 0;
  for (const auto& [term, number] : numbers_) {
    terms[number] = &term;
    if (term.kind == QueryTerm::Kind::kWord) continue;
    ++patterns;
    if (term.text.size() > kPatternBytesMax)
      return TooLarge(term.text.size(), "bytes in a wildcard or fuzzy term", kPatternBytesMax);
  }
  if (patterns > kQueryPatternsMax)
    return TooLarge(patterns, "wildcard and fuzzy terms", kQueryPatternsMax);

  Query query{.analyzer = analyzer_, .root = std::move(root)};
  for (const QueryTerm* const term : terms)
    query.matchers.emplace_back(*term, analyzer_.normalizes());
  Normalize(1, &query.root);
  return query;
}

Status MalformedQuery(std::string_view query, size_t offset, std::string_view what) {
  return InvalidArgument("the text query is malformed at position ",
                         CountCharacters(query.substr(0, offset)) + 1, ": ", what);
}

Status UnsupportedQuery(std::string_view query, size_t offset, std::string_view construct,
                        std::string_view advice) {
  return Unimplemented("the text query has ", construct, " at position ",
                       CountCharacters(query.substr(0, offset)) + 1, ", which is not supported; ",
                       advice);
}

}  // namespace quadraft::text
