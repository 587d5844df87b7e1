// The clients' sessions in GraphState (core/txn/session.h): applying their commands. core_tables.cc keeps them in the store.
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
    return txn::EncodeSessionResult(tables_.sessions().RegisterAs(*command, LogIndex(whole.at.value())));
  txn::SessionResult result = tables_.sessions().Begin(*command, entry.index);
  const bool together = result.verdict == txn::SessionVerdict::kRepeated && result.outcome.index >= first;
  SIM_SOMETIMES(together, "session-retry-applied-together");
  if (together && QR_MUTANT("retry-in-flight-applied-twice")) result.verdict = txn::SessionVerdict::kDone;
  if (!command->is_update() || result.verdict != txn::SessionVerdict::kDone)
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
  tables_.sessions().Record(*command, result.outcome);
  return txn::EncodeSessionResult(result);
}

StatusOr<std::string> GraphState::ImportSessions(const raft::Entry& entry, std::string_view payload) {
  const auto sessions = txn::DecodeSessionImport(payload);
  const Status status = sessions.ok() ? tables_.sessions().Import(*sessions) : sessions.status();
  if (!status.ok()) return Annotate(status, StrCat("entry ", entry.index));
  return EncodeApplyResult({});
}

}  // namespace quadraft::store
