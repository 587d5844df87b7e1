#include "node/batched/runner.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "core/audit/graph_set.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/rdf/internal_graph.h"
#include "node/audit/audit_log.h"
#include "node/auth/graph_use.h"
#include "node/backup/version_holds.h"
#include "node/batched/changes.h"
#include "node/feature/catalog.h"
#include "node/feature/owners.h"
#include "node/placement/controller.h"
#include "node/query/queries.h"
#include "node/update/dry_run.h"
#include "node/update/mutations.h"
#include "sparql/distributed/gathered_query.h"
#include "sparql/protocol/errors.h"
#include "sparql/results/encoded_rows.h"

namespace quadraft::node::batched {
namespace {

constexpr size_t kBatchQuads = 32u << 10, kAnswerPieceBytes = 512u << 10;
// The evaluation of a batch, with its shapes, gets at least so much memory for each quad.
constexpr size_t kMemoryBytesPerQuad = 8u << 10, kBatchQuadsMin = 256;
// Further updates wait for their turn.
constexpr size_t kWorkingMax = 4;
constexpr Duration kBusyPause = milliseconds(200);
// An update stops after so many failures in a row, which take some minutes. Each attempt at an
// evaluation may be long, so a lack of memory or disk space stops it sooner.
constexpr uint32_t kFailuresMax = 150, kShortagesMax = 3;
// From so many failures in a row on, the progress says why the update waits.
constexpr uint32_t kFailuresShownFrom = 2;
constexpr size_t kErrorBytesMax = 4096;
// A change needs about so much of a disk, for a packed row in four orders.
constexpr uint64_t kDiskBytesPerChange = 20;
// A staged batch lies in the Raft log, the store's log and a table, and its new terms come on top.
constexpr uint64_t kDiskBytesPerStagedByte = 4;

// An update that has ended or stopped is not read again until its record changes.
struct Rest {
  std::string token;
  MonotonicTime until;
  bool is_half_done = false;
  // So many steps have failed in a row since the last rest.
  uint32_t failures = 0;
};

bool MayPass(const Status& status, uint32_t failures) {
  if (absl::IsResourceExhausted(status)) return failures < kShortagesMax;
  return failures < kFailuresMax &&
         (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
          absl::IsAborted(status) || absl::IsCancelled(status) || OldestLeft(status).has_value());
}

std::string ErrorTextOf(const Status& status) {
  std::string text = Message(status);
  // That holds only for the last step, and would mislead.
  constexpr std::string_view kNothingDone = "nothing was done: ";
  if (text.starts_with(kNothingDone)) text.erase(0, kNothingDone.size());
  if (text.empty()) return ToString(status);
  if (text.size() <= kErrorBytesMax) return text;
  // The cut must not fall inside a UTF-8 sequence.
  size_t end = kErrorBytesMax;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return text.substr(0, end) + "...";
}

// `room` is absent if a node cannot tell the size of its disk.
Status CheckRoomForChanges(uint64_t changes, uint64_t staged_bytes, std::optional<uint64_t> room) {
  const uint64_t needed =
      std::max(changes * kDiskBytesPerChange, staged_bytes * kDiskBytesPerStagedByte);
  if (!room || needed <= *room) return OkStatus();
  return FailedPrecondition(
      "its first ", changes, " changes would need about ", needed >> 10,
      " KB for each replica, and the disks had room for ", *room >> 10,
      " KB; provide more space, or change fewer quads at a time. Once the update is dropped, "
      "`quadraft compact --erase` frees the space of what it has staged");
}

}  // namespace

// Workers share this, since they may outlive the coroutine that waits for them.
struct Runner::Evaluation {
  Evaluation(sparql::UpdateOperation operation, std::string blank_prefix, size_t quads_max)
      : source(operation.source),
        silent(operation.silent),
        batcher(std::move(operation), std::move(blank_prefix),
                SIM_MAYBE("small-update-batches") ? 2 : quads_max),
        query(batcher.TakeQuery()) {}

