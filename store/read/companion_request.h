// What a search asks of a view (ReadView::CompanionsOf), and the scan that stands in for a missing
// companion (docs/adr/0044-companions.md).
//
//   search::Companions companions;
//   QR_RETURN_IF_ERROR(view.CompanionsOf(request, &companions));
#ifndef QUADRAFT_STORE_READ_COMPANION_REQUEST_H_
#define QUADRAFT_STORE_READ_COMPANION_REQUEST_H_

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "core/search/search.h"
#include "store/read/read_view.h"
#include "store/read/term_id.h"

namespace quadraft::store {

struct CompanionRequest {
  const search::Indexer& indexer;
  // The indexer's definition covers these predicates. If there are none, it covers all, and all
  // are searched.
  std::span<const TermId> predicates;
  // A companion that is made only for this request may leave out the postings that fail this test.
  search::PostingTest needed;
  // A scan calls this at intervals with the memory that its postings take so far, and fails with
  // its error.
  absl::FunctionRef<Status(size_t bytes)> progress;
  // A view that hides graphs sets this flag, because its companions also reflect hidden quads. The
  // pointer may be null.
  bool* hides_graphs = nullptr;
};

constexpr bool IsLiteralId(TermId id) {
  return TagOf(id) >= IdTag::kLiteral && TagOf(id) <= IdTag::kDate;
}
// Returns false for the inline values other than strings.
constexpr bool MayHavePostings(TermId id) {
  return TagOf(id) == IdTag::kLiteral || TagOf(id) == IdTag::kString;
}
// Returns false for the ids that an indexer has no keys for, given its `indexes_numbers`.
constexpr bool IsIndexedId(TermId id, bool with_numbers) {
  return MayHavePostings(id) ||
         (with_numbers && TagOf(id) >= IdTag::kInteger && TagOf(id) <= IdTag::kDouble);
}

// Reads the terms of `literals` from `view`, and appends a companion with their needed postings.
// The ids may come in any order and more than once.
Status IndexLiterals(const ReadView& view, std::vector<TermId> literals,
                     const CompanionRequest& request, search::Companions* out);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_COMPANION_REQUEST_H_
