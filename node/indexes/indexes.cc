#include "node/indexes/indexes.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "node/indexes/index_pages.h"
#include "node/indexes/mean_length.h"
#include "node/shard/restore_mark.h"

namespace quadraft::node {
namespace {

using proto::IndexesRequest;

constexpr Duration kIndexFiguresTimeout = seconds(1);
// A node that stays silent for this long has lost its lease on the records, so it asks the leader
// before it answers another linearizable query.
constexpr Duration kIndexCallTimeout = Shard::kOpenAccessLease + seconds(1);
constexpr Duration kIndexFollowTimeout = Shard::kOpenAccessLease;
// An attempt is repeated only if another change of the indexes has succeeded meanwhile.
constexpr size_t kIndexAttemptsMax = 2 * search::kIndexesMax;

IndexesRequest IndexesRequestOf(IndexesRequest::Kind kind, std::string name = {}) {
  IndexesRequest request;
  request.set_kind(kind);
  request.set_name(std::move(name));
  return request;
}

std::shared_ptr<const search::IndexCatalog> CatalogOfIndexes(const std::vector<StoredIndex>& all) {
  if (all.empty()) return nullptr;
  std::map<std::string, search::IndexCatalog> catalogs;
  for (const StoredIndex& index : all) catalogs[index.dataset].indexes.push_back(index.definition);
  auto first = std::make_shared<search::IndexCatalog>(std::move(catalogs[""]));
  catalogs.erase("");
  for (auto& [dataset, catalog] : catalogs) {
    catalog.dataset = dataset;
    first->of_datasets[dataset] = std::make_shared<search::IndexCatalog>(std::move(catalog));
  }
  return first;
}

Status TooManyIndexChanges() {
  return Aborted("nothing was done: other requests keep changing the indexes; retry");
}

}  // namespace

Indexes::Indexes(IndexParts parts)
    : parts_(std::move(parts)),
      local_(parts_),
      calls_(parts_, [this](IndexesRequest request) { return Answer(std::move(request)); }) {
  Follow();
}

void Indexes::Start() { local_.Start(); }

void Indexes::OnRecordsChanged() { Follow(); }

// A restore may bring definitions into a cluster that can still return to an older program.
void Indexes::Follow() {
  if (parts_.storage.is_witness() || parts_.system.formats() < kFormatsWithApplications) return;
  const txn::RecordSummary summary = parts_.records().SummaryOf(kIndexRecords);
  if (std::exchange(followed_, summary) == summary) return;
  const IndexRecords stored(parts_.records());
  for (const std::string& name : stored.unreadable()) {
    parts_.env.Log(LogLevel::kWarning,
                   StrCat("this program cannot read the definition of the index ", name,
                          " and ignores it; `quadraft index drop ", name, "` removes it"));
  }
  if (stored.in_all_datasets() == in_use_) return;
  in_use_ = stored.in_all_datasets();
  parts_.publish(CatalogOfIndexes(in_use_));
  local_.Use(in_use_);
}

Task<StatusOr<IndexRecords>> Indexes::Read(Duration timeout, PrincipalPtr by) {
  if (parts_.storage.is_witness())
    co_return Unavailable("this node is a witness, which keeps no indexes: ask another node");
  const Status fresh = co_await parts_.system.Freshen(parts_.Now() + timeout);
  if (!fresh.ok()) co_return Unavailable("the indexes cannot be read now: ", Message(fresh));
  QR_CO_ASSIGN_OR_RETURN(std::string dataset, parts_.resources.access->DatasetIdOf(by));
  co_return IndexRecords(parts_.records(), std::move(dataset));
}

Task<IndexReply> Indexes::Answer(IndexesRequest request) {
  proto::IndexesReply reply;
  if (request.kind() == IndexesRequest::FIGURES) {
    for (proto::IndexFigures& figures : local_.Figures()) *reply.add_figures() = std::move(figures);
  } else if (request.kind() == IndexesRequest::FOLLOW) {
    QR_CO_RETURN_IF_ERROR((co_await Read(kIndexFollowTimeout)).status());
  } else if (request.kind() == IndexesRequest::VERIFY) {
    if (request.job() == 0) QR_CO_RETURN_IF_ERROR((co_await Read(kIndexFollowTimeout)).status());
    QR_CO_ASSIGN_OR_RETURN(*reply.mutable_verification(),
                           co_await local_.Verify(request.name(), request.job()));
  } else {
    co_return InvalidArgument("this request about indexes is of a newer program");
  }
  co_return reply;
}

Task<IndexReplies> Indexes::AwaitFollowers() {
  co_return co_await calls_.AskAll(IndexesRequestOf(IndexesRequest::FOLLOW), kIndexCallTimeout);
}

Task<StatusOr<IndexReplies>> Indexes::Survey(IndexesRequest request, Duration timeout,
                                             std::function<bool()> wanted) {
  if (surveys_ == kSurveysMax) {
    co_return ResourceExhausted("this node is asking all members about indexes for ", kSurveysMax,
                                " requests already; retry later");
  }
  ++surveys_;
  IndexReplies replies = co_await calls_.AskAll(std::move(request), timeout, std::move(wanted));
  --surveys_;
  co_return replies;
}

Task<StatusOr<std::string>> Indexes::List(PrincipalPtr by, bool with_figures) {
  QR_CO_ASSIGN_OR_RETURN(const IndexRecords stored, co_await Read(parts_.leader_timeout, by));
  Access& access = *parts_.resources.access;
  if (by == nullptr && access.required())
    co_return Status(absl::StatusCode::kUnauthenticated, "this request needs a login");
  const bool operates = access.Check(by, auth::kOperate).ok();
  if (!operates) QR_CO_RETURN_IF_ERROR(access.Check(by, auth::kReadData));
  if (!with_figures || stored.indexes().empty() || !(operates || access.CheckReadsAll(by).ok()))
    co_return IndexListJson(stored.indexes(), nullptr);
  QR_CO_ASSIGN_OR_RETURN(
      const IndexReplies figures,
      co_await Survey(IndexesRequestOf(IndexesRequest::FIGURES), kIndexFiguresTimeout, nullptr));
  co_return IndexListJson(stored.indexes(), &figures);
}

Status Indexes::CheckCreation(const IndexRecords& stored,
                              const search::IndexDefinition& added) const {
  QR_RETURN_IF_ERROR(CheckNotRestoring(parts_.records()));
  QR_RETURN_IF_ERROR(stored.CheckRoomFor(added));
  return parts_.resources.check_room ? parts_.resources.check_room() : OkStatus();
}

Task<StatusOr<Indexes::Created>> Indexes::Create(IndexRequest request, Duration timeout,
                                                 bool dry_run, PrincipalPtr by) {
  search::IndexDefinition added = request.definition;
  bool measured = !request.measures_mean_length;
  for (size_t attempt = 0; attempt < kIndexAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(const IndexRecords stored, co_await Read(parts_.leader_timeout, by));
    QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(parts_.system.formats(), "indexes"));
    const StoredIndex* const old = stored.Find(added.name);
    const bool exists = old != nullptr && request.IsFulfilledBy(old->definition);
    if (!exists) QR_CO_RETURN_IF_ERROR(CheckCreation(stored, added));
    if (dry_run) co_return Created{false, DryRunOfIndexCreation(added, exists).Json()};
    if (!exists && !std::exchange(measured, true)) {
      QR_CO_ASSIGN_OR_RETURN(added.mean_length,
                             co_await MeasureMeanLength(parts_, added.predicates,
                                                        parts_.Now() + timeout, stored.dataset()));
      // The measurement may have taken long, so the checks are made again.
      continue;
    }
    if (!exists) {
      const Status done = co_await parts_.metadata.Change(stored.Creation(added),
                                                          parts_.Now() + parts_.leader_timeout);
      if (absl::IsAborted(done)) continue;
      QR_CO_RETURN_IF_ERROR(done);
    }
    const IndexReplies followed = co_await AwaitFollowers();
    co_return Created{!exists, IndexChangeJson(exists ? old->definition : added, followed)};
  }
  co_return TooManyIndexChanges();
}

