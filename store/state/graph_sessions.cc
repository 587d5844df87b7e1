// The clients' sessions in GraphState (core/txn/session.h): applying their commands, keeping them in the store.
//
// They lie in the space, a key each, and go there with the fold that holds what their updates did.
#include <string>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/state/graph_state.h"
#include "store/state/quad_writer.h"

namespace quadraft::store {
namespace {

uint64_t OwnTimeMs(Env& env) {
  return static_cast<uint64_t>(env.clock().Now().time_since_epoch() / milliseconds(1));
}

}  // namespace

StatusOr<std::string> GraphState::ApplySession(const raft::Entry& entry, const Writing& whole, LogIndex first, QuadWriter* writer,
                                               Status* fatal) {
  Writing writing = whole;
  auto command = txn::DecodeSessionCommand(whole.encoded, &writing.encoded);
  if (!command.ok()) return Annotate(command.status(), StrCat("entry ", entry.index));
  if (QR_MUTANT("session-expires-by-own-clock")) command->time_ms = OwnTimeMs(kv_.env());
  // The command is a part of the payload only if a timestamp stands before it.
  const bool has_stamp = whole.encoded.size() < entry.payload_bytes();
  if (has_stamp && command->kind == txn::SessionCommand::Kind::kRegister)
    return txn::EncodeSessionResult(sessions_.RegisterAs(*command, LogIndex(whole.at.value())));
  txn::SessionResult result = sessions_.Begin(*command, entry.index);
  const bool together = result.verdict == txn::SessionVerdict::kRepeated && result.outcome.index >= first;
  SIM_SOMETIMES(together, "session-retry-applied-together");
  if (together && QR_MUTANT("retry-in-flight-applied-twice")) result.verdict = txn::SessionVerdict::kDone;
  if (command->kind != txn::SessionCommand::Kind::kUpdate || result.verdict != txn::SessionVerdict::kDone)
    return txn::EncodeSessionResult(result);
  result.outcome = {.index = LogIndex(whole.at.value()),
                    .fingerprint = command->fingerprint,
                    .code = command->code,
                    .message = command->message};
  if (command->code == 0) {
    QR_ASSIGN_OR_RETURN(const ApplyResult changes, ApplyWrites(entry, writing, writer, fatal));
    result.outcome.inserted = changes.inserted;
    result.outcome.deleted = changes.deleted;
  }
  sessions_.Record(*command, result.outcome);
  return txn::EncodeSessionResult(result);
}

StatusOr<std::string> GraphState::ImportSessions(const raft::Entry& entry, std::string_view payload) {
  const auto sessions = txn::DecodeSessionImport(payload);
  const Status status = sessions.ok() ? sessions_.Import(*sessions) : sessions.status();
  if (!status.ok()) return Annotate(status, StrCat("entry ", entry.index));
  return EncodeApplyResult({});
}

Status GraphState::LoadSessions() {
  const std::string prefix = SpacePrefix(kSessionKind, meta_.space);
  const auto it = kv_.NewIterator(false);
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next())
    QR_RETURN_IF_ERROR(sessions_.Restore(it->value()));
  QR_RETURN_IF_ERROR(it->status());
  sessions_.SetClock(meta_.sessions.clock_ms);
  sessions_.TakeChanged();
  // After a restore into several shards, release eacbf9c counted sessions that it never stored,
  // because their numbers were taken. Only a restored or recovered folder has this file.
  if (options_.stamped && sessions_.summary().count < meta_.sessions.count && kv_.env().disk().Exists("cluster-name")) {
    kv_.env().Log(LogLevel::kWarning, StrCat("state: ", meta_.sessions.count - sessions_.summary().count,
                                             " sessions were counted but never stored after a restore; the count is corrected"));
    meta_.sessions = sessions_.summary();
  }
  if (const txn::SessionSummary& found = sessions_.summary(); found != meta_.sessions) {
    return DataLoss("state: ", found.count, " sessions with digest ", found.digest.ToHex(), ", expected ",
                    meta_.sessions.count, " with ", meta_.sessions.digest.ToHex());
  }
  return OkStatus();
}

void GraphState::PutSessions(KvBatch* batch) {
  if (QR_MUTANT("session-applied-twice-after-restart")) return;
  for (const LogIndex number : sessions_.TakeChanged()) {
    const std::string encoded = sessions_.Encode(number);
    if (encoded.empty()) {
      batch->Delete(SessionKey(meta_.space, number));
    } else {
      batch->Put(SessionKey(meta_.space, number), encoded);
    }
  }
  meta_.sessions = sessions_.summary();
}

}  // namespace quadraft::store
