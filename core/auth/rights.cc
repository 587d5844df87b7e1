#include "core/auth/rights.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace quadraft::auth {
namespace {

constexpr std::string_view kRoleOrigin = "role ";

class Sum {
 public:
  Sum(const Principal& by, uint64_t now_s)
      : purpose_(by.purpose), dataset_(by.dataset), now_s_(now_s) {}

  void Add(const Account& account, std::string_view whose) {
    if (const Role* const role = FindRole(account.role)) {
      rights_ |= role->rights;
      AddRole(*role, whose);
    }
    for (Grant grant : account.grants) {
      const bool ends = !grant.deny && grant.until != 0;
      if (ends && grant.until <= now_s_) continue;
      if (ends && (until_ == 0 || grant.until < until_)) until_ = grant.until;
      if (!grant.purpose.empty() && Counts(grant)) purposes_.insert(grant.purpose);
      if (!grant.purpose.empty() && grant.purpose != purpose_) continue;
      grant.origin = whose;
      grants_.push_back(std::move(grant));
    }
  }

  // Takes away what the role of a token does not have. Denials stay.
  void Limit(const Role& role) {
    rights_ &= role.rights;
    const uint8_t actions = role.actions;
    std::erase_if(grants_, [actions](Grant& grant) {
      if (grant.deny) return false;
      if ((grant.actions & kManage) != 0) grant.actions = kAllActions;
      grant.actions &= actions;
      return grant.actions == 0;
    });
    StrAppend(&roles_, ", as far as ", role.name, " goes");
    within_ = role.name;
  }

  Rights Take(const std::function<Limits(std::string_view role)>& limits_of) {
    const Limits limits = limits_of ? LimitsBy(limits_of) : Limits();
    std::vector<Grant> everywhere = grants_;
    std::erase_if(everywhere,
                  [](const Grant& grant) { return !grant.deny && grant.dataset != kAllDatasets; });
    std::erase_if(grants_, [this](const Grant& grant) { return !Counts(grant); });
    // The grant of a role reads the same as it does in a cluster with one dataset.
    for (Grant& grant : grants_) {
      if (grant.origin.starts_with(kRoleOrigin)) grant.dataset = dataset_;
    }
    return {.rights = rights_,
            .graphs = GraphRights(std::move(grants_)),
            .roles = std::move(roles_),
            .limits = limits,
            .purposes = {purposes_.begin(), purposes_.end()},
            .until = until_,
            .reads_all_datasets = GraphRights(std::move(everywhere)).Everywhere(kRead)};
  }

 private:
  bool Counts(const Grant& grant) const {
    return grant.dataset == dataset_ || grant.dataset == kAllDatasets;
  }

  Limits LimitsBy(const std::function<Limits(std::string_view role)>& limits_of) const {
    // A role that gives nothing does not free anybody from the limits of another one.
    const std::string_view nothing = Roles().front().name;
    const bool has_more = std::any_of(held_.begin(), held_.end(),
                                      [&](std::string_view role) { return role != nothing; });
    std::optional<Limits> limits;
    for (const std::string_view role : held_) {
      if (has_more && role == nothing) continue;
      const Limits its = limits_of(role);
      if (limits) {
        limits->Widen(its);
      } else {
        limits = its;
      }
    }
    if (!limits) limits = limits_of(nothing);  // Of somebody who has no account here.
    if (!within_.empty()) limits->Narrow(limits_of(within_));
    return *limits;
  }

  void AddRole(const Role& role, std::string_view whose) {
    held_.push_back(role.name);
    StrAppend(&roles_, roles_.empty() ? "" : ", ", role.name, " by ", whose);
    if (role.actions == 0) return;
    grants_.push_back({.actions = role.actions,
                       .origin = StrCat(kRoleOrigin, role.name, " of ", whose),
                       .dataset = std::string((role.rights & kAdmin) != 0 ? kAllDatasets : "")});
  }

  const std::string_view purpose_, dataset_;
  const uint64_t now_s_;
  std::set<std::string> purposes_;
  uint64_t until_ = 0;
  uint8_t rights_ = kSee;  // Of everybody who has logged in.
  std::vector<Grant> grants_;
  std::string roles_;
  std::vector<std::string_view> held_;
  std::string_view within_;  // The role that bounds a token; empty: none.
};

}  // namespace

bool Rights::May(Right right) const {
  switch (right) {
    case kOpen:
      return true;
    case kReadData:
      return graphs.Anywhere(kRead);
    case kWriteData:
      return graphs.Anywhere(kInsert) || graphs.Anywhere(kDelete);
    case kReadOrWrite:
      return May(kReadData) || May(kWriteData);
    default:
      return (rights & right) != 0;
  }
}

bool ClaimsLocalAccount(const Principal& principal, const Account* user) {
  if (user == nullptr || user->password.empty()) return false;
  // The cluster's own proofs are listed, so that any new way to log in starts out as external.
  const bool own = principal.proof == "password" || principal.proof == "token" ||
                   principal.proof == "admin-token" ||
                   (principal.proof == "certificate" && principal.login != kExternalCertificate);
  return !own;
}

Rights RightsOf(const Principal& principal,
                const std::function<const Account*(std::string_view record)>& find,
                const std::function<Limits(std::string_view role)>& limits_of, uint64_t now_s) {
  if (principal.name.empty()) return {};
  Sum sum(principal, now_s);
  std::vector<std::string> groups = principal.groups;
  const bool token_itself = principal.proof == "token" && principal.limit.empty();
  const std::string record = StrCat(token_itself ? kTokenRecords : kUserRecords, principal.name);
  if (const Account* const own = find(record)) {
    if (ClaimsLocalAccount(principal, own))
      return {.roles = "no role, because a user of the cluster has this name and a password"};
    sum.Add(*own, StrCat(token_itself ? "token " : "user ", principal.name));
    groups.insert(groups.end(), own->groups.begin(), own->groups.end());
  }
  std::sort(groups.begin(), groups.end());
  groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
  for (const std::string& group : groups) {
    if (const Account* const of_all = find(StrCat(kGroupRecords, group)))
      sum.Add(*of_all, StrCat("group ", group));
  }
  if (!principal.limit.empty()) {
    const Role* const limit = FindRole(principal.limit);
    sum.Limit(limit != nullptr ? *limit : Roles().front());
  }
  return sum.Take(limits_of);
}

}  // namespace quadraft::auth
