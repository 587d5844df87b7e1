// The part of TransactionHandler that runs on the home of a transaction.
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/http/rdf4j_transactions.h"
#include "node/http/transaction_handler.h"
#include "node/http/transaction_requests.h"
#include "node/http/update_handler.h"
#include "node/query/transaction_scope.h"
#include "node/shard/session_http.h"
#include "node/update/optimistic_commit.h"
#include "node/update/update_counts.h"

namespace quadraft::node {
namespace {

// RDF4J's clients expect 400 for a transaction that the server does not have.
Status InProtocolOf(const http::Request& request, const Status& status) {
  const int code = sparql::HttpStatusFor(status);
  const bool unknown = IsOfRdf4jTransaction(request) && (code == 404 || code == 410);
  return unknown ? sparql::WithHttpStatus(status, 400) : status;
}

// Tells the client that the error has doomed its transaction.
Status AsDoom(Status status) {
  return sparql::WithAdvice(std::move(status),
                            "This has ended the transaction, and nothing of it was done.");
}

// RDF4J's Java client sends a request again if its connection breaks, and the protocol has nothing
// by which to tell that from a second, equal update.
//
// A proxy mixes the connections of its clients, and may send a request again itself. So it names
// the client's connection in a header, followed by a space and its own id of the request.
bool IsResentUpdate(const http::Request& request, Rdf4jAction action,
                    OpenTransaction* transaction) {
  const auto last = std::exchange(transaction->last_update, std::nullopt);
  if (action != Rdf4jAction::kUpdate) return false;
  const Hash128 content = Fingerprint(StrCat(Fingerprint(request.body).ToHex(), request.query));
  const std::string_view proxied = http::Find(request.headers, "quadraft-connection");
  const std::string_view origin = proxied.empty() ? request.client : proxied;
  transaction->last_update.emplace(content, origin);
  if (!last || last->first != content) return false;
  const bool is_same_request = !proxied.empty() && last->second == proxied;
  const auto connection = [](std::string_view text) { return text.substr(0, text.find(' ')); };
  return (is_same_request || connection(last->second) != connection(origin)) &&
         !QR_MUTANT("resent-update-done-twice");
}

Status CheckSessionKnows(const StatusOr<proto::MutationResponse>& recorded, bool recovered) {
  if (!recorded.ok()) return Annotate(recorded.status(), "the session could not be asked");
  const auto verdict = static_cast<txn::SessionVerdict>(recorded->session_verdict());
  if (verdict == txn::SessionVerdict::kUnknownSession ||
      verdict == txn::SessionVerdict::kSequenceTooOld)
    return sparql::Gone("neither the transaction's node nor its session remembers the commit");
  if (recovered && IsChangedRead(SessionError(*recorded)))
    return sparql::Gone(
        "the recovery of a shard may have cost the session its record of the commit");
  return OkStatus();
}

}  // namespace

// Connects one request to its transaction.
class TransactionHandler::Scope : public TransactionScope {
 public:
  Scope(TransactionPtr transaction, const http::Request& request)
      : transaction_(std::move(transaction)),
        by_(request.by),
        written_status_(IsOfRdf4jTransaction(request) ? 200 : 204) {}

  Task<StatusOr<DatasetView>> Read(std::vector<txn::ReadPattern> patterns, Freshness freshness,
                                   MonotonicTime deadline, bool opens_all) override {
    if (freshness.at || freshness.at_time || freshness.after != Timestamp()) {
      co_return InvalidArgument(
          "a transaction reads its own snapshot; leave out `at` and `after`, or give `at` to POST "
          "/transactions");
    }
    // The transaction may end during the wait.
    const std::shared_ptr<Workspace> workspace = transaction_->workspace;
    if (workspace == nullptr) co_return transaction_->ending->why;
    StatusOr<DatasetView> dataset =
        co_await workspace->Read(std::move(patterns), by_, deadline, opens_all);
    if (!workspace->failure().ok()) co_return AsDoom(workspace->failure());
    co_return dataset;
  }

