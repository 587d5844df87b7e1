#include "node/placement/copy_round.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/txn/cut.h"
#include "node/placement/replica_steps.h"
#include "store/state/range_reader.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::node {
namespace {

constexpr size_t kTinyImportBytes = 64;

// Returns the imports that bring a target its part of a frozen source's tables. A source that
// shares no bucket with the target has only guests for it.
StatusOr<std::vector<store::Import>> ImportsOfTables(const store::SideTables& tables,
                                                     BucketRange buckets, bool overlaps,
                                                     LogIndex grown_at, store::Import seal) {
  const txn::SessionTable sessions = txn::WithHomeIn(tables.sessions(), buckets, grown_at);
  txn::TransactionTable outcomes;
  if (overlaps) {
    QR_ASSIGN_OR_RETURN(outcomes, txn::PartOf(tables.transactions(), buckets));
  }
  seal.oldest_grant = outcomes.summary().oldest_grant;
  seal.session_clock_ms = sessions.summary().clock_ms;
  std::vector<store::Import> imports(1, seal);
  size_t bytes = 0;
  const auto add = [&](std::vector<std::string> store::Import::* rows, std::string row) {
    if (bytes >= CopyRound::kImportBytes) {
      imports.push_back(seal);
      bytes = 0;
    }
    bytes += row.size();
    (imports.back().*rows).push_back(std::move(row));
  };
  for (const LogIndex number : sessions.Numbers()) {
    if (!QR_MUTANT("seal-drops-sessions")) add(&store::Import::sessions, sessions.Encode(number));
  }
  for (const auto& [id, record] : outcomes.records()) {
    if (!QR_MUTANT("seal-drops-outcomes"))
      add(&store::Import::outcomes, txn::TransactionTable::Encode(id, *record));
  }
  return imports;
}

}  // namespace

// A worker shares this, because it may still read when the node stops.
struct CopyRound::Reading {
  Reading(store::VersionSource source, const store::RangeReader::Request& request)
      : reader(std::move(source), request), through(request.from) {}

  Status ReadChunk(size_t bytes_target) {
    const store::WorkBudget::Slice slice(*budget, account);
    QR_ASSIGN_OR_RETURN(const std::string encoded, reader.NextChunk(bytes_target));
    QR_ASSIGN_OR_RETURN(const auto parsed, store::ParseQuadChunk(encoded));
    const store::QuadChunk chunk = parsed.value_or(store::QuadChunk());
    through = chunk.through.value_or(through);
    writes = chunk.writes == txn::EncodeWriteSet({}) ? std::string_view() : chunk.writes;
    toggles = chunk.toggles;
    bytes += writes.size();
    return OkStatus();
  }

  store::RangeReader reader;
  std::shared_ptr<store::WorkBudget> budget;
  store::WorkAccount account;
  // These describe the last chunk.
  Status status;
  uint32_t through;
  std::string writes, toggles;
  uint64_t bytes = 0;
  // A seal has the imports of the tables for each target.
  std::vector<std::vector<store::Import>> tables;
};

CopyRound::CopyRound(Parts parts)
    : parts_(std::move(parts)),
      change_(parts_.context.shards.directory().repartition.value_or(placement::Repartition())),
      cursors_(change_.targets.size()) {}

Task<Status> CopyRound::ReadCursors() {
  ParallelSteps questions(parts_.context.env, parts_.context.tasks);
  for (size_t target = 0; target < cursors_.size(); ++target) questions.Add(Ask(target, ""));
  co_return co_await questions.AwaitAll(kImportTimeout);
}

Timestamp CopyRound::Complete() const {
  return std::ranges::min(cursors_, {}, &store::ImportCursor::complete).complete;
}

std::optional<Timestamp> CopyRound::Unfinished() const {
  const Timestamp base = change_.base.value_or(Timestamp());
  if (Complete() < base) return base;
  const Timestamp newest = std::ranges::max(cursors_, {}, &store::ImportCursor::until).until;
  return Complete() < newest ? std::optional(newest) : std::nullopt;
}

// The state checks its horizon in the same turn in which it hands out its rows and its tables.
StatusOr<std::shared_ptr<CopyRound::Reading>> CopyRound::Open(const store::Import& round) const {
  const store::GraphState& state = parts_.source.state();
  QR_ASSIGN_OR_RETURN(store::VersionSource versions,
                      state.VersionsBetween(std::max(round.since, round.base), round.until));
  versions.partitioner = parts_.partitioner;
  store::RangeReader::Request request{.buckets = store::kAllBuckets,
                                      .from = kShardBucketCount,
                                      .since = round.since,
                                      .until = round.until,
                                      .toggles_from_zero = !round.is_of_base()};
  std::vector<std::vector<store::Import>> tables(cursors_.size());
  for (size_t i = 0; i < cursors_.size(); ++i) {
    const BucketRange buckets = change_.targets[i].buckets;
    if (i > 0) request.borders.push_back(buckets.begin);
    if (cursors_[i].complete >= round.until) continue;
    // A seal also brings tables, so it repeats all that an earlier copier may have begun.
    const bool resumes = cursors_[i].until == round.until && round.attempt == 0;
    const uint32_t first =
        std::clamp(resumes ? cursors_[i].through : 0, buckets.begin, buckets.end - 1);
    request.from = std::min(request.from, first);
    const bool overlaps = buckets.Overlaps(parts_.source.buckets());
    if (round.attempt == 0 || (!overlaps && QR_MUTANT("seal-drops-guests"))) continue;
    const store::Growth growth =
        parts_.context.shards.system().state().growth().value_or(store::Growth());
    QR_ASSIGN_OR_RETURN(tables[i],
                        ImportsOfTables(state.tables(), buckets, overlaps, growth.index, round));
  }
  auto reading = std::make_shared<Reading>(std::move(versions), request);
  reading->budget = state.work_budget();
  reading->account = {store::WorkKind::kSnapshot, state.group()};
  reading->tables = std::move(tables);
  return reading;
}