  // Reads a piece of the answer if the last call has made no batch, and tries to make one.
  Status Advance() {
    if (run == nullptr) {
      QR_ASSIGN_OR_RETURN(
          run, sparql::StartQuery(std::move(query), dataset.view, sparql::kEncodedRows, limits));
    }
    if (quads == 0) {
      QR_ASSIGN_OR_RETURN(const std::string piece, run->NextPiece(kAnswerPieceBytes));
      batcher.Feed(piece, run->done());
    }
    QR_ASSIGN_OR_RETURN(const txn::WriteSet batch, batcher.NextBatch());
    quads = batch.deletes.size() + batch.inserts.size();
    inserts = !batch.inserts.empty();
    if (quads > 0) packed = Pack(txn::EncodeWriteSet(batch));
    const auto is_mergeable = [](const rdf::Quad& quad) {
      return rdf::IsMergeableGraph(quad.graph);
    };
    names_mergeable_graph =
        std::ranges::any_of(inserts ? batch.inserts : batch.deletes, is_mergeable);
    // A write that is not allowed must stop the update before it has changed anything.
    return CheckClientWrites(batch, dataset.rights.get());
  }

  const std::shared_ptr<std::atomic<bool>> ended = std::make_shared<std::atomic<bool>>(false);
  const rdf::Term source;
  const bool silent;
  ChangeBatcher batcher;
  sparql::Query query;
  PrincipalPtr by;
  DatasetView dataset;
  sparql::QueryLimits limits;
  std::shared_ptr<sparql::RunningQuery> run;
  // This is the same as `run` if the query reads remote shards.
  std::shared_ptr<sparql::GatheredQuery> gathered;
  // This is the first known room of the disks, because their reports lag behind the staging.
  std::optional<uint64_t> room;
  uint64_t staged_bytes = 0;

  // These are the results of the last call of Advance.
  Status status;
  size_t quads = 0;
  bool inserts = false, names_mergeable_graph = false;
  std::string packed;
};

Runner::Runner(const FeatureContext& context, const Heads& heads)
    : context_(context), heads_(heads) {
  const auto list = [&context] {
    std::vector<JobWork> work;
    VisitRecords(context.records(), kRecords, [&work](std::string_view key, const auto&) {
      work.push_back({std::string(key)});
    });
    return work;
  };
  job_ = &context.jobs.Add({.name = "batched-updates",
                            .what = "runs updates in batches",
                            .work = list,
                            .step = [this](JobRun& run) { return Step(run); },
                            .retry_max = seconds(2),
                            .woken_by_records = true});
}

Task<StatusOr<Duration>> Runner::Step(JobRun& run) {
  const std::string* const record = context_.records().Find(StrCat(kRecords, run.key()));
  if (record == nullptr) co_return kUntilWoken;
  const std::string token = *record;
  Rest& rest = run.State<Rest>();
  if (token == rest.token && context_.Now() < rest.until) {
    if (!rest.is_half_done) co_return rest.until - context_.Now();
    // This reaches /tasks and the alert JobStalled.
    co_return FailedPrecondition(
        "a batched update has stopped half done; `quadraft batched list` in its dataset says why");
  }
  if (!context_.shards.CheckServesData().ok()) co_return kBusyPause;
  const auto key = rdf::SplitDatasetKey(run.key());
  QR_CO_ASSIGN_OR_RETURN(Head head,
                         co_await heads_.Load(std::string(key.dataset), std::string(key.name)));
  const bool done = head.progress.phase == Phase::kDone;
  const Duration left =
      kRemembered - microseconds(context_.WallNow().unix_us - head.progress.changed.unix_us);
  // An evaluation that ended before the disks were known would escape CheckRoomForChanges.
  const bool awaits_reports = head.progress.phase == Phase::kEvaluating &&
                              context_.services.Get<PlacementController>().AwaitsRoom();
  Status status;
  if (!head.quad || head.progress.phase == Phase::kRemoving || (done && left <= Duration(0))) {
    status = co_await Remove(&head, token);
  } else if (done || head.progress.stopped()) {
    rest = {token, context_.Now() + (done ? left : kRemembered),
            !done && head.progress.has_committed()};
  } else if (working_ == kWorkingMax || awaits_reports) {
    co_return kBusyPause;
  } else {
    ++working_;
    status = co_await Work(run, &head);
    --working_;
    rest.failures = status.ok() ? 0 : rest.failures + 1;
    // Like a client's inserts, a batch goes on by itself once a full disk has room again.
    const bool failed = !status.ok() && !IsChangedRead(status);
    const bool commits = head.progress.phase == Phase::kCommitting;
    const bool awaits_room = failed && commits && sparql::HttpStatusFor(status) == 507;
    Progress next = head.progress;
    if (failed && !awaits_room && !MayPass(status, rest.failures)) {
      next.error = ErrorTextOf(status);
      status = co_await heads_.Set(&head, next);
    } else if (failed && commits && next.error.empty() && rest.failures >= kFailuresShownFrom) {
      next.error = StrCat(kWaits, ErrorTextOf(status));
      // If the same cause prevents this, the next attempt repeats it.
      (co_await heads_.Set(&head, next)).IgnoreError();
    }
  }
  if (IsChangedRead(status)) co_return kBusyPause;
  QR_CO_RETURN_IF_ERROR(status);
  co_return Duration(0);
}

// A client may have used the name again, in which case it changes the record.
Task<Status> Runner::Remove(Head* head, std::string token) {
  QR_CO_RETURN_IF_ERROR(co_await DiscardBatches(*head));
  if (head->quad) QR_CO_RETURN_IF_ERROR(co_await heads_.Set(head, std::nullopt));
  RecordEdit forget = [&token](std::optional<std::string>* value) {
    if (*value == token) value->reset();
    return OkStatus();
  };
  co_return co_await ChangeRecord(context_, head->record(), std::move(forget));
}

Task<Status> Runner::DiscardBatches(const Head& head) {
  InternalQuads::Deletion deletion;
  deletion.commit.set_origin(Origin::kCluster);
  // The progress is always removed last.
  deletion.before_part = [this, &head] {
    if (!head.quad)
      context_.env.Log(LogLevel::kWarning,
                       StrCat("the recovery of a shard has lost the batched update ", head.name,
                              ", which may have been half done"));
    return OkStatus();
  };
  deletion.commit.snapshot = head.at;
  deletion.commit.reads.push_back(head.ProgressPattern());
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await heads_.quads().Now());
  co_return co_await heads_.quads().DeleteInParts(QuadsAt(head.BatchesPattern(), now),
                                                  std::move(deletion));
}

