#include "node/update/shard_update.h"

#include <algorithm>
#include <utility>

#include "core/base/sim_points.h"
#include "node/shard/session_place.h"
#include "node/txn/awaited_shard.h"
#include "node/txn/starvation_guard.h"
#include "node/update/prepared_commit.h"
#include "node/update/update_parts.h"
#include "node/update/update_text.h"

namespace quadraft::node {
namespace {

// A worker destroys the decoded quads of a write set that is longer than this.
constexpr size_t kFreedAsideBytes = 256u << 10;
// An update that waits for locks looks this often whether their holder can still be decided.
constexpr Duration kLossCheckInterval = seconds(1);
// An update that waits for the system group looks this often whether this node still leads.
constexpr Duration kLeadershipCheckInterval = 2 * Oracle::kQuestionTimeout;

// An update yields to starving transactions for as long as one reservation can last, but keeps half
// of its time for itself.
MonotonicTime EndOfYielding(MonotonicTime now, MonotonicTime deadline) {
  return now + std::min<Duration>(StarvationGuard::kRoomMax, (deadline - now) / 2);
}

std::shared_ptr<txn::Footprint> LocksOf(const Evaluated& done) {
  auto locks = done.footprint != nullptr ? done.footprint : std::make_shared<txn::Footprint>();
  if (done.footprint == nullptr) locks->AddWrites(done.effect.writes);
  locks->AddReads(done.effect.reads);
  return locks;
}

}  // namespace

std::optional<ShardRef> OnlyShardOf(const Change& change,
                                    const std::vector<txn::ReadPattern>& read_set,
                                    const Shards& shards) {
  if (change.clear || change.request->has_condition()) return std::nullopt;
  // A forwarded update travels as text, so the shard's leader would lack the fetched data.
  if (change.fetched) return std::nullopt;
  // This route does not validate a refusal, and a prepared transaction may meet the requirement.
  if (change.optimistic != nullptr && change.optimistic->requirement) return std::nullopt;
  std::optional<ShardRef> only;
  for (const txn::ReadPattern& pattern : read_set) {
    if (!pattern.subject) return std::nullopt;
    // A blank node of the text gets its name, and so its shard, when it is written.
    if (pattern.subject->is_blank() && ReadsDataset(change)) return std::nullopt;
    for (const BucketRange& one : shards.map().BucketsOf(pattern)) {
      const ShardRef shard = shards.OfBucket(one.begin).ref();
      if (only && *only != shard) return std::nullopt;
      only = shard;
    }
  }
  return only;
}

ShardUpdate::ShardUpdate(Parts parts, PendingUpdate& update)
    : parts_(parts),
      update_(update),
      gives_way_until_(EndOfYielding(parts.env.clock().Now(), update.deadline)),
      turn_(parts.hot_subjects, update) {}

std::optional<proto::MutationResponse> ShardUpdate::KnownAnswer() {
  if (!known_) return std::nullopt;
  return Sessions::ResponseOf(Sessions::Decoded(update_.request->session()), *known_);
}

Task<StatusOr<DatasetView>> ShardUpdate::Begin() {
  // Without turns, each commit would make all rivals evaluate again.
  co_await turn_.Await(has_conflicted_);
  QR_CO_ASSIGN_OR_RETURN(since_, co_await parts_.leader.Begin(update_.deadline));
  if (InSession(*update_.request)) {
    QR_CO_ASSIGN_OR_RETURN(
        known_, co_await parts_.enrolments->AskHere(update_, parts_.shard, parts_.leader));
    // The simulator's updates are mostly too fast for a close to overtake them.
    if (SIM_MAYBE("slow-session-update")) co_await Sleep(parts_.env.executor(), milliseconds(100));
  }
  const MonotonicTime until =
      std::min(update_.deadline, parts_.env.clock().Now() + kLeadershipCheckInterval);
  Status fresh = co_await parts_.system.FreshenAccounts(update_.request->has_by(), until);
  if (!fresh.ok() && until < update_.deadline && parts_.env.clock().Now() >= until)
    fresh = co_await AwaitSystemGroup();
  QR_CO_RETURN_IF_ERROR(fresh);
  if (!update_.change->ok() || (!ReadsDataset(***update_.change) && !update_.stages_read))
    co_return DatasetView();
  if (!parts_.shard.holds_data()) co_return Unavailable("the shard has left this node");
  co_return DatasetView::Of(parts_.shard.state());
}

// The oracle hands the node's shards over only when requests for timestamps fail. So a leader that
// is cut off from the system group has to ask for one, or it would keep the shard.
Task<Status> ShardUpdate::AwaitSystemGroup() {
  while (parts_.oracle != nullptr && parts_.env.clock().Now() < update_.deadline) {
    const MonotonicTime until =
        std::min(update_.deadline, parts_.env.clock().Now() + kLeadershipCheckInterval);
    const StatusOr<Timestamp> granted = co_await parts_.oracle->AllocateTimestamp(until);
    if (!parts_.shard.leads())
      co_return Unavailable("nothing was done: this node has handed the shard over");
    if (granted.ok()) break;
    if (parts_.env.clock().Now() < until || until == update_.deadline) co_return granted.status();
  }
  co_return co_await parts_.system.FreshenAccounts(update_.request->has_by(), update_.deadline);
}

Task<StatusOr<UpdateAttempt::Verdict>> ShardUpdate::Validate(const StatusOr<Evaluated>& result) {
  const bool in_session = InSession(*update_.request);
  if (!result.ok() && !(in_session && IsOutcome(result.status()))) co_return Verdict::kValid;
  auto locks = result.ok() ? LocksOf(*result) : std::make_shared<txn::Footprint>();
  // Another copy of the update may be a transaction, whose commit cannot fail once it is prepared.
  if (in_session)
    locks->writes.push_back(txn::LockOf(Sessions::Decoded(update_.request->session())));
  locks_ = std::move(locks);
  if (parts_.leader.Holds(since_, *locks_, GivesWay()) && !SIM_MAYBE("update-evaluated-again"))
    co_return Verdict::kValid;
  // Another evaluation is worth its time only once nothing is in the way of this one's result.
  Signal& changed = parts_.shard.changed();
  for (uint64_t seen = changed.count(); !parts_.leader.IsFree(*locks_, GivesWay());
       seen = changed.count()) {
    QR_CO_RETURN_IF_ERROR(CheckNoLostShardIsAwaited());
    const MonotonicTime now = parts_.env.clock().Now();
    if (now >= update_.deadline) co_return TooManyConflicts();
    const MonotonicTime wakes = GivesWay() ? gives_way_until_ : update_.deadline;
    co_await changed.After(seen, std::min(wakes, now + kLossCheckInterval));
  }
  has_conflicted_ = true;
  co_return Verdict::kConflict;
}

bool ShardUpdate::Sees(std::span<const txn::ReadPattern> reads) const {
  const BucketRange own = parts_.shard.buckets();
  const auto is_own = [own](const BucketRange& range) {
    return own.begin <= range.begin && range.end <= own.end;
  };
  return parts_.shards != nullptr && std::ranges::all_of(reads, [&](const txn::ReadPattern& read) {
           return std::ranges::all_of(parts_.shards->map().BucketsOf(read), is_own);
         });
}

Status ShardUpdate::CheckNoLostShardIsAwaited() const {
  if (parts_.shards == nullptr || !parts_.shard.holds_data()) return OkStatus();
  const txn::TransactionTable& table = parts_.shard.state().transactions();
  const std::optional<txn::TransactionId> holder = table.FindConflict(*locks_);
  if (!holder) return OkStatus();
  const std::shared_ptr<const txn::Prepare> prepare = table.FindPrepared(*holder);
  if (CheckParticipantMajorities(*parts_.shards, prepare->head).ok()) return OkStatus();
  return LockedByTransaction(*parts_.shards, *prepare);
}

Task<StatusOr<proto::MutationResponse>> ShardUpdate::Commit(StatusOr<Evaluated> result) {
  const proto::SessionRequest& request = update_.request->session();
  std::unique_ptr<txn::SessionCommand> session;
  if (InSession(*update_.request)) {
    if (!parts_.shard.holds_data()) co_return Unavailable("the shard has left this node");
    session = std::make_unique<txn::SessionCommand>(
        UpdateCommandFor(request, parts_.shard.buckets(), *parts_.shards));
    session->time_ms = parts_.shard.sessions().TimeMs();
    session->code = static_cast<uint32_t>(result.status().code());
    session->message = Message(result.status());
    if (!result.ok()) result = Evaluated();
  }
  if (!result.ok()) co_return result.status();
  if (result->encoded.size() > kFreedAsideBytes) {
    std::vector<txn::WriteSet> large;
    large.push_back(std::move(result->effect.writes));
    parts_.evaluation.Free(std::move(large));
  }
  QR_CO_RETURN_IF_ERROR(CheckPartSize(result->encoded, parts_.part_bytes_max));
  Task<StatusOr<ShardLeader::Written>> write = parts_.leader.Write(
      locks_, std::move(result->encoded), update_.deadline, result->claim, std::move(session));
  QR_CO_ASSIGN_OR_RETURN(const ShardLeader::Written written, co_await std::move(write));
  if (InSession(*update_.request)) {
    QR_CO_ASSIGN_OR_RETURN(const txn::SessionResult kept, txn::DecodeSessionResult(written.result));
    co_return Sessions::ResponseOf(Sessions::Decoded(request), kept);
  }
  QR_CO_ASSIGN_OR_RETURN(const store::ApplyResult counts, store::DecodeApplyResult(written.result));
  co_return CountsResponse(written.at.value(), counts.inserted, counts.deleted, counts.unchanged);
}

}  // namespace quadraft::node
