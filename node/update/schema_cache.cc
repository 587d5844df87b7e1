#include "node/update/schema_cache.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "node/auth/request_scope.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/query/dataset_work.h"
#include "node/shard/quad_lookup.h"
#include "node/txn/changes.h"
#include "node/txn/marks.h"
#include "node/txn/schema_guard.h"
#include "node/update/shaped_datasets.h"
#include "sparql/shacl/commit/schema.h"
#include "store/runs/run.h"

namespace quadraft::node {
namespace {

// A transaction may go on with the schema that it has, so it does not wait long for the version.
constexpr Duration kSchemaVersionTimeout = seconds(1);
// The other updates of the dataset on this node wait during a survey.
constexpr Duration kShapesSurveyTimeout = seconds(2);
// There is one version, but the recovery of a shard or a restore into a cluster may leave several.
constexpr size_t kSchemaVersionsMax = 1024;

constexpr uint32_t kFormatsWithShapeDigests = 17;

// kShapesRecord ends with this if the shapes graph of `ds` was empty when the record was set.
constexpr std::string_view kNoOlderShapes = "-from-empty";

Timestamp TimestampOfShapesDigest(const std::string& record) {
  return Timestamp(std::strtoull(record.c_str(), nullptr, 10));
}

std::string JoinedVersions(std::vector<std::string> versions) {
  std::ranges::sort(versions);
  std::string joined;
  for (const std::string& one : versions) StrAppend(&joined, joined.empty() ? "" : " ", one);
  return joined;
}

StatusOr<std::string> SchemaVersionIn(const store::ReadView& view) {
  const rdf::Quad quad = SchemaVersionQuad("");
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> subject, FindTermId(view, quad.subject));
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> predicate, FindTermId(view, quad.predicate));
  if (!subject || !predicate) return std::string();
  std::vector<std::string> versions;
  const auto scan = view.Scan({.prefix = {*subject, *predicate}, .first_rows = 2});
  for (store::ColumnBatch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return JoinedVersions(std::move(versions));
    for (size_t row = 0; row < rows; ++row) {
      if (!store::IsInternalGraphId(batch.columns[1][row])) continue;
      QR_ASSIGN_OR_RETURN(rdf::Term version, view.Lookup(batch.columns[0][row]));
      versions.push_back(std::move(version.value));
    }
  }
}

// Only a write to the shapes changes this schema, and it refuses all others.
std::shared_ptr<const sparql::shacl::Schema> AsDamaged(sparql::shacl::Schema schema) {
  schema.sources.insert(rdf::Term::Iri(sparql::shacl::kShapesRoot));
  schema.classes = schema.graphs_of_classes = {};
  schema.fault = FailedPrecondition(
      "the recovery of a shard has lost some of their quads; store them again in <",
      sparql::shacl::kShapesRoot, ">, or drop that graph to go on without shapes");
  return std::make_shared<const sparql::shacl::Schema>(std::move(schema));
}

}  // namespace

Status AsFailedValidation(const Status& status) {
  if (const std::optional<uint64_t> shard = sparql::AwaitedShardOf(status))
    return Unavailable("nothing was done: shard ", *shard, " did not answer in time");
  if (!absl::IsDeadlineExceeded(status)) return status;
  return Aborted("nothing was done: the update was not validated in time; raise `timeout`");
}

Task<Status> SchemaCache::Enable(std::string random_text, MonotonicTime deadline) {
  if (parts_.metadata == nullptr || parts_.shards.system().formats() < kFormatsWithApplications) {
    co_return FailedPrecondition(
        "nothing was done: older programs would not enforce the shapes in <",
        sparql::shacl::kShapesRoot,
        ">; run `quadraft upgrade finalize` first, or turn enforce-shapes off to use it as an "
        "ordinary graph");
  }
  ReadRequest request{.read_set = WholeDataset(), .deadline = deadline};
  StatusOr<ReadSnapshot> snapshot = co_await parts_.snapshots.Take(std::move(request));
  if (!snapshot.ok()) co_return Unavailable(snapshot.status().message());
  const auto older = co_await ReadFrom(std::move(snapshot->dataset), deadline);
  QR_CO_RETURN_IF_ERROR(AsFailedValidation(older.status()));
  if ((*older)->sources.empty()) random_text += kNoOlderShapes;
  std::vector<txn::RecordChange> changes;
  changes.push_back({std::string(kShapesRecord), std::move(random_text),
                     txn::RecordTable().FingerprintOf(kShapesRecord)});
  Status set = co_await parts_.metadata->Change(std::move(changes), deadline);
  // Aborted means that another update was first.
  if (absl::IsAborted(set)) set = co_await parts_.shards.system().Freshen(deadline);
  if (EnforcesShapes(records())) co_return OkStatus();
  co_return Unavailable("nothing was done: shapes could not be turned on (", set.message(), ")");
}

