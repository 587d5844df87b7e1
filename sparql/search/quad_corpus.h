// The quads that a search may see. This is where the view decides on what companions propose.
//
//   const auto corpus = NewViewCorpus(context, predicates, graphs, ignored);
//   QR_RETURN_IF_ERROR(corpus->Join(literals, [](size_t i, const SearchedQuad& quad) { ... }));
#ifndef QUADRAFT_SPARQL_SEARCH_QUAD_CORPUS_H_
#define QUADRAFT_SPARQL_SEARCH_QUAD_CORPUS_H_

#include <array>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/search/search.h"
#include "sparql/algebra/search_pattern.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

// The ids stand in the order of store::Position.
using SearchedQuad = std::array<TermId, 4>;
inline constexpr size_t kQuadSubject = 0, kQuadPredicate = 1, kQuadLiteral = 2, kQuadGraph = 3;

bool Admits(const SearchedGraphs<TermId>& graphs, TermId graph);

class QuadCorpus : public search::Corpus {
 public:
  // It gets the number of a literal in the caller's list, and one of its quads.
  using QuadVisitor = absl::FunctionRef<void(size_t index, const SearchedQuad& quad)>;

  // Visits the quads of `literals`, which ascend strictly, in any order. Of a triple in merged
  // graphs it visits one quad.
  virtual Status Join(std::span<const TermId> literals, QuadVisitor visit) = 0;
  // Returns true if the companions that were asked for so far also reflect hidden graphs.
  bool hides_graphs() const { return hides_graphs_; }
  // Calls Search::Find, and marks a limit of the search itself as one of the request.
  StatusOr<std::vector<search::Hit>> Run(search::Search& search, std::span<const uint64_t> sums,
                                         std::optional<uint64_t> limit);
  // Returns the memory that searches have held, once they have ended.
  void EndSearches() { Hold(0).IgnoreError(); }
  // Says how much memory the hits take that have not been joined yet.
  Status HoldHits(size_t bytes) { return Charge(&hit_bytes_, bytes); }

  StatusOr<search::Companions> CompanionsOf(const search::Indexer& indexer,
                                            search::PostingTest needed) override;
  Status CountQuads(std::span<const TermId> literals, std::vector<uint32_t>* counts) override;
  Status ReadLiterals(std::span<const TermId> literals, LiteralVisitor visit) override;
  Status CountWork(size_t work) override { return context_->CountWork(work); }
  Status Hold(size_t bytes) override { return Charge(&held_bytes_, bytes); }

 protected:
  // Nullopt stands for all predicates.
  QuadCorpus(ExecContext* context, std::optional<std::vector<TermId>> predicates)
      : context_(context), predicates_(std::move(predicates)), charge_(context) {}

  // If this returns literals, they are indexed for each search instead of asking the view.
  virtual std::optional<std::vector<TermId>> UnstoredLiterals() { return std::nullopt; }

  ExecContext* const context_;
  const std::optional<std::vector<TermId>> predicates_;

 private:
  // Sets *complete if the companions serve any search.
  StatusOr<search::Companions> Collect(const search::Indexer& indexer, search::PostingTest needed,
                                       bool* complete);

  // Sets one of the three amounts below.
  Status Charge(size_t* amount, size_t bytes);

  size_t held_bytes_ = 0, scanned_bytes_ = 0, hit_bytes_ = 0;
  MemoryCharge charge_;
  // Proposed literals include hidden ones, so their memory must show neither in the plan nor in the
  // progress of a user who may not read all. It then comes from this budget instead.
  std::unique_ptr<ExecContext> hidden_budget_;
  std::optional<MemoryCharge> hidden_charge_;
  // This is the last failure to get memory.
  Status refusal_;
  // All searches of one corpus have the same indexer.
  std::optional<search::Companions> complete_;
  int scans_ = 0;
  bool hides_graphs_ = false;
};

// The quads of the context's view, without `ignored`. The last two arguments outlive the result.
std::unique_ptr<QuadCorpus> NewViewCorpus(ExecContext* context,
                                          std::optional<std::vector<TermId>> predicates,
                                          const SearchedGraphs<TermId>* graphs,
                                          const std::set<SearchedQuad>* ignored);

// The listed quads. With `stored_with`, the view has their literals with those predicates, so that
// its companions serve.
std::unique_ptr<QuadCorpus> NewListCorpus(ExecContext* context, std::vector<SearchedQuad> quads,
                                          std::optional<std::vector<TermId>> stored_with = {});

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_QUAD_CORPUS_H_
