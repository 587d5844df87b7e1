// Every bound and delay of the replica host, by name.
#ifndef QUADRAFT_CORE_REPLICA_OPTIONS_H_
#define QUADRAFT_CORE_REPLICA_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/raft/options.h"

namespace quadraft::replica {

struct Options {
  raft::Options raft;

  // Proposals of one group that are not yet applied; ResourceExhausted beyond.
  size_t pending_proposals_max = 16384;
  size_t pending_proposal_bytes_max = 128u << 20;
  // One payload; InvalidArgument beyond. While a member knows no pieces, at most kProposalBytesLimit.
  size_t proposal_bytes_max = 128u << 20;
  // One that is longer than two of these goes into the log in pieces of this length, one a turn.
  size_t piece_bytes = 512u << 10;
  // A node that loses the lead with proposals in its log looks there for what became of them: the next leader's entries say it. How long,
  // before it answers that nobody knows.
  Duration lost_proposal_patience = seconds(2);

  // Reads of one group that wait; ResourceExhausted beyond. Those that arrive together share one
  // question to the leader.
  size_t pending_reads_max = 16384;
  size_t read_questions_max = 64;      // Such questions under way.
  Duration read_timeout = seconds(3);  // Not confirmed by a quorum: then Unavailable.
  Duration read_patience = seconds(60);  // Of a read that comes without a deadline, once it is confirmed and waits to be applied.
  // Unanswered: asked again (of the new leader, if there is one).
  Duration read_attempt_timeout = milliseconds(300);
  Duration read_retry_delay = milliseconds(25);  // After a refusal.

  // Applying yields the loop after this much: at some 10 microseconds a quad, a quarter of a
  // megabyte is a few ten milliseconds.
  size_t apply_entries_max = 256;
  size_t apply_bytes_max = 256u << 10;
  // And all groups together after this: a node with many that have much to apply yet says in time that it lives. Who got
  // nothing is first in the next turn.
  size_t turn_apply_bytes_max = 1u << 20;

  // The log in memory of one group is compacted to half of this when it is over; while a follower
  // or a snapshot stream needs the old entries, to twice this at most.
  size_t retained_entries_max = 50000;
  size_t retained_bytes_max = 64u << 20;
  // The same bound for the logs of all groups together, checked every log_release_interval. When
  // they exceed it, the largest are compacted. It counts as retained_bytes_max if it is less.
  size_t retained_bytes_per_node_max = 256u << 20;

  // Of a node with several groups: when its log is longer on disk than this, groups that need the oldest part of it compact, however
  // few entries they have; past twice as much, without regard to followers that lag. So much is looked after in one go, and so often.
  uint64_t log_bytes_max = uint64_t{256} << 20;
  size_t log_release_groups_max = 64;
  Duration log_release_interval = seconds(1);

  // The node counts as idle once it has written at most idle_written_bytes_max to its log within
  // idle_after. It then cuts its whole log if that has at least idle_log_bytes_min, so a trickle of
  // writes causes one fold for that many bytes. An idle_after of zero turns this off.
  Duration idle_after = seconds(5);
  uint64_t idle_written_bytes_max = 64u << 10;
  uint64_t idle_log_bytes_min = 1u << 20;
  // An idle leader keeps the entries that an absent member lacks for this long.
  Duration absent_member_patience = seconds(600);
  // Says whether the group's log may be cut up to `point`, after the cut has waited for `waited`.
  // It lets an archive of the log delay such a cut, but has no effect on the bounds above. It must
  // not change the host, and may be null.
  std::function<bool(GroupId group, LogIndex point, Duration waited)> may_cut_log;

  // A learner is made a voter when it lacks no more entries than this, and was heard just now.
  uint64_t promotion_lag_max = 1000;

  // Snapshot streams, as a sender.
  size_t snapshot_chunk_bytes = 256u << 10;
  size_t snapshot_window_chunks = 8;                    // Sent and not acknowledged.
  size_t snapshot_streams_max = 2;                      // Of the whole host.
  uint64_t snapshot_bytes_per_second_max = 256u << 20;  // Of each stream.
  Duration snapshot_resend_delay = milliseconds(200);   // Unacknowledged: sent again.
  Duration snapshot_stall_timeout = seconds(30);        // No progress: given up, begun anew.
  Duration snapshot_idle_timeout = seconds(60);  // A receiver forgets a stream that went silent.
  // A receiver may have parts of a later state than is applied here. That is so until we have applied our log, and for good when
  // nothing can be committed without the receiver: after this, everything is sent anew.
  Duration snapshot_ahead_timeout = seconds(1);
  // A leader that has other work has a follower send the snapshot. When nothing is heard of that for so long, or it
  // comes to nothing, the leader sends it itself.
  bool snapshots_from_followers = true;
  Duration snapshot_order_timeout = seconds(3);

  // When a node falls silent, the groups whose leader it has campaign one after the other, so far
  // apart, and so do all when this one starts; leaders look after a member whose node is back so.
  Duration campaign_spacing = microseconds(500);
  Duration wake_spacing = microseconds(20);

  // Leaders that find a better place for their group hand it over (replica_host_placement.cc): to a
  // node with a higher raft::Options::priority or, among equals, to one that leads fewer groups by
  // two at least. So often a node looks (zero: never), and moves so many groups at most; it moves
  // none of which it has not been the leader for placement_settle, and to no node that has not been
  // there for as long.
  Duration placement_interval = seconds(5);
  size_t placement_moves_max = 4;
  Duration placement_settle = seconds(10);

  // What it speaks with its peers: kWireVersion of codec.h, or an older one.
  uint32_t wire_version = 17;

  // The file that says which disk this node lives on (identity.h), in a folder that exists when the
  // first group is added; empty: it has none, and its promises are believed (tests).
  std::string identity_path;
  // Where this node listens for messages, "host:port": founders tell each other. Empty: not said.
  std::string address;

  // The number of shards that this node has. Every batch carries it, unless it is zero.
  uint32_t shards = 0;
  // Decides whether a batch is processed, given its sender's disk and number of shards (zero when
  // the batch does not say). It must not call the host. If it is null, all batches are processed.
  std::function<bool(NodeId from, uint64_t disk, uint32_t shards)> admits_peer;

  // Of those who found a new group the one that is a witness (witness_state.h); all of them say the
  // same. Zero: none is.
  NodeId founding_witness;

  // Called once, on the loop, never inside a call, when the log or a state machine failed or a peer
  // contradicted what was committed. Every pending callback has been answered by then; the node
  // must stop.
  std::function<void(const Status&)> on_fatal;
  // How late a timer came: so long the loop was busy with something else, or the processor was.
  std::function<void(Duration)> on_timer;
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_OPTIONS_H_
