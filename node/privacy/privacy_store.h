// Reads and writes what erasures and expiring graphs keep in the cluster, on any node that is not a
// witness. Use this on the event loop only.
#ifndef QUADRAFT_NODE_PRIVACY_PRIVACY_STORE_H_
#define QUADRAFT_NODE_PRIVACY_PRIVACY_STORE_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/audit/record.h"
#include "core/base/task.h"
#include "core/crypto/aead.h"
#include "core/env/env.h"
#include "core/txn/records.h"
#include "node/feature/context.h"
#include "node/privacy/stored_forms.h"
#include "node/update/optimistic_commit.h"

namespace quadraft::node {

// Returns true if a transaction may begin again after this error, because its reads have changed or
// a compaction has ended the history of its snapshot.
bool IsOutdated(const Status& status);

class PrivacyStore {
 public:
  // The first bounds a read or a change of a record, and the second a commit.
  static constexpr Duration kStepTimeout = seconds(10), kCommitTimeout = seconds(60);
  // A graph that is too large for one DROP is deleted in commits of this many quads.
  static constexpr size_t kQuadsPerPart = 50'000;
  static constexpr int kPresentReadsMax = 8;

  explicit PrivacyStore(const FeatureContext& context) : context_(context) {}

  const FeatureContext& context() const { return context_; }
  MonotonicTime Deadline() const { return context_.env.clock().Now() + kStepTimeout; }

  // These describe the records as far as this node has applied them.
  const txn::RecordTable& records() const;
  bool used() const { return records().Find(kErasureKeyRecord) != nullptr; }
  std::string cluster_id() const;
  // Returns a text that every recovery changes.
  std::string Epoch() const;

  // Brings the records up to date. Returns Unavailable on a witness and during a restore, and
  // FailedPrecondition, which names `feature`, until the upgrade is finalized.
  Task<Status> Freshen(std::string_view feature);
  // Returns no limit for an empty name, and NotFound if there is no such dataset.
  Task<StatusOr<privacy::DatasetLimit>> LimitTo(std::string dataset);
  Task<Status> ChangeRecord(txn::RecordChange change);
  // Returns the key of the list's hashes, and makes one if there is none.
  Task<StatusOr<crypto::Key>> EnsureKey();

  // Adds a record about something that the cluster has done by itself to the audit log, if the node
  // has one. The caller sets its method, its path and its text.
  void Audit(audit::Record record, Timestamp committed);

  Task<StatusOr<Timestamp>> Now();
  Task<StatusOr<std::vector<rdf::Quad>>> Read(txn::ReadPattern pattern, Timestamp at);
  Task<StatusOr<StoredErasures>> ReadErasures(Timestamp at);
  // Calls `read` with the present timestamp. A compaction may end that timestamp's history during
  // the read, which is then repeated with a later one, up to kPresentReadsMax times.
  Task<Status> ReadPresent(std::function<Task<Status>(Timestamp)> read);
  // These two read in that way.
  Task<StatusOr<std::vector<rdf::Quad>>> ReadNow(txn::ReadPattern pattern);
  Task<StatusOr<StoredErasures>> ReadErasuresNow();

  // Commits without a user, and returns the timestamp. IsChangedRead recognizes a conflict, whose
  // message names a quad and must therefore not be passed on.
  Task<StatusOr<Timestamp>> Commit(OptimisticCommit commit);
  // The same commit also drops `graph`. If that is too large for one transaction, this deletes its
  // quads in parts instead, each on condition that its expiry rule is unchanged, and then returns a
  // conflict, so that the caller begins again.
  Task<StatusOr<Timestamp>> CommitWithDrop(OptimisticCommit commit, std::string graph);
  // Deletes the quads that `graph` has at `at`, in commits of at most `part_quads`.
  Task<Status> DeleteInParts(std::string graph, Timestamp at, size_t part_quads,
                             bool overrides_shapes = false);

 private:
  Task<StatusOr<StoredErasures>> DecodeErasures(std::vector<rdf::Quad> quads);

  const FeatureContext& context_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_PRIVACY_STORE_H_
