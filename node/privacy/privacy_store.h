// Reads and writes what erasures and expiring graphs keep in the cluster, on any node that is not a
// witness. Use this on the event loop only.
#ifndef QUADRAFT_NODE_PRIVACY_PRIVACY_STORE_H_
#define QUADRAFT_NODE_PRIVACY_PRIVACY_STORE_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/crypto/aead.h"
#include "node/feature/catalog.h"
#include "node/feature/internal_quads.h"
#include "node/privacy/stored_forms.h"

namespace quadraft::node {

// Returns true if a transaction may begin again after this error, because its reads have changed or
// a compaction has ended the history of its snapshot.
bool IsOutdated(const Status& status);

class PrivacyStore {
 public:
  static constexpr Duration kCommitTimeout = seconds(60);
  // A graph that is too large for one DROP is deleted in commits of this many quads.
  static constexpr size_t kQuadsPerPart = 50'000;
  // An erasure has two quads, and rarely more.
  static constexpr size_t kQuadsMax = 4 * kErasuresMax;

  explicit PrivacyStore(const FeatureContext& context) : context_(context) {}

  const FeatureContext& context() const { return context_; }
  const InternalQuads& quads() const { return quads_; }

  // These describe the records as far as this node has applied them.
  const txn::RecordTable& records() const { return context_.records(); }
  bool used() const { return records().Find(kErasureKeyRecord) != nullptr; }
  std::string cluster_id() const;
  // Returns a text that every recovery changes.
  std::string Epoch() const;

  Task<Status> Freshen(std::string_view feature) { return FreshenWithData(context_, feature); }
  // Returns no limit for an empty name, and NotFound if there is no such dataset.
  Task<StatusOr<privacy::DatasetLimit>> LimitTo(std::string dataset);
  // Returns the key of the list's hashes, and makes one if there is none.
  Task<StatusOr<crypto::Key>> EnsureKey();

  // Adds a record about something that the cluster has done by itself to the audit log, if the node
  // has one. The caller sets its method, its path and its text.
  void Audit(audit::Record record, Timestamp committed);

  Task<StatusOr<std::vector<rdf::Quad>>> Read(txn::ReadPattern pattern, Timestamp at) {
    return quads_.Read(std::move(pattern), at, kQuadsMax);
  }
  Task<StatusOr<std::vector<rdf::Quad>>> ReadNow(txn::ReadPattern pattern) {
    return quads_.ReadNow(std::move(pattern), kQuadsMax);
  }
  Task<StatusOr<StoredErasures>> ReadErasures(Timestamp at);
  Task<StatusOr<StoredErasures>> ReadErasuresNow();

  // Commits on behalf of the cluster, unless the commit has another origin than a user.
  Task<StatusOr<Timestamp>> Commit(OptimisticCommit commit);
  // The same commit also drops `graph`. If that is too large for one transaction, this deletes its
  // quads in parts instead, each on condition that its expiry rule is unchanged, and then returns a
  // conflict, so that the caller begins again. The parts add their quads to `*deleted_in_parts`.
  Task<StatusOr<Timestamp>> CommitWithDrop(OptimisticCommit commit, std::string dataset,
                                           std::string graph, uint64_t* deleted_in_parts = nullptr);

 private:
  Task<StatusOr<StoredErasures>> DecodeErasures(std::vector<rdf::Quad> quads);

  const FeatureContext& context_;
  const InternalQuads quads_{context_, kCommitTimeout};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_PRIVACY_STORE_H_
