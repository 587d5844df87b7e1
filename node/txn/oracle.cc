#include "node/txn/oracle.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {
namespace {

constexpr GroupId kMetaGroup = meta::MetaData::kMetaGroup;
// All nodes can read TimestampGrant::commit once the cluster writes these formats.
constexpr uint32_t kFormatsWithCommitInGrants = 16;

Timestamp TimestampInRecord(const txn::RecordTable& records, std::string_view name) {
  const std::string* const text = records.Find(name);
  uint64_t value = 0;
  return text != nullptr && absl::SimpleAtoi(*text, &value) ? Timestamp(value) : Timestamp();
}

}  // namespace

Oracle::Oracle(Env& env, NodeId self, replica::ReplicaHost& replicas, const meta::MetaState& meta,
               RpcEndpoint& rpc, TaskScope& tasks)
    : Oracle(env, self, replicas, &meta, rpc, tasks) {}

Oracle::Oracle(Env& env, NodeId self, replica::ReplicaHost& replicas, const meta::MetaState* meta,
               RpcEndpoint& rpc, TaskScope& tasks)
    : env_(env),
      self_(self),
      replicas_(replicas),
      meta_(meta),
      rpc_(rpc),
      tasks_(tasks),
      relay_(env, self, rpc, tasks,
             {.ask = [this](Duration timeout) { return AskLeader(timeout); },
              .epoch = [this] { return StrCat(group_, " ", LastRecovery()); },
              .commit_at = [this](Timestamp granted) { return CommitAt(granted); },
              .note = [this](const TimestampGrant& grant) { NoteGrant(grant); }}) {
  rpc_.Handle(RpcMethod::kGrant, [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
    tasks_.Spawn(ReplyWith(GrantTo(std::string(bytes)), std::move(reply)));
  });
  rpc_.Handle(RpcMethod::kGrantToFollower,
              [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
                OnRequestOfFollower(from, bytes, std::move(reply));
              });
  rpc_.Handle(RpcMethod::kSealTimestamps,
              [this](NodeId, std::string_view, RpcEndpoint::Reply reply) {
                tasks_.Spawn(ReplyWith(SealHere(), std::move(reply)));
              });
}

// The request is that of kGrant, behind the group and the term in which the sender follows.
void Oracle::OnRequestOfFollower(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
  uint64_t group = 0, term = 0;
  if (!GetVarint(&bytes, &group) || !GetVarint(&bytes, &term))
    return reply(DataLoss("the request for a timestamp could not be decoded"));
  const std::optional<LogIndex> commit = replicas_.CommitConfirmedBy(group_, from, RaftTerm(term));
  const bool confirmed =
      GroupId(group) == group_ && commit && replicas_.applied_index(group_) >= *commit;
  tasks_.Spawn(ReplyWith(GrantTo(std::string(bytes), confirmed), std::move(reply)));
}

Task<void> Oracle::ReplyWith(Task<StatusOr<Timestamp>> work, RpcEndpoint::Reply reply) {
  const StatusOr<Timestamp> timestamp = co_await std::move(work);
  if (!timestamp.ok()) co_return reply(timestamp.status());
  reply(EncodeTimestampGrant({*timestamp, CommitAt(*timestamp)}));
}

void Oracle::NoteGrant(const TimestampGrant& grant) {
  if (grant.commit != LogIndex() && grant.at > newest_.at) newest_ = grant;
}

// The index of a later timestamp is at least as high.
LogIndex Oracle::CommitAt(Timestamp granted) const {
  return granted != Timestamp() && granted <= newest_.at ? newest_.commit : LogIndex();
}

bool Oracle::HasAppliedAsOf(Timestamp granted) const {
  const LogIndex commit = CommitAt(granted);
  if (commit == LogIndex() || records_ == nullptr) return false;
  return replicas_.applied_index(group_) >= commit || QR_MUTANT("grant-vouches-for-accounts");
}

void Oracle::MoveTo(GroupId system, const txn::RecordTable& records, Timestamp floor) {
  group_ = system;
  records_ = &records;
  floor_ = floor;
}

Status Oracle::CheckDeadline(MonotonicTime deadline, const Status& last_error) const {
  if (has_left_ != nullptr && has_left_())
    return Unavailable("this node was decommissioned and has left the cluster; ask another node");
  if (env_.clock().Now() < deadline) return OkStatus();
  return Unavailable("no timestamp could be had in time: ", last_error.message());
}

