// What a login may do besides reading and writing data, and the built-in roles that give it.
//
//   const Role* role = FindRole("operator");      // Null: there is no such role.
#ifndef QUADRAFT_CORE_AUTH_ROLES_H_
#define QUADRAFT_CORE_AUTH_ROLES_H_

#include <cstdint>
#include <span>
#include <string_view>

namespace quadraft::auth {

// What a path asks for (node/http/paths.h). Bits, of which a role has several.
enum Right : uint8_t {
  kOpen = 0,       // Nothing: whoever reaches the node.
  kSee = 1,        // To have logged in: the cluster's health, and what one may do oneself.
  kReadData = 2,   // To read some graph; which ones, the grants say (grants.h).
  kWriteData = 4,  // To insert into some graph, or to delete from it.
  kOperate = 8,    // To run the cluster: members, upgrades, backups, others' queries.
  kAdmin = 16,     // To say who may do what, and to change the cluster's settings.
  kReadOrWrite = kReadData | kWriteData,  // One of them, by what the request turns out to ask for.
};
std::string_view NameOf(Right right);  // "operate"

struct Role {
  std::string_view name;
  uint8_t rights;   // kSee, kOperate and kAdmin; the others follow from `actions` and from grants.
  uint8_t actions;  // In every graph: bits of Action (grants.h).
  std::string_view says;
};
std::span<const Role> Roles();
const Role* FindRole(std::string_view name);

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_ROLES_H_
