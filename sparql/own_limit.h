// ResourceExhausted by a limit that the same request will meet again, whenever and wherever it is
// sent. What has no room just now (the memory of all queries, a full disk) is plain
// ResourceExhausted.
//
//   // HTTP: 422 in place of 429.
//   return OverOwnLimit("the query would need more than ...; --query-memory-mb raises it");
#ifndef QUADRAFT_SPARQL_OWN_LIMIT_H_
#define QUADRAFT_SPARQL_OWN_LIMIT_H_

#include <string_view>

#include "absl/strings/cord.h"
#include "core/base/status.h"

namespace quadraft::sparql {

// A payload of a Status: the HTTP status that fits better than that of its code. Nodes hand it on
// to each other.
inline constexpr std::string_view kHttpStatusPayload = "quadraft/http-status";

template <typename... Pieces>
Status OverOwnLimit(const Pieces&... pieces) {
  Status status = ResourceExhausted(pieces...);
  status.SetPayload(Absl(kHttpStatusPayload), absl::Cord("422"));
  return status;
}

// Marks a ResourceExhausted from a parser, whose limits depend only on the text. It returns any
// other status unchanged.
inline Status AsOwnLimit(const Status& status) {
  return absl::IsResourceExhausted(status) ? OverOwnLimit(Message(status)) : status;
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_OWN_LIMIT_H_
