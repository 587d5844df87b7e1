#include "node/update/shape_checks.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/base/mutant.h"
#include "core/rdf/internal_graph.h"
#include "node/auth/access.h"
#include "node/auth/readable_graphs.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/query/dataset_work.h"
#include "node/shard/session_http.h"
#include "node/update/shaped_datasets.h"
#include "node/update/stored_names.h"
#include "sparql/protocol/shape_refusal.h"
#include "sparql/shacl/commit/commit_check.h"

namespace quadraft::node {
namespace {

namespace shacl = sparql::shacl;

// The event loop validates an update of up to this size itself, unless that takes more scans.
constexpr size_t kValidatedOnLoopBytesMax = 32u << 10;
constexpr uint64_t kScansOnLoopMax = 2048;
constexpr Duration kRereadTimeout = seconds(2);
// These bound the response between nodes. The client gets fewer and shorter ones, and their count.
constexpr size_t kKeptWarningsMax = 1000, kKeptWarningBytesMax = 1000;

bool IsBatch(const PendingUpdate& update) { return update.request->wants_unchanged(); }

Status MembersMustGoAlone() {
  return Aborted("nothing was done: the members of a batch must be validated one by one");
}

bool IsExemptFromShapes(const proto::MutationRequest& request, const Evaluated& done) {
  const auto is_exempt = [](const rdf::Quad& quad) {
    return rdf::IsInternalGraph(quad.graph) || IsStoredMergeableGraph(quad.graph);
  };
  const txn::WriteSet& writes = done.effect.writes;
  return request.restores() || (!done.clear && std::ranges::all_of(writes.inserts, is_exempt) &&
                                std::ranges::all_of(writes.deletes, is_exempt));
}

// Returns true if a write to the shapes graph does not enable shapes. An upgraded cluster keeps the
// rules of its earlier release until the finalization. One that names no formats may be new.
bool IsOrdinaryGraph(const SchemaCache::Parts& parts) {
  const Shard& system = parts.shards.system();
  return !parts.resources.rules->Switch("enforce-shapes") ||
         (system.formats() < kFormatsWithApplications &&
          system.state().records().Find(kFormatsRecord) != nullptr);
}

// Decodes only the predicates and the graphs of a write set.
StatusOr<bool> ConcernsEncoded(const shacl::Schema& schema, std::string_view write_set) {
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(write_set));
  std::set<std::pair<uint32_t, uint32_t>> seen;
  for (const auto* quads : {&parts.inserts, &parts.deletes}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) {
      if (!seen.emplace(quad[1], quad[3]).second) continue;
      QR_ASSIGN_OR_RETURN(const rdf::Term predicate, rdf::DecodeTerm(parts.terms[quad[1]]));
      QR_ASSIGN_OR_RETURN(const rdf::Term graph, rdf::DecodeTerm(parts.terms[quad[3]]));
      if (schema.IsConcernedBy(predicate, graph)) return true;
    }
  }
  return false;
}

// `before` is the schema without the update.
Status MayChangeShapes(const auth::Rights* rights, const shacl::Schema& before,
                       const shacl::Scope& scope) {
  if (rights == nullptr) return OkStatus();
  const auth::GraphRights& graphs = rights->graphs;
  if (!MayReadGraph(rights, scope.source))
    return GraphRefusal(graphs, auth::kRead, GrantedNameOf(scope.source));
  // From now on, only the managers of the constrained graph can write to this one.
  const std::string source = GrantedNameOf(scope.source);
  if (source != shacl::kShapesRoot && !before.sources.contains(scope.source) &&
      !graphs.Judge(auth::kManage, source).allowed)
    return GraphRefusal(graphs, auth::kManage, source);
  if (scope.graph) {
    const std::string name = GrantedNameOf(*scope.graph);
    return graphs.Judge(auth::kManage, name).allowed ? OkStatus()
                                                     : GraphRefusal(graphs, auth::kManage, name);
  }
  if (graphs.Everywhere(auth::kManage)) return OkStatus();
  return absl::PermissionDeniedError(
      "nothing was done: this changes the shapes for all graphs, which needs the right `manage` "
      "on the whole dataset");
}

