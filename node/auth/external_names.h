// The rules for the names of users and groups that a command or a proxy reports.
#ifndef QUADRAFT_NODE_AUTH_EXTERNAL_NAMES_H_
#define QUADRAFT_NODE_AUTH_EXTERNAL_NAMES_H_

#include <cstddef>
#include <string_view>

#include "core/auth/principal.h"
#include "core/base/status.h"

namespace quadraft::node {

inline constexpr size_t kExternalGroupsMax = 1000;

// Returns true if `name` is UTF-8 of 1 to auth::kNameBytesMax bytes, without control characters and
// without a space at either end.
bool IsExternalName(std::string_view name);

// Returns InvalidArgument if a name of `by` is unusable, or if it has too many groups. No group may
// be left out instead, because a denial could apply to it. The message quotes no name.
Status CheckExternalNames(const auth::Principal& by);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_EXTERNAL_NAMES_H_
