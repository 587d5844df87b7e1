// The audit log of a node. It links the records of requests into a chain (core/audit/chain.h),
// makes them durable in the background, signs heads, removes old files and sends copies to sinks.
//
//   QR_ASSIGN_OR_RETURN(auto log, AuditLog::Create(env, self, options, &keeper));
//   log->Start();
//   // Before doing anything that must be recorded:
//   QR_CO_RETURN_IF_ERROR(log->CheckRoom());
//   // Once the outcome is known, and before the client learns it:
//   const Status recorded = co_await log->Record(record, deadline);
//
// AuditOptions::must decides what happens when the disk fails or is full. If it is false, requests
// go on and their records wait in memory. Beyond a bound, a later record says how many requests
// have none. If it is true, Record returns once the record is durable, and CheckRoom refuses
// requests while no record can be written.
//
// Invariants:
// 1. Records become durable in the order of their numbers.
// 2. A head is written only when all records before it are durable.
// 3. No head is signed before the log has been compared with the newest head that the cluster
//    knows. If the two differ, a record says so ahead of the next head.
#ifndef QUADRAFT_NODE_AUDIT_AUDIT_LOG_H_
#define QUADRAFT_NODE_AUDIT_AUDIT_LOG_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/audit/chain.h"
#include "core/audit/record.h"
#include "core/audit/syslog.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "node/audit/audit_files.h"
#include "node/audit/audit_sinks.h"
#include "node/base/signal.h"

namespace quadraft::node {

// The most bytes that may wait for the disk. Beyond this, requests are refused or get no record.
inline constexpr size_t kAuditQueueBytesMax = 16u << 20;
// With `must`, requests that were already admitted still get their records, up to this bound.
inline constexpr size_t kAuditQueueBytesLimit = 4 * kAuditQueueBytesMax;
inline constexpr Duration kAuditHeadInterval = seconds(60);
inline constexpr Duration kAuditRetryInterval = seconds(1);
// Old files are removed this long after the day changes, so that a clock that jumped ahead can be
// corrected first.
inline constexpr Duration kAuditRemovalDelay = std::chrono::hours(1);

struct AuditOptions {
  // If this is true, no request is answered before its record is durable.
  bool must = false;
  // For how many days files are kept, including today. It must be at least 1.
  uint32_t keep_days = 90;
  // The syslog server, as "host:port" or "tls://host:port", or empty for none.
  std::string syslog;
  // The URL of the webhook, or empty for none.
  std::string webhook;
  // The name of this machine in syslog messages.
  std::string host;
  // The greatest length of one syslog message.
  size_t syslog_bytes_max = audit::kSyslogBytesDefault;
  // How often the newest record is signed.
  Duration head_interval = kAuditHeadInterval;
};

// What the cluster keeps for the audit logs of its nodes, outside of their files.
class HeadKeeper {
 public:
  struct Kept {
    // The seed of the key that signs heads (audit::SigningKey). All nodes have the same.
    std::string seed;
    // The line of this node's newest head, or empty if it has had none.
    std::string newest;
  };
  virtual ~HeadKeeper() = default;
  // Returns what the cluster keeps. The result must be current, because the state that this node
  // had before it stopped may lack the newest head. After an error, the log calls Read again.
  virtual Task<StatusOr<Kept>> Read() = 0;
  // Stores `head`. After an error, the log offers the next head one interval later.
  virtual Task<Status> Keep(std::string head) = 0;
};

class AuditLog {
 public:
  struct Stats {
    // The number of request records that are durable.
    uint64_t records = 0;
    // The number of requests without a record.
    uint64_t missing = 0;
    // The number of heads that the cluster has stored.
    uint64_t heads = 0;
    // True if the log differed from what the cluster knew of it.
    bool broken = false;
    // Why records cannot be written now.
    Status trouble;
    // The number of bytes in the queue.
    size_t waiting_bytes = 0;
  };

