#include "core/text/matcher.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/text/characters.h"

namespace quadraft::text {
namespace {

constexpr size_t kCharacterBytesMax = 4;

size_t AfterCharacter(std::string_view word, size_t at) {
  ++at;
  while (at < word.size() && IsContinuation(word[at])) ++at;
  return at;
}

// Only the last `*` ever takes more characters, so the time is at most the product of the lengths.
bool MatchesPattern(std::string_view pattern, std::string_view word, WorkMeter& meter) {
  size_t in_pattern = 0, in_word = 0;
  size_t retry_pattern = 0, retry_word = 0;
  while (in_word < word.size()) {
    const bool more = in_pattern < pattern.size();
    if (more && pattern[in_pattern] == kAnyCharacters) {
      if (++in_pattern == pattern.size()) return true;
      retry_pattern = in_pattern;
      retry_word = in_word;
    } else if (more && pattern[in_pattern] == kOneCharacter) {
      ++in_pattern;
      in_word = AfterCharacter(word, in_word);
    } else if (more && pattern[in_pattern] == word[in_word]) {
      ++in_pattern;
      ++in_word;
    } else if (retry_pattern != 0 && meter.Count(in_pattern - retry_pattern + 1)) {
      in_pattern = retry_pattern;
      in_word = retry_word = AfterCharacter(word, retry_word);
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of(kAnyCharacters, in_pattern) == std::string_view::npos;
}

// An edit adds, removes or replaces a character, or swaps two neighbours. With at most two edits,
// trying each kind at the first difference is faster than a table of distances.
bool WithinEdits(std::span<const char32_t> a, std::span<const char32_t> b, size_t edits) {
  if (std::max(a.size(), b.size()) - std::min(a.size(), b.size()) > edits) return false;
  const size_t same = std::ranges::mismatch(a, b).in1 - a.begin();
  a = a.subspan(same);
  b = b.subspan(same);
  if (a.empty() || b.empty()) return true;
  if (edits-- == 0) return false;
  const bool swapped = a.size() > 1 && b.size() > 1 && a[0] == b[1] && a[1] == b[0];
  return WithinEdits(a.subspan(1), b.subspan(1), edits) || WithinEdits(a.subspan(1), b, edits) ||
         WithinEdits(a, b.subspan(1), edits) ||
         (swapped && WithinEdits(a.subspan(2), b.subspan(2), edits));
}

}  // namespace

Matcher::Matcher(QueryTerm term, bool matches_unstemmed)
    : term_(std::move(term)), matches_unstemmed_(matches_unstemmed) {
  const std::string& text = term_.text;
  if (term_.kind == QueryTerm::Kind::kWildcard) {
    prefix_bytes_ = std::min({text.find(kAnyCharacters), text.find(kOneCharacter), text.size()});
  } else if (term_.kind == QueryTerm::Kind::kFuzzy) {
    if (term_.edits == 0) prefix_bytes_ = text.size();
    for (size_t at = 0; at < text.size();) fuzzy_characters_.push_back(NextCharacter(text, &at));
  }
}

bool Matcher::IsWithinEdits(std::string_view word) const {
  if (word.size() + term_.edits < fuzzy_characters_.size() ||
      word.size() > term_.text.size() + kCharacterBytesMax * term_.edits) {
    return false;
  }
  absl::InlinedVector<char32_t, 64> characters;
  for (size_t at = 0; at < word.size();) characters.push_back(NextCharacter(word, &at));
  return WithinEdits(fuzzy_characters_, {characters.data(), characters.size()}, term_.edits);
}

bool Matcher::Matches(std::string_view word, StemmerId stemmer, WorkMeter& meter) const {
  if (!meter.Count(word.size())) return false;
  if (is_word()) return std::ranges::contains(WordsFor(stemmer), word);
  if (term_.kind == QueryTerm::Kind::kFuzzy) return IsWithinEdits(word);
  return MatchesPattern(term_.text, word, meter);
}

bool Matcher::Wants(const WordKey& key, StemmerId stemmer, WorkMeter& meter) const {
  if (key.word.size() < kKeyWordBytesMax) return Matches(key.word, stemmer, meter);
  if (is_word()) {
    return std::ranges::any_of(WordsFor(stemmer),
                               [&](std::string_view word) { return word.starts_with(key.word); });
  }
  if (term_.kind == QueryTerm::Kind::kFuzzy)
    return term_.text.size() + kCharacterBytesMax * term_.edits >= key.word.size();
  return key.word.starts_with(KeyPartOf(prefix()));
}

std::vector<search::KeyRange> Matcher::Ranges() const {
  if (!is_word()) return {search::KeyRange::WithPrefix(KeyPartOf(prefix()))};
  std::vector<std::string_view> words = {KeyPartOf(term_.text)};
  for (const std::string& stem : term_.stems) {
    if (std::ranges::find(words, KeyPartOf(stem)) == words.end()) words.push_back(KeyPartOf(stem));
  }
  std::vector<search::KeyRange> ranges;
  ranges.reserve(words.size());
  for (const std::string_view word : words)
    ranges.push_back(search::KeyRange::WithPrefix(StrCat(word, '\0')));
  return ranges;
}

}  // namespace quadraft::text