Task<Status> Runner::Work(JobRun& run, Head* head) {
  const Progress progress = head->progress;
  const bool evaluates = progress.phase == Phase::kEvaluating;
  if (!evaluates && progress.next_batch == progress.delete_batches + progress.insert_batches)
    co_return co_await EndOperation(head);
  QR_CO_RETURN_IF_ERROR(
      CheckOwnerRight(context_.access, progress.owner, auth::kWriteData, head->dataset));
  QR_CO_ASSIGN_OR_RETURN(const RequestScope scope,
                         ScopeOfOwner(context_.access, progress.owner, head->dataset));
  audit::Record record;
  record.time = context_.WallNow();
  record.node = context_.self;
  record.by = progress.owner;
  record.by.dataset = FurtherDatasetName(context_.access, head->dataset);
  record.from = "node";
  record.method = "DO";
  record.path = StrCat("/update/batched/", head->name);
  record.right = auth::NameOf(evaluates ? auth::kReadData : auth::kWriteData);
  if (context_.audit != nullptr && context_.audit->must()) {
    QR_CO_RETURN_IF_ERROR(context_.audit->CheckRoom());
    QR_CO_RETURN_IF_ERROR(co_await context_.audit->Record(record, context_.Deadline()));
  }
  Task<Status> work =
      evaluates ? Evaluate(run, head, scope, &record) : CommitBatch(head, scope, &record);
  const Status status = co_await std::move(work);
  record.status = status.ok() ? 200 : sparql::HttpStatusFor(status);
  if (context_.audit != nullptr) context_.audit->Write(record);
  co_return status;
}

