#include "node/placement/transaction_journal.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "core/env/executor.h"
#include "core/txn/decision_batch.h"

namespace quadraft::node {
namespace {

// An estimate of what the containers take for one prepare of a note.
constexpr size_t kNoteOverheadBytes = 384;

}  // namespace

Task<void> TransactionJournal::Run() {
  while (true) {
    co_await Sleep(context_.env.executor(), context_.options.report_interval);
    if (!context_.shards.elastic()) continue;
    ReadLogs();
    Trim();
  }
}

void TransactionJournal::ReadLogs() {
  std::map<GroupId, LogPosition> log_positions;
  for (const Shards::Part& part : context_.shards.all()) {
    if (!part.shard->is_local()) continue;
    const GroupId group = part.shard->group();
    ReadLog(part, &(log_positions[group] = log_positions_[group]));
  }
  log_positions_ = std::move(log_positions);
}

void TransactionJournal::ReadLog(const Shards::Part& part, LogPosition* log_position) {
  const raft::Log& log = context_.replicas.raft(part.shard->group()).log();
  const store::GraphState& state = part.shard->state();
  const LogIndex last = std::min(state.applied_index(), log.last_index());
  LogIndex& index = log_position->up_to;
  if (index < log.snapshot_index()) {
    index = log.snapshot_index();
    log_position->missed = state.newest();
  }
  // Only the first piece of a long proposal says what it is.
  bool in_pieces = index > log.snapshot_index() && index <= last &&
                   log.at(index).kind == raft::EntryKind::kPiece;
  while (index < last) {
    index = index.Next();
    const raft::Entry& entry = log.at(index);
    const bool is_piece = entry.kind == raft::EntryKind::kPiece;
    const bool continues = std::exchange(in_pieces, is_piece) && is_piece;
    const bool begins = entry.kind == raft::EntryKind::kNormal || (is_piece && !continues);
    if (!begins || entry.payload == nullptr || !txn::IsTransactionEntry(*entry.payload)) continue;
    for (const txn::Decide& decision : txn::DecisionsOf(*entry.payload))
      NoteDecision(decision, part.buckets.begin);
    NotePrepare(entry, part.buckets.begin);
  }
}

void TransactionJournal::NotePrepare(const raft::Entry& entry, uint32_t bucket) {
  std::optional<txn::TransactionHead> head = txn::HeadOfPrepare(*entry.payload);
  if (!head || head->participants.size() == 1) return;
  const auto [place, added] = notes_.try_emplace(head->id);
  Note& note = place->second;
  if (added) {
    recent_.emplace_back(context_.Now(), head->id);
    note.trace.head = *std::move(head);
  } else {
    note.trace.head.Unite(*head);
  }
  note.trace.Note(bucket, {txn::TransactionStatus::kPrepared, {}});
  if (note.kept) return;
  size_t bytes = kNoteOverheadBytes + note.trace.head.participants.size() * sizeof(BucketRange);
  if (entry.kind == raft::EntryKind::kNormal && entry.payload_bytes() <= kPrepareBytesMax) {
    note.prepares.push_back(entry.payload);
    bytes += entry.payload_bytes();
  }
  note.bytes += bytes;
  recent_bytes_ += bytes;
}

// The first decision behind a prepare counts, as in the shard's state.
void TransactionJournal::NoteDecision(const txn::Decide& decision, uint32_t bucket) {
  using enum txn::TransactionStatus;
  const auto note = notes_.find(decision.id);
  if (note == notes_.end()) return;
  const auto fact = note->second.trace.facts.find(bucket);
  if (fact != note->second.trace.facts.end() && fact->second.status == kPrepared)
    fact->second = {decision.commit ? kCommitted : kAborted, decision.timestamp};
}

void TransactionJournal::Trim() {
  // Without a summary, any shard may have lost its majority.
  const bool informed = summary_.nodes_wanted != 0;
  std::vector<BucketRange> stopped;
  for (const Shards::Part& part : context_.shards.all()) {
    if (!context_.shards.CheckMajority(part.id).ok()) stopped.push_back(part.buckets);
  }
  if (informed && stopped.empty()) {
    for (const txn::TransactionId& id : std::exchange(kept_, {})) Drop(id);
    kept_bytes_ = 0;
  }
  // A silent replica falls behind, and may be the one that survives.
  const bool healthy = informed && summary_.under_replicated_shards == 0;
  while (!recent_.empty()) {
    const auto [noted_at, id] = recent_.front();
    const bool expired = healthy && context_.Now() >= noted_at + kNoteLifetime;
    if (!expired && recent_bytes_ <= kNoteBytesMax) break;
    recent_.pop_front();
    Note& note = notes_.at(id);
    recent_bytes_ -= note.bytes;
    const auto involved = [&note](const BucketRange& range) { return note.trace.Involves(range); };
    if (std::ranges::none_of(stopped, involved) || kept_bytes_ + note.bytes > kNoteBytesMax) {
      Drop(id);
      continue;
    }
    note.kept = true;
    kept_bytes_ += note.bytes;
    kept_.push_back(id);
  }
  std::erase_if(dropped_, [this](const auto& entry) {
    return context_.shards.OfBucket(entry.first.begin).buckets != entry.first;
  });
}

void TransactionJournal::ForgetWrites() {
  // The erasure cuts the logs next, and what has not been read by then is missed.
  if (context_.shards.elastic()) ReadLogs();
  for (auto& [id, note] : notes_) {
    for (const auto& payload : std::exchange(note.prepares, {})) {
      note.bytes -= payload->size();
      (note.kept ? kept_bytes_ : recent_bytes_) -= payload->size();
    }
  }
}

void TransactionJournal::Drop(const txn::TransactionId& id) {
  const TransactionTrace trace = std::move(notes_.extract(id).mapped().trace);
  const Timestamp at = trace.CommittedAt().value_or(Timestamp{});
  for (const BucketRange& participant : trace.head.participants) {
    if (at != Timestamp{}) dropped_[participant] = std::max(dropped_[participant], at);
  }
}

std::vector<GroupId> TransactionJournal::Remembered(const BucketRange& participant,
                                                    Timestamp from) const {
  std::vector<GroupId> groups;
  const auto dropped = dropped_.find(participant);
  // The commit at `from` itself is the survivor's last one.
  if (dropped != dropped_.end() && dropped->second > from) return groups;
  for (const auto& [group, log_position] : log_positions_) {
    // A replica that lags has not seen all commits yet.
    const bool current = context_.replicas.status(group).caught_up;
    if (current && (!log_position.missed || *log_position.missed < from)) groups.push_back(group);
  }
  return groups;
}

void TransactionJournal::Collect(const BucketRange& participant, Timestamp from,
                                 TransactionTraces* traces) {
  ReadLogs();
  for (const auto& [id, note] : notes_) {
    const std::optional<Timestamp> at = note.trace.CommittedAt();
    const bool wanted = at && *at >= from && note.trace.Involves(participant);
    if (!wanted && !traces->contains(id)) continue;
    TransactionTrace& trace = TraceOf(note.trace.head, traces);
    for (const auto& [bucket, fact] : note.trace.facts) {
      // Only a state knows whether a transaction is still prepared.
      if (fact.decided()) trace.Note(bucket, fact);
    }
    for (const std::shared_ptr<const std::string>& payload : note.prepares) {
      const StatusOr<txn::TransactionEntry> entry = txn::DecodeTransactionEntry(*payload);
      if (entry.ok()) AddSubjectsOf(std::get<txn::Prepare>(*entry), &trace.subjects);
    }
  }
}

}  // namespace quadraft::node
