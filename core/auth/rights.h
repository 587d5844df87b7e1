// All that somebody may do: the rights of his role, those of his groups' roles, and what is granted
// to him and to them.
//
//   const Rights rights =
//       RightsOf(principal, [&](std::string_view record) -> const Account* { ... });
//   rights.May(kOperate)
#ifndef QUADRAFT_CORE_AUTH_RIGHTS_H_
#define QUADRAFT_CORE_AUTH_RIGHTS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/account.h"
#include "core/auth/grants.h"
#include "core/auth/limits.h"
#include "core/auth/principal.h"
#include "core/auth/roles.h"

namespace quadraft::auth {

struct Rights {
  uint8_t rights = 0;  // kSee, kOperate, kAdmin.
  GraphRights graphs;
  std::string roles;  // "reader, and writer by group staff", for people.
  Limits limits;      // Of the roles together.
  // The purposes for which the principal has grants, in sorted order.
  std::vector<std::string> purposes = {};
  // The earliest end of a grant that allows something, or zero. The rights are outdated from then.
  uint64_t until = 0;
  // The principal may read every graph of every dataset.
  bool reads_all_datasets = false;
  // The principal's dataset does not exist, or must look as if it did not.
  bool lacks_dataset = false;

  bool May(Right right) const;
};

// Returns whether an outside party (an identity provider, a directory, Kerberos, a certificate
// authority) vouches for `principal` under the name of a user who has a password in the cluster.
// Such a principal is not that user: the outside party chooses its names without knowing ours.
// `user` is the user account with the principal's name, or null.
bool ClaimsLocalAccount(const Principal& principal, const Account* user);

// A principal that claims a local account has no rights at all.
// `find`: the account of a record ("user/alice"), or null. `limits_of`: what admins have set for a
// role; null: nothing for any.
//
// A grant with a purpose counts only if the principal states that purpose. A grant that allows
// something does not count if it has ended by `now_s`, in seconds since 1970. A denial counts for
// as long as the account has it. Only the grants in the principal's dataset count. The roles
// `reader` and `writer` are about the dataset `ds`, and `admin` is about all.
Rights RightsOf(const Principal& principal,
                const std::function<const Account*(std::string_view record)>& find,
                const std::function<Limits(std::string_view role)>& limits_of = nullptr,
                uint64_t now_s = 0);

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_RIGHTS_H_
