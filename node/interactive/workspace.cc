#include "node/interactive/workspace.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "node/auth/readable_graphs.h"
#include "node/query/read_set.h"
#include "node/shard/quad_lookup.h"
#include "node/txn/changes.h"
#include "node/update/dry_run.h"
#include "node/update/prepared_commit.h"
#include "node/update/update_dialect.h"
#include "node/update/update_parts.h"
#include "node/update/write_overlay.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// Comparing a quad with a pattern takes about as long as scanning this many bytes of a write set.
constexpr size_t kBytesPerComparison = 8;
// Stands for reads that were made under different rights. It equals no ReadRightsFingerprint.
constexpr uint64_t kMixedReadRights = 2;

// Such an error says nothing about the updates, so a later request may evaluate them again.
bool IsPassingError(const Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
         absl::IsCancelled(status);
}

StatusOr<Evaluated> EvaluateSteps(const std::vector<ChangePtr>& steps, const DatasetView& dataset,
                                  std::string_view blank_prefix,
                                  const sparql::QueryLimits& limits) {
  WriteOverlay overlay(dataset, limits.memory_bytes_max);
  Evaluated done;
  QR_RETURN_IF_ERROR(overlay.Evaluate(steps, blank_prefix, limits, &done.effect.reads));
  done.effect.writes = overlay.TakeWrites();
  if (QR_MUTANT("write-dropped-as-no-op")) {
    QuadLookup lookup(*dataset.view);
    std::erase_if(done.effect.writes.inserts,
                  [&](const rdf::Quad& quad) { return lookup.IsThere(quad).value_or(false); });
  }
  done.encoded = txn::EncodeWriteSet(done.effect.writes);
  return done;
}

}  // namespace

Workspace::Workspace(const Parts& parts, InteractiveOptions options)
    : parts_(parts),
      options_(options),
      writes_(
          std::make_shared<sparql::NetWrites>(parts.resources.rules->Now().query_memory_bytes_max)),
      pool_(parts.resources.memory) {}

Workspace::~Workspace() {
  if (pool_ != nullptr) pool_->Give(charged_bytes_);
}

Task<Status> Workspace::BeginAt(Freshness past, PrincipalPtr by, MonotonicTime deadline) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetView dataset,
                         co_await parts_.queries.ReadPart(WholeDataset(), past, deadline, by));
  snapshot_ = dataset.at;
  // Nothing says how long the replicas will keep that moment.
  snapshot_taken_ = parts_.env.clock().Now() - seconds(parts_.resources.rules->Number("history"));
  co_return OkStatus();
}

Status Workspace::CheckDefaults(const PrincipalPtr& by) {
  sparql::Dialect unused;
  const uint32_t present = ApplyDefaults(kDefaultRegime | kDefaultUnion, *parts_.resources.rules,
                                         *parts_.resources.access, by, &unused);
  if (defaults_ == 0) defaults_ = present;
  if (defaults_ == present) return OkStatus();
  failure_.Update(TransactionAborted(
      "the default entailment or default graph has changed since its first request"));
  return failure_;
}

Task<StatusOr<DatasetView>> Workspace::TakeSnapshot(const std::vector<txn::ReadPattern>& patterns,
                                                    PrincipalPtr by, MonotonicTime deadline,
                                                    bool opens_all) {
  QR_CO_RETURN_IF_ERROR(CheckDefaults(by));
  Freshness freshness;
  freshness.at = snapshot_;
  if (!snapshot_) snapshot_taken_ = parts_.env.clock().Now();
  std::vector<txn::ReadPattern> subjects = SubjectsOf(patterns, parts_.shards.size());
  QR_CO_ASSIGN_OR_RETURN(
      DatasetView dataset,
      co_await parts_.queries.ReadPart(std::move(subjects), freshness, deadline, by, opens_all));
  // The read barrier may have brought other settings than those that the request was read under.
  QR_CO_RETURN_IF_ERROR(CheckDefaults(by));
  snapshot_ = dataset.at;
  const uint64_t rights = ReadRightsFingerprint(dataset.rights);
  read_rights_ = read_rights_ == 0 || read_rights_ == rights ? rights : kMixedReadRights;
  if (writes_->changes() > 0) {
    // No committed content has this digest, so an ETag from it matches nothing else.
    dataset.digest = Fingerprint(parts_.evaluation.FreshBlankPrefix());
    dataset.quads += writes_->entries().size();
    dataset.exact = false;
  }
  co_return dataset;
}

Task<OwnWrites> Workspace::WritesMatching(std::vector<txn::ReadPattern> patterns,
                                          Access::RightsPtr rights) const {
  const auto matching = std::make_shared<std::vector<sparql::NetWrites::Entry>>();
  if (QR_MUTANT("own-write-unseen")) co_return matching;
  const size_t work = writes_->entries().size() * patterns.size() * kBytesPerComparison;
  Closure select = [matching, writes = writes_, patterns = std::move(patterns),
                    rights = std::move(rights)] {
    for (const sparql::NetWrites::Entry& entry : writes->entries()) {
      const auto matches = [&entry](const auto& pattern) { return pattern.Matches(entry.quad); };
      if (std::ranges::any_of(patterns, matches) && MayReadGraph(rights.get(), entry.quad.graph))
        matching->push_back(entry);
    }
  };
  co_await RunOverWriteSets(parts_.env.executor(), work, std::move(select));
  co_return matching;
}

