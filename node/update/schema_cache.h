// This node's copy of a dataset's schema (sparql/shacl/commit/schema.h). Reading it involves all
// shards, so the node first asks one shard whether the version, which all datasets share, is still
// the same. Use this on the event loop.
//
// The recovery of a shard can lose quads of the shapes. A node that reads new shapes therefore
// notes their digest in the system group, and the first reading after a recovery must agree.
#ifndef QUADRAFT_NODE_UPDATE_SCHEMA_CACHE_H_
#define QUADRAFT_NODE_UPDATE_SCHEMA_CACHE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/signal.h"
#include "node/query/query_resources.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::sparql::shacl {
struct Schema;
}  // namespace quadraft::sparql::shacl

namespace quadraft::node {

class Changes;
class ClusterMetadata;

struct KnownSchema {
  std::shared_ptr<const sparql::shacl::Schema> schema;
  // This is empty if no shapes were ever committed, or if a recovery has lost it. Several versions
  // are separated by spaces.
  std::string version;
  // The schema was the same at all timestamps from the first to the second of these.
  Timestamp since, seen_at;
  // This differs after a restore or a recovery, which change quads without a new version.
  // It also differs after an upgrade is finalized.
  Hash128 lineage;
  // An older program may have stored quads in the shapes graph of `ds`. They count only from the
  // first insert into that graph on, which validates all data against them.
  bool first_dataset_waits = false;
  // A recovery has changed the shapes. The schema then has a fault until they are stored again.
  bool damaged = false;
  // The records say that the dataset has no shapes (shaped_datasets.h). No shard was asked, so the
  // version is not known.
  bool unlisted = false;
};

// A version ends with this for as long as KnownSchema::first_dataset_waits holds.
inline constexpr std::string_view kFirstDatasetWaits = "-without-ds";

// Returns the error of a step before the commit in a form that says that nothing was done.
Status AsFailedValidation(const Status& status);

class SchemaCache {
 public:
  using Ptr = std::shared_ptr<const KnownSchema>;
  struct Parts {
    Env& env;
    Shards& shards;
    ReadSnapshots& snapshots;
    const QueryResources& resources;
    // These two may be null, and then no shapes can be stored.
    Changes* changes;
    ClusterMetadata* metadata;
  };
  SchemaCache(const Parts& parts, std::string dataset_id)
      : parts_(parts), dataset_id_(std::move(dataset_id)), read_(parts.env) {}

  // Sets kShapesRecord, and returns once this node has applied it. FailedPrecondition means that
  // the upgrade is not finalized. Call this on the cache of `ds`.
  Task<Status> Enable(std::string random_text, MonotonicTime deadline);

  const std::string& dataset_id() const { return dataset_id_; }
  // Returns null if the node has no schema of the present lineage.
  Ptr Latest();
  // Returns a schema that was seen at `least` or later. The error is Unavailable if a shard could
  // not be read, and Aborted if the deadline came first.
  Task<StatusOr<Ptr>> AsOf(Timestamp least, MonotonicTime deadline);
  // Returns the schema of the latest state of a cluster that has no timestamps of an oracle.
  Task<StatusOr<Ptr>> OfOnlyShard(MonotonicTime deadline);
  // Returns true if no node has confirmed the digest of the shapes since the last recovery.
  bool IsInDoubt() const;
  // Makes the shapes with this digest count as whole. Call it before damaged shapes are replaced.
  Task<Status> Accept(Hash128 digest, MonotonicTime deadline);
  // Drops the copy, which may have terms that were erased.
  void Forget() { known_ = checked_ = nullptr; }

 private:
  const txn::RecordTable& records() const { return parts_.shards.system().state().records(); }
  // This also drops the copy if its dataset has been listed since.
  Hash128 Lineage();
  // Returns true if the cluster keeps records about the shapes of each dataset.
  bool NotesShapes() const;
  std::string DigestRecord() const;
  // Notes the digest of `known`, or marks it as damaged.
  Task<Status> CompareDigest(KnownSchema* known, MonotonicTime deadline);
  Task<StatusOr<Ptr>> Read(MonotonicTime deadline);
  Task<StatusOr<std::string>> VersionAt(Timestamp at);
  bool FirstDatasetWaits(std::string_view version) const;
  Task<StatusOr<std::shared_ptr<const sparql::shacl::Schema>>> ReadFrom(DatasetView dataset,
                                                                        MonotonicTime deadline);
  // Reads the shapes of `known`, which has all other members already, and keeps the result.
  Task<StatusOr<Ptr>> Load(KnownSchema known, DatasetView dataset, MonotonicTime deadline);

  const Parts parts_;
  const std::string dataset_id_;
  Ptr known_;
  // One call of Read runs at a time, and notifies the others when it ends.
  bool reading_ = false;
  Signal read_;
  // OfOnlyShard has found this schema in a state whose internal quads had this digest.
  Ptr checked_;
  Hash128 internal_digest_;
  // This is the lineage of the records with that summary.
  Hash128 lineage_;
  txn::RecordSummary records_seen_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_SCHEMA_CACHE_H_