Task<StatusOr<Timestamp>> Oracle::AllocateUnique(MonotonicTime deadline) {
  while (true) {
    const StatusOr<Timestamp> granted = co_await AskLeader(kQuestionTimeout);
    if (granted.ok()) co_return granted;
    QR_CO_RETURN_IF_ERROR(CheckDeadline(deadline, granted.status()));
    co_await Sleep(env_.executor(), kRetryDelay);
  }
}

Task<StatusOr<Timestamp>> Oracle::Seal(MonotonicTime deadline) {
  StatusOr<Timestamp> sealed = Unavailable("the meta group has no leader");
  while (true) {
    const std::optional<NodeId> leader = replicas_.leader(kMetaGroup);
    if (leader == self_) {
      sealed = co_await SealHere();
    } else if (leader) {
      sealed = co_await AskNode(*leader, RpcMethod::kSealTimestamps, kQuestionTimeout);
    }
    if (sealed.ok() || env_.clock().Now() >= deadline) co_return sealed;
    co_await Sleep(env_.executor(), kRetryDelay);
  }
}

Task<StatusOr<Timestamp>> Oracle::SealHere() {
  auto propose = [&](auto done) {
    replicas_.Propose(kMetaGroup, meta::EncodeSeal(), std::move(done));
  };
  const auto result = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose));
  if (!result.ok())
    co_return Unavailable("the meta group is not sealed: ", result.status().message());
  co_return meta::DecodeReserved(result->result);
}

Task<StatusOr<Timestamp>> Oracle::AllocateTimestamp(MonotonicTime deadline) {
  if (waiting_.size() >= kWaitingMax)
    co_return ResourceExhausted("more than ", kWaitingMax,
                                " transactions wait for a timestamp; retry later");
  co_return co_await Callback<StatusOr<Timestamp>>([&](Done done) {
    waiting_.push_back({deadline, std::move(done)});
    AskForWaiting();
  });
}

void Oracle::AskForWaiting() {
  if (waiting_.empty() || collecting_ || questions_ >= kQuestionsMax) return;
  ++questions_;
  tasks_.Spawn(AskSoon());
}

// The callers that come in the same poll of the event loop share the request.
Task<void> Oracle::AskSoon() {
  collecting_ = true;
  auto post = [this](Callback<bool>::Done done) {
    env_.executor().Post([done = std::move(done)]() mutable { done(true); });
  };
  co_await Callback<bool>(std::move(post));
  collecting_ = false;
  tasks_.Spawn(Ask(std::exchange(waiting_, {})));
}

std::optional<NodeId> Oracle::ChooseRelay() {
  if (records_ == nullptr) return std::nullopt;
  const raft::Configuration& members = replicas_.raft(group_).configuration();
  const bool relays =
      members.voters().size() + members.state().learners.size() >= relays_from_nodes_ ||
      SIM_MAYBE("timestamp-by-relay") || QR_MUTANT("relay-answers-late-requests");
  return relays ? relay_.Choose(members) : std::nullopt;
}

// Until there is an answer; callers whose time is over leave earlier.
Task<void> Oracle::Ask(std::vector<Waiting> callers) {
  // Only the first attempt goes through a relay.
  for (std::optional<NodeId> relay = ChooseRelay(); !callers.empty(); relay.reset()) {
    const auto first = std::min_element(
        callers.begin(), callers.end(),
        [](const Waiting& a, const Waiting& b) { return a.deadline < b.deadline; });
    const Duration left = first->deadline - env_.clock().Now();
    const Duration timeout = std::clamp(left, kRetryDelay, kQuestionTimeout);
    Task<StatusOr<Timestamp>> attempt = relay ? relay_.Ask(*relay, timeout) : AskLeader(timeout);
    const StatusOr<Timestamp> granted = co_await std::move(attempt);
    NoteAttempt(granted.ok());
    const auto waits_on = [&](const Waiting& caller) {
      return CheckDeadline(caller.deadline, granted.status()).ok();
    };
    const auto gone =
        granted.ok() ? callers.begin() : std::partition(callers.begin(), callers.end(), waits_on);
    std::vector<Waiting> answered(std::make_move_iterator(gone),
                                  std::make_move_iterator(callers.end()));
    callers.erase(gone, callers.end());
    for (Waiting& caller : answered) {
      if (granted.ok()) {
        caller.done(granted);
      } else {
        caller.done(CheckDeadline(MonotonicTime::min(), granted.status()));
      }
    }
    if (!callers.empty()) co_await Sleep(env_.executor(), kRetryDelay);
  }
  --questions_;
  AskForWaiting();
}

