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

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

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
    auth::Right needed = auth::kOpen;
    // The AuditBits of the operation.
    uint8_t bits = 0;
    // Whether the request has passed the check of its login.
    bool admitted = false;
    // The rights that the user has had during the request. A null element allows everything.
    std::vector<Access::RightsPtr> rights;
  };
  using RecordPtr = std::shared_ptr<Begun>;

  // `system` is the shard that keeps the cluster metadata.
  AuditTrail(Env& env, NodeId self, AuditTrailOptions options, Shard& system,
             ClusterMetadata& records, Logins& logins);
  // Returns InvalidArgument if the webhook's URL is invalid.
  Status Start();

  // Returns null if the request gets no record, whatever its outcome.
  RecordPtr Begin(const Path& path, const http::Request& request, http::ResponseWriter& writer);
  // Notes who has sent the request. `by` is null if the login failed or was not required.
  void Identify(Begun& record, const PrincipalPtr& by);
  // If nothing may be done without a record, this returns OK once a record says that the request
  // has begun. Reads that get no record do not wait, so that a full disk does not hide the node's
  // health. Returns ResourceExhausted if there is no space for the record.
  Task<Status> Admit(RecordPtr record, MonotonicTime deadline);
  Task<void> Flush(MonotonicTime deadline) { return log_->Flush(deadline); }

  // Returns the newest head of each node that the cluster knows, one per line. This is the input of
  // `quadraft audit verify --heads`.
  static std::string HeadsIn(const txn::RecordTable& records);

  // The node calls this before the first request.
  void UseAccess(Access* access) { access_ = access; }
  // Notes the present rights of all requests that are under way, after the accounts have changed.
  void FollowRights();
  // Returns records without an outcome for the long requests that have not ended, such as streams.
  std::vector<audit::Record> UnderWay() const;

  bool must() const { return options_.log.must; }
  AuditLog& log() { return *log_; }
  AuditLog::Stats stats() const { return log_->stats(); }

 private:
  bool Counts(auth::Right right, std::string_view method, const http::AnswerNotes& notes) const;
  bool MustBegin(auth::Right right, const http::Request& request) const;
  void NoteRights(Begun& record);
  void Finish(Begun& record, const http::AnswerNotes& notes);

  Task<StatusOr<Kept>> Read() override;
  Task<Status> Keep(std::string head) override;

  Env& env_;
  const NodeId self_;
  const AuditTrailOptions options_;
  Shard& system_;
  ClusterMetadata& records_;
  Logins& logins_;
  std::unique_ptr<AuditLog> log_;
  Access* access_ = nullptr;
  // The requests on data that have not ended, in the order of their arrival.
  std::map<uint64_t, std::weak_ptr<Begun>> under_way_;
  uint64_t requests_ = 0;
  // Guards the responses that complete after this node is destroyed.
  std::shared_ptr<AuditTrail*> alive_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_AUDIT_TRAIL_H_