// The quads have the dataset's own graph names, and `writes` has the stored ones.
void AddQuads(std::string_view dataset_id, std::vector<rdf::Quad> quads, txn::WriteSet* writes) {
  for (rdf::Quad& quad : quads) {
    if (!dataset_id.empty()) quad.graph = rdf::StoredGraph(dataset_id, quad.graph);
    std::erase(writes->deletes, quad);
    writes->inserts.push_back(std::move(quad));
  }
}

void KeepWarnings(const std::vector<std::string>& warnings, std::vector<std::string>* kept) {
  for (const std::string& warning : warnings) {
    if (kept->size() < kKeptWarningsMax) kept->push_back(warning.substr(0, kKeptWarningBytesMax));
  }
}

StatusOr<ShapeChecks::Next> AskForMore(StagedWrite& write, std::vector<txn::ReadPattern> reads) {
  const PendingUpdate& update = write.update;
  const bool needs_other_shards = update.route == UpdateRoute::kOneShard || !reads.empty();
  if (IsBatch(update) && needs_other_shards) return MembersMustGoAlone();
  write.more_reads = std::move(reads);
  return ShapeChecks::Next::kWiden;
}

}  // namespace

// Workers share it, since they may outlive the coroutine that waits for them.
struct ShapeChecks::Job {
  // Decides whether the update needs a validation, and then decodes all of its quads.
  Status Classify() {
    const shacl::Schema& schema = *known->schema;
    if (done.abridged && QR_MUTANT("bulk-write-not-validated")) return OkStatus();
    concerned = schema.IsConcernedBy(done.effect.writes, done.clear);
    if (done.abridged && !concerned) {
      QR_ASSIGN_OR_RETURN(concerned, ConcernsEncoded(schema, request->write_set()));
    }
    if (done.abridged && concerned) {
      QR_ASSIGN_OR_RETURN(done.effect.writes, DecodeWithin(request->write_set(), memory_bytes_max));
      done.abridged = false;
    }
    changes_schema = concerned && schema.IsChangedBy(done.effect.writes, done.clear);
    return OkStatus();
  }

  shacl::CommitToCheck Commit() const {
    const auto authorize = [this](const shacl::Scope& scope) {
      return MayChangeShapes(rights.get(), *known->schema, scope);
    };
    return {.writes = done.effect.writes,
            .clear = done.clear,
            .by_subject = is_batch,
            .authorize = authorize,
            .strict = strict};
  }

  Evaluated done;
  std::shared_ptr<const proto::MutationRequest> request;
  std::shared_ptr<SchemaCache> cache;
  SchemaCache::Ptr known;
  // The first has the whole store, and the second all graphs of the dataset.
  DatasetView store, dataset;
  std::shared_ptr<const auth::Rights> rights;
  MonotonicTime deadline;
  size_t memory_bytes_max = 0;
  bool is_batch = false, strict = true, concerned = false, changes_schema = false;
  Status classified = {};
  StatusOr<shacl::CommitVerdict> verdict = shacl::CommitVerdict();
};

ShapeChecks::ShapeChecks(const SchemaCache::Parts& parts, Metrics& metrics)
    : parts_(parts), metrics_(metrics), random_(parts.env.random("shapes")) {}

void ShapeChecks::BeforeAttempt(PendingUpdate& update) {
  update.shapes.enforced = enabled();
  update.stages_read |= update.shapes.enforced;
}

bool ShapeChecks::Concerns(const StagedWrite& write) const {
  const PendingUpdate& update = write.update;
  const Evaluated& done = *write.result;
  if (update.shapes.enforced) return true;
  if (update.request->by().dataset().empty())
    return shacl::InsertsIntoShapesRoot(done.effect.writes);
  return std::ranges::any_of(done.effect.writes.inserts, [](const rdf::Quad& quad) {
    return quad.graph.value.ends_with(shacl::kShapesRoot) &&
           rdf::OwnGraphName(quad.graph).value == shacl::kShapesRoot;
  });
}

ShapeChecks::JobPtr ShapeChecks::NewJob(const std::string& dataset_id, DatasetView dataset,
                                        std::shared_ptr<const auth::Rights> rights,
                                        MonotonicTime deadline) {
  const auto job = std::make_shared<Job>(
      Job{.cache = CacheOf(dataset_id),
          .store = dataset,
          .dataset = std::move(dataset),
          .rights = std::move(rights),
          .deadline = deadline,
          .memory_bytes_max = parts_.resources.rules->Now().query_memory_bytes_max});
  const bool has_data = job->store.view != nullptr || job->store.shards != nullptr;
  if (has_data && HasDatasets(parts_.shards.system().state().records()))
    job->dataset = RequestScope::OfCluster(dataset_id).View(job->store);
  return job;
}

