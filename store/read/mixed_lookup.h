// ReadView::LookupAll for a view that gives ids of its own to terms that its base lacks.
#ifndef QUADRAFT_STORE_READ_MIXED_LOOKUP_H_
#define QUADRAFT_STORE_READ_MIXED_LOOKUP_H_

#include <span>
#include <string>

#include "absl/functional/function_ref.h"
#include "store/read/read_view.h"

namespace quadraft::store {

// Takes the terms of the ids for which `is_own` is true from `encode_own`, and all others from
// `base` in one batch. Each of the two sources is bounded by out->bytes_max.
Status LookupAllMixed(const ReadView& base, std::span<const TermId> ids,
                      absl::FunctionRef<bool(TermId)> is_own,
                      absl::FunctionRef<StatusOr<std::string>(TermId)> encode_own,
                      EncodedTerms* out);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_MIXED_LOOKUP_H_
