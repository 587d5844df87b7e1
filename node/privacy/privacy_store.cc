#include "node/privacy/privacy_store.h"

#include <memory>
#include <utility>

#include "node/audit/audit_log.h"
#include "node/auth/access.h"
#include "node/backup/version_holds.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"
#include "node/txn/changes.h"
#include "node/txn/oracle.h"
#include "node/update/clear_update.h"
#include "node/update/mutations.h"

namespace quadraft::node {
namespace {

// An erasure has two quads, and rarely more.
constexpr size_t kPrivacyQuadsMax = 4 * kErasuresMax;

}  // namespace

bool IsOutdated(const Status& status) { return IsChangedRead(status) || OldestLeft(status); }

const txn::RecordTable& PrivacyStore::records() const { return context_.system.state().records(); }

std::string PrivacyStore::cluster_id() const {
  const std::string* const id = records().Find(kClusterRecord);
  return id == nullptr ? std::string() : *id;
}

// The recovery of the system group or of a single survivor gives the cluster a new id.
std::string PrivacyStore::Epoch() const {
  return StrCat(cluster_id(), " ", LastRecoveryIn(records()));
}

Task<Status> PrivacyStore::Freshen(std::string_view feature) {
  Shard& system = context_.system;
  if (system.is_witness())
    co_return Unavailable("node ", context_.self, " is a witness and holds no data; ask another");
  QR_CO_RETURN_IF_ERROR(co_await system.Freshen(Deadline()));
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), feature));
  co_return context_.shards.CheckServesData();
}

Task<StatusOr<privacy::DatasetLimit>> PrivacyStore::LimitTo(std::string dataset) {
  if (dataset.empty()) co_return privacy::DatasetLimit();
  QR_CO_RETURN_IF_ERROR(co_await Freshen("datasets"));
  const std::optional<DatasetRecord> found = FindDataset(records(), dataset);
  if (!found && dataset != rdf::kFirstDataset) co_return NoSuchDataset(dataset);
  co_return privacy::DatasetLimit({std::move(dataset), found ? found->id : ""});
}

Task<Status> PrivacyStore::ChangeRecord(txn::RecordChange change) {
  std::vector<txn::RecordChange> changes;
  changes.push_back(std::move(change));
  co_return co_await context_.metadata.Change(std::move(changes), Deadline());
}

Task<StatusOr<crypto::Key>> PrivacyStore::EnsureKey() {
  // An entry names its cluster, so that a restored cluster can tell its own erasures.
  if (cluster_id().empty()) {
    txn::RecordChange id{std::string(kClusterRecord), NewClusterId(context_.env), std::nullopt};
    QR_CO_RETURN_IF_ERROR(co_await ChangeRecord(std::move(id)));
  }
  if (!used()) {
    txn::RecordChange key{std::string(kErasureKeyRecord), context_.env.Secret(crypto::kKeyBytes),
                          Fingerprint("")};
    const Status made = co_await ChangeRecord(std::move(key));
    // Aborted means that another request was first.
    if (!made.ok() && !absl::IsAborted(made)) co_return made;
    QR_CO_RETURN_IF_ERROR(co_await context_.system.Freshen(Deadline()));
  }
  const std::string* const key = records().Find(kErasureKeyRecord);
  if (key == nullptr) co_return Unavailable("the cluster has no key for its erasure list yet");
  co_return crypto::Key::FromBytes(*key);
}

void PrivacyStore::Audit(audit::Record record, Timestamp committed) {
  if (context_.audit == nullptr) return;
  record.time = context_.env.clock().WallNow();
  record.node = context_.self;
  record.from = "node";
  record.right = "erase";
  record.status = 200;
  record.index = LogIndex(committed.value());
  context_.audit->Write(record);
}

Task<StatusOr<Timestamp>> PrivacyStore::Now() { return context_.changes.Now(Deadline()); }