  // `keeper` must outlive the log, or be null if heads are not kept. Returns InvalidArgument if the
  // webhook is not a URL.
  static StatusOr<std::unique_ptr<AuditLog>> Create(Env& env, NodeId self, AuditOptions options,
                                                    HeadKeeper* keeper);
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  void Start();

  // Returns ResourceExhausted if a request that must be recorded may not begin now. The message
  // says why, and what to do.
  Status CheckRoom() const;
  // Without `must`, this returns OK at once, and the record is queued or counted as missing. With
  // `must`, it returns:
  //   OK                 if the record is durable;
  //   DeadlineExceeded   if it is not durable yet, but will be once the disk accepts it;
  //   ResourceExhausted  if there is no space for it, even in memory.
  Task<Status> Record(audit::Record record, MonotonicTime deadline);
  // Records a request that was refused. It never waits, even with `must`.
  void Write(const audit::Record& record);
  // Returns when everything written so far is durable and its copies have been sent, or at the
  // deadline. The node calls it when it shuts down, so the log signs no further head.
  Task<void> Flush(MonotonicTime deadline);

  bool must() const { return options_.must; }
  Stats stats() const;
  const std::vector<std::unique_ptr<AuditSink>>& sinks() const { return sinks_; }

 private:
  struct Entry {
    // This is empty for a head, which is signed when it reaches the front of the queue.
    std::string members;
    bool of_request = false;
  };
  struct Batch {
    std::string lines;
    // The number of the batch's first record.
    uint64_t first = 0;
    // How many entries of the queue the batch contains.
    uint64_t entries = 0;
    // How many of them are about requests.
    uint64_t requests = 0;
  };
  struct Missing {
    uint64_t requests = 0;
    WallTime since, until;
  };

  AuditLog(Env& env, NodeId self, AuditOptions options, HeadKeeper* keeper);

  // Returns a value that `entries_durable_` will have reached when this entry is durable, or zero
  // if the queue is full.
  uint64_t Queue(Entry entry);
  void QueueEvent(std::string_view event, std::string_view reason, std::string_view name,
                  uint64_t number);
  Task<Status> WaitDurable(uint64_t entries, MonotonicTime deadline);

  Task<void> Run();
  Task<void> Open();
  bool HasLines() const { return !queue_.empty() || missing_.requests > 0 || !mended_.empty(); }
  Task<void> WriteBatch();
  Batch TakeBatch();
  void AppendMissing(Batch* batch);
  void AppendLine(Batch* batch, std::string_view members);
  void NoteTrouble(const Status& trouble);
  void SendCopies(std::string_view lines);
  Task<void> RemoveOldFiles();

  Task<void> SignHeads();
  Task<HeadKeeper::Kept> AskKeeper();
  Task<void> CompareWithNewest(audit::Head newest);
  Task<void> SignHead();

  Env& env_;
  const NodeId self_;
  const AuditOptions options_;
  HeadKeeper* const keeper_;
  AuditFiles files_;
  // The end of the chain after all records that have a number, whether they are durable or not.
  audit::ChainEnd end_;
  Signal queued_, durable_;
  std::deque<Entry> queue_;
  size_t queue_bytes_ = 0;
  // Both count from the start of the node.
  uint64_t entries_queued_ = 0, entries_durable_ = 0;
  bool open_ = false;
  bool flushed_ = false;
  // The JSON members of the record about a repair after a crash, until that record is written.
  std::string mended_;
  Missing missing_;
  // The day on which RemoveOldFiles last read the clock.
  std::string day_;
  // When RemoveOldFiles next removes files.
  MonotonicTime remove_at_;
  std::optional<audit::SigningKey> key_;
  // The line of the newest head, until the cluster has stored it.
  std::string head_;
  // The record number of the newest head.
  uint64_t head_n_ = 0;
  Stats stats_;
  std::vector<std::unique_ptr<AuditSink>> sinks_;
  // The tasks use all of the members above.
  TaskScope tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUDIT_AUDIT_LOG_H_
