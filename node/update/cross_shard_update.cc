#include "node/update/cross_shard_update.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/auth/access.h"
#include "node/query/dataset_work.h"
#include "node/shard/session_place.h"
#include "node/txn/awaited_shard.h"
#include "node/txn/starvation_guard.h"

namespace quadraft::node {
namespace {

constexpr Duration kFirstPause = milliseconds(2);
// An update that has waited for its turn loses only against other nodes. It then stands back for
// several commits, because nodes that alternate abort two attempts for each one that commits.
constexpr Duration kFirstPauseAfterTurn = milliseconds(80);
// Pauses grow to the duration of the last attempt, within these bounds. A longer one would outlast
// the update's reservation, and keep the shards idle while that holds others back.
constexpr Duration kPauseLimitMin = StarvationGuard::kRoomMin / 2;
constexpr Duration kPauseLimitMax = milliseconds(100);
// After this many attempts, every shard that the update reads logs a prepare.
constexpr int kConfirmedAttemptsMax = 2;
// A group of updates ends when its evaluation has taken this long, or its writes are this large.
constexpr Duration kGroupEvaluationMax = milliseconds(100);
constexpr size_t kGroupBytesMax = 64u << 10;

// Returns the command with which a prepare records the outcome in the session.
std::string OutcomeOf(txn::SessionCommand command, const Status& status) {
  command.code = static_cast<uint32_t>(status.code());
  command.message = Message(status).substr(0, txn::kOutcomeMessageBytesMax);
  return txn::EncodeSessionCommand(command);
}

proto::MutationResponse ResponseTo(const proto::MutationRequest& request, const Status& status,
                                   Timestamp at, const QuadCounts& counts) {
  if (InSession(request)) {
    const txn::SessionCommand command = Sessions::Decoded(request.session());
    return Sessions::ResponseOf(command, {.verdict = txn::SessionVerdict::kDone,
                                          .kept_from = std::max<uint64_t>(command.kept_from, 1),
                                          .outcome = {.index = LogIndex(at.value()),
                                                      .code = static_cast<uint32_t>(status.code()),
                                                      .inserted = counts.inserted,
                                                      .deleted = counts.deleted,
                                                      .message = Message(status)}});
  }
  return CountsResponse(at.value(), counts.inserted, counts.deleted, counts.unchanged);
}

}  // namespace

std::optional<proto::MutationResponse> CrossShardUpdate::KnownAnswer() {
  if (const auto answer = turn_.answer(); answer && answer->ok()) return **answer;
  if (!known_) return std::nullopt;
  return Sessions::ResponseOf(Sessions::Decoded(update_.request->session()), *known_);
}

Task<StatusOr<DatasetView>> CrossShardUpdate::Begin() {
  // An attempt that was cut by former shards has lost no conflict.
  if (generation_ != parts_.shards.generation()) pause_ = Duration(0);
  // A wrong guess of the counts is no sign of contention.
  if (blind_) pause_ = Duration(0);
  const Duration pause_limit =
      std::clamp<Duration>(parts_.env.clock().Now() - begun_, kPauseLimitMin, kPauseLimitMax);
  const bool waited = co_await turn_.Await(pause_ > Duration(0));
  if (const auto answer = turn_.answer()) {
    QR_CO_RETURN_IF_ERROR(answer->status());
    co_return DatasetView();
  }
  if (waited) pause_ = Duration(0);
  if (pause_ > Duration(0))
    co_await Sleep(parts_.env.executor(), Duration(parts_.random.Between(0, pause_.count())));
  pause_ = waited ? kFirstPauseAfterTurn : std::clamp(2 * pause_, kFirstPause, pause_limit);
  begun_ = parts_.env.clock().Now();
  blind_ = !waited && update_.first_snapshot == Timestamp{} && parts_.blind_writes.Allows(update_);
  turn_.NoteFollowers();
  ReadRequest read{.read_set = blind_ ? std::vector<txn::ReadPattern>() : update_.read_set,
                   .deadline = update_.read_deadline(),
                   .opens_all = NeedsDigest(update_.request->condition())};
  auto taken = co_await parts_.snapshots.Take(std::move(read));
  if (!taken.ok()) co_return Unavailable(taken.status().message());
  snapshot_ = *std::move(taken);
  if (update_.first_snapshot == Timestamp{}) update_.first_snapshot = snapshot_->at;
  // A blind attempt does not ask the session either. The leader of its shard refuses the prepare of
  // a repeated update, and the next attempt finds the answer.
  if (InSession(*update_.request) && !blind_) {
    QR_CO_ASSIGN_OR_RETURN(known_, co_await AskSession());
  }
  // The accounts may have changed after the data of the snapshot were written.
  if (!update_.request->has_by() || !parts_.snapshots.HasAccountsAsOf(snapshot_->at)) {
    QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().FreshenAccounts(update_.request->has_by(),
                                                                          update_.deadline));
  }
  co_return snapshot_->dataset;
}

