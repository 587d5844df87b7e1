// The two ends of a snapshot stream: chunks with offsets and checksums, a bounded window of
// unacknowledged ones, resent when they seem lost, given up when nothing moves. Neither end knows
// the network: the replica moves the messages.
//
//   SnapshotSender sender(at, term, stream, options, now);
//   sender.Start(std::move(reader), now);   // At once; or when the receiver, whom Next asks until then, has said what it has.
//   while (auto chunk = sender.Next(now)) Send(*chunk);   // Until window or rate is used up.
//   sender.OnReply(reply, now);
#ifndef QUADRAFT_CORE_REPLICA_SNAPSHOT_STREAM_H_
#define QUADRAFT_CORE_REPLICA_SNAPSHOT_STREAM_H_

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/raft/raft.h"
#include "core/replica/options.h"
#include "core/replica/state_machine.h"
#include "core/replica/throttle.h"

namespace quadraft::replica {

// A leader's order, as the follower keeps it that sends by it.
struct SnapshotOrder {
  NodeId leader;  // Zero: none, this node leads.
  RaftTerm term;
  uint64_t number = 0;
};
inline constexpr Duration kOrderNewsInterval = milliseconds(500);  // So often the leader hears how it goes.
// A chunk is larger than this only if a single item is, such as a very long literal.
inline constexpr size_t kLargeChunkBytes = 2u << 20;

class SnapshotSender {
 public:
  // `at`, `term`: how far the state is; the reader's will be at least there.
  // `throttle`, if any, must outlive the sender.
  SnapshotSender(LogIndex at, RaftTerm term, uint64_t stream, const Options& options, MonotonicTime now,
                 const SnapshotOrder& order = {}, Throttle* throttle = nullptr);
  void Start(std::unique_ptr<SnapshotReader> reader, MonotonicTime now);
  bool started() const { return reader_ != nullptr; }

  // The next chunk to send now; nullopt: wait (see next_deadline). An error: the reader failed.
  StatusOr<std::optional<raft::SnapshotChunk>> Next(MonotonicTime now);
  // False: the receiver gave up; begin anew.
  bool OnReply(const raft::SnapshotReply& reply, MonotonicTime now);
  bool stalled(MonotonicTime now) const { return now >= stalls_at(); }
  const SnapshotOrder& order() const { return order_; }
  bool ordered() const { return order_.leader != NodeId{}; }
  // The leader is to hear now how far it is; true once each interval.
  bool TakeNewsDue(MonotonicTime now);
  MonotonicTime next_deadline() const;
  // Bytes that the receiver is known to have staged.
  uint64_t acknowledged() const { return window_.empty() ? next_offset_ : window_.front().offset; }
  // An estimate of the share of the snapshot that the receiver has staged. Zero: not known.
  double share_acknowledged() const;
  LogIndex index() const { return reader_ ? reader_->index() : at_; }
  uint64_t stream() const { return stream_; }
  MonotonicTime begun() const { return begun_; }

 private:
  // A leader can send it itself.
  Duration stall_timeout() const {
    return ordered() ? options_.snapshot_order_timeout : options_.snapshot_stall_timeout;
  }
  MonotonicTime stalls_at() const { return std::max(last_progress_, excused_at_) + stall_timeout() + TimeForLargeChunks(); }
  MonotonicTime resends_at() const;
  Duration TimeForLargeChunks() const;
  bool Throttled(MonotonicTime now);
  bool MayReadChunk() const;
  std::optional<raft::SnapshotChunk> KeepAlive(MonotonicTime now);
  raft::SnapshotChunk Question();
  StatusOr<raft::SnapshotChunk> ReadChunk();

  const LogIndex at_;
  const RaftTerm term_;
  const SnapshotOrder order_;
  const MonotonicTime begun_;
  MonotonicTime next_news_;
  std::unique_ptr<SnapshotReader> reader_;  // Null: the receiver is asked what it has.
  const uint64_t stream_;
  const Options& options_;
  std::deque<raft::SnapshotChunk> window_;  // Sent at least once, not acknowledged.
  size_t resend_from_ = 0;                  // window_[resend_from_...] are to be sent (again).
  uint64_t next_offset_ = 0;
  bool end_read_ = false;
  int replies_behind_ = 0;  // Since the last progress.
  MonotonicTime last_progress_;
  MonotonicTime last_resend_;
  MonotonicTime next_send_;  // The rate's.
  Pacer pacer_;
  MonotonicTime excused_at_;  // The last time at which only the throttle prevented progress.
  MonotonicTime last_sent_;
  int unanswered_ = 0;  // Chunks that were sent since the last progress.
};

// Chunks that came before their turn; more are dropped, and sent again.
inline constexpr size_t kEarlyChunksMax = 32;

class SnapshotReceiver {
 public:
  SnapshotReceiver(const raft::ReceivedChunk& first, std::unique_ptr<SnapshotWriter> writer,
                   MonotonicTime now);

  bool IsOf(const raft::ReceivedChunk& received) const;
  // `received` is of an earlier stream of the same sender: it was late.
  bool IsAfter(const raft::ReceivedChunk& received) const;
  // Stages the chunk once it is the next one. True: all is staged; Commit may follow. DataLoss: its
  // bytes are not what was sent.
  StatusOr<bool> Add(const raft::SnapshotChunk& chunk, MonotonicTime now);
  // While the writer pauses, chunks wait here without an acknowledgement. Call Resume at this time, which is otherwise max().
  MonotonicTime resumes_at() const { return resumes_at_; }
  // Stages the chunks that wait, until the writer pauses again. The result is as of Add.
  StatusOr<bool> Resume(MonotonicTime now);
  // The first chunk of the stream, without its data.
  const raft::ReceivedChunk& first() const { return first_; }
  uint64_t next_offset() const { return next_offset_; }
  NodeId from() const { return first_.from; }
  LogIndex index() const { return first_.chunk.index; }
  MonotonicTime begun() const { return begun_; }
  MonotonicTime last_heard() const { return last_heard_; }
  SnapshotWriter& writer() { return *writer_; }

 private:
  raft::ReceivedChunk first_;
  const MonotonicTime begun_;
  std::unique_ptr<SnapshotWriter> writer_;
  uint64_t next_offset_ = 0;
  std::map<uint64_t, raft::SnapshotChunk> early_;  // By offset.
  MonotonicTime last_heard_;
  MonotonicTime resumes_at_ = MonotonicTime::max();
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_SNAPSHOT_STREAM_H_
