#include "node/datasets/datasets.h"

#include <utility>

#include "core/base/mutant.h"
#include "node/cluster/cluster_metadata.h"
#include "node/query/query_resources.h"
#include "node/query/stored_graphs.h"
#include "node/shard/restore_mark.h"
#include "sparql/entailment/regimes.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// These are the values of kHasDatasetsRecord.
constexpr std::string_view kAnnounced = "announced", kKnownToAll = "known";
// A node that serves without logins may lack a record for as long as its lease lasts.
constexpr Duration kAnnouncementTime = Shard::kOpenAccessLease + milliseconds(250);
constexpr Duration kGraphNamesTimeout = seconds(30);

Status CheckRegimeName(std::string_view entailment) {
  if (entailment.empty() || sparql::OnDemandRegimeNamed(entailment)) return OkStatus();
  return InvalidArgument("nothing was done: the entailment must be none, rdfs or owl2-rl");
}

}  // namespace

void Datasets::Start() {
  // A new leader applies an entry of its own term.
  parts_.shards.system().OnChange([this] { sweeper_.Review(); });
}

Task<StatusOr<bool>> Datasets::BeforeCompaction(ErasureRequest) {
  if (!parts_.shards.CheckServesData().ok()) co_return false;
  co_return co_await sweeper_.SweepNow();
}

size_t Datasets::Count(std::string_view folder) const {
  size_t count = 0;
  VisitRecords(parts_.records(), folder, [&count](std::string_view, const auto&) { ++count; });
  return count;
}

void Datasets::AddGauges(std::vector<Gauge>* out) const {
  out->push_back(GaugeOf("quadraft_datasets", "Datasets of the cluster, with `ds`.",
                         static_cast<double>(1 + Count(kDatasetRecords))));
  out->push_back(GaugeOf("quadraft_dropped_dataset_quads_total",
                         "Quads of dropped datasets that this node has removed.",
                         static_cast<double>(sweeper_.removed_quads())));
}

void Datasets::AddStatusOfData(JsonObject* status) const {
  if (HasDatasets(parts_.records())) status->Add("datasets", uint64_t{1 + Count(kDatasetRecords)});
}

Task<StatusOr<std::vector<Datasets::Listed>>> Datasets::List(PrincipalPtr by, std::string only) {
  Shard& system = parts_.shards.system();
  if (system.is_witness())
    co_return Unavailable("this node is a witness, which knows no datasets; ask another node");
  const Status fresh = co_await system.Freshen(parts_.env.clock().Now() + kListTimeout);
  Access& access = *parts_.resources.access;
  std::vector<Listed> listed;
  const PrincipalPtr in_first = InDataset(by, rdf::kFirstDataset);
  if ((only.empty() || only == rdf::kFirstDataset) &&
      (access.Check(in_first, auth::kReadOrWrite).ok() ||
       access.Check(in_first, auth::kOperate).ok()))
    listed.push_back({std::string(rdf::kFirstDataset), "", in_first});
  VisitRecords(parts_.records(), kDatasetRecords, [&](std::string_view name, const auto& value) {
    if (!only.empty() && name != only) return;
    PrincipalPtr there = InDataset(by, name);
    const std::optional<DatasetRecord> record = DatasetRecord::Decode(value);
    if (record && access.DatasetIdOf(there).ok())
      listed.push_back({std::string(name), record->entailment, std::move(there)});
  });
  if (listed.empty() && !only.empty() && !fresh.ok())
    co_return Unavailable("this node cannot tell now whether the dataset exists: ",
                          fresh.message());
  co_return listed;
}

Task<Status> Datasets::Freshen() {
  Shard& system = parts_.shards.system();
  if (system.is_witness())
    co_return Unavailable("nothing was done: this node is a witness; ask another node");
  const Status fresh = co_await system.Freshen(parts_.Deadline());
  if (!fresh.ok()) co_return Unavailable("nothing was done: ", fresh.message());
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "several datasets"));
  co_return CheckNotRestoring(parts_.records());
}

