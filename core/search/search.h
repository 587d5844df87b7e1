// The contract between the query engine and the kinds of search. The engine supplies a Corpus, and
// a Search finds literals in it.
//
//   std::vector<uint64_t> sums(search->statistic_count());
//   QR_RETURN_IF_ERROR(search->AddStatistics(corpus, sums));   // Once for each shard.
//   QR_ASSIGN_OR_RETURN(std::vector<Hit> hits, search->Find(corpus, sums, limit));
//
// Results depend only on the quads of the corpus. They do not depend on the ids, on the number of
// companions, or on proposed literals that have no quad in the corpus.
#ifndef QUADRAFT_CORE_SEARCH_SEARCH_H_
#define QUADRAFT_CORE_SEARCH_SEARCH_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/search/companion.h"

namespace quadraft::search {

// Says whether a search needs a posting. Only a companion that is made by scanning asks it.
using PostingTest = absl::FunctionRef<bool(std::string_view key, std::string_view payload)>;

// The quads that one search may see: those of its predicates and graphs that exist at the query's
// timestamp and that the user may read. One thread uses it at a time.
class Corpus {
 public:
  using LiteralVisitor = absl::FunctionRef<Status(size_t index, const rdf::TermView& literal)>;

  virtual ~Corpus() = default;

  // Returns companions that together have all needed postings of all literals of the corpus. They
  // may have any others too. Quads without a companion are scanned in this call.
  virtual StatusOr<Companions> CompanionsOf(const Indexer& indexer, PostingTest needed) = 0;
  // Returns how many quads have a literal as their object.
  virtual StatusOr<uint64_t> CountAll() = 0;
  // Replaces *counts by the number of quads of each of `literals`, which ascend strictly. One call
  // for many literals costs far less than many calls.
  virtual Status CountQuads(std::span<const TermId> literals, std::vector<uint32_t>* counts) = 0;
  // Returns the literals that have a quad, in ascending order.
  virtual StatusOr<std::vector<TermId>> AllLiterals() = 0;
  // Visits the terms of `literals` in their order. Each must have a quad in the corpus, because
  // the text of any other may be gone. Ascending ids are read fastest.
  virtual Status ReadLiterals(std::span<const TermId> literals, LiteralVisitor visit) = 0;

  // Counts work in bytes that were gone over. Fails once the query is cancelled or out of time.
  virtual Status CountWork(size_t work) = 0;
  // Says how much memory the search holds now. Returns ResourceExhausted if that is too much.
  virtual Status Hold(size_t bytes) = 0;
};

struct Hit {
  TermId literal;
  // NaN marks a literal that has no score (Search::Find).
  double score = 0;
};

// One parsed search. One thread uses it at a time, and it may keep what it has read of a corpus
// between AddStatistics and Find.
class Search {
 public:
  virtual ~Search() = default;

  // Returns how many counts must be summed over all shards before any score is known.
  virtual size_t statistic_count() const { return 0; }
  // Adds the counts of this corpus to `sums`, which has statistic_count() elements.
  virtual Status AddStatistics(Corpus& corpus, std::span<uint64_t> sums) { return OkStatus(); }
  // Returns true if a lower score is better, as for a distance.
  virtual bool prefers_low_scores() const { return false; }

  // Returns the matching literals in any order, each once.
  //
  // With `limit`, it may leave out a literal only if at least so many quads have literals with
  // strictly better scores. The caller breaks ties and cuts. Hits without a quad in the corpus are
  // allowed, because the caller joins them with the corpus, but they do not count toward `limit`.
  // A search that ranks for ORDER BY also returns, with the score NaN, every literal for which its
  // function is an error.
  virtual StatusOr<std::vector<Hit>> Find(Corpus& corpus, std::span<const uint64_t> sums,
                                          std::optional<uint64_t> limit) = 0;

  // Returns true if the rows show Highlight's text in the place of the literal's own.
  virtual bool highlights() const { return false; }
  virtual std::string Highlight(const rdf::TermView& literal) const {
    return std::string(literal.value);
  }
};

}  // namespace quadraft::search

#endif  // QUADRAFT_CORE_SEARCH_SEARCH_H_
