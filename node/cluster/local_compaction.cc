#include "node/cluster/local_compaction.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/env/disk_room.h"
#include "node/shard/side_table_proposal.h"
#include "store/kv/layout.h"
#include "store/kv/table_merger.h"

namespace quadraft::node {
namespace {

constexpr Duration kStepInterval = milliseconds(50);
// A leader that cannot confirm itself within this time is asked again later.
constexpr Duration kFenceTimeout = seconds(5);

std::vector<txn::TransactionId> PreparedIn(const store::GraphState& state) {
  std::vector<txn::TransactionId> prepared;
  for (const txn::TransactionHead& head : state.transactions().Unfinished()) {
    if (state.transactions().FindPrepared(head.id) != nullptr) prepared.push_back(head.id);
  }
  return prepared;
}

store::CompactionProgress RewrittenOf(const store::TableList& before, const store::TableList& now) {
  store::CompactionProgress progress{.step = "rewrites the files of the state", .unit = "bytes"};
  std::set<uint64_t> left;
  for (const auto& table : now.tables) left.insert(table->number);
  for (const auto& table : before.tables) {
    progress.total += table->bytes;
    if (!left.contains(table->number)) progress.done += table->bytes;
  }
  return progress;
}

// All entries are made before the first wait, during which the replica may leave the node.
Task<Status> RedactSideTables(Shard& shard) {
  std::vector<std::string> entries;
  for (const store::SideTable* const table : shard.state().tables().all()) {
    if (auto entry = table->RedactionEntry()) entries.push_back(*std::move(entry));
  }
  for (std::string& entry : entries)
    QR_CO_RETURN_IF_ERROR(co_await ProposeToSideTable(shard, std::move(entry)));
  co_return OkStatus();
}

}  // namespace

std::vector<Shard*> AllShardsOf(const Shards& shards) {
  std::vector<Shard*> all = {&shards.system()};
  for (const Shards::Part& part : shards.all()) {
    if (part.shard.get() != all.front()) all.push_back(part.shard.get());
  }
  return all;
}

proto::NodeCompaction LocalCompaction::Serve(const proto::CompactionRequest& request) {
  if (request.kind() == proto::CompactionRequest::BEGIN && request.job() != job_) Begin(request);
  if (request.job() != job_ || job_ == 0) {
    proto::NodeCompaction refusal;
    refusal.set_state(proto::COMPACTION_FAILED);
    refusal.set_error(job_ == 0 ? "it was restarted" : "a newer compaction has replaced this one");
    return refusal;
  }
  NoteReceivedState();
  if (status_.state() != proto::COMPACTION_RUNNING || run_begun_) return status_;
  if (request.kind() == proto::CompactionRequest::FENCE && !parts_.storage.is_witness()) {
    for (Shard* const shard : AllShardsOf(parts_.shards)) {
      if (shard->leads() && fenced_.insert(shard->group()).second) tasks_.Spawn(Fence(*shard));
    }
  }
  if (request.kind() == proto::CompactionRequest::RUN) {
    Fences fences;
    for (const proto::GroupIndex& fence : request.fences())
      fences[GroupId(fence.group())] = LogIndex(fence.index());
    // Other leaders have found the fences that are still being determined here.
    tasks_.DestroyAll();
    status_.clear_fences();
    run_begun_ = true;
    erased_through_ =
        Timestamp(request.erased_through() == 0 ? UINT64_MAX : request.erased_through());
    tasks_.Spawn(Run(std::move(fences)));
  }
  return status_;
}

void LocalCompaction::Begin(const proto::CompactionRequest& request) {
  tasks_.DestroyAll();
  job_ = request.job();
  erase_ = request.erase();
  blocked_timeout_ = milliseconds(static_cast<uint32_t>(request.blocked_timeout_ms()));
  since_ = parts_.env.clock().Now();
  fenced_.clear();
  run_begun_ = false;
  NoteReceivedState();
  status_.Clear();
  status_.set_state(proto::COMPACTION_RUNNING);
  status_.set_step("waits for the leaders");
  status_.set_bytes_before(parts_.storage.FileBytes());
  if (const Status checked = Check(); !checked.ok()) Fail(checked);
}

Status LocalCompaction::Check() {
  QR_RETURN_IF_ERROR(CheckRoom());
  QR_ASSIGN_OR_RETURN(const store::Layout layout, store::ReadLayout(parts_.storage.kv()));
  if (layout == store::Layout::kDense || parts_.storage.is_witness()) return OkStatus();
  return FailedPrecondition(
      "its store has the layout of an earlier release and must be converted first: ",
      parts_.storage.allows_dense()
          ? "restart the node; if that does not convert it, `quadraft upgrade status` says why"
          : "run `quadraft upgrade finalize`, and restart the node");
}

Status LocalCompaction::CheckRoom() const {
  if (RoomOn(parts_.env.disk()) != DiskRoom::kNone && !parts_.storage.kv().waits_for_space())
    return OkStatus();
  return ResourceExhausted("its disk is full, and rewriting files needs room: free some space");
}

void LocalCompaction::Fail(const Status& status) {
  status_.set_state(proto::COMPACTION_FAILED);
  status_.set_error(std::string(Message(status)));
  parts_.env.Log(LogLevel::kWarning, StrCat("this node cannot compact: ", Message(status)));
}

void LocalCompaction::NoteReceivedState() {
  std::vector<GroupId> groups = parts_.replicas.groups();
  std::ranges::sort(groups);
  uint64_t bytes = 0;
  for (const store::GraphState* const state : parts_.storage.OpenedStates())
    bytes += state->stats().snapshot_bytes_staged;
  if (bytes != snapshot_bytes_ || !std::ranges::includes(groups_, groups))
    status_.set_received_state(true);
  groups_ = std::move(groups);
  snapshot_bytes_ = bytes;
}

Task<void> LocalCompaction::Fence(Shard& shard) {
  const std::shared_ptr<const void> pin = shard.Pin();
  const MonotonicTime deadline = parts_.env.clock().Now() + kFenceTimeout;
  Status status = co_await shard.WaitUntilReady(deadline);
  if (status.ok() && shard.leads()) status = co_await shard.Freshen(deadline);
  if (status.ok() && shard.leads()) {
    status = co_await AwaitTransactions(shard);
    if (!status.ok()) co_return Fail(status);
  }
  if (status.ok() && shard.leads() && erase_) status = co_await RedactSideTables(shard);
  if (!status.ok() || !shard.leads()) {
    fenced_.erase(shard.group());
    co_return;
  }
  proto::GroupIndex& fence = *status_.add_fences();
  fence.set_group(shard.group().value());
  fence.set_index(shard.state().applied_index().value());
}

// A client may have been told of a commit that is only prepared here. It ends early if the replica
// leaves the node.
Task<Status> LocalCompaction::AwaitTransactions(Shard& shard) {
  std::vector<txn::TransactionId> prepared = PreparedIn(shard.state());
  Step step = [&] {
    std::erase_if(prepared, [&](const txn::TransactionId& id) {
      return !shard.is_local() || shard.state().transactions().FindPrepared(id) == nullptr;
    });
    return store::CompactionProgress{
        .finished = prepared.empty(),
        .step = "waits for open transactions",
        .blocked_by = StrCat("an open transaction in group ", shard.group())};
  };
  co_return co_await Drive(std::move(step));
}

Task<void> LocalCompaction::Run(Fences fences) {
  const Status status = co_await RunSteps(fences);
  if (!status.ok()) co_return Fail(status);
  status_.clear_step();
  status_.clear_unit();
  status_.set_bytes_after(parts_.storage.FileBytes());
  status_.set_state(proto::COMPACTION_DONE);
  parts_.env.Log(LogLevel::kInfo,
                 StrCat("this node has compacted its files from ", status_.bytes_before(), " to ",
                        status_.bytes_after(), " bytes, and has forgotten ",
                        status_.terms_forgotten(), " terms"));
}

Task<Status> LocalCompaction::RunSteps(const Fences& fences) {
  Step catch_up = [&] { return CatchUp(fences); };
  QR_CO_RETURN_IF_ERROR(co_await Drive(std::move(catch_up)));
  if (erase_) {
    parts_.forget_entries();
    QR_CO_RETURN_IF_ERROR(parts_.renew_copies());
  }
  if (!parts_.storage.is_witness()) {
    store::StoreCompaction compaction(parts_.storage.kv(), erase_, erased_through_);
    Step advance = [&] { return compaction.Advance(); };
    QR_CO_RETURN_IF_ERROR(co_await Drive(std::move(advance)));
    status_.set_terms_forgotten(compaction.terms_forgotten());
  }
  QR_CO_RETURN_IF_ERROR(co_await TruncateLog());
  QR_CO_RETURN_IF_ERROR(co_await RewriteFiles());
  co_return erase_ ? parts_.storage.RemoveDamagedState() : OkStatus();
}

Task<Status> LocalCompaction::Drive(Step step) {
  MonotonicTime advanced = parts_.env.clock().Now();
  while (true) {
    QR_CO_RETURN_IF_ERROR(CheckRoom());
    QR_CO_ASSIGN_OR_RETURN(const store::CompactionProgress progress, step());
    if (progress.finished) co_return OkStatus();
    const MonotonicTime now = parts_.env.clock().Now();
    if (progress.blocked_by.empty() || progress.done != status_.done()) advanced = now;
    if (now - advanced >= blocked_timeout_) {
      co_return Aborted("it was held up for ", blocked_timeout_ / seconds(1), " s by ",
                        progress.blocked_by, ": wait for that to end, or raise --blocked-timeout");
    }
    Show(progress);
    co_await Sleep(parts_.env.executor(), kStepInterval);
  }
}

store::CompactionProgress LocalCompaction::CatchUp(const Fences& fences) const {
  store::CompactionProgress progress{
      .finished = true, .step = "applies the log", .unit = "entries"};
  for (const auto& [group, fence] : fences) {
    if (!parts_.replicas.HasGroup(group)) continue;
    const LogIndex applied = std::min(parts_.replicas.applied_index(group), fence);
    progress.done += applied.value();
    progress.total += fence.value();
    if (applied == fence) continue;
    progress.finished = false;
    progress.blocked_by = StrCat("its replica of group ", group, ", which is catching up");
  }
  if (!progress.finished || !erase_ || !parts_.shards.elastic()) return progress;
  // The source of a split or a merge keeps its frozen state, which no deletion reaches any more.
  for (const GroupId group : parts_.storage.HeldGroups()) {
    const Shard* const shard = parts_.shards.OfGroup(group);
    if (group == meta::MetaData::kMetaGroup || (shard != nullptr && !shard->retired())) continue;
    progress.finished = false;
    progress.blocked_by =
        StrCat("its replica of group ", group, ", which a split or a merge has left to delete");
  }
  return progress;
}

void LocalCompaction::Show(const store::CompactionProgress& progress) {
  status_.set_step(progress.step);
  status_.set_done(progress.done);
  status_.set_total(progress.total);
  status_.set_unit(progress.unit);
}

Task<Status> LocalCompaction::TruncateLog() {
  Show({.step = "cuts the log"});
  const auto cut = [this](Callback<Status>::Done done) {
    parts_.replicas.CutLog(blocked_timeout_ + replica::ReplicaHost::kCutGrace, std::move(done));
  };
  co_return co_await Callback<Status>(cut);
}

Task<Status> LocalCompaction::RewriteFiles() {
  store::KvStore& kv = parts_.storage.kv();
  const std::shared_ptr<const store::TableList> before = kv.tables();
  std::optional<Status> outcome;
  store::TableMerger merger(kv);
  merger.RewriteAll([&outcome](const Status& status) { outcome = status; });
  // The merger waits for old readers without a limit, so the same wait is made here.
  const auto readers_ended = std::make_shared<bool>(true);
  Step step = [&]() -> StatusOr<store::CompactionProgress> {
    QR_RETURN_IF_ERROR(outcome.value_or(OkStatus()));
    store::CompactionProgress progress = RewrittenOf(*before, *kv.tables());
    progress.finished = outcome.has_value();
    if (std::exchange(*readers_ended, false)) {
      kv.WhenOldSnapshotsEnd([readers_ended] { *readers_ended = true; });
    } else {
      progress.blocked_by = store::kLongReaders;
    }
    return progress;
  };
  co_return co_await Drive(std::move(step));
}

}  // namespace quadraft::node
