#include "node/update/session_change.h"

#include <string>
#include <utility>

#include "core/txn/stamp.h"

namespace quadraft::node {

Task<StatusOr<DatasetView>> SessionChange::Begin() {
  QR_CO_RETURN_IF_ERROR(
      co_await parts_.system.FreshenAccounts(update_.request->has_by(), update_.deadline));
  if (update_.request->session().kind() == proto::SessionRequest::REGISTER) {
    QR_CO_ASSIGN_OR_RETURN(number_, co_await parts_.oracle.AllocateUnique(update_.deadline));
  }
  // A leader counts the time of sessions on from what its state has, so that must be complete.
  QR_CO_RETURN_IF_ERROR(co_await parts_.home.WaitUntilReady(update_.deadline));
  co_return DatasetView();
}

Task<StatusOr<UpdateAttempt::Verdict>> SessionChange::Validate(const StatusOr<Evaluated>&) {
  co_return Verdict::kValid;
}

Task<StatusOr<proto::MutationResponse>> SessionChange::Commit(StatusOr<Evaluated> result) {
  QR_CO_RETURN_IF_ERROR(result.status());
  Shard& home = parts_.home;
  if (!home.leads()) co_return Unavailable("this node does not lead group ", home.group());
  if (home.is_frozen()) co_return Unavailable("the session's shard is being split or merged");
  txn::SessionCommand command = home.sessions().CommandOf(update_.request->session());
  const bool registers = number_ != Timestamp{};
  if (registers) command.session.key = KeyWithHomeIn(parts_.buckets, command.session.key);
  std::string payload = txn::EncodeSessionCommand(command);
  if (registers) payload = txn::EncodeStamped(number_, payload);
  auto propose = [&](auto done) { home.Propose(std::move(payload), std::move(done)); };
  QR_CO_ASSIGN_OR_RETURN(const replica::ProposalResult applied,
                         co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose)));
  QR_CO_ASSIGN_OR_RETURN(const txn::SessionResult kept, txn::DecodeSessionResult(applied.result));
  co_return Sessions::ResponseOf(command, kept);
}

}  // namespace quadraft::node