std::string ShapeChecks::RandomText() {
  const uint64_t high = random_.Next();
  return Hash128{.high = high, .low = random_.Next()}.ToHex();
}

sparql::QueryLimits ShapeChecks::LimitsOf(const Job& job) {
  sparql::QueryLimits limits = parts_.resources.Limits(parts_.env, job.deadline);
  parts_.resources.Seed(random_.Next(), &limits);
  if (job.rights != nullptr) Narrow(job.rights->limits, parts_.env.clock(), &limits);
  return limits;
}

Task<StatusOr<ShapeChecks::Next>> ShapeChecks::Apply(StagedWrite& write) {
  PendingUpdate& update = write.update;
  Evaluated* const done = &*write.result;
  const Access::RightsPtr& rights = write.scope.rights();
  if (IsExemptFromShapes(*update.request, *done) || write.change().exempt.shapes) {
    done->claim = SchemaClaim::Exempt();
    co_return Next::kProceed;
  }
  if (!update.shapes.enforced) {
    const StatusOr<Next> next = co_await Enable(update, rights.get());
    co_return next.ok() ? next : Refuse(write, next.status());
  }
  // Only an erasure writes to several datasets.
  const std::set<std::string> written = DatasetsWrittenBy(*done);
  const bool renames = written != std::set<std::string>{""};
  std::optional<std::string> replaced_versions;
  std::optional<Timestamp> seen_at;
  update.shapes.changed.clear();
  update.shapes.warnings.clear();
  bool first_dataset_waits = true;
  for (const std::string& id : written) {
    // The shapes of a dropped dataset no longer count, and may be half removed.
    if (!id.empty() && parts_.shards.system().state().records().Find(
                           StrCat(kDroppedDatasetRecords, id)) != nullptr)
      continue;
    const JobPtr job = NewJob(id, *write.store, rights, update.read_deadline());
    job->done = renames ? PartInDataset(id, *done) : std::move(*done);
    const StatusOr<Next> next = co_await CheckInDataset(write, job);
    if (!next.ok()) co_return Refuse(write, next.status());
    if (*next != Next::kProceed) co_return next;
    if (renames) {
      std::ranges::move(StoredPatterns(id, std::move(job->done.effect.reads)),
                        std::back_inserter(done->effect.reads));
    } else {
      *done = std::move(job->done);
    }
    AddQuads(id, job->verdict->added, &done->effect.writes);
    KeepWarnings(job->verdict->warnings, &update.shapes.warnings);
    done->schema = job->known->schema;
    seen_at = std::min(job->known->seen_at, seen_at.value_or(job->known->seen_at));
    if (job->changes_schema && update.route != UpdateRoute::kSystemShard &&
        job->verdict->digest != job->known->schema->Digest())
      update.shapes.changed.push_back(id);
    if (job->changes_schema) replaced_versions = job->known->version;
    if (job->known->unlisted) continue;
    first_dataset_waits &= job->known->first_dataset_waits && !(id.empty() && job->changes_schema);
  }
  if (!update.shapes.changed.empty() || !update.shapes.warnings.empty())
    write.unfinished.push_back(this);
  if (replaced_versions)
    *done = co_await WithNewVersion(std::move(*done), *replaced_versions, first_dataset_waits);
  done->claim = {.seen_at = seen_at.value_or(SchemaClaim::Exempt().seen_at),
                 .changes = replaced_versions.has_value()};
  co_return Next::kProceed;
}

Task<StatusOr<ShapeChecks::Next>> ShapeChecks::CheckInDataset(StagedWrite& write, JobPtr job) {
  const PendingUpdate& update = write.update;
  QR_CO_ASSIGN_OR_RETURN(job->known, co_await SchemaFor(update, write.attempt, job));
  job->request = update.request;
  job->is_batch = IsBatch(update);
  // An erasure must not give the shapes another meaning.
  job->strict = update.request->strict_shapes() || write.change().exempt.rights;
  if (update.route == UpdateRoute::kSystemShard && !QR_MUTANT("write-passes-new-shapes"))
    job->done.effect.reads.push_back(SchemaVersionPattern());
  Closure classify = [job] { job->classified = job->Classify(); };
  co_await RunOverWriteSets(parts_.env.executor(), job->done.encoded.size(), std::move(classify));
  QR_CO_RETURN_IF_ERROR(job->classified);
  if (!job->concerned) co_return Next::kProceed;
  co_return co_await Judge(write, job);
}