Task<StatusOr<std::string>> Indexes::Drop(std::string name, bool dry_run, PrincipalPtr by) {
  for (size_t attempt = 0; attempt < kIndexAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(const IndexRecords stored, co_await Read(parts_.leader_timeout, by));
    QR_CO_RETURN_IF_ERROR(stored.CheckExists(name));
    const StoredIndex* const old = stored.Find(name);
    if (dry_run)
      co_return DryRunOfIndexDrop(name, old == nullptr ? nullptr : &old->definition).Json();
    const Status done =
        co_await parts_.metadata.Change(IndexRemoval(parts_.records(), name, stored.dataset()),
                                        parts_.Now() + parts_.leader_timeout);
    if (absl::IsAborted(done)) continue;
    QR_CO_RETURN_IF_ERROR(done);
    const IndexReplies followed = co_await AwaitFollowers();
    co_return IndexDropJson(name, followed);
  }
  co_return TooManyIndexChanges();
}

Task<StatusOr<std::string>> Indexes::Verify(std::string name, std::function<bool()> wanted,
                                            PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(const IndexRecords stored, co_await Read(parts_.leader_timeout, by));
  QR_CO_RETURN_IF_ERROR(stored.CheckExists(name));
  QR_CO_ASSIGN_OR_RETURN(
      const IndexReplies verified,
      co_await Survey(
          IndexesRequestOf(IndexesRequest::VERIFY, QualifiedIndexName(stored.dataset(), name)),
          kIndexCallTimeout, std::move(wanted)));
  co_return IndexVerificationJson(name, verified);
}