Task<StatusOr<DatasetView>> Workspace::Read(std::vector<txn::ReadPattern> patterns, PrincipalPtr by,
                                            MonotonicTime deadline, bool opens_all) {
  if (!pending_.empty()) {
    const Status evaluated = co_await EvaluatePending(by, deadline);
    if (!IsPassingError(evaluated)) failure_.Update(evaluated);
    QR_CO_RETURN_IF_ERROR(evaluated);
  }
  QR_CO_ASSIGN_OR_RETURN(DatasetView dataset,
                         co_await TakeSnapshot(patterns, std::move(by), deadline, opens_all));
  OwnWrites own = co_await WritesMatching(patterns, dataset.rights);
  std::shared_ptr<sparql::RecordedScans> scans;
  if (options_.serializable && !options_.read_only) {
    scans = std::make_shared<sparql::RecordedScans>();
    open_reads_.push_back({std::move(patterns), scans});
  }
  if (scans == nullptr && own->empty()) co_return dataset;
  co_return InTransaction(std::move(dataset), std::move(own), std::move(scans));
}

void Workspace::FinishReads() {
  for (OpenRead& read : std::exchange(open_reads_, {}))
    reads_.Add(read.scans->Narrow(std::move(read.patterns)));
  // The answer has been sent, so a read set that finds no memory becomes the whole dataset.
  if (!Charge().ok() && !reads_.patterns().empty()) reads_.Add({txn::ReadPattern()});
}

Task<Status> Workspace::Write(proto::MutationRequest request, PrincipalPtr by,
                              MonotonicTime deadline) {
  if (options_.read_only) {
    co_return InvalidArgument(
        "the transaction is read-only; begin one without `read-only` and `at` to write");
  }
  if (request.defaults() != 0) QR_CO_RETURN_IF_ERROR(CheckDefaults(by));
  const auto shared = std::make_shared<const proto::MutationRequest>(std::move(request));
  if (shared->update().empty() && !shared->has_condition()) {
    QR_CO_ASSIGN_OR_RETURN(Evaluated data, co_await EvaluateData(shared, deadline));
    if (pending_.empty()) co_return co_await MakeFinal(std::move(data));
  }
  if (pending_.size() == kPendingMax) QR_CO_RETURN_IF_ERROR(co_await EvaluatePending(by, deadline));
  pending_.push_back(shared);
  pending_bytes_ += shared->ByteSizeLong();
  QR_CO_RETURN_IF_ERROR(Charge());
  // The client learns from this request whether its condition holds, so that is a read.
  if (shared->has_condition()) co_return co_await EvaluatePending(by, deadline);
  co_return OkStatus();
}

Task<StatusOr<Evaluated>> Workspace::EvaluateData(RequestPtr request, MonotonicTime deadline) {
  QR_CO_ASSIGN_OR_RETURN(const ChangePtr change,
                         co_await parts_.evaluation.PrepareStep(request, deadline));
  for (bool fresh = false;; fresh = true) {
    StatusOr<Evaluated> done;
    if (auto rights = parts_.resources.access->RightsFor(*request); rights.ok()) {
      DatasetView unread{.rights = *std::move(rights)};
      done = co_await parts_.evaluation.Evaluate(change, std::move(unread), deadline);
    } else {
      done = rights.status();
    }
    if (fresh || !absl::IsPermissionDenied(done.status())) co_return done;
    // This node may not have applied the latest grants yet.
    QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().Freshen(deadline));
  }
}

Task<Status> Workspace::EvaluatePending(PrincipalPtr by, MonotonicTime deadline) {
  std::vector<ChangePtr> steps;
  std::vector<txn::ReadPattern> patterns;
  bool opens_all = false;
  for (const RequestPtr& request : pending_) {
    QR_CO_ASSIGN_OR_RETURN(ChangePtr step,
                           co_await parts_.evaluation.PrepareStep(request, deadline));
    opens_all |= request->has_condition();
    if (ReadsDataset(*step)) {
      for (txn::ReadPattern& read : ReadSetOf(*step)) patterns.push_back(std::move(read));
    }
    steps.push_back(std::move(step));
  }
  patterns = SubjectsOf(std::move(patterns), parts_.shards.size());
  QR_CO_ASSIGN_OR_RETURN(DatasetView dataset,
                         co_await TakeSnapshot(patterns, std::move(by), deadline, opens_all));
  OwnWrites own = co_await WritesMatching(std::move(patterns), dataset.rights);
  sparql::QueryLimits limits = parts_.evaluation.Limits(deadline);
  if (dataset.rights != nullptr) Narrow(dataset.rights->limits, parts_.env.clock(), &limits);
  DatasetWork<Evaluated> evaluate =
      [steps = std::move(steps), prefix = parts_.evaluation.FreshBlankPrefix()](
          const DatasetView& content, const sparql::QueryLimits& allowed) {
        return EvaluateSteps(steps, content, prefix, allowed);
      };
  // The evaluation of an update records its own scans.
  dataset = InTransaction(std::move(dataset), std::move(own), nullptr);
  QR_CO_ASSIGN_OR_RETURN(
      Evaluated done,
      co_await RunOverDataset<Evaluated>(parts_.env, parts_.resources.metrics, std::move(dataset),
                                         std::move(limits), std::move(evaluate)));
  if (!QR_MUTANT("seen-update-evaluated-again")) pending_.clear();
  pending_bytes_ = 0;
  co_return co_await MakeFinal(std::move(done));
}