Task<StatusOr<ShapeChecks::Next>> ShapeChecks::Enable(const PendingUpdate& update,
                                                      const auth::Rights* rights) {
  if (IsBatch(update)) co_return MembersMustGoAlone();
  const Status fresh = co_await parts_.shards.system().Freshen(update.deadline);
  if (!fresh.ok()) co_return Unavailable(fresh.message());
  if (enabled()) co_return Next::kEvaluateAgain;
  if (IsOrdinaryGraph(parts_)) co_return Next::kProceed;
  if (rights != nullptr && !rights->graphs.Anywhere(auth::kManage))
    co_return GraphRefusal(rights->graphs, auth::kManage, shacl::kShapesRoot);
  const std::shared_ptr<SchemaCache> cache = CacheOf("");
  QR_CO_RETURN_IF_ERROR(co_await cache->Enable(RandomText(), update.deadline));
  co_return Next::kEvaluateAgain;
}

Task<StatusOr<SchemaCache::Ptr>> ShapeChecks::SchemaFor(const PendingUpdate& update,
                                                        UpdateAttempt& attempt, JobPtr job) {
  const MonotonicTime deadline = update.read_deadline();
  SchemaCache& cache = *job->cache;
  if (update.route == UpdateRoute::kSystemShard) co_return co_await cache.OfOnlyShard(deadline);
  if (update.route == UpdateRoute::kOneShard)
    co_return co_await cache.AsOf(attempt.SchemaFloor(), deadline);
  // A coordinator is not told why a prepare was turned away, so it looks at the version after each
  // abort. If that fails, the leaders may still admit the schema that it has.
  StatusOr<SchemaCache::Ptr> known = co_await cache.AsOf(update.aborted_at, deadline);
  if (!known.ok() && cache.Latest() != nullptr) known = cache.Latest();
  co_return known;
}

Task<StatusOr<ShapeChecks::Next>> ShapeChecks::Judge(StagedWrite& write, JobPtr job) {
  PendingUpdate& update = write.update;
  const UpdateAttempt& attempt = write.attempt;
  update.stages_have_read = true;
  if (job->is_batch && (job->changes_schema || !update.request->subjects_apart()))
    co_return MembersMustGoAlone();
  // The state of one shard's leader is not confirmed, so only a transaction may refuse an update.
  const bool is_local = update.route == UpdateRoute::kOneShard;
  const auto sees_all = [&] { return !is_local && attempt.Sees(WholeDataset()); };
  const bool stores_first_shapes = job->changes_schema && job->known->schema->sources.empty();
  if (stores_first_shapes && update.route != UpdateRoute::kSystemShard &&
      (!update.shapes.listed || job->known->unlisted) && !QR_MUTANT("shaped-dataset-not-listed")) {
    QR_CO_RETURN_IF_ERROR(co_await ListAsShaped(parts_, job->cache->dataset_id(), job->deadline));
    update.shapes.listed = true;
    co_return AskForMore(write, WholeDataset());
  }
  if (job->changes_schema && !sees_all()) co_return AskForMore(write, WholeDataset());
  if (write.change().exempt.violations) co_return Next::kProceed;
  if (!attempt.Sees({})) co_return AskForMore(write, {});

  co_await Validate(job);
  const Status error = AsFailedValidation(job->verdict.status());
  if (absl::IsUnavailable(error) || absl::IsAborted(error)) co_return error;
  if (!error.ok() && !sees_all()) co_return AskForMore(write, WholeDataset());
  if (error.ok()) {
    shacl::CommitVerdict& verdict = *job->verdict;
    if (verdict.gave_up) co_return MembersMustGoAlone();
    const bool stays = is_local && verdict.reads_only_written_subjects &&
                       !parts_.shards.partitioner().has_families();
    if ((is_local && verdict.violations) || (!stays && !attempt.Sees(verdict.reads)))
      co_return AskForMore(write, std::move(verdict.reads));
    if (!verdict.violations) {
      if (job->known->damaged) {
        const shacl::Scope all{.source = rdf::Term::Iri(shacl::kShapesRoot)};
        QR_CO_RETURN_IF_ERROR(MayChangeShapes(job->rights.get(), *job->known->schema, all));
        QR_CO_RETURN_IF_ERROR(co_await job->cache->Accept(verdict.digest, job->deadline));
      }
      std::ranges::move(verdict.reads, std::back_inserter(job->done.effect.reads));
      co_return Next::kProceed;
    }
  }
  QR_CO_ASSIGN_OR_RETURN(const bool stands, co_await HadRightSchema(update, job));
  if (!stands) co_return Next::kEvaluateAgain;
  co_return co_await RefusalOf(job);
}