void Indexes::AddGauges(std::vector<Gauge>* out) const {
  uint64_t bytes = 0;
  double least = 1;
  for (const proto::IndexFigures& figures : local_.Figures()) {
    bytes += figures.bytes();
    least = std::min(least, IndexProgress(figures));
  }
  out->push_back(GaugeOf("quadraft_search_indexes", "Text, spatial and vector indexes that exist.",
                         static_cast<double>(in_use_.size())));
  out->push_back(GaugeOf("quadraft_search_index_bytes",
                         "Bytes that this node's part of the search indexes takes.",
                         static_cast<double>(bytes)));
  out->push_back(
      GaugeOf("quadraft_search_index_progress",
              "How far this node has built its least advanced search index, from 0 to 1.", least));
}

void Indexes::AddStatusOfData(JsonObject* status) const {
  const std::vector<proto::IndexFigures> all = local_.Figures();
  nlohmann::ordered_json building = nlohmann::ordered_json::array();
  for (size_t i = 0; i < all.size(); ++i) {
    if (const double progress = IndexProgress(all[i]); progress < 1)
      building.push_back({{"name", in_use_[i].definition.name}, {"progress", progress}});
  }
  if (building.empty()) return;
  status->AddRaw("indexes_building",
                 building.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

// Every user sees the tasks, so they name no index.
void Indexes::AddTasks(proto::NodeReport* report) const {
  uint64_t done = 0, total = 0;
  for (const proto::IndexFigures& figures : local_.Figures()) {
    if (IndexProgress(figures) == 1) continue;
    done += figures.indexed_rows();
    total += figures.rows();
  }
  if (total == 0) return;
  proto::LongTask& task = *report->add_tasks();
  task.set_kind("index");
  task.set_what("builds search indexes");
  task.set_unit("rows");
  task.set_done(done);
  task.set_total(total);
}

}  // namespace quadraft::node
