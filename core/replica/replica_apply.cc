// Applying what is committed, and forgetting what is applied.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/strings.h"
#include "core/replica/replica.h"

namespace quadraft::replica {
namespace {

constexpr size_t kEntryCostBytes = 64;  // What an entry without a payload counts for.

// Then nothing is waited for.
bool FarOver(const raft::Log& log, const ReplicaShared& shared) {
  return log.size() > 2 * shared.options.retained_entries_max || log.bytes() > 2 * shared.retained_bytes_max;
}

// `point`, or the last index before the pieces that it lies among, the last one of which may be applied. What a crash leaves of the state may be
// from before that one was, and needs all the others.
LogIndex OutsidePieces(const raft::Log& log, LogIndex point, LogIndex applied) {
  if (QR_MUTANT("log-compacted-among-pieces")) return point;
  LogIndex first;  // Of the pieces whose last one was not there yet; zero: there are none.
  RaftTerm term;
  for (LogIndex index = log.snapshot_index().Next(); index <= std::min(applied, log.last_index()); index = index.Next()) {
    const raft::Entry& entry = log.at(index);
    if (entry.term != term) first = LogIndex{};  // Their leader did not live to send it.
    if (entry.kind == raft::EntryKind::kPiece && first == LogIndex{}) {
      first = index;
      term = entry.term;
    }
    if (index > point && (first == LogIndex{} || first > point)) return point;
    if (entry.kind != raft::EntryKind::kLastPiece) continue;
    if (index > point) break;
    first = LogIndex{};
  }
  return first != LogIndex{} && first <= point ? first.Previous() : point;
}

}  // namespace

bool Replica::CanApply() const {
  const LogIndex limit = raft_.apply_limit();
  return applied_ < limit && no_end_between_ != std::pair(applied_, limit);
}

void Replica::Apply() {
  works_ahead_ = false;
  ApplyNext();
  if (shared_.fault.ok() && !works_ahead_ && WorksOutPieces() && shared_.apply_bytes_left > 0) WorkOutPieces();
}

void Replica::ApplyNext() {
  const LogIndex limit =
      QR_MUTANT("apply-before-commit") ? raft_.log().last_index() : raft_.apply_limit();
  if (applied_ >= limit) return;
  passed_over = shared_.apply_bytes_left == 0;
  if (passed_over) return;
  const bool slow = SIM_MAYBE("slow-apply-turn");
  const size_t entries_max = slow ? 1 : shared_.options.apply_entries_max;
  const std::vector<raft::Entry> entries = NextEntries(limit, entries_max);
  if (entries.empty()) return;
  if (entries.back().payload_bytes() > shared_.options.apply_bytes_max || slow || state_machine_->IsMuchWork(entries.back())) {
    const StatusOr<bool> ready = state_machine_->WorkAhead(entries.back());
    if (!ready.ok()) return shared_.Fail(Annotate(ready.status(), StrCat("state machine of group ", group_)));
    if (!*ready) {
      works_ahead_ = true;
      shared_.apply_bytes_left -= std::min(shared_.apply_bytes_left, shared_.options.apply_bytes_max);
      return;  // Another turn follows (more_to_do).
    }
  }
  auto results = state_machine_->Apply(entries);
  if (!results.ok())
    return shared_.Fail(Annotate(results.status(), StrCat("state machine of group ", group_)));
  if (results->size() != entries.size()) {
    return shared_.Fail(Internal("state machine of group ", group_, " gave ", results->size(),
                                 " results for ", entries.size(), " entries"));
  }
  applied_ = entries.back().index;
  whole_ = {};
  for (const raft::Entry& entry : entries) Gather(raft_.log().at(entry.index));
  size_t bytes = 0;
  for (const raft::Entry& entry : entries) bytes += kEntryCostBytes + entry.payload_bytes();
  shared_.apply_bytes_left -= std::min(shared_.apply_bytes_left, bytes);
  counters_.applied_entries += entries.size();
  AnswerProposals(entries, *results);
}

void Replica::AnswerProposals(std::span<const raft::Entry> entries,
                              std::vector<StatusOr<std::string>>& results) {
  for (size_t i = 0; i < entries.size() && !proposals_.empty(); ++i) {
    if (proposals_.front().index != entries[i].index)
      continue;  // A no-op, or from before our leadership.
    Proposal proposal = std::move(proposals_.front());
    proposals_.pop_front();
    proposal_bytes_ -= proposal.bytes;
    if (proposal.term != entries[i].term && !QR_MUTANT("proposal-answered-by-index")) {
      SIM_SOMETIMES(true, "proposal-replaced");
      Refuse(std::move(proposal.done),
             Unavailable("another leader's entry took place ", proposal.index));
      continue;
    }
    ++counters_.proposals_applied;
    if (results[i].ok()) {
      Complete(std::move(proposal.done),
               ProposalResult{.index = proposal.index, .result = *std::move(results[i])});
    } else {
      Complete(std::move(proposal.done), results[i].status());
    }
  }
}

// Where the log may begin: half of the bounds stays for followers that lag a little.
LogIndex Replica::CompactionPoint(MonotonicTime now, size_t entries_max) const {
  const raft::Log& log = raft_.log();
  LogIndex point = log.snapshot_index();
  size_t entries = log.size(), bytes = log.bytes();
  while (point < applied_ &&
         (entries > entries_max / 2 || bytes > shared_.retained_bytes_max / 2)) {
    point = point.Next();
    --entries;
    bytes -= log.at(point).payload_bytes();
  }
  if (FarOver(log, shared_)) {
    SIM_SOMETIMES(true, "compacted-past-a-follower");
    return std::max(OutsidePieces(log, point, applied_), log.snapshot_index());
  }
  return NeededByOthers(point, now);
}

// No further than what streams and living followers still need.
LogIndex Replica::NeededByOthers(LogIndex point, MonotonicTime now) const {
  const Options& options = shared_.options;
  for (const auto& [peer, sender] : senders_) point = std::min(point, sender.index());
  for (const auto& [peer, order] : orders_) point = std::min(point, order.index);
  // Nobody else may have it, when the leader dies.
  if (state_machine_->witness() && raft_.leader_state() == nullptr) {
    point = std::min(point, raft_.held_by_full());
  }
  if (const raft::Leader* leader = raft_.leader_state()) {
    for (const raft::Progress& peer : leader->peers) {
      const bool alive = peer.last_heard + options.raft.check_quorum_timeout_min >= now;
      if (alive && peer.state != raft::ProgressState::kSnapshot && !peer.awaits_first_snapshot())
        point = std::min(point, peer.match);
    }
  }
  // Last: where a follower is may lie among pieces.
  return std::max(OutsidePieces(raft_.log(), point, applied_), raft_.log().snapshot_index());
}

Status Replica::CompactNow(bool keep_for_followers, MonotonicTime now) {
  if (state_machine_->witness()) {
    return FailedPrecondition("node ", shared_.self, " is a witness: it keeps its log for the others, within its bounds");
  }
  const LogIndex point = ReleasePoint(keep_for_followers, now);
  if (point <= raft_.log().snapshot_index()) return NotFound("nothing to compact");
  QR_RETURN_IF_ERROR(CompactTo(point));
  return shared_.fault;
}

LogIndex Replica::ReleasePoint(bool keep_for_followers, MonotonicTime now) const {
  // Recover takes a state that is ahead of the log's end: only what the log holds has a term here.
  const LogIndex point = BeforePieces(std::min(applied_, raft_.log().last_index()));
  if (keep_for_followers || state_machine_->witness()) return NeededByOthers(point, now);
  return OutsidePieces(raft_.log(), point, applied_);
}

std::optional<LogIndex> Replica::CutPoint(LogIndex mark, KeepFor keep, MonotonicTime now) const {
  const raft::Log& log = raft_.log();
  LogIndex point = ReleasePoint(keep != KeepFor::kNone, now);
  if (keep == KeepFor::kAll) {
    if (raft_.leader() == NodeId{}) return std::nullopt;  // This node may be the next leader.
    if (const raft::Leader* leader = raft_.leader_state()) {
      for (const raft::Progress& peer : leader->peers) {
        // A member that is behind the log's start needs a snapshot anyway.
        const bool known = peer.match != LogIndex{};
        if (!known || peer.match >= log.snapshot_index()) point = std::min(point, peer.match);
      }
    }
    point = OutsidePieces(log, point, applied_);
  }
  if (point < mark || point <= log.snapshot_index()) return std::nullopt;
  const bool exact = mark > log.snapshot_index() && OutsidePieces(log, mark, applied_) == mark;
  if (exact) point = mark;
  if (state_machine_->StoresMuch(point)) return std::nullopt;
  return point;
}

void Replica::Store(LogIndex point) {
  if (Status status = state_machine_->Store(point); !status.ok()) {
    shared_.Fail(Annotate(status, StrCat("state machine of group ", group_)));
  }
}

void Replica::MaybeCompact(MonotonicTime now) {
  const Options& options = shared_.options;
  const raft::Log& log = raft_.log();
  const bool early = !state_machine_->witness() && log.size() > options.retained_entries_max / 8 && SIM_MAYBE("early-compaction");
  const size_t entries_max =
      early ? options.retained_entries_max / 8 : options.retained_entries_max;
  if (log.size() <= entries_max && log.bytes() <= shared_.retained_bytes_max) return;
  const LogIndex point = CompactionPoint(now, entries_max);
  // Not for a few entries: making the state durable costs a sync of its own.
  const uint64_t worthwhile = std::max<uint64_t>(entries_max / 8, 1);
  const bool bytes_over = log.bytes() > shared_.retained_bytes_max && point > log.snapshot_index();
  if (point.value() < log.snapshot_index().value() + worthwhile && !bytes_over) return;
  if (!FarOver(log, shared_) && state_machine_->StoresMuch(point)) return;
  CompactTo(point).IgnoreError();  // Without space it is tried again in the next turn.
}

Status Replica::CompactTo(LogIndex point) {
  const Status status =
      QR_MUTANT("compacted-before-durable") ? OkStatus() : state_machine_->MakeDurable(point);
  if (absl::IsResourceExhausted(status)) return status;
  if (!status.ok()) {
    shared_.Fail(Annotate(status, StrCat("state machine of group ", group_)));
    return OkStatus();
  }
  if (Status status = shared_.log.SaveSnapshotMark(group_, point, *raft_.log().term_at(point));
      !status.ok()) {
    shared_.Fail(Annotate(status, "log"));
    return OkStatus();
  }
  raft_.Compact(point);
  ++counters_.compactions;
  return OkStatus();
}

}  // namespace quadraft::replica