Task<Status> Datasets::PrepareCluster() {
  const std::string* const state = parts_.records().Find(kHasDatasetsRecord);
  if (state != nullptr && *state == kKnownToAll) co_return OkStatus();
  std::vector<txn::RecordChange> changes = {{std::string(kHasDatasetsRecord), StrCat(kAnnounced)}};
  if (state == nullptr) {
    // An older backup may have brought such a graph, which would then vanish from `ds`.
    const StatusOr<std::vector<rdf::Term>> found =
        co_await FindStoredGraphs(parts_.snapshots, parts_.queries, &rdf::HasDatasetPrefix, 1,
                                  parts_.env.clock().Now() + kGraphNamesTimeout);
    if (!found.ok()) co_return Unavailable("nothing was done: ", found.status().message());
    if (!found->empty() && !HasDatasets(parts_.records())) {
      co_return FailedPrecondition("nothing was done: the graph <", found->front().value,
                                   "> has a name that datasets need; rename it with MOVE first");
    }
    const Status set = co_await parts_.metadata.Change(changes, parts_.Deadline());
    if (!set.ok()) co_return Unavailable("the dataset was not created: ", set.message());
  }
  co_await Sleep(parts_.env.executor(), kAnnouncementTime);
  changes.front().value = kKnownToAll;
  const Status set = co_await parts_.metadata.Change(std::move(changes), parts_.Deadline());
  co_return set.ok() ? set : Unavailable("the dataset was not created: ", set.message());
}

txn::RecordChange Datasets::ChangeOf(std::string_view name,
                                     std::optional<DatasetRecord> record) const {
  txn::RecordChange change{StrCat(kDatasetRecords, name), std::nullopt,
                           parts_.records().FingerprintOf(StrCat(kDatasetRecords, name))};
  if (record) change.value = record->Encode();
  return change;
}

Task<Status> Datasets::Create(std::string name, std::string entailment) {
  QR_CO_RETURN_IF_ERROR(auth::CheckDatasetName(name));
  QR_CO_RETURN_IF_ERROR(CheckRegimeName(entailment));
  const Status taken = AlreadyExists("nothing was done: the dataset ", name, " exists");
  if (name == rdf::kFirstDataset) co_return taken;
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  if (parts_.resources.check_room) QR_CO_RETURN_IF_ERROR(parts_.resources.check_room());
  QR_CO_RETURN_IF_ERROR(co_await PrepareCluster());
  if (FindDataset(parts_.records(), name)) co_return taken;
  if (1 + Count(kDatasetRecords) >= kDatasetsMax) {
    co_return sparql::UnprocessableContent(StrCat("nothing was done: a cluster has at most ",
                                                  kDatasetsMax, " datasets; drop one first"));
  }
  // The id is random, because a counter would go back with a restore or a recovery.
  const std::string seed =
      QR_MUTANT("recreated-dataset-has-old-quads") ? name : parts_.env.Secret(sizeof(Hash128));
  const DatasetRecord record{Fingerprint(seed).ToHex().substr(0, rdf::kDatasetIdBytes), entailment};
  std::vector<txn::RecordChange> changes(1, ChangeOf(name, record));
  const Status done = co_await parts_.metadata.Change(std::move(changes), parts_.Deadline());
  co_return absl::IsAborted(done) ? taken : done;
}

Task<StatusOr<DatasetRecord>> Datasets::Find(std::string name) {
  QR_CO_RETURN_IF_ERROR(auth::CheckDatasetName(name));
  if (name == rdf::kFirstDataset) {
    co_return InvalidArgument(
        "nothing was done: the dataset ds always exists and follows the cluster's settings; "
        "DROP ALL empties it");
  }
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  const std::optional<DatasetRecord> record = FindDataset(parts_.records(), name);
  if (!record) co_return NoSuchDataset(name);
  co_return record.value_or(DatasetRecord());
}

Task<Status> Datasets::SetEntailment(std::string name, std::string entailment) {
  QR_CO_RETURN_IF_ERROR(CheckRegimeName(entailment));
  QR_CO_ASSIGN_OR_RETURN(DatasetRecord record, co_await Find(name));
  record.entailment = std::move(entailment);
  std::vector<txn::RecordChange> changes(1, ChangeOf(name, record));
  co_return co_await parts_.metadata.Change(std::move(changes), parts_.Deadline());
}

Task<Status> Datasets::Drop(std::string name) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetRecord record, co_await Find(name));
  std::vector<txn::RecordChange> changes(1, ChangeOf(name, std::nullopt));
  changes.push_back({StrCat(kDroppedDatasetRecords, record.id), name});
  co_return co_await parts_.metadata.Change(std::move(changes), parts_.Deadline());
}

}  // namespace quadraft::node