Task<void> ShapeChecks::Validate(JobPtr job) {
  metrics_.commit_validations_total.Add();
  sparql::QueryLimits limits = LimitsOf(*job);
  UseIndexesOfDataset(job->dataset.rights.get(), &limits);
  if (job->dataset.shards == nullptr && !job->changes_schema && !job->done.clear &&
      job->done.encoded.size() <= kValidatedOnLoopBytesMax) {
    shacl::CommitToCheck brief = job->Commit();
    brief.work_max = kScansOnLoopMax;
    job->verdict = shacl::CheckCommit(*job->known->schema, job->dataset.view, brief, limits);
    if (!job->verdict.ok() || !job->verdict->gave_up) co_return;
  }
  DatasetWork<shacl::CommitVerdict> check = [job](const DatasetView& all,
                                                  const sparql::QueryLimits& allowed) {
    return shacl::CheckCommit(*job->known->schema, all.view, job->Commit(), allowed);
  };
  job->verdict = co_await RunOverDataset<shacl::CommitVerdict>(
      parts_.env, parts_.resources.metrics, job->dataset, std::move(limits), std::move(check));
}

Task<StatusOr<bool>> ShapeChecks::HadRightSchema(const PendingUpdate& update, JobPtr job) {
  const Timestamp at = job->dataset.at;
  if (job->known->since > at) co_return false;
  if (update.route == UpdateRoute::kSystemShard) co_return true;
  QR_CO_ASSIGN_OR_RETURN(const SchemaCache::Ptr now, co_await job->cache->AsOf(at, job->deadline));
  co_return now->version == job->known->version && now->lineage == job->known->lineage;
}

// A writer who may not read all graphs gets only the results and errors that its own view also
// yields.
Task<Status> ShapeChecks::RefusalOf(JobPtr job) {
  const Status error = AsFailedValidation(job->verdict.status());
  // Only these two kinds of error quote shapes and data.
  if (!error.ok() && !absl::IsInvalidArgument(error) && !absl::IsUnimplemented(error))
    co_return error;
  shacl::Violations all;
  if (error.ok()) all = std::move(job->verdict->violations).value_or(shacl::Violations());
  if (job->rights == nullptr || job->rights->graphs.Everywhere(auth::kRead) ||
      QR_MUTANT("report-shows-hidden-value"))
    co_return error.ok() ? sparql::ShapeRefusal(all.summary, all.report) : error;
  DatasetWork<shacl::CommitVerdict> check =
      [job, reported = all.fingerprints](
          const DatasetView& own,
          const sparql::QueryLimits& limits) -> StatusOr<shacl::CommitVerdict> {
    QR_ASSIGN_OR_RETURN(const auto schema, shacl::ReadSchema(*own.view, limits));
    const shacl::CommitToCheck commit{.writes = job->done.effect.writes,
                                      .clear = job->done.clear,
                                      .reported = &reported,
                                      .strict = job->strict};
    return shacl::CheckCommit(*schema, own.view, commit, limits);
  };
  DatasetView own = RestrictTo(job->store, job->rights);
  const StatusOr<shacl::CommitVerdict> visible = co_await RunOverDataset<shacl::CommitVerdict>(
      parts_.env, parts_.resources.metrics, std::move(own), LimitsOf(*job), std::move(check));
  if (!error.ok()) {
    if (QR_MUTANT("shapes-error-names-hidden-node")) co_return error;
    if (visible.status().code() == error.code()) co_return visible.status();
    co_return Status(
        error.code(),
        "nothing was done: the shapes could not be checked, and the reason needs the right to read "
        "further graphs; ask a user who may read all graphs to try this update with dry-run=true");
  }
  // The shapes that the writer sees may be incomplete, which ShapeRefusal explains by itself.
  if (!visible.ok() && !absl::IsInvalidArgument(visible.status()) &&
      !absl::IsUnimplemented(visible.status())) {
    const std::string why = Message(visible.status());
    co_return sparql::ShapeRefusal(
        StrCat("the results that this user may see could not be computed (",
               why.substr(0, why.find('\n')), "); try the update with dry-run=true"),
        "");
  }
  shacl::Violations shown;
  if (visible.ok()) shown = visible->violations.value_or(shown);
  co_return sparql::ShapeRefusal(shown.summary, shown.report);
}