Task<StatusOr<std::shared_ptr<Runner::Evaluation>>> Runner::BeginEvaluation(const Head& head,
                                                                            RequestScope scope,
                                                                            audit::Record* record) {
  QR_CO_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> texts,
                         co_await heads_.quads().ReadNow(head.TextPattern(), 1));
  if (texts.empty())
    co_return FailedPrecondition(
        "an erasure has removed its text; drop it, and send the remaining operations as a new "
        "update");
  QR_CO_ASSIGN_OR_RETURN(const std::string bytes, Unpack(texts.front().object.value));
  const auto request = std::make_shared<proto::MutationRequest>();
  if (!request->ParseFromString(bytes)) co_return DataLoss("its text is malformed");
  UpdateEvaluation& updates = context_.mutations.evaluation();
  const MonotonicTime deadline = context_.Now() + JobRun::kLongPartTime;
  QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Change> change,
                         co_await updates.PrepareStep(request, deadline));
  std::vector<sparql::UpdateOperation>& operations = change->update.operations;
  if (operations.size() != head.progress.operations)
    co_return DataLoss("its text has another number of operations than before");
  QR_CO_ASSIGN_OR_RETURN(sparql::UpdateOperation operation,
                         AsModification(std::move(operations[head.progress.operation])));
  const size_t quads_max = std::clamp(
      updates.Limits(deadline).memory_bytes_max / kMemoryBytesPerQuad, kBatchQuadsMin, kBatchQuads);
  auto evaluation =
      std::make_shared<Evaluation>(std::move(operation), updates.FreshBlankPrefix(), quads_max);
  evaluation->by = scope.by();
  DatasetView& dataset = evaluation->dataset;
  QR_CO_ASSIGN_OR_RETURN(
      dataset, co_await context_.queries.ReadPart(WholeDataset(), Freshness(), deadline, scope.by(),
                                                  /*opens_all=*/true));
  record->read = GraphsReadBy(evaluation->query, dataset.rights.get());
  sparql::QueryLimits& limits = evaluation->limits;
  limits = updates.Limits(deadline);
  limits.cancelled = evaluation->ended.get();
  if (dataset.rights != nullptr) Narrow(dataset.rights->limits, context_.env.clock(), &limits);
  UseIndexesOfDataset(dataset.rights.get(), &limits);
  if (dataset.shards == nullptr) co_return evaluation;
  sparql::GatherOptions options =
      GatherOptionsOf(context_.env, context_.resources.metrics, dataset, limits);
  options.owner = evaluation->ended;
  context_.resources.ConfigureFragments(&options);
  QR_CO_ASSIGN_OR_RETURN(
      evaluation->gathered,
      sparql::StartGathered(std::move(evaluation->query),
                            std::make_shared<sparql::Gatherer>(std::move(options)),
                            sparql::kEncodedRows));
  evaluation->run = evaluation->gathered;
  co_return evaluation;
}

// The first commit fences off a former leader, whose batches come from another snapshot.
Task<Status> Runner::Evaluate(JobRun& run, Head* head, RequestScope scope, audit::Record* record) {
  Progress next = head->progress;
  next.delete_batches = next.insert_batches = next.next_batch = next.staged_quads = 0;
  QR_CO_RETURN_IF_ERROR(co_await heads_.Set(head, next));
  QR_CO_RETURN_IF_ERROR(co_await DiscardBatches(*head));
  QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Evaluation> evaluation,
                         co_await BeginEvaluation(*head, std::move(scope), record));
  const absl::Cleanup end = [&evaluation] { *evaluation->ended = true; };
  context_.tasks.Spawn(Watch(run.key(), *head, evaluation->ended));
  do {
    if (!run.goes_on()) co_return Unavailable("another node leads by now");
    run.BeginPart(JobRun::kLongPartTime);
    if (evaluation->gathered != nullptr && evaluation->quads == 0) {
      // Without the hold the read goes on, and fails only if its versions do go.
      (co_await context_.holds.Hold(evaluation->dataset.at)).IgnoreError();
      evaluation->status = co_await evaluation->gathered->Fill();
    }
    Closure advance = [evaluation] { evaluation->status = evaluation->Advance(); };
    if (evaluation->status.ok()) co_await RunOffloaded(context_.env.executor(), std::move(advance));
    if (context_.Now() >= evaluation->limits.deadline)
      co_return FailedPrecondition(
          "its WHERE part has taken longer than a day, or than the roles of its owner allow");
    QR_CO_RETURN_IF_ERROR(evaluation->status);
    if (evaluation->quads > 0) QR_CO_RETURN_IF_ERROR(co_await Stage(head, *evaluation));
  } while (evaluation->quads > 0 || !evaluation->run->done());
  next = head->progress;
  if (!evaluation->source.value.empty() && next.insert_batches == 0) {
    if (!evaluation->silent)
      co_return NotFound("there is no graph <", evaluation->source.value,
                         "> to take quads from; SILENT would let that pass");
    co_return co_await EndOperation(head);
  }
  next.phase = Phase::kCommitting;
  co_return co_await heads_.Set(head, next);
}

Task<void> Runner::Watch(std::string key, Head head, std::shared_ptr<std::atomic<bool>> ended) {
  evaluations_.push_back(ended);
  std::string seen;
  while (!stopped_) {
    co_await Sleep(context_.env.executor(), kBusyPause);
    const std::string* const record = context_.records().Find(head.record());
    if (*ended || record == nullptr || job_->Find(key) == nullptr) break;
    if (*record == seen) continue;
    const std::string token = *record;
    const StatusOr<Head> now = co_await heads_.Load(head.dataset, head.name);
    if (!now.ok()) continue;
    if (!now->quad || now->progress.phase != Phase::kEvaluating ||
        now->progress.fingerprint != head.progress.fingerprint)
      break;
    seen = token;
  }
  *ended = true;
  std::erase(evaluations_, ended);
}

