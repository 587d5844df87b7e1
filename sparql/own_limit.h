// ResourceExhausted by a limit that the same request will meet again, whenever and wherever it is
// sent. What has no room just now (the memory of all queries, a full disk) is plain
// ResourceExhausted.
//
//   // HTTP: 422 in place of 429.
//   return OverOwnLimit("the query would need more than ...; --query-memory-mb raises it");
#ifndef QUADRAFT_SPARQL_OWN_LIMIT_H_
#define QUADRAFT_SPARQL_OWN_LIMIT_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/cord.h"
#include "core/base/status.h"

namespace quadraft::sparql {

// A payload of a Status: the HTTP status that fits better than that of its code. Nodes hand it on
// to each other.
inline constexpr std::string_view kHttpStatusPayload = "quadraft/http-status";

// Says what has set a limit on the memory or the disk space of a query, so that its error names
// what to raise. A node that runs a fragment is told only the size of the asking node's limit.
enum class LimitSource : uint8_t { kNode, kRoles, kAskingNode };

// `flag` is the node's own setting of that limit.
inline std::string NameOfLimit(LimitSource source, std::string_view flag) {
  constexpr std::string_view kOfRoles = "memory_mb of the user's roles";
  if (source == LimitSource::kRoles) return std::string(kOfRoles);
  if (source == LimitSource::kNode) return StrCat(flag, " of the node");
  return StrCat(flag, " of the node that was asked, or ", kOfRoles);
}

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