Task<StatusOr<uint64_t>> CopyRound::Send(Timestamp until, uint64_t attempt) {
  if (Complete() >= until) co_return uint64_t{0};
  if (!parts_.source.holds_data()) co_return Unavailable("the shard has left this node");
  const store::GraphState& state = parts_.source.state();
  const store::Import round{.source = state.group(),
                            .base = change_.base.value_or(Timestamp()),
                            .since = Complete(),
                            .until = until,
                            .newest = std::min(std::max(state.newest(), Timestamp(1)), until),
                            .attempt = attempt};
  if (round.since < round.base && !round.is_of_base())
    co_return Unavailable("the quads of group ", round.source, " are not copied yet");
  QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Reading> reading, Open(round));
  // The last imports of all targets are under way at once, so an idle round takes one commit.
  ParallelSteps endings(parts_.context.env, parts_.context.tasks);
  Status sent = co_await SendChunks(round, reading, &endings);
  sent.Update(co_await endings.AwaitAll(kImportTimeout));
  QR_CO_RETURN_IF_ERROR(sent);
  co_return reading->bytes;
}

Task<Status> CopyRound::SendChunks(store::Import round, std::shared_ptr<Reading> reading,
                                   ParallelSteps* endings) {
  Executor& executor = parts_.context.env.executor();
  for (size_t target = 0; !reading->reader.done();) {
    while (!change_.targets[target].buckets.Contains(reading->through)) ++target;
    // Clients wait for a seal, so only the other rounds give way to commits.
    const Duration pause = reading->budget->Pause(reading->account);
    if (round.attempt == 0 && pause > Duration(0)) co_await Sleep(executor, pause);
    if (!parts_.wanted()) co_return Unavailable("the copy was stopped");
    const size_t bytes = SIM_MAYBE("tiny-snapshot-chunk") ? kTinyImportBytes : kImportBytes;
    Closure read = [reading, bytes] { reading->status = reading->ReadChunk(bytes); };
    co_await RunOffloaded(executor, std::move(read));
    QR_CO_RETURN_IF_ERROR(reading->status);
    parts_.advanced(static_cast<double>(reading->through) / kShardBucketCount);
    const bool ends = reading->through == change_.targets[target].buckets.end;
    if (cursors_[target].complete >= round.until || (reading->writes.empty() && !ends)) continue;
    std::vector<store::Import> imports;
    if (ends) imports = std::move(reading->tables[target]);
    if (imports.empty()) imports.push_back(round);
    imports.back().through = reading->through;
    imports.back().ends_round = ends;
    imports.back().writes = std::move(reading->writes);
    imports.back().toggles = std::move(reading->toggles);
    if (ends) {
      endings->Add(Deliver(target, std::move(imports)));
    } else {
      QR_CO_RETURN_IF_ERROR(co_await Deliver(target, std::move(imports)));
    }
  }
  co_return OkStatus();
}

Task<Status> CopyRound::Deliver(size_t target, std::vector<store::Import> imports) {
  for (const store::Import& one : imports)
    QR_CO_RETURN_IF_ERROR(co_await Ask(target, store::EncodeImport(one)));
  co_return OkStatus();
}

Task<Status> CopyRound::Ask(size_t target, std::string entry) {
  const placement::ShardRow& row = change_.targets[target];
  proto::ReplicaStep step;
  step.set_kind(proto::ReplicaStep::IMPORT);
  step.set_change(change_.id);
  step.set_source(parts_.source.group().value());
  step.set_entry(std::move(entry));
  const MonotonicTime deadline = parts_.context.Now() + kImportTimeout;
  while (true) {
    const StatusOr<proto::ReplicaStepReply> reply = co_await parts_.steps.Send(row.id, step);
    if (reply.ok()) {
      cursors_[target] = {Timestamp(reply->complete()), Timestamp(reply->until()),
                          reply->through()};
      co_return OkStatus();
    }
    // Only the source's own errors may say that versions are gone.
    if (absl::IsAborted(reply.status()) || !parts_.wanted() || parts_.context.Now() >= deadline)
      co_return Unavailable("new shard ", row.id, ": ", Message(reply.status()));
    co_await Sleep(parts_.context.env.executor(), PlacementContext::kRetryDelay);
  }
}

}  // namespace quadraft::node
