// Snapshots out to followers that the log no longer reaches, and in from a leader.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/strings.h"
#include "core/replica/codec.h"
#include "core/replica/replica.h"

namespace quadraft::replica {
namespace {

Status NotForThis(bool mark) {
  return InvalidArgument(mark ? "it is for a witness, without the state, and this node is a full member"
                              : "it holds the state, and this node is a witness");
}

}  // namespace

void Replica::StartSender(NodeId peer, MonotonicTime now) {
  if (senders_.contains(peer)) EndSender(peer, /*installed=*/false);
  output_again_ = true;
  const bool to_witness = raft_.configuration().IsWitness(peer);
  // Whoever has the state brings it: this node leads for want of others.
  if (state_machine_->witness() && !to_witness) {
    SIM_SOMETIMES(true, "witness-has-no-snapshot");
    return raft_.SnapshotAbandoned(peer);
  }
  if (!to_witness && open_) return raft_.SnapshotAbandoned(peer);  // It would lack the pieces. Asked for again at the next heartbeat reply.
  if (applied_ < OldestUsefulSnapshot(peer)) return raft_.SnapshotAbandoned(peer);  // The same.
  if (!to_witness && OrderSnapshot(peer, now)) return;
  if (shared_.snapshot_streams >= shared_.options.snapshot_streams_max) {
    return raft_.SnapshotAbandoned(peer);  // The machine asks again at the next heartbeat reply.
  }
  ++shared_.snapshot_streams;
  SnapshotSender& sender = senders_.try_emplace(peer, applied_, state_machine_->applied_term(), next_stream_++,
                                                shared_.options, now, SnapshotOrder{}, &shared_.throttle).first->second;
  const uint32_t version = std::min(shared_.options.wire_version, shared_.version_of(peer));
  if ((to_witness || version < kWireVersionSnapshotBase) && !OpenReader(peer, sender, "", now)) return;
  PumpSenders(now);
}

// Where our log begins, or at the first change of members that we know of: all that we could bring
// another one up to date with the witness then has, too.
WitnessMark Replica::MarkForWitness() const {
  const raft::ConfigurationAt& members = raft_.configurations().front();
  const LogIndex index = std::max(raft_.log().snapshot_index(), members.index);
  return {.index = index,
          .term = *raft_.log().term_at(index),
          .configuration = {members.index, raft::EncodeConfiguration(members.configuration)}};
}

// `base`: what the peer has. False: the stream has ended.
bool Replica::OpenReader(NodeId peer, SnapshotSender& sender, std::string_view base, MonotonicTime now) {
  if (open_ && !raft_.configuration().IsWitness(peer)) {
    EndSender(peer, /*installed=*/false);
    return false;
  }
  auto reader = raft_.configuration().IsWitness(peer) ? StatusOr<std::unique_ptr<SnapshotReader>>(ReadMark(MarkForWitness()))
                                                      : state_machine_->OpenSnapshot(base);
  if (absl::IsUnavailable(reader.status())) {
    const MonotonicTime since = ahead_.try_emplace(peer, now).first->second;
    if (now >= since + shared_.options.snapshot_ahead_timeout) {
      SIM_SOMETIMES(true, "snapshot-receiver-ahead-for-good");
      reader = state_machine_->OpenSnapshot(StateMachine::kUnknownBase);
    }
  }
  if (absl::IsUnavailable(reader.status())) {
    SIM_SOMETIMES(true, "snapshot-receiver-ahead");
    EndSender(peer, /*installed=*/false);  // Asked for again at the next heartbeat reply.
    return false;
  }
  if (!reader.ok()) {
    shared_.Fail(Annotate(reader.status(), StrCat("snapshot of group ", group_)));
    return false;
  }
  ahead_.erase(peer);
  shared_.env.Log(LogLevel::kInfo, StrCat("group ", group_, ": sending node ", peer,
                                          " a snapshot at ", (*reader)->index()));
  sender.Start(*std::move(reader), now);
  return true;
}

// The peer's `node` number alone decides the order: a map.
void Replica::PumpSenders(MonotonicTime now) {
  std::vector<NodeId> ended;
  for (auto& [peer, sender] : senders_) {
    const SnapshotOrder& order = sender.order();
    if (sender.ordered() && (raft_.term() != order.term || raft_.leader() != order.leader)) {
      ended.push_back(peer);
      continue;
    }
    if (sender.TakeNewsDue(now)) TellLeader(peer, sender, {});
    if (sender.stalled(now)) {
      SIM_SOMETIMES(true, "snapshot-stalled");
      ended.push_back(peer);
      continue;
    }
    while (true) {
      auto chunk = sender.Next(now);
      if (!chunk.ok())
        return shared_.Fail(Annotate(chunk.status(), StrCat("snapshot of group ", group_)));
      if (!chunk->has_value()) break;
      output_again_ = true;
      if (!raft_.SendSnapshotChunk(peer,
                                   **std::move(chunk))) {  // No longer the leader, or it caught up.
        ended.push_back(peer);
        break;
      }
    }
  }
  for (NodeId peer : ended) EndSender(peer, /*installed=*/false);
}

void Replica::EndSender(NodeId peer, bool installed) {
  const auto found = senders_.find(peer);
  if (found == senders_.end()) return;
  if (found->second.ordered()) TellLeader(peer, found->second, {.failed = !installed, .installed = installed});
  senders_.erase(found);
  --shared_.snapshot_streams;
  ++(installed ? shared_.counters.snapshots_sent : shared_.counters.snapshots_abandoned);
  raft_.SnapshotAbandoned(peer);  // Has no effect once the peer is past it.
  output_again_ = true;
}

void Replica::OnSnapshotReply(const raft::ReceivedSnapshotReply& received, MonotonicTime now) {
  if (received.reply.about != NodeId{}) return OnOrderNews(received, now);
  const auto found = senders_.find(received.from);
  if (found == senders_.end() || found->second.stream() != received.reply.stream) return;
  SnapshotSender& sender = found->second;
  if (received.reply.installed) return EndSender(received.from, /*installed=*/true);
  if (received.reply.tells_base) {
    if (sender.started() || !OpenReader(received.from, sender, received.reply.base, now)) return;
  } else if (!sender.OnReply(received.reply, now)) {
    return EndSender(received.from, /*installed=*/false);
  }
  PumpSenders(now);
}

// What of a stream that broke off was staged is the state machine's to know.
void Replica::TellBase(const raft::ReceivedChunk& received) {
  if (CanApply()) return;  // More is coming by itself: it will ask again.
  if (receiver_ != nullptr && (receiver_->IsOf(received) || receiver_->IsAfter(received))) return;
  if (!QR_MUTANT("snapshot-of-two-streams")) receiver_.reset();
  auto base = state_machine_->SnapshotBase();
  if (!base.ok()) return shared_.Fail(Annotate(base.status(), StrCat("snapshot of group ", group_)));
  raft_.ReplySnapshot(received.from, {.index = received.chunk.index,
                                      .stream = received.chunk.stream,
                                      .tells_base = true,
                                      .base = *std::move(base)});
}

void Replica::OnSnapshotChunk(const raft::ReceivedChunk& received, MonotonicTime now) {
  const raft::SnapshotChunk& chunk = received.chunk;
  if (chunk.send_to != NodeId{}) return OnSnapshotOrder(received, now);
  if (chunk.index <= raft_.commit() || chunk.index <= applied_)
    return;  // Installed by an earlier chunk of this turn.
  output_again_ = true;
  caught_up_ = false;  // Its leader's log does not reach back to what is here.
  if (chunk.mark != state_machine_->witness() && !chunk.asks_base) return RefuseSnapshot(received, NotForThis(chunk.mark));
  if (chunk.asks_base) return TellBase(received);
  const raft::SnapshotReply reply{.index = chunk.index, .stream = chunk.stream};
  const bool same =
      receiver_ != nullptr && (receiver_->IsOf(received) || QR_MUTANT("snapshot-of-two-streams"));
  if (!same) {
    // Its beginning is still on its way, or we restarted: next_offset 0 tells the sender which.
    if (chunk.offset != 0) return raft_.ReplySnapshot(received.from, reply);
    SIM_SOMETIMES(receiver_ != nullptr, "snapshot-receiver-replaced");
    receiver_.reset();  // Its staging place goes before the new one's is made.
    auto writer = state_machine_->BeginSnapshot(
        chunk.index, chunk.index_term,
        {chunk.configuration_index, chunk.configuration ? *chunk.configuration : ""});
    if (!writer.ok())
      return shared_.Fail(Annotate(writer.status(), StrCat("snapshot of group ", group_)));
    receiver_ = std::make_unique<SnapshotReceiver>(received, *std::move(writer), now);
  }
  const uint64_t offset = receiver_->next_offset();
  ReportStaged(received, receiver_->Add(chunk, now), offset);
}

void Replica::ResumeSnapshot(MonotonicTime now) {
  if (receiver_ == nullptr || now < receiver_->resumes_at()) return;
  const raft::ReceivedChunk first = receiver_->first();
  // Raft has judged each chunk when it came. Since then the log may have caught up, or the leader may have changed.
  if (raft_.term() != first.term || raft_.role() != raft::Role::kFollower || first.chunk.index <= raft_.commit() ||
      raft_.log().Has(first.chunk.index, first.chunk.index_term)) {
    return receiver_.reset();
  }
  const uint64_t offset = receiver_->next_offset();
  ReportStaged(first, receiver_->Resume(now), offset);
}

void Replica::ReportStaged(const raft::ReceivedChunk& received, const StatusOr<bool>& complete, uint64_t offset) {
  if (!complete.ok()) return RefuseSnapshot(received, complete.status());
  if (*complete) return InstallSnapshot(received);
  // The sender takes a reply without progress for the sign of a lost chunk.
  if (receiver_->next_offset() == offset && receiver_->resumes_at() != MonotonicTime::max()) return;
  raft_.ReplySnapshot(received.from,
                      {.index = received.chunk.index, .stream = received.chunk.stream, .next_offset = receiver_->next_offset()});
}

// What a peer sent may be wrong; what our disk says may not.
void Replica::RefuseSnapshot(const raft::ReceivedChunk& received, const Status& status) {
  const bool theirs = absl::IsDataLoss(status) || absl::IsInvalidArgument(status) || absl::IsAborted(status);
  // Planted bugs that a second try would hide.
  const bool only_try = QR_MUTANT("snapshot-chunk-gap") || QR_MUTANT("snapshot-of-two-streams");
  if (!theirs || only_try)
    return shared_.Fail(Annotate(status, StrCat("snapshot of group ", group_)));
  shared_.env.Log(LogLevel::kWarning, StrCat("group ", group_, ": snapshot from node ", received.from,
                                             " refused: ", ToString(status)));
  receiver_.reset();
  raft_.ReplySnapshot(received.from,
                      {.index = received.chunk.index, .stream = received.chunk.stream, .failed = true});
}

// Duty 6 of raft.h: the state durable, then the mark in the log, then the machine.
void Replica::InstallSnapshot(const raft::ReceivedChunk& received) {
  const LogIndex index = received.chunk.index;
  const RaftTerm term = received.chunk.index_term;
  if (const Status taken = receiver_->writer().Commit(); !taken.ok()) return RefuseSnapshot(received, taken);
  Status status = shared_.log.SaveSnapshotMark(group_, index, term);
  if (status.ok() && state_machine_->applied_index() != index) {
    status = Internal("the state is at ", state_machine_->applied_index(), " after a snapshot at ",
                      index);
  }
  receiver_.reset();
  if (!status.ok()) return shared_.Fail(Annotate(status, StrCat("snapshot of group ", group_)));
  SIM_SOMETIMES(true, "snapshot-installed");
  raft_.SnapshotInstalled(index, term,
                          QR_MUTANT("snapshot-without-configuration")
                              ? raft::AppliedConfiguration()
                              : state_machine_->configuration());
  applied_ = index;
  open_.reset();
  ++shared_.counters.snapshots_installed;
  shared_.env.Log(LogLevel::kInfo, StrCat("group ", group_, ": installed a snapshot at ", index));
  const raft::SnapshotReply reply{.index = index, .stream = received.chunk.stream, .installed = true};
  raft_.ReplySnapshot(received.from, reply);
  const bool ordered = received.chunk.leader != NodeId{} && !QR_MUTANT("snapshot-order-waited-for");
  if (ordered) raft_.ReplySnapshot(received.chunk.leader, reply);
}

}  // namespace quadraft::replica
