#include "sim/checkers/committed_log.h"

#include "core/txn/commit_placeholder.h"
#include "core/txn/records.h"

namespace quadraft::sim {
StatusOr<txn::WriteSet> CommittedLog::WritesOf(LogIndex index, std::string_view payload,
                                               std::optional<txn::SessionCommand>* command) {
  if (txn::IsRecordChanges(payload)) return txn::WriteSet();
  if (!txn::IsSessionCommand(payload)) return Decode(payload);
  QR_ASSIGN_OR_RETURN(*command, txn::DecodeSessionCommand(payload));
  const bool first = sessions_.Append(**command, index) == SessionModel::Ruling::kDo;
  if (!first || (*command)->code != 0) {
    if (first) {
      sessions_.Record(**command, {.index = index,
                                   .fingerprint = (*command)->fingerprint,
                                   .code = (*command)->code,
                                   .message = (*command)->message});
    }
    session_summary_ = sessions_.Summary();
    command->reset();
    return txn::WriteSet();
  }
  return Decode((*command)->writes);
}

Status CommittedLog::StartAfter(LogIndex index, const txn::SessionTable& sessions) {
  start_ = index;
  SkipThrough(index);
  for (const rdf::Quad& quad : data().Quads()) digest_.Add(rdf::QuadFingerprint(quad));
  QR_RETURN_IF_ERROR(sessions_.Load(sessions));
  session_summary_ = sessions_.Summary();
  entries_[0].digest = digest_;
  for (const rdf::Quad& quad : internal_data().Quads())
    entries_[0].internal_digest.Add(rdf::QuadFingerprint(quad));
  entries_[0].sessions = session_summary_;
  return OkStatus();
}

Status CommittedLog::Append(const raft::Entry& entry) {
  const Hash128 internal_digest = entries_.back().internal_digest;
  Entry& done = entries_.emplace_back();
  done.internal_digest = internal_digest;
  done.digest = digest_;
  done.sessions = session_summary_;
  const std::optional<std::string> payload = PayloadOf(entry);
  if (!payload) return OkStatus();
  if (txn::IsRecordChanges(*payload)) {
    QR_ASSIGN_OR_RETURN(done.records, txn::DecodeRecordChanges(*payload));
  }
  std::optional<txn::SessionCommand> command;  // Of an update that is done.
  auto writes = WritesOf(entry.index, *payload, &command);
  if (!writes.ok())
    return Internal("entry ", entry.index, " is nothing that can be applied: ", Message(writes.status()));
  txn::FillCommitPlaceholders(Timestamp(entry.index.value()), &*writes);
  Do(*writes, &done);
  for (const rdf::Quad& quad : done.erased) digest_.Subtract(rdf::QuadFingerprint(quad));
  for (const rdf::Quad& quad : done.inserted) digest_.Add(rdf::QuadFingerprint(quad));
  done.digest = digest_;
  for (const rdf::Quad& quad : done.internal_erased) done.internal_digest.Subtract(rdf::QuadFingerprint(quad));
  for (const rdf::Quad& quad : done.internal_inserted) done.internal_digest.Add(rdf::QuadFingerprint(quad));
  if (command) {
    sessions_.Record(*command, {.index = entry.index,
                                .fingerprint = command->fingerprint,
                                .inserted = done.inserted.size(),
                                .deleted = done.erased.size()});
    session_summary_ = sessions_.Summary();
  }
  done.sessions = session_summary_;
  return Tell(commit(), done);
}

std::string CommittedLog::Contradiction(uint64_t place, uint64_t inserted, uint64_t deleted) const {
  if (LogIndex{place} <= start_ || LogIndex{place} > commit()) return "acknowledged write lost: no server was seen to have committed that entry";
  const Entry& entry = at(LogIndex{place});
  if (inserted == entry.inserted.size() && deleted == entry.erased.size()) return "";
  return StrCat("acknowledged write: the entry inserted ", entry.inserted.size(), " and deleted ", entry.erased.size(), " quads");
}

}  // namespace quadraft::sim
