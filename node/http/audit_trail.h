// Which requests leave a record in the audit log (node/audit/audit_log.h), and what it says of them.
//
//   if (auto record = trail.Begin(path, request, writer)) record->by = *request.by;       // It is written when the answer is done.
//
// Recorded are changes of data, rights, members and settings, every refusal, and if the operator wants it reads as well. Passwords are
// left out, and so is the text of queries and updates unless AuditTrailOptions::text asks for it. The key that signs
// the log's heads, and each node's newest head, stand in the cluster's records.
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
  bool text = false;  // Of queries and updates, and not only its fingerprint.
  AuditOptions log;
};

class AuditTrail : private HeadKeeper {
 public:
  struct Begun : audit::Record {
    std::string
        claimed;  // The name that was sent with a password; the record has it when it is not let in.
    bool must_begin = false;  // Nothing may be done before a record of it is durable.
  };
  using RecordPtr = std::shared_ptr<Begun>;

  // `system`: the shard that keeps the records of the cluster.
  AuditTrail(Env& env, NodeId self, AuditTrailOptions options, Shard& system,
             ClusterMetadata& records, Logins& logins);
  Status Start();  // InvalidArgument: the webhook's URL.

  // Null: the request has none, whatever comes of it.
  RecordPtr Begin(const Path& path, const http::Request& request, http::ResponseWriter& writer);
  // Where nothing may be done that has no record: ends with OK once one says that the request has begun. Reads that get none need not
  // wait, so that a full disk does not hide the node's health. ResourceExhausted: there is no room.
  Task<Status> Admit(RecordPtr record, MonotonicTime deadline);
  Task<void> Flush(MonotonicTime deadline) { return log_->Flush(deadline); }

  // The newest head of each node that the cluster knows of, one a line: what `quadraft audit verify --heads` reads.
  static std::string HeadsIn(const txn::RecordTable& records);

  bool must() const { return options_.log.must; }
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
  std::shared_ptr<AuditTrail*> alive_;  // For answers that end after this node does.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_AUDIT_TRAIL_H_