// Any replica of the home knows the session, but in another shard only the leader does.
Task<Enrolments::Known> CrossShardUpdate::AskSession() {
  const proto::SessionRequest& session = update_.request->session();
  const Shards& shards = parts_.shards;
  txn::SessionCommand command =
      UpdateCommandFor(session, shards.OfBucket(PlaceOf(session, shards)).buckets, shards);
  if (command.kind == txn::SessionCommand::Kind::kGuestUpdate)
    return parts_.enrolments->Ask(update_);
  return parts_.remote_shards.KnownAnswer(std::move(command), snapshot_->at);
}

Task<StatusOr<UpdateAttempt::Verdict>> CrossShardUpdate::Validate(const StatusOr<Evaluated>&) {
  co_return Verdict::kValid;
}

bool CrossShardUpdate::Sees(std::span<const txn::ReadPattern> reads) const {
  return !blind_ && std::ranges::all_of(reads, [this](const txn::ReadPattern& read) {
    return std::ranges::any_of(update_.read_set, [&read](const txn::ReadPattern& taken) {
      return (!taken.subject || taken.subject == read.subject) &&
             (!taken.predicate || taken.predicate == read.predicate);
    });
  });
}

Task<StatusOr<TouchedParts>> CrossShardUpdate::Cut(Evaluated done) {
  if (blind_) {
    const txn::WriteSet& writes = done.effect.writes;
    QuadCounts all{.inserted = writes.inserts.size(), .deleted = writes.deletes.size()};
    co_return PartsWithCounts(done, map_, std::move(all));
  }
  if (snapshot_->dataset.shards != nullptr) {
    const sparql::QueryLimits limits{.clock = &parts_.env.clock(),
                                     .deadline = update_.read_deadline()};
    sparql::GatherOptions options =
        GatherOptionsOf(parts_.env, nullptr, snapshot_->dataset, limits);
    done.clears_any_size = (**update_.change)->clears_any_size;
    co_return co_await DivideAmongRemoteShards(std::move(done), map_, std::move(options));
  }
  if (IsShortData(***update_.change))
    co_return DivideAmongShards(done, map_, *snapshot_->dataset.view);
  const auto cut = std::make_shared<StatusOr<TouchedParts>>();
  Closure work = [cut, done = std::move(done), map = map_,
                  view = snapshot_->dataset.view]() mutable {
    *cut = DivideAmongShards(std::exchange(done, {}), map, *view);
  };
  co_await RunOffloaded(parts_.env.executor(), std::move(work));
  co_return std::move(*cut);
}

Task<txn::TransactionPlan> CrossShardUpdate::PlanOf(TouchedParts cut, txn::TransactionId id,
                                                    Status status) {
  const auto all = std::make_shared<std::vector<txn::Prepare>>();
  const bool in_session = InSession(*update_.request);
  size_t bytes = 0;
  if (in_session) cut.parts.try_emplace(map_.OfBucket(place_));
  for (auto& [position, part] : cut.parts) {
    const BucketRange range = map_.RangeAt(position);
    const bool records = in_session && range.Contains(place_);
    if (part.writes.empty() && part.reads.empty() && !records) continue;
    bytes += part.writes.size();
    txn::Prepare& prepare = all->emplace_back();
    prepare.range = range;
    prepare.generation = map_.partitioner().generation();
    prepare.reads = std::move(part.reads);
    prepare.writes = std::move(part.writes);
    if (claim_ != SchemaClaim() && !prepare.writes.empty())
      prepare.reads.push_back(PatternOfClaim(claim_));
    prepare.expects_changes = blind_ && !prepare.writes.empty();
    if (records) {
      prepare.session =
          OutcomeOf(UpdateCommandFor(update_.request->session(), range, parts_.shards), status);
      prepare.inserted = cut.inserted;
      prepare.deleted = cut.deleted;
    }
  }
  Closure set_locks = [all] {
    for (txn::Prepare& prepare : *all)
      QR_CHECK(prepare.SetLocks().ok()) << "an update's own encoding";
  };
  co_await RunOverWriteSets(parts_.env.executor(), bytes, std::move(set_locks));
  std::vector<txn::Prepare> prepares, reads;
  for (txn::Prepare& prepare : *all) {
    const bool writes = !prepare.writes.empty() || !prepare.session.empty();
    (writes ? prepares : reads).push_back(std::move(prepare));
  }
  const BucketRange anchor = prepares.front().range;
  // A shard that only confirms makes no reservation, because it never learns of the commit.
  const bool needs_reservations = ++attempts_ > kConfirmedAttemptsMax;
  if ((reads.size() <= kLoggedReadsMax || needs_reservations) && !SIM_MAYBE("reads-confirmed")) {
    std::move(reads.begin(), reads.end(), std::back_inserter(prepares));
    reads.clear();
    std::sort(prepares.begin(), prepares.end(),
              [](const txn::Prepare& a, const txn::Prepare& b) { return a.range < b.range; });
  }
  // Local reads need whole lists to hide partial commits, which only a node with all shards
  // promises.
  size_t listed_max =
      parts_.shards.has_many_nodes() ? kListedParticipantsMax : txn::kParticipantsMax;
  constexpr size_t kFewListed = 3;
  if (prepares.size() > kFewListed && parts_.shards.elastic() && SIM_MAYBE("heads-abridged"))
    listed_max = kFewListed;
  co_return txn::TransactionPlan::MakeAbridged(id, txn::CommitMode::kParallel, anchor,
                                               std::move(prepares), std::move(reads), listed_max);
}

