#include "node/compliance/logouts.h"

#include <utility>
#include <vector>

#include "node/auth/owner_name.h"
#include "node/base/parallel_steps.h"
#include "node/base/service.h"
#include "node/compliance/report.h"

namespace quadraft::node {
namespace {

JsonObject LoginJson(const LoginRecord& login) {
  JsonObject out;
  AddEscaped(&out, "id", login.id);
  AddEscaped(&out, "user", login.user);
  AddEscaped(&out, "proof", login.proof);
  AddEscaped(&out, "from", login.from);
  AddEscaped(&out, "agent", login.agent);
  out.Add("begun", auth::UtcText(login.begun));
  out.Add("ends", auth::UtcText(login.ends));
  return out;
}

}  // namespace

Task<Status> Logouts::Admit(PrincipalPtr by) {
  if (context_.system.is_witness())
    co_return Unavailable("this node is a witness, which keeps no logins: ask another node");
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
  std::string rows;
  for (const LoginRecord& login : records_.List()) {
    if (!MaySee(by, login) || (user && login.user != *user)) continue;
    StrAppend(&rows, rows.empty() ? "" : ",\n ", LoginJson(login).Text());
  }
  co_return StrCat("{\"logins\": [", rows, "]}");
}

Task<StatusOr<std::string>> Logouts::End(PrincipalPtr by, std::string id) {
  QR_CO_RETURN_IF_ERROR(co_await Admit(by));
  const std::optional<LoginRecord> login = records_.Find(id);
  if (!login || !MaySee(by, *login)) {
    co_return NotFound(
        "there is no such login, or it has ended already; `quadraft user logins` lists the ids");
  }
  QR_CO_RETURN_IF_ERROR(co_await records_.Remove(id, context_.Now() + AccountRecords::kTimeout));
  const auto waiting = std::make_shared<std::set<NodeId>>();
  ParallelSteps steps(context_.env, context_.tasks);
  for (const NodeId member : context_.members()) {
    if (member == context_.self) continue;
    waiting->insert(member);
    steps.Add(Confirm(member, waiting));
  }
  // The answer names the members that are late.
  (co_await steps.Await(context_.Now() + kConfirmTimeout)).IgnoreError();
  std::string late;
  for (const NodeId member : *waiting) StrAppend(&late, late.empty() ? "" : ", ", member);
  JsonObject out;
  out.AddRaw("ended", LoginJson(*login).Text());
  out.AddRaw("unconfirmed", StrCat("[", late, "]"));
  co_return out.Text();
}

// The step itself always succeeds, so that one failure does not end the wait for the others.
Task<Status> Logouts::Confirm(NodeId member, std::shared_ptr<std::set<NodeId>> waiting) {
  proto::ComplianceCall call;
  call.set_kind(proto::ComplianceCall::CATCH_UP);
  const StatusOr<std::string> answer = co_await context_.Call(member, call, kConfirmTimeout);
  if (answer.ok()) waiting->erase(member);
  co_return OkStatus();
}

}  // namespace quadraft::node
