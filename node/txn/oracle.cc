#include "node/txn/oracle.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/unavailable_here.h"
#include "core/txn/session.h"

namespace quadraft::node {
namespace {

constexpr GroupId kMetaGroup = meta::MetaData::kMetaGroup;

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
      relay_(
          env, self, rpc, tasks,
          {.ask = [this](Duration timeout) { return AskLeader(timeout); },
           .epoch =
               [this] { return StrCat(group_, " ", LastRecovery(), has_marks() ? " marks" : ""); },
           .commit_at = [this](Timestamp granted) { return CommitAt(granted); },
           .note = [this](const TimestampGrant& grant) { NoteGrant(grant); },
           .marks = [this] { return has_marks() ? &marks_ : nullptr; }}),
      confirmations_(env, self, replicas, rpc) {
  HandleRequests();
}

// Each method has the members of the one before it, and the value of the record comes last.
std::string Oracle::Request::Encode(RpcMethod method) const {
  std::string bytes;
  if (method != RpcMethod::kGrant) {
    PutVarint(&bytes, group.value());
    PutVarint(&bytes, followed.value());
  }
  if (method == RpcMethod::kGrantWithMarks) {
    PutVarint(&bytes, marks_as_of.value_or(Timestamp()).value());
    PutVarint(&bytes, named.value());
    PutVarint(&bytes, voters.size());
    for (const NodeId voter : voters) PutVarint(&bytes, voter.value());
  }
  return bytes += last_recovery;
}

bool Oracle::Request::Decode(RpcMethod method, std::string_view bytes) {
  bool good = true;
  const auto next = [&] {
    uint64_t number = 0;
    good = good && GetVarint(&bytes, &number);
    return number;
  };
  if (method != RpcMethod::kGrant) {
    group = GroupId(next());
    followed = RaftTerm(next());
  }
  if (method == RpcMethod::kGrantWithMarks) {
    marks_as_of = Timestamp(next());
    named = GroupId(next());
    for (uint64_t left = next(); left > 0 && good; --left) voters.emplace_back(next());
  }
  last_recovery = bytes;
  return good;
}

void Oracle::NoteGrant(const TimestampGrant& grant) {
  if (grant.commit != LogIndex() && grant.at > newest_.at) newest_ = {grant.at, grant.commit};
  marks_.Apply(grant.marks);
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
    return UnavailableHere(
        "this node was decommissioned and has left the cluster; ask another node");
  if (env_.clock().Now() < deadline) return OkStatus();
  return Unavailable("no timestamp could be had in time: ", last_error.message());
}

Task<StatusOr<Timestamp>> Oracle::AllocateUnique(MonotonicTime deadline) {
  return AskUntil(deadline, GroupId());
}

Task<StatusOr<Timestamp>> Oracle::AskUntil(MonotonicTime deadline, GroupId named) {
  while (true) {
    const StatusOr<Timestamp> granted = co_await AskLeader(kQuestionTimeout, named);
    NoteAttempt(granted.ok());
    if (granted.ok()) co_return granted;
    QR_CO_RETURN_IF_ERROR(CheckDeadline(deadline, granted.status()));
    co_await Sleep(env_.executor(), kRetryDelay);
  }
}

Duration Oracle::quiet_after() const {
  return std::max(kQuietAfterMin, kQuietAfterPerShard * static_cast<int64_t>(register_.groups()));
}

// Rule Q8: a node that still has no marks afterwards has used a released method, and an oracle with
// marks refuses those.
Task<StatusOr<Oracle::LeaderGrant>> Oracle::AllocateForLeader(GroupId group,
                                                              MonotonicTime deadline) {
  if (!has_marks()) {
    QR_CO_ASSIGN_OR_RETURN(const Timestamp unnamed, co_await AllocateTimestamp(deadline));
    if (!has_marks()) co_return LeaderGrant{unnamed};
  }
  QR_CO_ASSIGN_OR_RETURN(const Timestamp named, co_await AskUntil(deadline, group));
  co_return LeaderGrant{.at = named, .names_group = true};
}

Task<bool> Oracle::DeclareQuiet(QuietDeclaration declaration) {
  const std::optional<NodeId> leader = replicas_.leader(group_);
  if (!leader || leader == self_) co_return AcceptHere(declaration);
  std::string request;
  PutVarint(&request, declaration.group.value());
  PutVarint(&request, declaration.index.value());
  PutVarint(&request, declaration.named.value());
  auto call = [&](auto done) {
    rpc_.Call(*leader, RpcMethod::kDeclareQuiet, std::move(request), kQuestionTimeout,
              std::move(done));
  };
  const auto answer = co_await Callback<StatusOr<std::string>>(std::move(call));
  co_return answer.ok();
}

Task<StatusOr<Timestamp>> Oracle::Seal(MonotonicTime deadline) {
  StatusOr<Timestamp> sealed = Unavailable("the meta group has no leader");
  while (true) {
    const std::optional<NodeId> leader = replicas_.leader(kMetaGroup);
    if (leader == self_) {
      sealed = co_await SealHere();
    } else if (leader) {
      const StatusOr<TimestampGrant> answer =
          co_await AskNode(*leader, RpcMethod::kSealTimestamps, LastRecovery(), kQuestionTimeout);
      sealed = answer.ok() ? StatusOr<Timestamp>(answer->at) : answer.status();
    }
    if (sealed.ok() || env_.clock().Now() >= deadline) co_return sealed;
    co_await Sleep(env_.executor(), kRetryDelay);
  }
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

bool Oracle::NeedsRelays() const {
  const raft::Configuration& members = replicas_.raft(group_).configuration();
  return members.voters().size() + members.state().learners.size() >= relays_from_nodes_;
}

std::optional<NodeId> Oracle::ChooseRelay() {
  if (records_ == nullptr) return std::nullopt;
  const bool relays =
      NeedsRelays() || SIM_MAYBE("timestamp-by-relay") || QR_MUTANT("relay-answers-late-requests");
  return relays ? relay_.Choose(replicas_.raft(group_).configuration()) : std::nullopt;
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

Task<StatusOr<Timestamp>> Oracle::AskLeader(Duration timeout, GroupId named) {
  const std::optional<NodeId> leader = replicas_.leader(group_);
  if (!leader) co_return Unavailable("the group that gives timestamps has no leader");
  const MonotonicTime until = env_.clock().Now() + timeout;
  Request request{.last_recovery = LastRecovery(),
                  .group = group_,
                  .followed = replicas_.FollowedTerm(group_, *leader),
                  .named = named};
  Confirmations::RoundPtr round;
  if (sends_new_messages()) request.marks_as_of = marks_.as_of();
  // In a large cluster, the voters would have to answer as many requests as the leader, beside
  // their own clients. One round of the leader's heartbeats confirms many requests instead.
  if (sends_new_messages() && !NeedsRelays()) {
    round = confirmations_.Ask(group_, *leader);
    request.voters = round->voters;
  }
  QR_CO_ASSIGN_OR_RETURN(TimestampGrant grant, co_await Send(*leader, request, timeout));
  if (grant.unconfirmed != RaftTerm() && round != nullptr) {
    const bool confirmed = co_await confirmations_.Await(round, grant.unconfirmed);
    if (!confirmed) {
      SIM_SOMETIMES(true, "confirmation-missed");
      request.voters.clear();
      const Duration left = std::max<Duration>(until - env_.clock().Now(), kRetryDelay);
      QR_CO_ASSIGN_OR_RETURN(grant, co_await Send(*leader, request, left));
    }
  }
  NoteGrant(grant);
  co_return grant.at;
}

Task<StatusOr<TimestampGrant>> Oracle::Send(NodeId leader, Request request, Duration timeout) {
  if (leader != self_) {
    RpcMethod method = RpcMethod::kGrant;
    if (replicas_.BothSpeak(leader, replica::kWireVersionElastic))
      method = RpcMethod::kGrantToFollower;
    if (request.marks_as_of) method = RpcMethod::kGrantWithMarks;
    co_return co_await AskNode(leader, method, request.Encode(method), timeout);
  }
  co_return co_await Callback<StatusOr<TimestampGrant>>([&](GrantDone done) {
    const auto once = std::make_shared<GrantDone>(std::move(done));
    const TimerId timer = env_.executor().RunAfter(timeout, [once] {
      if (*once) std::exchange(*once, nullptr)(Unavailable("the other nodes did not answer"));
    });
    tasks_.Spawn(
        Answer(self_, std::move(request), [this, once, timer](StatusOr<TimestampGrant> grant) {
          if (!*once) return;
          env_.executor().Cancel(timer);
          std::exchange(*once, nullptr)(std::move(grant));
        }));
  });
}

Task<StatusOr<TimestampGrant>> Oracle::AskNode(NodeId node, RpcMethod method, std::string request,
                                               Duration timeout) {
  const auto answer = co_await Callback<StatusOr<std::string>>(
      [&](auto done) { rpc_.Call(node, method, std::move(request), timeout, std::move(done)); });
  if (!answer.ok()) co_return Unavailable("node ", node, ": ", answer.status().message());
  std::optional<TimestampGrant> grant = DecodeTimestampGrant(*answer);
  if (!grant) co_return Unavailable("node ", node, " sent a timestamp that could not be decoded");
  co_return *std::move(grant);
}

std::string Oracle::LastRecovery() const {
  const std::string* const id = records_ == nullptr ? nullptr : records_->Find(kRecoveryRecord);
  return id == nullptr ? std::string() : *id;
}

Timestamp ReservedTimestampIn(const txn::RecordTable& records) {
  return TimestampInRecord(records, kTimestampsRecord);
}

bool PredatesRecovery(LogIndex session, const txn::RecordTable& records) {
  return txn::RegisteredAt(session) < LastRecoveryIn(records);
}

Timestamp LastRecoveryIn(const txn::RecordTable& records) {
  return TimestampInRecord(records, kRecoveryRecord);
}

}  // namespace quadraft::node
