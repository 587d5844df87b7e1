#include "node/update/session_change.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/replica/codec.h"
#include "core/txn/stamp.h"

namespace quadraft::node {

Task<StatusOr<DatasetView>> SessionChange::Begin() {
  QR_CO_RETURN_IF_ERROR(
      co_await parts_.system.FreshenAccounts(update_.request->has_by(), update_.deadline));
  const proto::SessionRequest& request = update_.request->session();
  if (request.kind() == proto::SessionRequest::REGISTER) {
    QR_CO_ASSIGN_OR_RETURN(number_, co_await parts_.oracle.AllocateUnique(update_.deadline));
  }
  // A leader counts the time of sessions on from what its state has, so that must be complete.
  QR_CO_RETURN_IF_ERROR(co_await parts_.home.WaitUntilReady(update_.deadline));
  if (request.kind() == proto::SessionRequest::ASK) {
    QR_CO_ASSIGN_OR_RETURN(const auto known, co_await parts_.enrolments->AskHere(
                                                 update_, parts_.home, *parts_.leader));
    known_ = known ? Sessions::ResponseOf({.kind = txn::SessionCommand::Kind::kUpdate}, *known)
                   : proto::MutationResponse();
  }
  co_return DatasetView();
}

StatusOr<txn::SessionCommand> SessionChange::BeginCommand() {
  using Kind = txn::SessionCommand::Kind;
  Shard& shard = parts_.home;
  if (!shard.leads()) return Unavailable("this node does not lead group ", shard.group());
  if (shard.is_frozen()) return Unavailable("the session's shard is being split or merged");
  txn::SessionCommand command = shard.sessions().CommandOf(update_.request->session());
  if (command.kind == Kind::kRegister) {
    const bool enrols = update_.request->session().enrolled() &&
                        parts_.system.formats() >= replica::kWireVersionEnrolledSessions;
    command.session = {LogIndex(enrols ? txn::kEnrolledSessionBit : 0),
                       KeyWithHomeIn(parts_.buckets, command.session.key)};
  }
  // A recovery may have cost the home the end of the session, after which guests were dropped.
  if (command.kind == Kind::kEnrol &&
      PredatesRecovery(command.session.index, parts_.system.state().records()))
    command.kind = Kind::kClose;
  if (command.kind != Kind::kRelease) return command;
  const std::shared_ptr<EnrolmentTable> table = parts_.leader->enrolments();
  if (table == nullptr) return Unavailable("this node does not lead group ", shard.group());
  if (!QR_MUTANT("release-keeps-enrolment")) table->sessions.erase(command.session);
  return command;
}

Task<StatusOr<UpdateAttempt::Verdict>> SessionChange::Validate(const StatusOr<Evaluated>&) {
  co_return Verdict::kValid;
}

// Such a transaction can still commit, at a timestamp that another shard has yet to choose.
Task<Status> SessionChange::AwaitPrepared(txn::SessionId session) {
  Shard& shard = parts_.home;
  const auto is_of_session = [&](const txn::TransactionHead& head) {
    const auto prepare = shard.state().transactions().FindPrepared(head.id);
    if (prepare == nullptr || prepare->session.empty()) return false;
    const StatusOr<txn::SessionCommand> update = txn::DecodeSessionCommand(prepare->session);
    return update.ok() && update->session == session;
  };
  while (shard.holds_data() && shard.env().clock().Now() < update_.deadline) {
    if (std::ranges::none_of(shard.state().transactions().Unfinished(), is_of_session))
      co_return OkStatus();
    co_await shard.changed().After(shard.changed().count(), update_.deadline);
  }
  co_return DeadlineExceeded("a transaction of the session is not decided yet");
}

Task<StatusOr<proto::MutationResponse>> SessionChange::Commit(StatusOr<Evaluated> result) {
  QR_CO_RETURN_IF_ERROR(result.status());
  Shard& home = parts_.home;
  QR_CO_ASSIGN_OR_RETURN(const txn::SessionCommand command, BeginCommand());
  std::string payload = txn::EncodeSessionCommand(command);
  if (number_ != Timestamp()) payload = txn::EncodeStamped(number_, payload);
  auto propose = [&](auto done) { home.Propose(std::move(payload), std::move(done)); };
  QR_CO_ASSIGN_OR_RETURN(const replica::ProposalResult applied,
                         co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose)));
  QR_CO_ASSIGN_OR_RETURN(txn::SessionResult kept, txn::DecodeSessionResult(applied.result));
  if (update_.request->session().kind() == proto::SessionRequest::ENROL &&
      command.kind == txn::SessionCommand::Kind::kClose)
    kept = {.verdict = txn::SessionVerdict::kUnknownSession};
  const bool ends = command.kind == txn::SessionCommand::Kind::kClose ||
                    command.kind == txn::SessionCommand::Kind::kRelease;
  if (ends && txn::IsEnrolled(command.session.index))
    QR_CO_RETURN_IF_ERROR(co_await AwaitPrepared(command.session));
  proto::MutationResponse response = Sessions::ResponseOf(command, kept);
  if (command.kind == txn::SessionCommand::Kind::kRelease)
    response.set_released_until(parts_.buckets.end);
  co_return response;
}

}  // namespace quadraft::node