  Task<Status> Write(proto::MutationRequest request, MonotonicTime deadline) override {
    if (request.has_session()) {
      co_return InvalidArgument(
          "nothing was done: in a transaction, only the commit takes Quadraft-Session");
    }
    has_written_ = true;
    if (const std::shared_ptr<Workspace> workspace = transaction_->workspace) {
      const Status written = co_await workspace->Write(std::move(request), by_, deadline);
      if (!written.ok()) co_return AsDoom(written);
    }
    co_return transaction_->ending == nullptr ? OkStatus() : transaction_->ending->why;
  }

  int written_status() const override { return written_status_; }
  // Returns true once a well-formed update has reached the transaction.
  bool has_written() const { return has_written_; }

 private:
  const TransactionPtr transaction_;
  const PrincipalPtr by_;
  const int written_status_;
  bool has_written_ = false;
};

Task<void> TransactionHandler::ServeAtHome(InteractiveId id, http::Request request,
                                           http::ResponseWriter writer) {
  const TransactionStep step = StepOf(request);
  if (step == TransactionStep::kRollback)
    co_return co_await RollBack(std::move(id), std::move(request), std::move(writer));
  if (step == TransactionStep::kCommit) receiver_.DoomIfUploading(id);
  const auto entry = co_await transactions_.Enter(id, request.by);
  if (!entry.ok()) {
    if (step == TransactionStep::kWrite && absl::IsResourceExhausted(entry.status()))
      Doom(id, Message(entry.status()));
    RespondError(writer, InProtocolOf(request, entry.status()), AcceptOf(request));
  } else if (entry->open != nullptr) {
    co_await ServeInTurn(entry->open, std::move(request), std::move(writer));
    transactions_.Leave(*entry->open);
  } else if (step == TransactionStep::kCommit) {
    co_await AnswerLateCommit(std::move(id), *entry->ending, std::move(request), std::move(writer));
  } else {
    RespondError(writer, InProtocolOf(request, entry->ending->why), AcceptOf(request));
  }
}

Task<void> TransactionHandler::ServeInTurn(TransactionPtr transaction, http::Request request,
                                           http::ResponseWriter writer) {
  const TransactionStep step = StepOf(request);
  if (step == TransactionStep::kPing) {
    SendResponse(writer, TextResponse(200, StrCat(OpenTransactions::kIdleMax / milliseconds(1))));
  } else if (step == TransactionStep::kPrepare) {
    const std::shared_ptr<Workspace> workspace = transaction->workspace;
    const UpdateTime time = node_.services.Get<UpdateHandler>().TimeOf({}, 0, /*evaluated=*/true);
    const Status tried = co_await workspace->TryCommit(request.by, time.deadline);
    if (!tried.ok()) co_return RespondError(writer, tried, AcceptOf(request));
    SendResponse(writer, http::Response{.status = 200});
  } else if (step == TransactionStep::kCommit) {
    co_await Commit(std::move(transaction), std::move(request), std::move(writer));
  } else {
    co_await ServeData(std::move(transaction), std::move(request), std::move(writer));
  }
}

Task<void> TransactionHandler::ServeData(TransactionPtr transaction, http::Request request,
                                         http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  const bool writes = StepOf(request) == TransactionStep::kWrite;
  const auto scope = std::make_shared<Scope>(transaction, request);
  writer.notes().scope = scope;
  struct Outcome {
    explicit Outcome(Env& env) : done(env) {}
    Wakeup done;
    int status = 0;
    std::string reason;
  };
  const auto outcome = std::make_shared<Outcome>(node_.env);
  writer.OnDone([outcome](const http::AnswerNotes& notes) {
    outcome->status = notes.status;
    outcome->reason = notes.reason;
    outcome->done.Wake();
  });

  std::optional<Rdf4jAction> action;
  if (IsOfRdf4jTransaction(request)) action = Rdf4jActionOf(request).value_or(Rdf4jAction::kGet);
  if (IsResentUpdate(request, action.value_or(Rdf4jAction::kGet), transaction.get())) {
    transactions_.Doom(*transaction, 409,
                       "the same update came twice in a row, on two connections, so the "
                       "client may have sent it again by itself");
    RespondError(writer, transaction->ending->why, accept);
  } else if (action == Rdf4jAction::kDelete) {
    co_await RemoveStatements(scope, std::move(request), std::move(writer));
  } else {
    StatusOr<http::Request> plain = std::move(request);
    if (action) plain = RequestOfAction(*action, *std::move(plain));
    const Path* const path = plain.ok() ? FindPath(plain->path).path : nullptr;
    if (path != nullptr && OperationOf(*path, plain->method) != nullptr) {
      dispatcher_.Serve(*path, *std::move(plain), std::move(writer));
    } else {
      RespondError(writer, plain.ok() ? NotFound("nothing is at that path") : plain.status(),
                   accept);
    }
  }
  co_await outcome->done.Until(MonotonicTime::max());
  // A malformed request has changed nothing, and its client knows that.
  if (outcome->status >= 400 && (scope->has_written() || (writes && outcome->status != 400)))
    transactions_.Doom(*transaction, outcome->status, outcome->reason);
}

Task<void> TransactionHandler::RemoveStatements(std::shared_ptr<Scope> scope, http::Request request,
                                                http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  const size_t bytes = request.body.size();
  const UpdateTime time = node_.services.Get<UpdateHandler>().TimeOf({}, bytes, true);
  Status done = co_await node_.services.Get<Authorizer>().MayDo(auth::kWriteData, request.by);
  proto::Principal by;
  if (request.by != nullptr) EncodeBy(*request.by, request.client, &by);
  const bool has_by = request.by != nullptr;
  const auto updates = std::make_shared<StatusOr<std::vector<proto::MutationRequest>>>();
  Closure parse = [updates, request = std::move(request),
                   prefix = node_.mutations.FreshBlankPrefix()]() mutable {
    *updates = RemovalsOf(std::move(request), prefix);
  };
  co_await RunOverWriteSets(node_.env.executor(), bytes, std::move(parse));
  done.Update(updates->status());
  writer.notes().changes = true;
  for (size_t i = 0; done.ok() && i < (*updates)->size(); ++i) {
    proto::MutationRequest& update = (**updates)[i];
    if (has_by) *update.mutable_by() = by;
    done = co_await scope->Write(std::move(update), time.deadline);
  }
  if (!done.ok()) co_return RespondError(writer, done, accept);
  SendResponse(writer, http::Response{.status = scope->written_status()});
}

Task<void> TransactionHandler::Commit(TransactionPtr transaction, http::Request request,
                                      http::ResponseWriter writer) {
  UpdateHandler& updates = node_.services.Get<UpdateHandler>();
  const std::string accept = AcceptOf(request);
  const StatusOr<CommitParameters> parameters = DecodeCommitParameters(transaction->id, request);
  if (!parameters.ok()) co_return RespondError(writer, parameters.status(), accept);
  transaction->committing = true;
  const std::shared_ptr<Workspace> workspace = transaction->workspace;
  if (!workspace->has_writes() && !parameters->session) {
    const StatusOr<proto::MutationResponse> done =
        CountsResponse(workspace->snapshot().value_or(Timestamp()).value(), 0, 0);
    transactions_.NoteCommit(*transaction, done, /*counted=*/true, /*session=*/0);
    co_return updates.Respond(done, Success(), /*counted=*/true, accept, writer);
  }
  proto::MutationRequest mutation = co_await workspace->CommitRequest();
  const UpdateTime time =
      updates.TimeOf(parameters->options, mutation.ByteSizeLong(), mutation.write_set().empty());
  if (parameters->session) *mutation.mutable_session() = *parameters->session;
  if (request.by != nullptr) EncodeBy(*request.by, request.client, mutation.mutable_by());
  Success success;
  success.on_outcome = [this, transaction, session = parameters->SessionKey()](
                           const StatusOr<proto::MutationResponse>& answer, bool counted) {
    transactions_.NoteCommit(*transaction, answer, counted, session);
  };
  co_await updates.Mutate(std::move(mutation), time, accept, std::move(success), std::move(writer));
}

Task<void> TransactionHandler::AnswerLateCommit(InteractiveId id, TransactionEnding ending,
                                                http::Request request,
                                                http::ResponseWriter writer) {
  UpdateHandler& updates = node_.services.Get<UpdateHandler>();
  const std::string accept = AcceptOf(request);
  const StatusOr<CommitParameters> parameters = DecodeCommitParameters(id, request);
  if (!parameters.ok()) co_return RespondError(writer, parameters.status(), accept);
  const bool unknown = ending.kind == TransactionEnding::Kind::kUnknown;
  // The session knows the outcome only if the first commit was sent in it.
  if (unknown && parameters->session &&
      (!ending.answer || ending.session == parameters->SessionKey())) {
    OptimisticCommit nothing;
    nothing.abandoned = true;
    proto::MutationRequest mutation = MutationOf(nothing);
    *mutation.mutable_session() = *parameters->session;
    if (request.by != nullptr) EncodeBy(*request.by, request.client, mutation.mutable_by());
    const UpdateTime time = updates.TimeOf(parameters->options, 0, /*evaluated=*/false);
    writer.notes().changes = true;
    const bool counted = co_await MayLearnCounts(node_.env.executor(), node_.access, &mutation);
    const StatusOr<proto::MutationResponse> recorded =
        co_await node_.mutations.Run(std::move(mutation), time.deadline, time.leader_timeout);
    const LogIndex session(parameters->session->number());
    const Status told =
        CheckSessionKnows(recorded, PredatesRecovery(session, transactions_.records()));
    if (told.ok()) co_return updates.Respond(recorded, Success(), counted, accept, writer);
    // That this request has done nothing says nothing about the commit.
    ending = {.why = told};
  }
  StatusOr<proto::MutationResponse> answer = InProtocolOf(request, ending.why);
  if (ending.answer) {
    answer = *ending.answer;
    if (answer.ok())
      answer->set_session_verdict(static_cast<uint32_t>(txn::SessionVerdict::kRepeated));
  } else if (unknown && QR_MUTANT("lost-home-means-aborted")) {
    answer = TransactionAborted(Message(ending.why));
  } else if (unknown) {
    const bool forgotten = sparql::HttpStatusFor(ending.why) == 410;
    answer = sparql::WithAdvice(
        DeadlineExceeded("the outcome is unknown: ", ending.why.message()),
        StrCat(forgotten ? "If this was the first try of the commit, nothing was done. Otherwise "
                           "look at the data, because no further try can tell more."
                         : "Send the commit again in a moment, or look at the data.",
               parameters->session && forgotten
                   ? ""
                   : " A commit that carries a session and a sequence from its first try on "
                     "learns its outcome, unless a recovery has lost it."));
  }
  updates.Respond(answer, Success(), ending.counted, accept, writer);
}

Task<void> TransactionHandler::RollBack(InteractiveId id, http::Request request,
                                        http::ResponseWriter writer) {
  OpenTransactions& transactions = transactions_;
  StatusOr<OpenTransactions::Entry> entry = transactions.Find(id, request.by, /*by_name=*/true);
  // A rollback does not wait for a long query, but it cannot undo a commit that has begun.
  const bool waits = entry.ok() && entry->open != nullptr && entry->open->committing;
  if (waits) entry = co_await transactions.Enter(id, request.by, /*by_name=*/true);
  Status status = entry.status();
  if (entry.ok() && entry->open != nullptr) {
    // The audit log shows when an operator ends the transaction of another user.
    writer.notes().changes = id.secret.empty();
    transactions.RollBack(*entry->open);
    if (waits) transactions.Leave(*entry->open);
  } else if (entry.ok() && (entry->ending->kind == TransactionEnding::Kind::kCommitted ||
                            entry->ending->kind == TransactionEnding::Kind::kUnknown)) {
    status = entry->ending->why;
  }
  // A refused rollback would leave the connection of RDF4J's Java client unusable.
  if (status.ok() || IsOfRdf4jTransaction(request))
    co_return SendResponse(writer, http::Response{.status = 204});
  RespondError(writer, status, AcceptOf(request));
}

}  // namespace quadraft::node
