// Marks an Unavailable that the same node would give again, because it is a witness or has left the
// cluster. The HTTP answer then advises another node instead of a retry.
//
//   if (is_witness) return UnavailableHere("this node is a witness, which keeps no indexes");
#ifndef QUADRAFT_CORE_BASE_UNAVAILABLE_HERE_H_
#define QUADRAFT_CORE_BASE_UNAVAILABLE_HERE_H_

#include <string_view>

#include "absl/strings/cord.h"
#include "core/base/status.h"

namespace quadraft {

inline constexpr std::string_view kAnotherNodePayload = "quadraft/ask-another-node";

template <typename... Pieces>
Status UnavailableHere(const Pieces&... pieces) {
  Status status = Unavailable(pieces...);
  status.SetPayload(Absl(kAnotherNodePayload), absl::Cord());
  return status;
}

inline bool IsUnavailableHere(const Status& status) {
  return absl::IsUnavailable(status) && status.GetPayload(Absl(kAnotherNodePayload)).has_value();
}

}  // namespace quadraft

#endif  // QUADRAFT_CORE_BASE_UNAVAILABLE_HERE_H_
