#include "node/indexes/indexes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/unavailable_here.h"
#include "node/base/json_text.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/node_calls.h"
#include "node/feature/catalog.h"
#include "node/indexes/mean_length.h"
#include "node/query/queries.h"
#include "node/shard/restore_mark.h"
#include "sparql/planner/plan_memory.h"

namespace quadraft::node {
namespace {

using proto::IndexesRequest;

constexpr uint32_t kFormatsWithSecondAnalyzer = 17;

constexpr Duration kIndexFiguresTimeout = seconds(1);
// A node that stays silent for this long has lost its lease on the records, so it asks the leader
// before it answers another linearizable query.
constexpr Duration kIndexCallTimeout = Shard::kOpenAccessLease + seconds(1);
constexpr Duration kIndexFollowTimeout = Shard::kOpenAccessLease;

IndexesRequest IndexesRequestOf(IndexesRequest::Kind kind, std::string name = {}) {
  IndexesRequest request;
  request.set_kind(kind);
  request.set_name(std::move(name));
  return request;
}

bool IsKeyIndex(const StoredIndex& index) {
  return index.definition.kind == search::IndexKind::kKey;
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

}  // namespace

Indexes::Indexes(const FeatureContext& context)
    : context_(context), local_(context), keys_(context) {
  ServeMembers<IndexesRequest>(
      context.rpc, context.tasks, context.replicas, context.self, RpcMethod::kIndexes,
      [this](NodeId, IndexesRequest request) { return Answer(std::move(request)); });
  Follow();
}

void Indexes::Start() { local_.Start(); }

void Indexes::OnRecordsChanged() { Follow(); }

// A restore may bring definitions into a cluster that can still return to an older program.
void Indexes::Follow() {
  if (context_.system.is_witness() || context_.system.formats() < kFormatsWithApplications) return;
  QueryResources& resources = context_.resources;
  const bool has_older_nodes = context_.system.formats() < kFormatsWithSecondAnalyzer;
  if (std::exchange(resources.has_older_nodes, has_older_nodes) != has_older_nodes)
    context_.queries.FollowIndexes(resources);
  const txn::RecordSummary summary = context_.records().SummaryOf(kIndexRecords);
  if (std::exchange(followed_, summary) == summary) return;
  const IndexRecords stored(context_.records());
  for (const std::string& name : stored.unreadable()) {
    context_.env.Log(LogLevel::kWarning,
                     StrCat("this program cannot read the definition of the index ", name,
                            " and ignores it; `quadraft index drop ", name, "` removes it"));
  }
  std::vector<StoredIndex> searched = stored.in_all_datasets();
  std::erase_if(searched, IsKeyIndex);
  if (searched == in_use_) return;
  in_use_ = std::move(searched);
  resources.indexes = CatalogOfIndexes(in_use_);
  // What was learned or cached belongs to the old catalog. The next query gives the cache its size
  // back.
  resources.plan_memories = std::make_shared<sparql::PlanMemories>();
  resources.fragment_cache->SetBytesMax(0);
  context_.queries.FollowIndexes(resources);
  local_.Use(in_use_);
}

Task<StatusOr<IndexRecords>> Indexes::Read(Duration timeout, PrincipalPtr by) {
  if (context_.system.is_witness())
    co_return UnavailableHere("this node is a witness, which keeps no indexes: ask another node");
  const Status fresh = co_await context_.system.Freshen(context_.Now() + timeout);
  if (!fresh.ok()) co_return Unavailable("the indexes cannot be read now: ", Message(fresh));
  QR_CO_ASSIGN_OR_RETURN(std::string dataset, context_.access.DatasetIdOf(by));
  co_return IndexRecords(context_.records(), std::move(dataset));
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

// The other node holds back an answer that says "running" for a while, so this loop needs no pause.
Task<IndexReply> Indexes::Ask(IndexesRequest request, Duration timeout,
                              std::function<bool()> wanted, NodeId node) {
  for (IndexReply reply;; request.set_job(reply->verification().job())) {
    if (node == context_.self) {
      reply = co_await Answer(request);
    } else {
      const StatusOr<std::string> bytes = co_await CallNode(context_.rpc, node, RpcMethod::kIndexes,
                                                            request.SerializeAsString(), timeout);
      if (absl::IsDeadlineExceeded(bytes.status())) co_return Unavailable("it does not answer");
      if (absl::IsUnimplemented(bytes.status())) co_return Unavailable("it is still starting");
      reply = ParseAnswer<proto::IndexesReply>(node, bytes);
    }
    if (!reply.ok() || !reply->verification().running() || !wanted || !wanted()) co_return reply;
  }
}

Task<IndexReplies> Indexes::AskAll(IndexesRequest request, Duration timeout,
                                   std::function<bool()> wanted) {
  return AskEach<IndexReply>(
      context_.tasks, MembersAndSelf(context_.replicas, context_.self, /*with_witnesses=*/false),
      std::bind_front(&Indexes::Ask, this, std::move(request), timeout, std::move(wanted)));
}

Task<IndexReplies> Indexes::AwaitFollowers() {
  return AskAll(IndexesRequestOf(IndexesRequest::FOLLOW), kIndexCallTimeout, nullptr);
}

Task<StatusOr<IndexReplies>> Indexes::Survey(IndexesRequest request, Duration timeout,
                                             std::function<bool()> wanted) {
  if (surveys_ == kSurveysMax) {
    co_return ResourceExhausted("this node is asking all members about indexes for ", kSurveysMax,
                                " requests already; retry later");
  }
  ++surveys_;
  IndexReplies replies = co_await AskAll(std::move(request), timeout, std::move(wanted));
  --surveys_;
  co_return replies;
}

Task<StatusOr<std::string>> Indexes::List(PrincipalPtr by, bool with_figures) {
  QR_CO_ASSIGN_OR_RETURN(const IndexRecords stored, co_await Read(context_.leader_timeout, by));
  Access& access = context_.access;
  if (by == nullptr && access.required())
    co_return Status(absl::StatusCode::kUnauthenticated, "this request needs a login");
  const bool operates = access.Check(by, auth::kOperate).ok();
  if (!operates) QR_CO_RETURN_IF_ERROR(access.Check(by, auth::kReadData));
  if (!with_figures || stored.indexes().empty() || !(operates || access.CheckReadsAll(by).ok()))
    co_return IndexListJson(stored.indexes(), nullptr);
  QR_CO_ASSIGN_OR_RETURN(
      const IndexReplies figures,
      co_await Survey(IndexesRequestOf(IndexesRequest::FIGURES), kIndexFiguresTimeout, nullptr));
  co_return IndexListJsonWithKeys(stored.indexes(), &figures,
                                  [this](uint64_t number) { return keys_.ProgressOf(number); });
}

StatusOr<std::optional<search::IndexDefinition>> Indexes::CheckCreation(
    const IndexRecords& stored, const IndexRequest& request) const {
  QR_RETURN_IF_ERROR(CheckApplicationFormats(context_.system.formats(), "indexes"));
  if (request.definition.kind == search::IndexKind::kKey) {
    QR_RETURN_IF_ERROR(
        CheckApplicationFormats(context_.system.formats(), "key indexes", kFormatsWithKeyIndexes));
  }
  const StoredIndex* const old = stored.Find(request.definition.name);
  if (old != nullptr && request.IsFulfilledBy(old->definition)) return old->definition;
  QR_RETURN_IF_ERROR(CheckNotRestoring(context_.records()));
  QR_RETURN_IF_ERROR(stored.CheckRoomFor(request.definition));
  if (request.definition.kind == search::IndexKind::kKey) QR_RETURN_IF_ERROR(keys_.CheckCanBuild());
  if (context_.resources.check_room) QR_RETURN_IF_ERROR(context_.resources.check_room());
  return std::nullopt;
}

Task<StatusOr<Indexes::Created>> Indexes::Create(IndexRequest request, Duration timeout,
                                                 bool dry_run, PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(IndexRecords stored, co_await Read(context_.leader_timeout, by));
  QR_CO_ASSIGN_OR_RETURN(auto existing, CheckCreation(stored, request));
  search::IndexDefinition added = request.definition;
  if (added.HasVersionedAnalyzer() && context_.system.formats() < kFormatsWithSecondAnalyzer)
    added.analyzer_version = search::kFirstAnalyzerVersion;
  if (dry_run) co_return Created{false, DryRunOfIndexCreation(added, existing.has_value()).Json()};
  if (!existing && request.measures_mean_length) {
    QR_CO_ASSIGN_OR_RETURN(added.mean_length,
                           co_await MeasureMeanLength(context_, added.predicates,
                                                      context_.Now() + timeout, stored.dataset()));
    // The measurement may have taken long.
    QR_CO_ASSIGN_OR_RETURN(stored, co_await Read(context_.leader_timeout, by));
  }
  RecordPlan create = [&]() -> StatusOr<RecordChanges> {
    const IndexRecords present(context_.records(), stored.dataset());
    QR_ASSIGN_OR_RETURN(existing, CheckCreation(present, request));
    return existing ? RecordChanges() : present.Creation(added);
  };
  QR_CO_RETURN_IF_ERROR(co_await ChangeRecords(context_, std::move(create)));
  const IndexReplies followed = co_await AwaitFollowers();
  co_return Created{!existing, IndexChangeJson(existing.value_or(added), followed)};
}

Task<StatusOr<std::string>> Indexes::Drop(std::string name, bool dry_run, PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(const IndexRecords stored, co_await Read(context_.leader_timeout, by));
  QR_CO_RETURN_IF_ERROR(stored.CheckExists(name));
  if (const StoredIndex* const old = stored.Find(name); dry_run)
    co_return DryRunOfIndexDrop(name, old == nullptr ? nullptr : &old->definition).Json();
  RecordPlan drop = [&]() -> StatusOr<RecordChanges> {
    const IndexRecords present(context_.records(), stored.dataset());
    QR_RETURN_IF_ERROR(present.CheckExists(name));
    RecordChanges changes = IndexRemoval(context_.records(), name, stored.dataset());
    if (const StoredIndex* const index = present.Find(name))
      keys_.AddRetirement(index->number, &changes);
    return changes;
  };
  QR_CO_RETURN_IF_ERROR(co_await ChangeRecords(context_, std::move(drop)));
  const IndexReplies followed = co_await AwaitFollowers();
  co_return IndexDropJson(name, followed);
}

Task<StatusOr<std::string>> Indexes::Verify(std::string name, std::function<bool()> wanted,
                                            PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(const IndexRecords stored, co_await Read(context_.leader_timeout, by));
  QR_CO_RETURN_IF_ERROR(stored.CheckExists(name));
  if (const StoredIndex* const index = stored.Find(name); index != nullptr && IsKeyIndex(*index)) {
    proto::IndexesReply reply;
    QR_CO_ASSIGN_OR_RETURN(*reply.mutable_verification(),
                           co_await keys_.Verify(index->number, std::move(wanted)));
    co_return IndexVerificationJson(name, {{context_.self, reply}});
  }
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
  Json building;
  for (size_t i = 0; i < all.size(); ++i) {
    if (const double progress = IndexProgress(all[i]); progress < 1)
      building.push_back({{"name", in_use_[i].definition.name}, {"progress", progress}});
  }
  // The released list has no spaces.
  const std::string list = building.dump(-1, ' ', false, Json::error_handler_t::replace);
  if (!building.empty()) AddMembers(status, {{"indexes_building", RawJson(list)}});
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
