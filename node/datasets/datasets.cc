#include "node/datasets/datasets.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/base/unavailable_here.h"
#include "node/cluster/cluster_metadata.h"
#include "node/query/query_resources.h"
#include "node/query/stored_graphs.h"
#include "node/shard/restore_mark.h"
#include "node/txn/changes.h"
#include "node/txn/marks.h"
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

StatusOr<DatasetRecord> DecodeDatasetRecord(std::string_view, std::string_view value) {
  if (const auto record = DatasetRecord::Decode(value)) return *record;
  return DataLoss("it has no id");
}

}  // namespace

const Feature kDatasetsFeature = {
    .install = [](const FeatureContext& context) { context.services.Add<Datasets>(context); }};

Datasets::Datasets(const FeatureContext& context)
    : context_(context),
      catalog_(context, kDatasetRecords, DecodeDatasetRecord, &DatasetRecord::Encode) {}

Task<StatusOr<bool>> Datasets::BeforeCompaction(ErasureRequest) {
  if (!context_.shards.CheckServesData().ok()) co_return false;
  co_return co_await sweeper_.SweepNow();
}

void Datasets::AddGauges(std::vector<Gauge>* out) const {
  out->push_back(GaugeOf("quadraft_datasets", "Datasets of the cluster, with `ds`.",
                         static_cast<double>(Count())));
  out->push_back(GaugeOf("quadraft_dropped_dataset_quads_total",
                         "Quads of dropped datasets that this node has removed.",
                         static_cast<double>(sweeper_.removed_quads())));
}

void Datasets::AddStatusOfData(JsonObject* status) const {
  if (HasDatasets(context_.records())) status->Add("datasets", Count());
}

Task<StatusOr<std::vector<Datasets::Listed>>> Datasets::List(PrincipalPtr by, std::string only) {
  Shard& system = context_.system;
  if (system.is_witness())
    co_return UnavailableHere("this node is a witness, which knows no datasets; ask another node");
  const Status fresh = co_await system.Freshen(context_.Now() + kListTimeout);
  Access& access = context_.access;
  std::vector<Listed> listed;
  const PrincipalPtr in_first = InDataset(by, rdf::kFirstDataset);
  if ((only.empty() || only == rdf::kFirstDataset) &&
      (access.Check(in_first, auth::kReadOrWrite).ok() ||
       access.Check(in_first, auth::kOperate).ok()))
    listed.push_back({std::string(rdf::kFirstDataset), "", in_first});
  for (const auto& [name, record] : catalog_.all()) {
    if (!only.empty() && name != only) continue;
    PrincipalPtr there = InDataset(by, name);
    if (record.ok() && access.DatasetIdOf(there).ok())
      listed.push_back({name, record->entailment, std::move(there)});
  }
  if (listed.empty() && !only.empty() && !fresh.ok())
    co_return Unavailable("this node cannot tell now whether the dataset exists: ",
                          fresh.message());
  co_return listed;
}

Task<Status> Datasets::Freshen() {
  Shard& system = context_.system;
  if (system.is_witness())
    co_return UnavailableHere("nothing was done: this node is a witness; ask another node");
  const Status fresh = co_await system.Freshen(context_.LeaderDeadline());
  if (!fresh.ok()) co_return Unavailable("nothing was done: ", fresh.message());
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "several datasets"));
  co_return CheckNotRestoring(context_.records());
}

