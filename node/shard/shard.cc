#include "node/shard/shard.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/unavailable_here.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

constexpr Duration kRecordsPause = milliseconds(1);  // A change takes a sync of the log.
// Copying this much into fresh memory can take a good part of the shortest election timeout.
constexpr size_t kLongTurnBytes = 1u << 20;

}  // namespace

Shard::Shard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas, RpcEndpoint& rpc,
             const SessionOptions& sessions)
    : env_(env),
      self_(self),
      group_(group),
      replicas_(replicas),
      rpc_(rpc),
      session_options_(sessions),
      hint_(env, self, group, rpc),
      evaluating_(env.executor()),
      changed_(env) {}

Shard::Shard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas,
             store::GraphState& state, RpcEndpoint& rpc, const SessionOptions& sessions)
    : Shard(env, self, group, replicas, rpc, sessions) {
  Attach(state);
}

void Shard::Attach(store::GraphState& state) {
  state_ = &state;
  sessions_ =
      std::make_unique<Sessions>(env_, self_, group_, replicas_, state, rpc_, session_options_);
  state.OnChange([this] { NoteChange(); });
  state.OnCommit([this](const txn::TransactionHead& head, Timestamp at) {
    if (on_commit_) on_commit_(head, at);
  });
  was_frozen_ = is_frozen();
  applied_term_ = state.applied_term();
  NoteReroute();
}

void Shard::NoteChange() {
  for (const std::function<void()>& observer : observers_) observer();
  if (!on_reroute_) return;
  const bool thawed = std::exchange(was_frozen_, is_frozen()) && !is_frozen();
  const bool elected =
      std::exchange(applied_term_, state_->applied_term()) != state_->applied_term();
  if (thawed || elected) NoteReroute();
}

void Shard::OnReroute(std::function<void()> observer) {
  on_reroute_ = observer;
  hint_.OnNewLeader(std::move(observer));
}

void Shard::NoteReroute() {
  hint_.Wake();
  if (on_reroute_) on_reroute_();
}

void Shard::Retire() {
  retired_at_ = env_.clock().Now();
  bucket_load_.Decay(0);
  hint_.SetHolders({});
  hint_.Wake();
  changed_.Notify();
}

Task<bool> Shard::ConfirmLeader() { return ConfirmLeader(MonotonicTime::max()); }

Task<bool> Shard::ConfirmLeader(MonotonicTime deadline) {
  std::function<bool()> needless = [this, deadline] {
    return retired() || !leader_is_hint() || env_.clock().Now() >= deadline;
  };
  const bool confirmed = co_await hint_.Confirm(std::move(needless));
  co_return !retired() && (confirmed || !leader_is_hint());
}

Status Shard::NoReplicaError() const {
  return Unavailable("node ", self_, " has no replica of group ", group_);
}

void Shard::Detach() {
  state_->OnChange(nullptr);
  state_->OnCommit(nullptr);
  state_ = nullptr;
  closed_ = quads_closed_ = Timestamp();
  sessions_ = nullptr;
  changed_.Notify();
}

void Shard::SetPlacement(const placement::ShardRow& row) {
  placed_ = true;
  filled_at_ = std::max(row.filled_at, LogIndex(1));
  retired_at_.reset();
  settled_ = row.HasVoter(self_) && !(row.move && row.move->from == self_);
  std::vector<NodeId> holders = row.voters;
  if (row.move && row.move->to != NodeId{}) holders.push_back(row.move->to);
  hint_.SetHolders(std::move(holders));
}

std::vector<NodeId> Shard::Holders() const {
  if (!hint_.holders().empty() || !is_local()) return hint_.holders();
  std::vector<NodeId> voters = replicas_.raft(group_).configuration().voters();
  std::erase(voters, self_);
  return voters;
}

Task<Status> Shard::WaitUntilReady(MonotonicTime deadline) {
  while (leads()) {
    const bool ready = state_->applied_term() == term();
    if (ready || QR_MUTANT("update-on-unready-leader")) co_return OkStatus();
    SIM_SOMETIMES(true, "leader-not-ready");
    if (env_.clock().Now() >= deadline)
      co_return Unavailable("the new leader has not applied its log in time");
    co_await changed_.After(changed_.count(), env_.clock().Now() + kLeaderPollInterval);
  }
  co_return Unavailable("node ", self_, " does not lead");
}

Task<StatusOr<LogIndex>> Shard::FreshIndex() {
  const Status barrier =
      co_await Callback<Status>([&](auto done) { replicas_.ReadBarrier(group_, std::move(done)); });
  if (!barrier.ok()) co_return Unavailable("nothing was done: ", barrier.message(), "; retry");
  if (!is_local()) co_return Unavailable("nothing was done: the shard has left this node; retry");
  co_return state_->applied_index();
}

void Shard::ReadBarrier(replica::ReadCallback done, MonotonicTime deadline) {
  if (is_local()) return replicas_.ReadBarrier(group_, std::move(done), deadline);
  env_.executor().Post([done = std::move(done), why = NoReplicaError()]() mutable { done(why); });
}

void Shard::ReadStale(Duration bound, replica::ReadCallback done, MonotonicTime deadline) {
  if (!is_local()) return ReadBarrier(std::move(done), deadline);
  replicas_.ReadStale(group_, bound, std::move(done), deadline);
}

Status Shard::CheckIsMember() const {
  if (has_left_)
    return UnavailableHere(
        "nothing was done: this node was decommissioned and has left the cluster");
  if (group_ == kSystemGroup && is_local() && replicas_.status(group_).removed)
    return UnavailableHere("nothing was done: this node was removed from the cluster");
  return OkStatus();
}

Task<Status> Shard::Freshen(MonotonicTime deadline) {
  const Status fresh =
      co_await Callback<Status>([&](auto done) { ReadBarrier(std::move(done), deadline); });
  if (absl::IsUnavailable(fresh)) QR_CO_RETURN_IF_ERROR(CheckIsMember());
  co_return fresh;
}

Task<Status> Shard::FreshenAccounts(bool has_login, MonotonicTime deadline, Duration staleness) {
  if (has_login) co_return co_await Freshen(deadline);
  const Duration bound = std::max(staleness, kOpenAccessLease);
  if (replicas_.IsFresh(group_, bound) || QR_MUTANT("returning-node-needs-no-login"))
    co_return OkStatus();
  co_return co_await Callback<Status>(
      [&](auto done) { ReadStale(bound, std::move(done), deadline); });
}

void Shard::ExpectUpdateOf(size_t bytes) {
  if (bytes > kLongTurnBytes) replicas_.ExpectLongTurns();
}

Task<Status> Shard::WaitForRecords(MonotonicTime deadline) {
  while (record_changes_open_ > 0) {
    if (env_.clock().Now() >= deadline)
      co_return Unavailable("nothing was done: write permissions are being changed");
    co_await Sleep(env_.executor(), kRecordsPause);
  }
  co_return OkStatus();
}

void Shard::Propose(std::string payload, replica::ProposalCallback applied, replica::Place place) {
  if (!is_local() || refuses_proposals_) {
    const Status why =
        is_local() ? Unavailable("the shard is being split or merged") : NoReplicaError();
    return env_.executor().Post([applied = std::move(applied), why]() mutable { applied(why); });
  }
  ++writes_;
  replicas_.Propose(group_, std::move(payload), std::move(applied), place);
}

}  // namespace quadraft::node
