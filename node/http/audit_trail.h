// Decides which requests leave a record in the audit log (node/audit/audit_log.h), and what the
// record says.
//
//   if (auto record = trail.Begin(path, request, writer)) record->by = *request.by;
//
// The record is written when the response is complete. The trail records changes of data, rights,
// members and settings, every refusal, and reads if the operator asks for them. It omits passwords,
// and also the text of queries and updates unless AuditTrailOptions::text is set. The cluster
// metadata holds the key that signs the log's heads, and each node's newest head.
#ifndef QUADRAFT_NODE_HTTP_AUDIT_TRAIL_H_
#define QUADRAFT_NODE_HTTP_AUDIT_TRAIL_H_

#include <memory>
#include <string>
#include <string_view>

#include "core/audit/record.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "net/http/server.h"
#include "node/audit/audit_log.h"
#include "node/auth/logins.h"
#include "node/cluster/cluster_metadata.h"
#include "node/http/paths.h"
#include "node/shard/shard.h"

namespace quadraft::node {

struct AuditTrailOptions {
  enum class Of : uint8_t { kNothing, kChanges, kAll };
  Of of = Of::kNothing;
  // Whether to record the text of queries and updates, and not only its fingerprint.
  bool text = false;
  AuditOptions log;
};

class AuditTrail : private HeadKeeper {
 public:
  struct Begun : audit::Record {
    // The name that was sent with a password. The record includes it if the login is refused.
    std::string claimed;
    // If this is true, nothing may be done before a record of the request is durable.
    bool must_begin = false;
  };
  using RecordPtr = std::shared_ptr<Begun>;

  // `system` is the shard that keeps the cluster metadata.
  AuditTrail(Env& env, NodeId self, AuditTrailOptions options, Shard& system,
             ClusterMetadata& records, Logins& logins);
  // Returns InvalidArgument if the webhook's URL is invalid.
  Status Start();

  // Returns null if the request gets no record, whatever its outcome.
  RecordPtr Begin(const Path& path, const http::Request& request, http::ResponseWriter& writer);
  // If nothing may be done without a record, this returns OK once a record says that the request
  // has begun. Reads that get no record do not wait, so that a full disk does not hide the node's
  // health. Returns ResourceExhausted if there is no space for the record.
  Task<Status> Admit(RecordPtr record, MonotonicTime deadline);
  Task<void> Flush(MonotonicTime deadline) { return log_->Flush(deadline); }

  // Returns the newest head of each node that the cluster knows, one per line. This is the input of
  // `quadraft audit verify --heads`.
  static std::string HeadsIn(const txn::RecordTable& records);

  bool must() const { return options_.log.must; }
  AuditLog& log() { return *log_; }
  AuditLog::Stats stats() const { return log_->stats(); }

 private:
  bool Counts(auth::Right right, std::string_view method, const http::AnswerNotes& notes) const;
  bool MustBegin(auth::Right right, const http::Request& request) const;

  Task<StatusOr<Kept>> Read() override;
  Task<Status> Keep(std::string head) override;

  Env& env_;
  const NodeId self_;
  const AuditTrailOptions options_;
  Shard& system_;
  ClusterMetadata& records_;
  Logins& logins_;
  std::unique_ptr<AuditLog> log_;
  // Guards the responses that complete after this node is destroyed.
  std::shared_ptr<AuditTrail*> alive_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_AUDIT_TRAIL_H_