void Oracle::NoteAttempt(bool granted) {
  if (granted) return failing_since_.reset();
  const MonotonicTime now = env_.clock().Now();
  if (!failing_since_) failing_since_ = now;
  if (now - *failing_since_ < kHandOverAfter || QR_MUTANT("leader-without-timestamps-stays") ||
      QR_MUTANT("broken-link-not-bypassed")) {
    return;
  }
  if (!std::exchange(handing_over_, true)) tasks_.Spawn(HandOverShards());
}

// A follower shows that it gets timestamps by relaying one. While no node gets any, nothing moves.
Task<void> Oracle::HandOverShards() {
  raft::NodeSet able, unable;
  for (const GroupId group : replicas_.groups()) {
    if (group == group_ || group == kMetaGroup) continue;
    std::optional<NodeId> next;
    while (failing_since_ && (next = replicas_.Successor(group, unable)) && !able.Contains(*next)) {
      const StatusOr<Timestamp> relayed = co_await relay_.Ask(*next, 2 * kQuestionTimeout);
      (relayed.ok() ? able : unable).Insert(*next);
      if (!relayed.ok()) continue;
      // The oracle may just have got a new leader, which answers this node too. Or the link to it
      // is only busy with a large update, which a handover would abort, so a late answer counts.
      const StatusOr<Timestamp> own = co_await AskLeader(kHandOverAfter);
      if (own.ok()) failing_since_.reset();
    }
    if (!failing_since_ || !next || !replicas_.is_leader(group)) continue;
    const raft::Raft& raft = replicas_.raft(group);
    const bool is_replicating = raft.commit() < raft.log().last_index();
    if (is_replicating || !replicas_.TransferLeadership(group, *next).ok()) continue;
    SIM_SOMETIMES(true, "handed-over-without-timestamps");
    env_.Log(LogLevel::kWarning,
             StrCat("this node gets no timestamps, so it hands group ", group, " to node ", *next));
  }
  failing_since_.reset();
  handing_over_ = false;
}

Task<void> Oracle::AnswerHere(Done done) { done(co_await GrantHere()); }

Task<StatusOr<Timestamp>> Oracle::AskLeader(Duration timeout) {
  const std::optional<NodeId> leader = replicas_.leader(group_);
  if (!leader) co_return Unavailable("the group that gives timestamps has no leader");
  if (leader == self_) {
    co_return co_await Callback<StatusOr<Timestamp>>([&](Done done) {
      const auto once = std::make_shared<Done>(std::move(done));
      const TimerId timer = env_.executor().RunAfter(timeout, [once] {
        if (*once) std::exchange(*once, nullptr)(Unavailable("the other nodes did not answer"));
      });
      tasks_.Spawn(AnswerHere([this, once, timer](StatusOr<Timestamp> granted) {
        if (!*once) return;
        env_.executor().Cancel(timer);
        std::exchange(*once, nullptr)(std::move(granted));
      }));
    });
  }
  if (!replicas_.BothSpeak(*leader, replica::kWireVersionElastic))
    co_return co_await AskNode(*leader, RpcMethod::kGrant, timeout);
  std::string head;
  PutVarint(&head, group_.value());
  PutVarint(&head, replicas_.FollowedTerm(group_, *leader).value());
  co_return co_await AskNode(*leader, RpcMethod::kGrantToFollower, timeout, std::move(head));
}

Task<StatusOr<Timestamp>> Oracle::AskNode(NodeId node, RpcMethod method, Duration timeout,
                                          std::string head) {
  const auto answer = co_await Callback<StatusOr<std::string>>(
      [&](auto done) { rpc_.Call(node, method, head + LastRecovery(), timeout, std::move(done)); });
  if (!answer.ok()) co_return Unavailable("node ", node, ": ", answer.status().message());
  const std::optional<TimestampGrant> grant = DecodeTimestampGrant(*answer);
  if (!grant) co_return Unavailable("node ", node, " sent a timestamp that could not be decoded");
  NoteGrant(*grant);
  co_return grant->at;
}

bool Oracle::LeadsIn(GroupId group, RaftTerm term) const {
  return group == group_ && replicas_.is_leader(group) && replicas_.raft(group).term() == term &&
         (records_ != nullptr || !meta_->data().sealed());
}

bool Oracle::HasWindowIn(RaftTerm term) const {
  return window_.group == group_ && window_.term == term && window_.next <= window_.last &&
         (records_ == nullptr || ReservedInRecord().value() == window_.last);
}

