#include "node/compliance/logouts.h"

#include <utility>
#include <vector>

#include "core/base/unavailable_here.h"
#include "node/auth/owner_name.h"
#include "node/base/service.h"
#include "node/compliance/report.h"

namespace quadraft::node {
namespace {

Json LoginJson(const LoginRecord& login) {
  return {{"id", EscapedJson(login.id)},       {"user", EscapedJson(login.user)},
          {"proof", EscapedJson(login.proof)}, {"from", EscapedJson(login.from)},
          {"agent", EscapedJson(login.agent)}, {"begun", auth::UtcText(login.begun)},
          {"ends", auth::UtcText(login.ends)}};
}

}  // namespace

Task<Status> Logouts::Admit(PrincipalPtr by) {
  if (context_.system.is_witness())
    co_return UnavailableHere("this node is a witness, which keeps no logins: ask another node");
  QR_CO_RETURN_IF_ERROR(co_await context_.accounts.Freshen(AccountRecords::kTimeout));
  if (by == nullptr && context_.access.required())
    co_return absl::UnauthenticatedError("this request needs a login");
  QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kSee));
  co_return CheckApplicationFormats(context_.system.formats(), "the list of logins");
}

bool Logouts::MaySee(const PrincipalPtr& by, const LoginRecord& login) const {
  return context_.access.Check(by, auth::kAdmin).ok() ||
         OwnerNameOf(by.get()) == StrCat(kUserOwnerPrefix, login.user);
}

Task<StatusOr<std::string>> Logouts::List(PrincipalPtr by, std::optional<std::string> user) {
  QR_CO_RETURN_IF_ERROR(co_await Admit(by));
  Json rows;
  for (const LoginRecord& login : records_.List()) {
    if (MaySee(by, login) && (!user || login.user == *user)) rows.push_back(LoginJson(login));
  }
  co_return JsonText({{"logins", JsonLines(rows)}});
}

Task<StatusOr<std::string>> Logouts::End(PrincipalPtr by, std::string id) {
  QR_CO_RETURN_IF_ERROR(co_await Admit(by));
  const std::optional<LoginRecord> login = records_.Find(id);
  if (!login || !MaySee(by, *login)) {
    co_return NotFound(
        "there is no such login, or it has ended already; `quadraft user logins` lists the ids");
  }
  QR_CO_RETURN_IF_ERROR(co_await records_.Remove(id, context_.Now() + AccountRecords::kTimeout));
  proto::ComplianceCall call;
  call.set_kind(proto::ComplianceCall::CATCH_UP);
  std::vector<NodeId> late = context_.members();
  std::erase(late, context_.self);
  const NodeAnswers answers = co_await CallEach(context_.rpc, late, RpcMethod::kCompliance,
                                                call.SerializeAsString(), kConfirmTimeout);
  std::erase_if(late, [&answers](NodeId member) { return answers.at(member).ok(); });
  co_return JsonText({{"ended", LoginJson(*login)}, {"unconfirmed", late}});
}

}  // namespace quadraft::node
