// Evaluates a query on the text of one literal. Phrases and highlighting need that, because
// postings have no positions.
//
//   LiteralMatch match(query, meter);
//   match.Load(literal);
//   const std::optional<double> sum = match.Sum(query.root, weights, mean_length);
#ifndef QUADRAFT_CORE_TEXT_LITERAL_MATCH_H_
#define QUADRAFT_CORE_TEXT_LITERAL_MATCH_H_

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/rdf/term_view.h"
#include "core/text/query.h"
#include "core/text/scoring.h"

namespace quadraft::text {

class LiteralMatch {
 public:
  // Gets the position of each term of a phrase, and returns whether to look for more occurrences.
  using PhraseVisitor = absl::FunctionRef<bool(std::span<const size_t> positions)>;

  // No result is valid once `meter` has an error.
  LiteralMatch(const Query& query, WorkMeter& meter)
      : query_(query), meter_(meter), positions_(query.matchers.size()) {}

  // Analyzes another literal. Its language is not tested here.
  void Load(const rdf::TermView& literal);
  const Words& words() const { return words_; }
  // Returns the ascending indexes of the words that a matcher accepts.
  const std::vector<size_t>& PositionsOf(size_t matcher);
  // Returns the share of the matcher's weight that the literal earns, or nullopt without a match.
  std::optional<double> ShareOf(size_t matcher, double mean_length);
  // Returns the sum of the weighted shares of the clause's terms, or nullopt without a match.
  std::optional<double> Sum(const Clause& clause, const Weights& weights, double mean_length);
  // Returns true if the phrase occurs.
  bool VisitPhrase(const Clause& phrase, PhraseVisitor visit);

 private:
  struct Positions {
    bool known = false;
    std::vector<size_t> list;
  };
  bool HaveSameWords(const Clause& a, const Clause& b);

  const Query& query_;
  WorkMeter& meter_;
  Words words_;
  StemmerId stemmer_ = kNoStemmer;
  std::vector<Positions> positions_;
};

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_LITERAL_MATCH_H_
