// The audit log of a node. It binds records of requests into a chain (core/audit/chain.h), makes them durable in the background, signs
// heads, removes old files and sends copies elsewhere.
//
//   QR_ASSIGN_OR_RETURN(auto log, AuditLog::Create(env, self, options, &keeper));
//   log->Start();
//   QR_CO_RETURN_IF_ERROR(log->CheckRoom());         // Before anything is done that has to be recorded.
//   ...
//   const Status recorded = co_await log->Record(record, deadline);   // Once the outcome is known, before the client learns of it.
//
// AuditOptions::must decides what happens when the disk fails or is full. Without it requests go on: their records wait in memory, and
// beyond a bound a later record says how many requests have none. With it Record returns once the record is durable, and CheckRoom
// refuses requests while none can be written.
//
// Invariants:
// 1. Records become durable in the order of their numbers.
// 2. A head is written only when all records before it are durable.
// 3. No head is signed before the log was compared with the newest head that the cluster knows. Where the two differ, a record says so
//    ahead of the next head.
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

// How much may wait for the disk. Beyond it requests are refused, or have no record.
inline constexpr size_t kAuditQueueBytesMax = 16u << 20;
// With `must`, requests that were admitted before still get their records, up to this bound.
inline constexpr size_t kAuditQueueBytesLimit = 4 * kAuditQueueBytesMax;
inline constexpr Duration kAuditHeadInterval = seconds(60);
inline constexpr Duration kAuditRetryInterval = seconds(1);
// How long after a change of the day old files are removed: a clock that jumped ahead may be corrected until then.
inline constexpr Duration kAuditRemovalDelay = std::chrono::hours(1);

struct AuditOptions {
  bool must = false;        // No request is answered before its record is durable.
  uint32_t keep_days = 90;  // For how many days files are kept, today included. At least 1.
  std::string syslog;       // "host:port" or "tls://host:port"; empty: none.
  std::string webhook;      // URL; empty: none.
  std::string host;         // What this machine is called in syslog messages.
  size_t syslog_bytes_max = audit::kSyslogBytesDefault;  // The length of one syslog message.
  Duration head_interval = kAuditHeadInterval;           // How often the newest record is signed.
};

// What the cluster keeps for the audit logs of its nodes, outside of their files.
class HeadKeeper {
 public:
  struct Kept {
    std::string seed;    // Of the key that signs heads (audit::SigningKey), the same for all nodes.
    std::string newest;  // Line of this node's newest head; empty: it has had none.
  };
  virtual ~HeadKeeper() = default;
  // The state must be current: one that this node had before it was stopped may lack the newest head. After an error it is asked again.
  virtual Task<StatusOr<Kept>> Read() = 0;
  // After an error the next head is offered one interval later.
  virtual Task<Status> Keep(std::string head) = 0;
};

class AuditLog {
 public:
  struct Stats {
    uint64_t records = 0;      // Records of requests that are durable.
    uint64_t missing = 0;      // Requests without a record.
    uint64_t heads = 0;        // Heads that the cluster has taken.
    bool broken = false;       // The log differed from what the cluster knew of it.
    Status trouble;            // Why records cannot be written now.
    size_t waiting_bytes = 0;  // In the queue.
  };

  // `keeper`: null when nobody keeps heads; else it must outlive the log. InvalidArgument: the webhook is no URL.
  static StatusOr<std::unique_ptr<AuditLog>> Create(Env& env, NodeId self, AuditOptions options,
                                                    HeadKeeper* keeper);
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  void Start();

  // ResourceExhausted: a request that has to be recorded must not begin now. The text says why, and what to do.
  Status CheckRoom() const;
  // Without `must` always OK, at once: the record is queued or counted as missing. With `must`:
  //   OK                 the record is durable.
  //   DeadlineExceeded   it is not yet, but will be once the disk takes it.
  //   ResourceExhausted  there is no room for it, even in memory.
  Task<Status> Record(audit::Record record, MonotonicTime deadline);
  // Never waits, whatever `must` says: for requests that were refused.
  void Write(const audit::Record& record);
  // Returns when everything written so far is durable, or at the deadline. For the end of the node.
  Task<void> Flush(MonotonicTime deadline);

  bool must() const { return options_.must; }
  Stats stats() const;
  const std::vector<std::unique_ptr<AuditSink>>& sinks() const { return sinks_; }

 private:
  struct Entry {
    std::string members;  // Empty: a head, which is signed when its turn comes.
    bool of_request = false;
  };
  struct Batch {
    std::string lines;
    uint64_t first = 0;     // Number of its first record.
    uint64_t entries = 0;   // How many entries of the queue are in it.
    uint64_t requests = 0;  // How many of them are about requests.
  };
  struct Missing {
    uint64_t requests = 0;
    WallTime since, until;
  };

  AuditLog(Env& env, NodeId self, AuditOptions options, HeadKeeper* keeper);

  // Returns what entries_durable_ will be at least when this entry is durable; zero: there is no room for it.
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
  audit::ChainEnd end_;  // Behind all records that have a number, durable or not.
  Signal queued_, durable_;
  std::deque<Entry> queue_;
  size_t queue_bytes_ = 0;
  // Both count from the start of the node.
  uint64_t entries_queued_ = 0, entries_durable_ = 0;
  bool open_ = false;
  std::string mended_;  // Members of the record about a mended crash, until it is written.
  Missing missing_;
  std::string day_;          // When RemoveOldFiles last looked at the clock.
  MonotonicTime remove_at_;  // When it next removes files.
  std::optional<audit::SigningKey> key_;
  std::string head_;     // Line of the newest head, until the cluster has it.
  uint64_t head_n_ = 0;  // Number of the newest head.
  Stats stats_;
  std::vector<std::unique_ptr<AuditSink>> sinks_;
  TaskScope tasks_;  // Uses all of the above.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUDIT_AUDIT_LOG_H_
