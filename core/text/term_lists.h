// Reads from the companions of a corpus which literals each term of a query matches.
#ifndef QUADRAFT_CORE_TEXT_TERM_LISTS_H_
#define QUADRAFT_CORE_TEXT_TERM_LISTS_H_

#include <cstddef>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/search/search.h"
#include "core/text/query.h"

namespace quadraft::text {

// The literals that one matcher accepts. They include some that have no quad in the corpus.
struct TermList {
  // These have the query's language, and ascend strictly.
  std::vector<TermId> ids;
  // For a word, this has the saturation of each of `ids`. Other terms earn their whole weight.
  std::vector<double> shares;
  // These have other languages, and ascend strictly. Only a counted matcher has them.
  std::vector<TermId> other_ids;

  size_t bytes() const {
    return (ids.capacity() + other_ids.capacity()) * sizeof(TermId) +
           shares.capacity() * sizeof(double);
  }
};

// Returns one list for each matcher of the query. `counted` ascends.
StatusOr<std::vector<TermList>> ReadTermLists(const Query& query, std::span<const size_t> counted,
                                              const search::Indexer& indexer,
                                              search::Corpus& corpus);

using TextVisitor = absl::FunctionRef<Status(TermId id, uint32_t quads, const rdf::TermView& text)>;

// Visits those of the ascending `ids` that have a quad in the corpus, each after ChargeAnalysis.
Status ReadVisibleTexts(std::span<const TermId> ids, size_t held_bytes, search::Corpus& corpus,
                        TextVisitor visit);

// Tells the corpus of the work and the memory that the words of a text take, besides `held_bytes`.
Status ChargeAnalysis(const rdf::TermView& text, size_t held_bytes, search::Corpus& corpus);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_TERM_LISTS_H_