Hash128 SchemaCache::Lineage() {
  if (std::exchange(records_seen_, records().summary()) == records().summary()) return lineage_;
  std::string bytes;
  for (const std::string_view name :
       {kShapesRecord, kClusterRecord, kRecoveryRecord, kRestoredAtRecord, kFormatsRecord}) {
    const std::string* const value = records().Find(name);
    PutLengthPrefixed(&bytes, value == nullptr ? std::string_view() : *value);
  }
  lineage_ = Fingerprint(bytes);
  if (known_ != nullptr && known_->unlisted && !IsWithoutShapes(records(), dataset_id_, lineage_))
    known_ = nullptr;
  return lineage_;
}

// Only the shards of a directory can be lost and recovered one by one.
bool SchemaCache::NotesShapes() const {
  return parts_.metadata != nullptr && !parts_.shards.directory().shards.empty() &&
         parts_.shards.system().formats() >= kFormatsWithShapeDigests;
}

SchemaCache::Ptr SchemaCache::Latest() {
  const Hash128 lineage = Lineage();
  return known_ != nullptr && known_->lineage == lineage ? known_ : nullptr;
}

Task<StatusOr<SchemaCache::Ptr>> SchemaCache::AsOf(Timestamp least, MonotonicTime deadline) {
  while (true) {
    if (Ptr known = Latest(); known != nullptr && known->seen_at >= least) co_return known;
    if (!reading_) break;
    if (parts_.env.clock().Now() >= deadline)
      co_return Unavailable("nothing was done: the shapes could not be read in time");
    co_await read_.After(read_.count(), deadline);
  }
  reading_ = true;
  const StatusOr<Ptr> read = co_await Read(deadline);
  reading_ = false;
  read_.Notify();
  if (read.ok()) co_return read;
  const Status error = AsFailedValidation(read.status());
  if (absl::IsAborted(error)) co_return error;
  co_return Unavailable("nothing was done: the shapes could not be read (", error.message(), ")");
}

Task<StatusOr<std::string>> SchemaCache::VersionAt(Timestamp at) {
  ChangesRequest request{.until = at, .from_nothing = true, .shard_timeout = kSchemaVersionTimeout};
  request.patterns.assign(1, SchemaVersionPattern());
  QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles,
                         co_await parts_.changes->ReadAll(std::move(request), kSchemaVersionsMax));
  std::vector<std::string> versions;
  versions.reserve(toggles.size());
  for (Toggle& toggle : toggles) versions.push_back(std::move(toggle.quad.object.value));
  co_return JoinedVersions(std::move(versions));
}

Task<StatusOr<SchemaCache::Ptr>> SchemaCache::Read(MonotonicTime deadline) {
  if (parts_.changes == nullptr) co_return Unavailable("this node holds no data");
  KnownSchema known{.lineage = Lineage()};
  const bool may_survey = NotesShapes();
  const Ptr before = Latest();
  QR_CO_ASSIGN_OR_RETURN(known.seen_at, co_await parts_.changes->Now(deadline));
  // The records must be at least as new as the timestamp that updates will claim.
  const bool seems_unlisted = IsWithoutShapes(records(), dataset_id_, known.lineage);
  if (seems_unlisted) QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(deadline));
  if (seems_unlisted && IsWithoutShapes(records(), dataset_id_, Lineage())) {
    known.schema = std::make_shared<const sparql::shacl::Schema>();
    known.unlisted = true;
    co_return known_ = std::make_shared<const KnownSchema>(std::move(known));
  }
  QR_CO_ASSIGN_OR_RETURN(known.version, co_await VersionAt(known.seen_at));
  known.first_dataset_waits = FirstDatasetWaits(known.version);
  if (known.first_dataset_waits && dataset_id_.empty())
    co_return co_await Load(std::move(known), DatasetView(), deadline);
  if (before != nullptr && !before->unlisted && before->version == known.version) {
    known.schema = before->schema;
    known.since = before->since;
    known.damaged = before->damaged;
    co_return known_ = std::make_shared<const KnownSchema>(std::move(known));
  }
  ReadRequest request{.read_set = WholeDataset(), .deadline = deadline};
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot snapshot, co_await parts_.snapshots.Take(std::move(request)));
  known.since = known.seen_at = snapshot.at;
  QR_CO_ASSIGN_OR_RETURN(known.version, co_await VersionAt(snapshot.at));
  QR_CO_ASSIGN_OR_RETURN(const Ptr loaded,
                         co_await Load(std::move(known), snapshot.dataset, deadline));
  if (!may_survey) co_return loaded;
  // The update keeps half of its time. After a failure, the next reading of all shards tries again.
  const MonotonicTime now = parts_.env.clock().Now();
  const MonotonicTime until = now + std::min<Duration>(kShapesSurveyTimeout, (deadline - now) / 2);
  const Status surveyed =
      co_await SurveyShapes(parts_, std::move(snapshot.dataset), loaded->lineage, until);
  if (!surveyed.ok()) {
    parts_.env.Log(LogLevel::kWarning,
                   StrCat("the datasets with shapes could not be listed (",
                          absl::StatusCodeToString(surveyed.code()),
                          "), so a lost shard may also stop updates of the others; the node tries "
                          "again after a restart or a change of shapes"));
  }
  co_return loaded;
}