Task<StatusOr<UpdateGroup>> CrossShardUpdate::GroupWith(
    Evaluated first, const std::vector<HotSubjects::WaiterPtr>& followers) {
  // Without a login, this node may not have heard yet of a trigger that was just created.
  Shard& system = parts_.shards.system();
  if (!update_.request->has_by() && !parts_.snapshots.HasAccountsAsOf(snapshot_->at))
    QR_CO_RETURN_IF_ERROR(co_await system.Freshen(update_.deadline));
  const bool is_followed = parts_.kinds.HasFollower(system.state().records());
  const Undoing undoing = is_followed ? Undoing::kEndsGroup : Undoing::kAllowed;
  const MonotonicTime until =
      std::min(update_.deadline, parts_.env.clock().Now() + kGroupEvaluationMax);
  std::vector<GroupMember> members;
  for (const HotSubjects::WaiterPtr& follower : followers) {
    const auto rights = parts_.resources.access->RightsFor(*follower->update->request);
    if (!rights.ok()) break;
    members.push_back({*follower->update->change.value(), *rights,
                       parts_.evaluation.FreshBlankPrefix(), parts_.evaluation.Limits(until)});
    if (*rights != nullptr) Narrow((*rights)->limits, parts_.env.clock(), &members.back().limits);
  }
  DatasetWork<UpdateGroup> evaluate = [first = std::move(first), members = std::move(members),
                                       undoing](const DatasetView& content,
                                                const sparql::QueryLimits&) {
    return EvaluateGroup(first, members, content.view, kGroupBytesMax, undoing);
  };
  sparql::QueryLimits limits = parts_.evaluation.Limits(until);
  co_return co_await RunOverDataset<UpdateGroup>(parts_.env, parts_.resources.metrics,
                                                 snapshot_->dataset, std::move(limits),
                                                 std::move(evaluate));
}

Task<std::optional<CrossShardUpdate::Response>> CrossShardUpdate::CommitGroup(
    const Evaluated& first) {
  if (first.keeps_dots || first.encoded.size() > kGroupBytesMax) co_return std::nullopt;
  LiveSettings* const settings = parts_.resources.rules;
  if (settings != nullptr && !settings->Now().batch_updates) co_return std::nullopt;
  if (first.effect.reads.empty() && !parts_.batches.joins_plain_data) co_return std::nullopt;
  // The members share the claim of the first update.
  if (update_.shapes.enforced && (first.schema == nullptr || first.claim.changes))
    co_return std::nullopt;
  std::vector<HotSubjects::WaiterPtr> followers = turn_.ClaimFollowers();
  if (followers.empty()) co_return std::nullopt;
  const StatusOr<UpdateGroup> group = co_await GroupWith(first, followers);
  TouchedParts cut;
  if (group.ok()) cut = PartsWithCounts(group->together, map_, group->counts.front());
  // No update may be refused for what another one writes.
  const bool fits =
      group.ok() && CheckSizes(cut).ok() && parts_.check_room(group->together.effect.writes).ok();
  const size_t joined = fits ? group->counts.size() - 1 : 0;
  // A slow or failing update would otherwise end every group that is formed before its turn.
  if (joined < followers.size()) followers[joined]->ended_a_group = true;
  for (; followers.size() > joined; followers.pop_back()) followers.back()->Release();
  if (followers.empty()) co_return std::nullopt;

  SIM_SOMETIMES(true, "updates-share-transaction");
  Response response = co_await CommitParts(std::move(cut), OkStatus());
  for (size_t i = 0; i < followers.size(); ++i) {
    const QuadCounts& counts = group->counts[i + 1];
    if (response.ok()) {
      followers[i]->answer =
          CountsResponse(response->log_index(), counts.inserted, counts.deleted, counts.unchanged);
    } else if (!absl::IsAborted(response.status())) {
      followers[i]->answer = response;
    }
    followers[i]->Release();
  }
  co_return std::optional<Response>(std::move(response));
}