Task<StatusOr<Timestamp>> Oracle::GrantHere(bool confirmed) {
  const GroupId group = group_;
  const auto lost = [this] {
    return Unavailable("node ", self_, " does not lead the group that gives timestamps");
  };
  if (!replicas_.is_leader(group)) co_return lost();
  const RaftTerm term = replicas_.raft(group).term();
  if (!confirmed && !QR_MUTANT("grant-without-confirmation")) {
    const Status barrier = co_await Callback<Status>(
        [&](auto done) { replicas_.ReadBarrier(group, std::move(done)); });
    if (!barrier.ok()) co_return Unavailable(barrier.message());
  }
  while (LeadsIn(group, term) && !HasWindowIn(term)) {
    Task<Status> reserve = records_ == nullptr ? Reserve(term) : ReserveInRecord(term);
    QR_CO_RETURN_IF_ERROR(co_await std::move(reserve));
  }
  if (!LeadsIn(group, term)) co_return lost();
  const Timestamp granted(window_.next++);
  if (records_ != nullptr && replicas_.formats() >= kFormatsWithCommitInGrants)
    NoteGrant({granted, replicas_.raft(group).commit()});
  co_return granted;
}

std::string Oracle::LastRecovery() const {
  const std::string* const id = records_ == nullptr ? nullptr : records_->Find(kRecoveryRecord);
  return id == nullptr ? std::string() : *id;
}

// The grant has passed a read barrier, so this node's record is up to date.
Task<StatusOr<Timestamp>> Oracle::GrantTo(std::string last_recovery, bool confirmed) {
  StatusOr<Timestamp> granted = co_await GrantHere(confirmed);
  if (granted.ok() && last_recovery != LastRecovery() && !QR_MUTANT("lost-group-gets-timestamps"))
    co_return Unavailable("a shard was recovered, and the asking node has not applied that yet");
  co_return granted;
}

Timestamp ReservedTimestampIn(const txn::RecordTable& records) {
  return TimestampInRecord(records, kTimestampsRecord);
}

Timestamp LastRecoveryIn(const txn::RecordTable& records) {
  return TimestampInRecord(records, kRecoveryRecord);
}

Timestamp Oracle::ReservedInRecord() const {
  return std::max(floor_, ReservedTimestampIn(*records_));
}

// When reservations run concurrently, only one succeeds, and the others use its window.
Task<Status> Oracle::ReserveInRecord(RaftTerm term) {
  const uint64_t count =
      replicas_.raft(group_).configuration().has_many_learners() ? kLargeWindow : kWindow;
  const uint64_t last = ReservedInRecord().value() + count;
  std::string payload = txn::EncodeRecordChanges(
      {{std::string(kTimestampsRecord), StrCat(last), records_->FingerprintOf(kTimestampsRecord)}});
  auto propose = [&](auto done) { replicas_.Propose(group_, std::move(payload), std::move(done)); };
  const auto result = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose));
  if (result.ok()) window_ = {group_, term, last - count + 1, last};
  if (result.ok() || absl::IsAborted(result.status())) co_return OkStatus();
  co_return Unavailable("no timestamps could be reserved: ", result.status().message());
}

// Others may do so at the same time: the largest window counts, and what lies between is never
// given out.
Task<Status> Oracle::Reserve(RaftTerm term) {
  if (QR_MUTANT("window-used-before-reserved")) {
    window_ = {kMetaGroup, term, meta_->data().reserved().value() + 1,
               meta_->data().reserved().value() + kWindow};
    co_return OkStatus();
  }
  const uint64_t reserved = meta_->data().reserved().value();
  const uint64_t written = written_ ? written_().value() : 0;
  const uint64_t count = kWindow + (written > reserved + 1 ? written - reserved : 0);
  const auto result = co_await Callback<StatusOr<replica::ProposalResult>>([&](auto done) {
    replicas_.Propose(kMetaGroup, meta::EncodeReserve(count), std::move(done));
  });
  if (!result.ok())
    co_return Unavailable("no timestamps could be reserved: ", result.status().message());
  QR_CO_ASSIGN_OR_RETURN(const Timestamp last, meta::DecodeReserved(result->result));
  if (window_.term == term && window_.last >= last.value()) co_return OkStatus();
  SIM_SOMETIMES(window_.last != 0, "another-window-reserved");
  window_ = {kMetaGroup, term, last.value() - kWindow + 1, last.value()};
  co_return OkStatus();
}

}  // namespace quadraft::node