Task<StatusOr<SchemaCache::Ptr>> SchemaCache::OfOnlyShard(MonotonicTime deadline) {
  const Shard& shard = parts_.shards.system();
  if (!shard.holds_data()) co_return Unavailable("the cluster has become elastic");
  const store::GraphState& state = shard.state();
  const Hash128 digest = state.internal_content().digest;
  Ptr known = Latest();
  if (known != nullptr && known == checked_ && digest == internal_digest_) co_return known;
  QR_CO_ASSIGN_OR_RETURN(std::string version, SchemaVersionIn(*state.WholeView()));
  if (known == nullptr || known->version != version) {
    KnownSchema read{nullptr, std::move(version), state.newest(), state.newest(), Lineage()};
    const StatusOr<Ptr> loaded = co_await Load(std::move(read), DatasetView::Of(state), deadline);
    QR_CO_RETURN_IF_ERROR(AsFailedValidation(loaded.status()));
    known = *loaded;
  }
  checked_ = known;
  internal_digest_ = digest;
  co_return known;
}

// A missing version may have been lost with its shard, so it turns no shapes off by itself.
bool SchemaCache::FirstDatasetWaits(std::string_view version) const {
  const std::string* const enforced = records().Find(kShapesRecord);
  if (enforced == nullptr) return true;
  if (!version.empty())
    return version.ends_with(kFirstDatasetWaits) && version.find(' ') == version.npos;
  return !enforced->ends_with(kNoOlderShapes) && records().Find(kRecoveryRecord) == nullptr;
}

Task<StatusOr<std::shared_ptr<const sparql::shacl::Schema>>> SchemaCache::ReadFrom(
    DatasetView dataset, MonotonicTime deadline) {
  using SchemaPtr = std::shared_ptr<const sparql::shacl::Schema>;
  DatasetWork<SchemaPtr> read = [](const DatasetView& all, const sparql::QueryLimits& limits) {
    return sparql::shacl::ReadSchema(*all.view, limits);
  };
  return RunOverDataset<SchemaPtr>(parts_.env, parts_.resources.metrics,
                                   RequestScope::OfCluster(dataset_id_).View(std::move(dataset)),
                                   parts_.resources.Limits(parts_.env, deadline), std::move(read));
}

std::string SchemaCache::DigestRecord() const {
  return StrCat(kDatasetShapesRecords, dataset_id_, "/");
}

bool SchemaCache::IsInDoubt() const {
  const std::string* const noted = records().Find(DigestRecord());
  return noted != nullptr && TimestampOfShapesDigest(*noted) <= LastRecoveryIn(records());
}

// The timestamp stays below the recovery, so the damage still counts if the commit fails.
Task<Status> SchemaCache::Accept(Hash128 digest, MonotonicTime deadline) {
  std::vector<txn::RecordChange> changes = {
      {DigestRecord(), StrCat(kUnconfirmedDigest, digest.ToHex())}};
  const Status set = co_await parts_.metadata->Change(std::move(changes), deadline);
  co_return set.ok() ? set : Unavailable("nothing was done: ", set.message());
}

Task<Status> SchemaCache::CompareDigest(KnownSchema* known, MonotonicTime deadline) {
  // A classic cluster has a digest only from the backup of a recovered one, until it agrees.
  if (!NotesShapes() && records().Find(DigestRecord()) == nullptr) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(deadline));
  const std::string digest = known->schema->Digest().ToHex();
  const Timestamp recovery = LastRecoveryIn(records());
  if (const std::string* const noted = records().Find(DigestRecord())) {
    const Timestamp at = TimestampOfShapesDigest(*noted);
    const bool agrees = noted->ends_with(digest);
    if (known->seen_at <= std::max(at, recovery) || (agrees && at > recovery)) co_return OkStatus();
    known->damaged = !agrees && at <= recovery;
  } else if (known->schema->scopes.empty()) {
    co_return OkStatus();
  }
  if (known->damaged) {
    known->schema = AsDamaged(*known->schema);
    co_return OkStatus();
  }
  std::vector<txn::RecordChange> changes = {{DigestRecord(), StrCat(known->seen_at, " ", digest),
                                             records().FingerprintOf(DigestRecord())}};
  if (!NotesShapes()) changes.front().value.reset();
  const Status set = co_await parts_.metadata->Change(std::move(changes), deadline);
  // Aborted means that another node was first.
  co_return absl::IsAborted(set) ? OkStatus() : set;
}

Task<StatusOr<SchemaCache::Ptr>> SchemaCache::Load(KnownSchema known, DatasetView dataset,
                                                   MonotonicTime deadline) {
  known.first_dataset_waits = FirstDatasetWaits(known.version);
  if (known.first_dataset_waits && dataset_id_.empty()) {
    known.schema = std::make_shared<const sparql::shacl::Schema>();
    known.since = Timestamp();
  } else {
    QR_CO_ASSIGN_OR_RETURN(known.schema, co_await ReadFrom(std::move(dataset), deadline));
    QR_CO_RETURN_IF_ERROR(co_await CompareDigest(&known, deadline));
  }
  co_return known_ = std::make_shared<const KnownSchema>(std::move(known));
}

}  // namespace quadraft::node
