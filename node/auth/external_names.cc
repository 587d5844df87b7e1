#include "node/auth/external_names.h"

#include <algorithm>

#include "core/auth/account.h"
#include "core/rdf/text.h"

namespace quadraft::node {

bool IsExternalName(std::string_view name) {
  return auth::CheckGroupName(name).ok() && rdf::CheckUtf8(name).ok();
}

Status CheckExternalNames(const auth::Principal& by) {
  if (by.groups.size() > kExternalGroupsMax)
    return InvalidArgument("the user has more than ", kExternalGroupsMax, " groups");
  const bool user_fits = IsExternalName(by.name);
  if (user_fits && std::ranges::all_of(by.groups, IsExternalName)) return OkStatus();
  return InvalidArgument("the name of ", user_fits ? "a group" : "the user",
                         " must be UTF-8 of 1 to ", auth::kNameBytesMax,
                         " bytes, without control characters or a space at either end");
}

}  // namespace quadraft::node