Task<Status> Datasets::PrepareCluster() {
  const std::string* const state = context_.records().Find(kHasDatasetsRecord);
  if (state != nullptr && *state == kKnownToAll) co_return OkStatus();
  RecordChanges changes = {{std::string(kHasDatasetsRecord), StrCat(kAnnounced)}};
  if (state == nullptr) {
    // An older backup may have brought such a graph, which would then vanish from `ds`.
    const StatusOr<std::vector<rdf::Term>> found =
        co_await FindStoredGraphs(context_.snapshots, context_.queries, &rdf::HasDatasetPrefix, 1,
                                  context_.Now() + kGraphNamesTimeout);
    if (!found.ok()) co_return Unavailable("nothing was done: ", found.status().message());
    if (!found->empty() && !HasDatasets(context_.records())) {
      co_return FailedPrecondition("nothing was done: the graph <", found->front().value,
                                   "> has a name that datasets need; rename it with MOVE first");
    }
    const Status set = co_await context_.metadata.Change(changes, context_.LeaderDeadline());
    if (!set.ok()) co_return Unavailable("the dataset was not created: ", set.message());
  }
  co_await Sleep(context_.env.executor(), kAnnouncementTime);
  changes.front().value = kKnownToAll;
  const Status set =
      co_await context_.metadata.Change(std::move(changes), context_.LeaderDeadline());
  co_return set.ok() ? set : Unavailable("the dataset was not created: ", set.message());
}

Task<Status> Datasets::Create(std::string name, std::string entailment) {
  QR_CO_RETURN_IF_ERROR(auth::CheckDatasetName(name));
  QR_CO_RETURN_IF_ERROR(CheckRegimeName(entailment));
  const Status taken = AlreadyExists("nothing was done: the dataset ", name, " exists");
  if (name == rdf::kFirstDataset) co_return taken;
  QR_CO_RETURN_IF_ERROR(co_await Freshen());
  if (context_.resources.check_room) QR_CO_RETURN_IF_ERROR(context_.resources.check_room());
  QR_CO_RETURN_IF_ERROR(co_await PrepareCluster());
  // An earlier commit may share the first fresh timestamp (core/txn/participant.h).
  QR_CO_RETURN_IF_ERROR((co_await context_.changes.Now(context_.LeaderDeadline())).status());
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now,
                         co_await context_.changes.Now(context_.LeaderDeadline()));
  if (FindDataset(context_.records(), name)) co_return taken;
  if (Count() >= kDatasetsMax) {
    co_return sparql::UnprocessableContent(StrCat("nothing was done: a cluster has at most ",
                                                  kDatasetsMax, " datasets; drop one first"));
  }
  // The id is random, because a counter would go back with a restore or a recovery.
  const std::string seed =
      QR_MUTANT("recreated-dataset-has-old-quads") ? name : context_.env.Secret(sizeof(Hash128));
  const DatasetRecord record{Fingerprint(seed).ToHex().substr(0, rdf::kDatasetIdBytes), entailment};
  RecordChanges changes(1, catalog_.Replacing(name, record));
  if (context_.system.formats() >= kFormatsWithDatasetStarts)
    changes.push_back(RecordOfDatasetStart(record.id, {context_.WallNow(), now}));
  const Status done =
      co_await context_.metadata.Change(std::move(changes), context_.LeaderDeadline());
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
  const std::optional<DatasetRecord> record = FindDataset(context_.records(), name);
  if (!record) co_return NoSuchDataset(name);
  co_return record.value_or(DatasetRecord());
}

Task<Status> Datasets::SetEntailment(std::string name, std::string entailment) {
  QR_CO_RETURN_IF_ERROR(CheckRegimeName(entailment));
  QR_CO_ASSIGN_OR_RETURN(DatasetRecord record, co_await Find(name));
  record.entailment = std::move(entailment);
  RecordChanges changes(1, catalog_.Replacing(name, record));
  co_return co_await context_.metadata.Change(std::move(changes), context_.LeaderDeadline());
}

Task<Status> Datasets::Drop(std::string name) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetRecord record, co_await Find(name));
  RecordChanges changes(1, catalog_.Replacing(name, std::nullopt));
  changes.push_back({StrCat(kDroppedDatasetRecords, record.id), name});
  co_return co_await context_.metadata.Change(std::move(changes), context_.LeaderDeadline());
}

}  // namespace quadraft::node