void Runner::Stop() {
  stopped_ = true;
  for (const auto& ended : evaluations_) *ended = true;
}

Task<Status> Runner::Stage(Head* head, Evaluation& evaluation) {
  // Such a graph may be missing or share its batch with others, which resuming would not mend.
  if (evaluation.names_mergeable_graph) {
    proto::MutationRequest batch;
    QR_CO_ASSIGN_OR_RETURN(*batch.mutable_write_set(), Unpack(evaluation.packed));
    if (evaluation.by != nullptr) EncodeBy(*evaluation.by, "", batch.mutable_by());
    const StatusOr<QuadCounts> tried =
        co_await DryRun(context_.env.executor(), context_.mutations.evaluation(), context_.queries,
                        std::move(batch), evaluation.by, context_.Now() + JobRun::kPartTime);
    QR_CO_RETURN_IF_ERROR(tried.status());
  }
  Progress next = head->progress;
  const uint64_t number = (evaluation.inserts ? next.insert_batches : next.delete_batches)++;
  next.staged_quads += evaluation.quads;
  evaluation.staged_bytes += evaluation.packed.size();
  if (!evaluation.room)
    evaluation.room = context_.services.Get<PlacementController>().RoomForNewData();
  QR_CO_RETURN_IF_ERROR(
      CheckRoomForChanges(next.staged_quads, evaluation.staged_bytes, evaluation.room));
  OptimisticCommit commit;
  commit.internal_writes.inserts.push_back(
      QuadAt(head->BatchPattern(evaluation.inserts, number), evaluation.packed));
  co_return (co_await heads_.Replace(head, next, std::move(commit),
                                     RequestScope::OfCluster(head->dataset)))
      .status();
}

Task<Status> Runner::CommitBatch(Head* head, RequestScope scope, audit::Record* record) {
  Progress next = head->progress;
  next.error.clear();
  uint64_t number = next.next_batch++;
  if (QR_MUTANT("batches-insert-first"))
    number = next.delete_batches + next.insert_batches - next.next_batch;
  const bool inserts = number >= next.delete_batches;
  const txn::ReadPattern place =
      head->BatchPattern(inserts, inserts ? number - next.delete_batches : number);
  const auto commit = std::make_shared<OptimisticCommit>();
  QR_CO_ASSIGN_OR_RETURN(commit->internal_writes.deletes,
                         co_await heads_.quads().Read(place, head->at, 1));
  if (commit->internal_writes.deletes.empty()) {
    if (++next.lost_batches == 1) {
      next.error = StrCat(
          "the recovery of a shard has lost a batch of ", inserts ? "insertions" : "deletions",
          "; if resumed, the update goes on without all lost batches, and counts them");
    }
    co_return co_await heads_.Set(head, next);
  }
  const auto writes = std::make_shared<StatusOr<txn::WriteSet>>();
  Closure unpack = [commit, writes] {
    *writes = UnpackBatch(commit->internal_writes.deletes.front());
  };
  co_await RunOffloaded(context_.env.executor(), std::move(unpack));
  QR_CO_ASSIGN_OR_RETURN(commit->writes, std::move(*writes));
  const uint64_t quads = commit->writes.deletes.size() + commit->writes.inserts.size();
  (inserts ? next.insertions : next.deletions) += quads;
  next.staged_quads -= std::min(next.staged_quads, quads);
  record->written = audit::GraphSet::kUnknown;
  QR_CO_ASSIGN_OR_RETURN(const proto::MutationResponse response,
                         co_await heads_.Replace(head, next, std::move(*commit), std::move(scope)));
  if (response.has_graphs_written()) record->written = response.graphs_written();
  record->rows = response.inserted() + response.deleted();
  record->index = LogIndex(response.log_index());
  context_.queries.metrics().quads_inserted_total.Add(response.inserted());
  context_.queries.metrics().quads_deleted_total.Add(response.deleted());
  co_return OkStatus();
}

// Batches remain if a source graph was missing, or if a recovery has brought some back.
Task<Status> Runner::EndOperation(Head* head) {
  QR_CO_RETURN_IF_ERROR(co_await DiscardBatches(*head));
  Progress next = head->progress;
  next.error.clear();
  next.staged_quads = 0;
  next.phase = ++next.operation == next.operations ? Phase::kDone : Phase::kEvaluating;
  co_return co_await heads_.Set(head, next);
}

}  // namespace quadraft::node::batched