Task<StatusOr<std::vector<rdf::Quad>>> PrivacyStore::Read(txn::ReadPattern pattern, Timestamp at) {
  ChangesRequest request{.until = at, .from_nothing = true, .patterns = {std::move(pattern)}};
  QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles,
                         co_await context_.changes.ReadAll(std::move(request), kPrivacyQuadsMax));
  std::vector<rdf::Quad> quads;
  quads.reserve(toggles.size());
  for (Toggle& toggle : toggles) quads.push_back(std::move(toggle.quad));
  co_return quads;
}

Task<StatusOr<StoredErasures>> PrivacyStore::ReadErasures(Timestamp at) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads, co_await Read(PatternOfErasures(), at));
  co_return co_await DecodeErasures(std::move(quads));
}

Task<Status> PrivacyStore::ReadPresent(std::function<Task<Status>(Timestamp)> read) {
  for (int attempt = 0; attempt < kPresentReadsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await Now());
    const Status status = co_await read(now);
    if (!OldestLeft(status)) co_return status;
  }
  co_return Unavailable("the cluster gave up its old versions during each of ", kPresentReadsMax,
                        " reads; retry once no compaction runs and no disk is nearly full");
}

Task<StatusOr<std::vector<rdf::Quad>>> PrivacyStore::ReadNow(txn::ReadPattern pattern) {
  std::vector<rdf::Quad> quads;
  std::function<Task<Status>(Timestamp)> read = [&](Timestamp now) -> Task<Status> {
    QR_CO_ASSIGN_OR_RETURN(quads, co_await Read(pattern, now));
    co_return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await ReadPresent(std::move(read)));
  co_return quads;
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
  if (commit.origin == Origin::kUser) commit.origin = Origin::kCluster;
  proto::MutationRequest request = MutationOf(commit);
  const MonotonicTime deadline = context_.env.clock().Now() + kCommitTimeout;
  QR_CO_ASSIGN_OR_RETURN(
      const proto::MutationResponse response,
      co_await context_.mutations.Run(std::move(request), deadline, kStepTimeout));
  co_return Timestamp(response.log_index());
}

// Only a DROP that comes before all other writes is done without reading the graph.
Task<StatusOr<Timestamp>> PrivacyStore::CommitWithDrop(OptimisticCommit commit, std::string graph) {
  const Timestamp snapshot = commit.snapshot;
  const bool overrides_shapes = commit.origin == Origin::kForcedErasure;
  commit.tail.emplace_back().set_update(StrCat("DROP SILENT GRAPH <", graph, ">"));
  if (!commit.writes.empty())
    commit.tail.emplace_back().set_write_set(txn::EncodeWriteSet(std::exchange(commit.writes, {})));
  const StatusOr<Timestamp> committed = co_await Commit(std::move(commit));
  if (!IsClearTooLarge(committed.status())) co_return committed;
  QR_CO_RETURN_IF_ERROR(
      co_await DeleteInParts(std::move(graph), snapshot, kQuadsPerPart, overrides_shapes));
  co_return TransactionAborted("the graph was deleted in parts");
}

Task<Status> PrivacyStore::DeleteInParts(std::string graph, Timestamp at, size_t part_quads,
                                         bool overrides_shapes) {
  ChangesRequest request{.until = at, .from_nothing = true};
  request.patterns.front().graph = rdf::Term::Iri(graph);
  const std::unique_ptr<ChangeStream> stream = context_.changes.Read(std::move(request));
  OptimisticCommit empty;
  empty.snapshot = at;
  if (overrides_shapes) empty.origin = Origin::kForcedErasure;
  empty.reads.push_back(PatternOfExpiryRule(graph));
  OptimisticCommit part = empty;
  while (true) {
    // Without the hold the read goes on, and fails only if its versions do go.
    (co_await context_.holds.Hold(at)).IgnoreError();
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    for (Toggle& toggle : toggles) {
      part.writes.deletes.push_back(std::move(toggle.quad));
      if (part.writes.deletes.size() == part_quads)
        QR_CO_RETURN_IF_ERROR((co_await Commit(std::exchange(part, empty))).status());
    }
    if (toggles.empty()) break;
  }
  if (part.writes.empty()) co_return OkStatus();
  co_return (co_await Commit(std::move(part))).status();
}

}  // namespace quadraft::node
