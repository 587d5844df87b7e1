// What the spatial searches share: finding the postings whose boxes may match, and reading the
// literals that their boxes do not decide.
#ifndef QUADRAFT_CORE_GEO_CANDIDATES_H_
#define QUADRAFT_CORE_GEO_CANDIDATES_H_

#include <string_view>
#include <vector>

#include "core/geo/figure.h"
#include "core/search/search.h"

namespace quadraft::geo {

// The part of an index that one search looks at.
struct Selection {
  // The cells that touch these boxes are read.
  std::vector<Box> windows;
  // One key besides those of cells may be read too.
  std::string_view key;
};

// Says whether all, none or perhaps some of the geometries inside a box match.
using SideTest = absl::FunctionRef<Side(const Box& box)>;
using CandidateSink = absl::FunctionRef<void(TermId literal, const Box& box, Side side)>;

// Calls `add` for the selected postings that are not kOutside, perhaps several times for a literal.
// `held` returns the memory that the caller holds.
Status VisitCandidates(search::Corpus& corpus, const search::Indexer& indexer,
                       const Selection& selection, SideTest side_of, CandidateSink add,
                       absl::FunctionRef<size_t()> held);

void SortDistinct(std::vector<TermId>* literals);

// Visits those of `literals` that have quads. `figure` is null if the literal is malformed. Returns
// the first error of `visit` or the corpus, or ResourceExhausted for too many vertices. `kept`
// may be null.
Status ReadFigures(search::Corpus& corpus, std::vector<TermId> literals, KeptFigures* kept,
                   absl::FunctionRef<Status(TermId literal, uint32_t quads, Figure* figure)> visit);

// Returns the literals of the corpus that are not in `literals`, which may have any order.
StatusOr<std::vector<TermId>> LiteralsBesides(search::Corpus& corpus, std::vector<TermId> literals);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_CANDIDATES_H_
