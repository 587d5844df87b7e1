// Sends copies of the audit log to a syslog server, or by POST to a web server.
//
//   const auto sink = MakeWebhookSink(env, "https://siem.example.org/audit");
//   tasks.Spawn((*sink)->Run());
//   (*sink)->Offer(line);
//
// The files have every record, whatever happens here. While a server is unreachable, its records
// wait up to a bound, and those that cannot be delivered are counted. A record may arrive twice,
// which the server can detect by its number. Use this on the event loop only.
#ifndef QUADRAFT_NODE_AUDIT_AUDIT_SINKS_H_
#define QUADRAFT_NODE_AUDIT_AUDIT_SINKS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "core/audit/syslog.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/signal.h"

namespace quadraft::node {

// The most bytes that may wait for one server.
inline constexpr size_t kAuditSinkBytesMax = 16u << 20;
// The pause after a failed attempt. It doubles with each further one, up to the maximum.
inline constexpr Duration kAuditSinkPause = seconds(1);
inline constexpr Duration kAuditSinkPauseMax = seconds(60);

class AuditSink {
 public:
  struct Stats {
    uint64_t delivered = 0;
    // The records that were dropped because too many waited or because the server refused them.
    uint64_t lost = 0;
  };

  virtual ~AuditSink() = default;
  AuditSink(const AuditSink&) = delete;
  AuditSink& operator=(const AuditSink&) = delete;

  // Queues `line`, which must not include its newline.
  void Offer(std::string_view line);
  // Delivers the queued lines, and never returns.
  virtual Task<void> Run() = 0;
  // Returns when every queued line has left this process, when an attempt has failed, or at the
  // deadline.
  Task<void> Flush(MonotonicTime deadline);

  // Returns only the server's address, because the rest of a URL may be a secret.
  const std::string& name() const { return name_; }
  const Stats& stats() const { return stats_; }
  // Returns the number of waiting records, including those in flight.
  uint64_t waiting() const { return waiting_; }

 protected:
  AuditSink(Env& env, std::string name) : env_(env), changed_(env), name_(std::move(name)) {}

  // Returns true if the end of this process would lose a line.
  virtual bool HasUnsent() const { return waiting_ > 0; }

  Task<void> WaitForLines();
  // Takes the next line, which must exist. It counts as waiting until it is noted as delivered or
  // lost.
  std::string TakeLine();
  // Puts `line` back, so that TakeLine returns it next.
  void GiveBack(std::string line);
  void NoteDelivered(std::string_view line);
  void NoteLost(std::string_view line);
  // Waits after a failed attempt. The first failure after a success is logged.
  Task<void> Pause(const Status& trouble);

  Env& env_;
  // Is notified when there are new lines or the connection changes.
  Signal changed_;
  std::deque<std::string> lines_;

 private:
  void NoteGone(std::string_view line);

  const std::string name_;
  uint64_t waiting_ = 0;
  size_t waiting_bytes_ = 0;
  Stats stats_;
  Duration pause_ = kAuditSinkPause;
  bool in_trouble_ = false;
};

// `address` is "host:port" or "tls://host:port", and `host` is this machine's name in messages.
// `bytes_max` bounds a message, as in audit::SyslogFrame.
std::unique_ptr<AuditSink> MakeSyslogSink(Env& env, std::string address, std::string host,
                                          size_t bytes_max = audit::kSyslogBytesDefault);

// The most attempts to post the same records. Together they take about an hour.
inline constexpr int kWebhookAttemptsMax = 64;
// Returns a sink that posts JSON arrays of a few hundred records, or InvalidArgument for a bad URL.
// The sink retries after any status other than 2xx, unless the status says that the request itself
// is wrong (4xx except 408, 425 and 429).
StatusOr<std::unique_ptr<AuditSink>> MakeWebhookSink(Env& env, std::string_view url);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUDIT_AUDIT_SINKS_H_
