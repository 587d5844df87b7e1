#include "node/privacy/privacy_store.h"

#include <memory>
#include <utility>

#include "node/auth/access.h"
#include "node/cluster/cluster_metadata.h"
#include "node/txn/oracle.h"
#include "node/update/clear_update.h"

namespace quadraft::node {

bool IsOutdated(const Status& status) { return IsChangedRead(status) || OldestLeft(status); }

std::string PrivacyStore::cluster_id() const {
  const std::string* const id = records().Find(kClusterRecord);
  return id == nullptr ? std::string() : *id;
}

// The recovery of the system group or of a single survivor gives the cluster a new id.
std::string PrivacyStore::Epoch() const {
  return StrCat(cluster_id(), " ", LastRecoveryIn(records()));
}

Task<StatusOr<privacy::DatasetLimit>> PrivacyStore::LimitTo(std::string dataset) {
  if (dataset.empty()) co_return privacy::DatasetLimit();
  QR_CO_RETURN_IF_ERROR(co_await Freshen("datasets"));
  const std::optional<DatasetRecord> found = FindDataset(records(), dataset);
  if (!found && dataset != rdf::kFirstDataset) co_return NoSuchDataset(dataset);
  co_return privacy::DatasetLimit({std::move(dataset), found ? found->id : ""});
}

Task<StatusOr<crypto::Key>> PrivacyStore::EnsureKey() {
  // An entry names its cluster, so that a restored cluster can tell its own erasures.
  QR_CO_RETURN_IF_ERROR(co_await EnsureClusterId(context_));
  RecordEdit make = [this](std::optional<std::string>* value) {
    if (!*value) *value = context_.env.Secret(crypto::kKeyBytes);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(
      co_await ChangeRecord(context_, std::string(kErasureKeyRecord), std::move(make)));
  const std::string* const key = records().Find(kErasureKeyRecord);
  if (key == nullptr) co_return Unavailable("the cluster has no key for its erasure list yet");
  co_return crypto::Key::FromBytes(*key);
}

void PrivacyStore::Audit(audit::Record record, Timestamp committed) {
  record.right = "erase";
  record.status = 200;
  record.index = LogIndex(committed.value());
  context_.Audit(std::move(record));
}

Task<StatusOr<StoredErasures>> PrivacyStore::ReadErasures(Timestamp at) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads, co_await Read(PatternOfErasures(), at));
  co_return co_await DecodeErasures(std::move(quads));
}

Task<StatusOr<StoredErasures>> PrivacyStore::ReadErasuresNow() {
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads, co_await ReadNow(PatternOfErasures()));
  co_return co_await DecodeErasures(std::move(quads));
}

Task<StatusOr<StoredErasures>> PrivacyStore::DecodeErasures(std::vector<rdf::Quad> quads) {
  // The worker shares this, because it may still run when this frame is destroyed.
  const auto stored = std::make_shared<StatusOr<StoredErasures>>();
  Closure decode = [stored, quads = std::move(quads)] { *stored = DecodeStoredErasures(quads); };
  co_await RunOffloaded(context_.env.executor(), std::move(decode));
  co_return std::move(*stored);
}

Task<StatusOr<Timestamp>> PrivacyStore::Commit(OptimisticCommit commit) {
  if (commit.origin() == Origin::kUser) commit.set_origin(Origin::kCluster);
  return quads_.Commit(commit);
}

// Only a DROP that comes before all other writes is done without reading the graph.
Task<StatusOr<Timestamp>> PrivacyStore::CommitWithDrop(OptimisticCommit commit, std::string dataset,
                                                       std::string graph,
                                                       uint64_t* deleted_in_parts) {
  const rdf::Term stored = rdf::StoredGraph(dataset, rdf::Term::Iri(graph));
  InternalQuads::Deletion in_parts;
  in_parts.part_quads = kQuadsPerPart;
  in_parts.deleted = deleted_in_parts;
  in_parts.commit.snapshot = commit.snapshot;
  in_parts.commit.set_origin(commit.origin() == Origin::kUser ? Origin::kCluster : commit.origin());
  in_parts.commit.reads.push_back(PatternOfExpiryRule(graph, dataset));
  const txn::ReadPattern whole{.graph = stored};
  ChangesRequest all = QuadsAt(whole, commit.snapshot);
  commit.tail.emplace_back().set_update(StrCat("DROP SILENT GRAPH <", stored.value, ">"));
  if (!commit.writes.empty())
    commit.tail.emplace_back().set_write_set(txn::EncodeWriteSet(std::exchange(commit.writes, {})));
  const StatusOr<Timestamp> committed = co_await Commit(std::move(commit));
  if (!IsClearTooLarge(committed.status())) co_return committed;
  QR_CO_RETURN_IF_ERROR(co_await quads_.DeleteInParts(std::move(all), std::move(in_parts)));
  co_return TransactionAborted("the graph was deleted in parts");
}

}  // namespace quadraft::node