Task<Evaluated> ShapeChecks::WithNewVersion(Evaluated done, std::string old_versions,
                                            bool first_dataset_waits) {
  for (const absl::string_view old : absl::StrSplit(old_versions, ' ', absl::SkipEmpty()))
    done.effect.writes.deletes.push_back(SchemaVersionQuad(Std(old)));
  done.effect.writes.inserts.push_back(
      SchemaVersionQuad(StrCat(RandomText(), first_dataset_waits ? kFirstDatasetWaits : "")));
  const auto shared = std::make_shared<Evaluated>(std::move(done));
  Closure encode = [shared] {
    Evaluated encoded = WithPayload(std::move(shared->effect), shared->clear);
    shared->effect = std::move(encoded.effect);
    shared->encoded = std::move(encoded.encoded);
    shared->footprint = std::move(encoded.footprint);
  };
  co_await RunOverWriteSets(parts_.env.executor(), shared->encoded.size(), std::move(encode));
  co_return std::move(*shared);
}

Status ShapeChecks::Refuse(StagedWrite& write, Status error) {
  write.extras.emplace().set_report(sparql::ReportOfRefusal(error));
  write.update.shapes.changed.clear();
  write.update.shapes.warnings.clear();
  write.unfinished.push_back(this);
  return error;
}

Task<void> ShapeChecks::Finish(StagedWrite& write, StatusOr<proto::MutationResponse>* response) {
  if (sparql::IsShapeRefusal(response->ok() ? SessionError(**response) : response->status())) {
    metrics_.commit_refusals_total.Add();
    if (response->ok() && write.extras) (*response)->set_report(write.extras->report());
  }
  if (!response->ok()) co_return;
  for (const std::string& warning : write.update.shapes.warnings)
    (*response)->add_warnings(warning);
  const Timestamp at((*response)->log_index());
  const MonotonicTime deadline =
      std::min(write.update.deadline, parts_.env.clock().Now() + kRereadTimeout);
  for (const std::string& id : write.update.shapes.changed) {
    const std::shared_ptr<SchemaCache> cache = CacheOf(id);
    // After a failure, the next update of the dataset reads them.
    (co_await cache->AsOf(at, deadline)).IgnoreError();
  }
}

Task<Status> ShapeChecks::DryRun(Evaluated done, bool strict,
                                 std::shared_ptr<const auth::Rights> rights,
                                 MonotonicTime deadline) {
  if (!enabled() && (IsOrdinaryGraph(parts_) || !shacl::InsertsIntoShapesRoot(done.effect.writes)))
    co_return OkStatus();
  if (IsExemptFromShapes(proto::MutationRequest(), done)) co_return OkStatus();
  JobPtr job;
  do {
    ReadRequest request{.read_set = WholeDataset(), .deadline = deadline};
    QR_CO_ASSIGN_OR_RETURN(ReadSnapshot taken, co_await parts_.snapshots.Take(std::move(request)));
    taken.dataset.at = taken.at;
    job =
        NewJob(std::string(DatasetIdIn(rights.get())), std::move(taken.dataset), rights, deadline);
    QR_CO_ASSIGN_OR_RETURN(job->known, co_await job->cache->AsOf(taken.at, deadline));
  } while (job->known->since > job->dataset.at);
  job->done = std::move(done);
  job->strict = strict;
  QR_CO_RETURN_IF_ERROR(job->Classify());
  if (!job->concerned) co_return OkStatus();
  co_await Validate(job);
  if (job->verdict.ok() && !job->verdict->violations) co_return OkStatus();
  co_return co_await RefusalOf(job);
}

}  // namespace quadraft::node
