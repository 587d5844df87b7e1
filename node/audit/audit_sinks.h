// Copies of the audit log for a syslog server, or for a web server that takes them by POST.
//
//   const auto sink = MakeWebhookSink(env, "https://siem.example.org/audit");   // InvalidArgument: no such URL.
//   tasks.Spawn((*sink)->Run());
//   (*sink)->Offer(line);
//
// The files have every record whatever happens here. While a server is away its records wait, up to a bound; those that cannot be
// delivered are counted. A record may arrive twice: its number tells. Loop only.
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

// How much may wait for one server.
inline constexpr size_t kAuditSinkBytesMax = 16u << 20;
// The pause after a failed attempt. It doubles with each further one, up to the maximum.
inline constexpr Duration kAuditSinkPause = seconds(1);
inline constexpr Duration kAuditSinkPauseMax = seconds(60);

class AuditSink {
 public:
  struct Stats {
    uint64_t delivered = 0;
    uint64_t lost = 0;  // Too many records waited, or the server refused them.
  };

  virtual ~AuditSink() = default;
  AuditSink(const AuditSink&) = delete;
  AuditSink& operator=(const AuditSink&) = delete;

  void Offer(std::string_view line);  // Without its newline.
  virtual Task<void> Run() = 0;       // Delivers for ever.

  // The server's address alone: the rest of a URL may be a secret.
  const std::string& name() const { return name_; }
  const Stats& stats() const { return stats_; }
  uint64_t waiting() const { return waiting_; }  // Records, those on their way included.

 protected:
  AuditSink(Env& env, std::string name) : env_(env), changed_(env), name_(std::move(name)) {}

  Task<void> WaitForLines();
  // There must be a line. It goes on waiting until it is noted as delivered or lost.
  std::string TakeLine();
  void GiveBack(std::string line);  // TakeLine returns it next.
  void NoteDelivered(std::string_view line);
  void NoteLost(std::string_view line);
  // Waits after a failed attempt. The first one after a success is logged.
  Task<void> Pause(const Status& trouble);

  Env& env_;
  Signal changed_;  // There are new lines, or the connection changed.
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

// `address`: "host:port", or "tls://host:port". `host`: what this machine is called in messages.
// `bytes_max` bounds a message, as in audit::SyslogFrame.
std::unique_ptr<AuditSink> MakeSyslogSink(Env& env, std::string address, std::string host,
                                          size_t bytes_max = audit::kSyslogBytesDefault);

// How often the same records are posted at most: for about an hour.
inline constexpr int kWebhookAttemptsMax = 64;
// Posts JSON arrays of some hundred records. An answer other than 2xx is tried again, unless it says that the request itself is wrong
// (4xx except 408, 425 and 429).
StatusOr<std::unique_ptr<AuditSink>> MakeWebhookSink(Env& env, std::string_view url);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUDIT_AUDIT_SINKS_H_