Task<StatusOr<proto::MutationResponse>> CrossShardUpdate::Commit(StatusOr<Evaluated> result) {
  if (std::exchange(generation_, parts_.shards.generation()) != parts_.shards.generation())
    map_ = parts_.shards.map();
  if (InSession(*update_.request)) place_ = PlaceOf(update_.request->session(), parts_.shards);
  TouchedParts cut;
  if (!result.ok()) co_return co_await CommitParts(std::move(cut), result.status());
  claim_ = result->claim;
  std::optional<Response> shared = co_await CommitGroup(*result);
  if (shared) co_return *std::move(shared);
  const size_t written =
      result->effect.writes.inserts.size() + result->effect.writes.deletes.size();
  const bool undercounts = QR_MUTANT("lone-update-undercounts") && !result->effect.reads.empty() &&
                           !InSession(*update_.request);
  QR_CO_ASSIGN_OR_RETURN(cut, co_await Cut(*std::move(result)));
  if (undercounts && cut.inserted > 1) --cut.inserted;
  QR_CO_RETURN_IF_ERROR(CheckSizes(cut));
  const bool changes_all = cut.inserted + cut.deleted == written;
  Response response = co_await CommitParts(std::move(cut), OkStatus());
  parts_.blind_writes.NoteAttempt(update_, changes_all && response.ok());
  co_return response;
}

Status CrossShardUpdate::CheckSizes(const TouchedParts& cut) const {
  for (const auto& [position, part] : cut.parts)
    QR_RETURN_IF_ERROR(CheckPartSize(part.writes, parts_.transactions.options().part_bytes_max));
  return OkStatus();
}

Task<CrossShardUpdate::Response> CrossShardUpdate::CommitParts(TouchedParts cut, Status status) {
  const proto::MutationRequest& request = *update_.request;
  bool writes = false;
  for (const auto& [position, part] : cut.parts) writes |= !part.writes.empty();
  // An update that changes nothing was true at the snapshot. Only a session has to record it.
  if (!writes && !InSession(request)) co_return CountsResponse(snapshot_->at.value(), 0, 0);
  if (!writes) {
    for (auto& [position, part] : cut.parts) part.reads.clear();
  }
  const QuadCounts counts{cut.inserted, cut.deleted, std::move(cut.unchanged)};
  const txn::TransactionId id = parts_.transactions.NewId(update_.first_snapshot, snapshot_->at);
  snapshot_->dataset = {};
  txn::TransactionPlan plan = co_await PlanOf(std::move(cut), id, status);
  QR_CO_RETURN_IF_ERROR(
      co_await parts_.transactions.CheckShardsAnswer(plan, update_.read_deadline()));
  const std::shared_ptr<const txn::Prepare> anchor = plan.prepares[plan.AnchorPosition()];
  const txn::TransactionFact outcome =
      co_await parts_.transactions.Commit(std::move(plan), update_.deadline);
  switch (outcome.status) {
    case txn::TransactionStatus::kCommitted:
      co_return ResponseTo(request, status, outcome.timestamp, counts);
    case txn::TransactionStatus::kAborted:
    case txn::TransactionStatus::kRefused:
      SIM_SOMETIMES(true, "transaction-aborted");
      QR_CO_RETURN_IF_ERROR(CheckParticipantMajorities(parts_.shards, anchor->head));
      co_return Aborted(
          "nothing was done: other updates kept changing what this one reads or writes, or a shard "
          "did not answer; retry");
    default:
      co_return DeadlineExceeded(
          "transaction ", txn::FormatTransactionId(id), " was not decided in time (",
          DescribeAwaitedShards(parts_.shards, anchor->head), "); the outcome is unknown");
  }
}

}  // namespace quadraft::node