Task<Status> Workspace::MakeFinal(Evaluated done) {
  reads_.Add(std::move(done.effect.reads));
  final_bytes_ += done.encoded.size();
  const auto status = std::make_shared<Status>();
  Closure merge = [status, all = writes_, writes = std::move(done.effect.writes)]() mutable {
    for (size_t i = 0; i < writes.deletes.size() && status->ok(); ++i)
      *status = all->Delete(std::move(writes.deletes[i]));
    for (size_t i = 0; i < writes.inserts.size() && status->ok(); ++i)
      *status = all->Insert(std::move(writes.inserts[i]));
  };
  co_await RunOverWriteSets(parts_.env.executor(), done.encoded.size(), std::move(merge));
  QR_CO_RETURN_IF_ERROR(*status);
  co_return Charge();
}

Status Workspace::Charge() {
  const size_t encoded = final_bytes_ + pending_bytes_;
  if (encoded > kEncodedBytesMax) {
    return sparql::WithHttpStatus(
        ResourceExhausted("the writes of the transaction take more than ", kEncodedBytesMax >> 20,
                          " MiB; commit them in several transactions, or use `quadraft load`"),
        413);
  }
  const size_t bytes = encoded + reads_.memory_bytes() +
                       writes_->entries().size() * sizeof(sparql::NetWrites::Entry);
  if (pool_ == nullptr || bytes <= charged_bytes_) return OkStatus();
  if (!pool_->Take(bytes - charged_bytes_)) {
    return ResourceExhausted("the queries and transactions of this node have used all of their ",
                             pool_->bytes_max() >> 20, " MiB of memory");
  }
  charged_bytes_ = bytes;
  return OkStatus();
}

Task<proto::MutationRequest> Workspace::CommitRequest() const {
  const auto request = std::make_shared<proto::MutationRequest>();
  OptimisticCommit commit;
  commit.snapshot = snapshot_.value_or(Timestamp());
  // A transaction without writes has its place at its snapshot, whatever has happened since.
  if (has_writes()) commit.reads = reads_.patterns();
  if (!commit.reads.empty()) commit.read_rights = read_rights_;
  Closure encode = [request, commit = std::move(commit), writes = writes_,
                    pending = pending_]() mutable {
    for (const sparql::NetWrites::Entry& entry : writes->entries())
      (entry.inserted ? commit.writes.inserts : commit.writes.deletes).push_back(entry.quad);
    for (const RequestPtr& step : pending) commit.tail.emplace_back(*step).clear_by();
    // An ordinary update has the faster paths.
    if (commit.reads.empty() && commit.tail.empty()) {
      request->set_write_set(txn::EncodeWriteSet(commit.writes));
    } else if (commit.reads.empty() && commit.writes.empty() && commit.tail.size() == 1) {
      *request = std::move(commit.tail.front());
    } else {
      *request = MutationOf(commit);
    }
  };
  co_await RunOverWriteSets(parts_.env.executor(), final_bytes_ + pending_bytes_,
                            std::move(encode));
  co_return std::move(*request);
}

Task<Status> Workspace::TryCommit(PrincipalPtr by, MonotonicTime deadline) {
  if (!has_writes()) co_return OkStatus();
  OptimisticCommit commit;
  commit.snapshot = snapshot_.value_or(Timestamp());
  commit.reads = reads_.patterns();
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await parts_.changes.Now(deadline));
  const Access::RightsPtr rights = parts_.resources.access->RightsOfCaller(by);
  QR_CO_RETURN_IF_ERROR(co_await CheckReadsUnchanged(parts_.changes, parts_.env.clock(), commit,
                                                     now, rights, deadline));
  // A dry run reads the data.
  if (rights != nullptr && !rights->May(auth::kReadData)) co_return OkStatus();
  proto::MutationRequest request = co_await CommitRequest();
  if (by != nullptr) EncodeBy(*by, "", request.mutable_by());
  const StatusOr<QuadCounts> counts = co_await DryRun(
      parts_.env.executor(), parts_.evaluation, parts_.queries, std::move(request), by, deadline);
  co_return counts.status();
}

}  // namespace quadraft::node
