#include "store/read/mixed_lookup.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "store/read/term_id.h"

namespace quadraft::store {

Status LookupAllMixed(const ReadView& base, std::span<const TermId> ids,
                      absl::FunctionRef<bool(TermId)> is_own,
                      absl::FunctionRef<StatusOr<std::string>(TermId)> encode_own,
                      EncodedTerms* out) {
  if (std::none_of(ids.begin(), ids.end(), is_own)) return base.LookupAll(ids, out);
  std::vector<TermId> others(ids.begin(), ids.end());
  std::replace_if(others.begin(), others.end(), is_own, kNoTerm);
  QR_RETURN_IF_ERROR(base.LookupAll(others, out));
  size_t own_bytes = 0;
  for (size_t i = 0; i < out->terms.size(); ++i) {
    if (!is_own(ids[i])) continue;
    QR_ASSIGN_OR_RETURN(std::string encoded, encode_own(ids[i]));
    own_bytes += encoded.size();
    out->Add(std::move(encoded));
    out->terms[i] = out->terms.back();
    out->terms.pop_back();
    if (own_bytes >= out->bytes_max) out->terms.resize(i + 1);
  }
  return OkStatus();
}

}  // namespace quadraft::store
