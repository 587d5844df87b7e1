// Snapshots that a follower sends by its leader's order: the leader goes on with its other work, and only hears
// how it goes. What a stream brings is committed, so it does no harm whoever leads by then; the receiver tells the
// leader itself what it has. When the follower dies or cannot, the leader sends, from where that stream ended.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/strings.h"
#include "core/replica/codec.h"
#include "core/replica/replica.h"

namespace quadraft::replica {

// Who holds about all of the log, was heard just now and sends nothing else for us. Zero: nobody.
NodeId Replica::HelperFor(NodeId peer, MonotonicTime now) const {
  const raft::Leader* const leader = raft_.leader_state();
  if (leader == nullptr || shared_.version_of(peer) < kWireVersionSnapshotOrder) return NodeId{};
  for (const raft::Progress& other : leader->peers) {
    const uint64_t lag = raft_.log().last_index().value() - other.match.value();
    const bool there = other.last_heard + shared_.options.raft.election_timeout_start >= now;
    const bool busy = std::any_of(orders_.begin(), orders_.end(),
                                  [&](const auto& row) { return row.second.by == other.node; });
    if (raft_.configuration().IsWitness(other.node)) continue;
    if (other.node != peer && other.state == raft::ProgressState::kReplicate && there && !busy &&
        lag <= shared_.options.promotion_lag_max &&
        shared_.version_of(other.node) >= kWireVersionSnapshotOrder) {
      return other.node;
    }
  }
  return NodeId{};
}

// True: a follower is to send it, since this node has other work.
bool Replica::OrderSnapshot(NodeId peer, MonotonicTime now) {
  const Options& options = shared_.options;
  orders_.erase(peer);
  const bool busy = !proposals_.empty() || shared_.snapshot_streams > 0 || SIM_MAYBE("snapshot-from-follower");
  const bool in_vain = sends_itself_.erase(peer) > 0;
  if (!options.snapshots_from_followers || options.wire_version < kWireVersionSnapshotOrder || !busy || in_vain)
    return false;
  const NodeId by = HelperFor(peer, now);
  if (by == NodeId{}) return false;
  SIM_SOMETIMES(true, "snapshot-ordered");
  shared_.env.Log(LogLevel::kInfo,
                  StrCat("group ", group_, ": node ", by, " is asked to send node ", peer, " a snapshot"));
  ++shared_.counters.snapshots_ordered;
  const LogIndex at = OldestUsefulSnapshot(peer);
  orders_[peer] = {.by = by, .number = next_stream_++, .index = at, .heard = now, .said = now};
  SendOrder(peer);
  return true;
}

// An older snapshot does not reach this leader's log, or lies below the floor of a new learner.
LogIndex Replica::OldestUsefulSnapshot(NodeId peer) const {
  const raft::Leader* const leader = raft_.leader_state();
  const raft::Progress* const progress = leader == nullptr ? nullptr : leader->peers.Find(peer);
  return std::max(raft_.log().snapshot_index(), progress == nullptr ? LogIndex{} : progress->snapshot_floor);
}

void Replica::SendOrder(NodeId peer) {
  const Order& order = orders_.at(peer);
  const LogIndex at = OldestUsefulSnapshot(peer);
  raft_.OrderSnapshot(order.by, {.index = at,
                                 .index_term = *raft_.log().term_at(at),
                                 .stream = order.number,
                                 .send_to = peer,
                                 .data = std::make_shared<const std::string>()});
  output_again_ = true;
}

void Replica::PumpOrders(MonotonicTime now) {
  const raft::Leader* const leader = raft_.leader_state();
  if (leader == nullptr) {
    orders_.clear();
    sends_itself_.clear();
    ahead_.clear();
    return;
  }
  std::erase_if(orders_, [leader](const auto& row) {  // The peer has said that it has it.
    const raft::Progress* const progress = leader->peers.Find(row.first);
    return progress == nullptr || progress->state != raft::ProgressState::kSnapshot;
  });
  std::vector<NodeId> ended;
  for (auto& [peer, order] : orders_) {
    if (QR_MUTANT("snapshot-order-waited-for")) order.heard = now;
    if (now >= order.heard + shared_.options.snapshot_order_timeout) {
      ended.push_back(peer);
    } else if (!order.begun && now >= order.said + shared_.options.snapshot_resend_delay) {
      order.said = now;
      SendOrder(peer);
    }
  }
  for (NodeId peer : ended) EndOrder(peer);
}

MonotonicTime Replica::NextOrderDeadline() const {
  MonotonicTime deadline = MonotonicTime::max();
  for (const auto& [peer, order] : orders_) {
    deadline = std::min(deadline, order.heard + shared_.options.snapshot_order_timeout);
    if (!order.begun) deadline = std::min(deadline, order.said + shared_.options.snapshot_resend_delay);
  }
  return deadline;
}

// It is asked for anew, and this node sends.
void Replica::EndOrder(NodeId peer) {
  orders_.erase(peer);
  sends_itself_.insert(peer);
  raft_.SnapshotAbandoned(peer);
  output_again_ = true;
}

void Replica::OnOrderNews(const raft::ReceivedSnapshotReply& received, MonotonicTime now) {
  const raft::SnapshotReply& news = received.reply;
  const auto found = orders_.find(news.about);
  if (found == orders_.end() || found->second.by != received.from || found->second.number != news.stream) return;
  Order& order = found->second;
  order.begun = true;
  order.heard = now;
  order.index = std::max(order.index, news.index);
  order.bytes = news.next_offset;
  if (news.failed && !QR_MUTANT("snapshot-order-waited-for")) {
    SIM_SOMETIMES(true, "snapshot-order-in-vain");
    EndOrder(news.about);
  }
}

// ---- The follower.
void Replica::OnSnapshotOrder(const raft::ReceivedChunk& received, MonotonicTime now) {
  const raft::SnapshotChunk& order = received.chunk;
  const NodeId peer = order.send_to;
  output_again_ = true;
  if (const auto known = senders_.find(peer); known != senders_.end()) {
    const SnapshotOrder& same = known->second.order();
    if (same.leader == received.from && same.term == received.term && same.number == order.stream) return;
    EndSender(peer, /*installed=*/false);
  }
  if (applied_ < order.index || receiver_ != nullptr || peer == shared_.self ||
      shared_.snapshot_streams >= shared_.options.snapshot_streams_max) {
    return raft_.ReplySnapshot(received.from,
                               {.index = order.index, .stream = order.stream, .failed = true, .about = peer});
  }
  ++shared_.snapshot_streams;
  senders_.try_emplace(peer, applied_, state_machine_->applied_term(), next_stream_++, shared_.options, now,
                       SnapshotOrder{received.from, received.term, order.stream}, &shared_.throttle);
  PumpSenders(now);
}

void Replica::TellLeader(NodeId peer, const SnapshotSender& sender, raft::SnapshotReply news) {
  news.index = sender.index();
  news.stream = sender.order().number;
  news.next_offset = sender.acknowledged();
  news.about = peer;
  raft_.ReplySnapshot(sender.order().leader, std::move(news));
  output_again_ = true;
}

}  // namespace quadraft::replica
