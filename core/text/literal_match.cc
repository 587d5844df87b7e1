#include "core/text/literal_match.h"

#include <algorithm>
#include <cstdint>

#include "absl/container/inlined_vector.h"

namespace quadraft::text {

void LiteralMatch::Load(const rdf::TermView& literal) {
  query_.analyzer.Analyze(literal.value, literal.LanguageTag(), &words_);
  stemmer_ = query_.analyzer.StemmerFor(literal.LanguageTag());
  for (Positions& positions : positions_) positions.known = false;
}

const std::vector<size_t>& LiteralMatch::PositionsOf(size_t matcher) {
  Positions& positions = positions_[matcher];
  if (positions.known) return positions.list;
  positions.known = true;
  positions.list.clear();
  for (size_t i = 0; i < words_.size() && meter_.status().ok(); ++i) {
    const auto matches = [&](std::string_view word) {
      return query_.matchers[matcher].Matches(word, stemmer_, meter_);
    };
    if (matches(words_[i]) || (!words_.unstemmed(i).empty() && matches(words_.unstemmed(i))))
      positions.list.push_back(i);
  }
  return positions.list;
}

std::optional<double> LiteralMatch::ShareOf(size_t matcher, double mean_length) {
  const std::vector<size_t>& positions = PositionsOf(matcher);
  if (positions.empty()) return std::nullopt;
  if (!query_.matchers[matcher].is_word()) return 1;
  // The postings count the stem and the unstemmed word separately, and the greater count is used.
  size_t frequency = 0;
  for (const std::string_view word : query_.matchers[matcher].WordsFor(stemmer_)) {
    frequency = std::max<size_t>(frequency, std::ranges::count_if(positions, [&](size_t i) {
                                   return words_[i] == word ||
                                          (!word.empty() && words_.unstemmed(i) == word);
                                 }));
  }
  return Saturation({frequency, words_.size()}, mean_length);
}

std::optional<double> LiteralMatch::Sum(const Clause& clause, const Weights& weights,
                                        double mean_length) {
  if (clause.matcher) {
    const std::optional<double> share = ShareOf(*clause.matcher, mean_length);
    return share ? std::optional(weights.Of(clause) * *share) : std::nullopt;
  }
  std::optional<double> sum;
  for (const Clause& inner : clause.clauses) {
    const std::optional<double> part = Sum(inner, weights, mean_length);
    if (inner.occur == (part ? Occur::kMustNot : Occur::kMust)) return std::nullopt;
    if (part) sum = sum.value_or(0) + *part;
  }
  if (clause.slop && !VisitPhrase(clause, [](auto) { return false; })) return std::nullopt;
  return sum;
}

// Only phrases of plain words have a slop. Two of those accept the same positions or disjoint ones,
// unless the stem of one word is the unstemmed form of another.
bool LiteralMatch::HaveSameWords(const Clause& a, const Clause& b) {
  return PositionsOf(*a.matcher) == PositionsOf(*b.matcher);
}

// As in Lucene, the term number i at position p implies that the phrase starts at p - i, and these
// starts may differ by the slop. Each round gives every term its first position that implies a
// start at `low` or later, and then raises `low` as far as no occurrence is skipped.
bool LiteralMatch::VisitPhrase(const Clause& phrase, PhraseVisitor visit) {
  const std::vector<Clause>& terms = phrase.clauses;
  const int64_t slop = phrase.slop.value_or(0);
  const auto is_absent = [this](const Clause& term) { return PositionsOf(*term.matcher).empty(); };
  if (terms.empty() || std::ranges::any_of(terms, is_absent)) return false;
  // A repeated word needs a position behind that of its previous use, which `twins` names.
  absl::InlinedVector<size_t, 8> twins(terms.size()), cursors(terms.size()), chosen(terms.size());
  for (size_t i = 0; i < terms.size(); ++i) {
    twins[i] = i;
    for (size_t j = 0; slop > 0 && j < i; ++j) {
      if (HaveSameWords(terms[i], terms[j])) twins[i] = j;
    }
  }
  bool found = false;
  for (auto low = -static_cast<int64_t>(terms.size()); meter_.Count(terms.size());) {
    int64_t first = INT64_MAX, last = INT64_MIN;
    for (size_t i = 0; i < terms.size(); ++i) {
      const std::vector<size_t>& positions = PositionsOf(*terms[i].matcher);
      const auto start = [&] { return static_cast<int64_t>(positions[cursors[i]] - i); };
      if (twins[i] != i) cursors[i] = std::max(cursors[i], cursors[twins[i]] + 1);
      while (cursors[i] < positions.size() && start() < low) ++cursors[i];
      if (cursors[i] >= positions.size()) return found;
      chosen[i] = positions[cursors[i]];
      first = std::min(first, start());
      last = std::max(last, start());
    }
    if (last - first <= slop) {
      found = true;
      if (!visit({chosen.data(), chosen.size()})) return true;
    }
    low = std::max(first + 1, last - slop);
  }
  return false;
}

}  // namespace quadraft::text
