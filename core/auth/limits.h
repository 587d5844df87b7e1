// What the queries of one login may take of a node, by its roles. Admins set it, and the cluster's
// records keep it:
//
//   role/reader   {"queries":4,"rows":100000,"memory_mb":256,"seconds":30}
#ifndef QUADRAFT_CORE_AUTH_LIMITS_H_
#define QUADRAFT_CORE_AUTH_LIMITS_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::auth {

inline constexpr std::string_view kRoleRecords = "role/";

// Zero: no other limit than the settings of the node give.
struct Limits {
  uint64_t queries = 0;    // At once, on each node.
  uint64_t rows = 0;       // Of one answer.
  uint64_t memory_mb = 0;  // Of one query's intermediate results.
  uint64_t seconds = 0;    // Of one query.

  // Whoever has two roles may take what either allows.
  void Widen(const Limits& other);
  // A token that is bounded by a role may take what both allow.
  void Narrow(const Limits& other);

  std::string Encode() const;
  // InvalidArgument names the member that is wrong, and those that there are.
  static StatusOr<Limits> Decode(std::string_view json);
  friend bool operator==(const Limits&, const Limits&) = default;
};

struct LimitField {
  std::string_view name;
  uint64_t Limits::* value;
  uint64_t max;
  std::string_view says;
};
std::span<const LimitField> LimitFields();

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_LIMITS_H_
