#include "node/txn/oracle.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {
namespace {

constexpr GroupId kGroup = meta::MetaData::kMetaGroup;

}  // namespace

Oracle::Oracle(Env& env, NodeId self, replica::ReplicaHost& replicas, const meta::MetaState& meta,
               RpcEndpoint& rpc, TaskScope& tasks)
    : env_(env), self_(self), replicas_(replicas), meta_(meta), rpc_(rpc), tasks_(tasks) {
  rpc_.Handle(RpcMethod::kGrant, [this](NodeId, std::string_view, RpcEndpoint::Reply reply) {
    tasks_.Spawn(AnswerHere([reply = std::move(reply)](StatusOr<Timestamp> granted) mutable {
      if (!granted.ok()) return reply(std::move(granted).status());
      std::string bytes;
      PutVarint(&bytes, granted->value());
      reply(std::move(bytes));
    }));
  });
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
  if (waiting_.empty() || questions_ >= kQuestionsMax) return;
  ++questions_;
  tasks_.Spawn(Ask(std::exchange(waiting_, {})));
}

// Until there is an answer; callers whose time is over leave earlier.
Task<void> Oracle::Ask(std::vector<Waiting> callers) {
  while (!callers.empty()) {
    const auto first = std::min_element(
        callers.begin(), callers.end(),
        [](const Waiting& a, const Waiting& b) { return a.deadline < b.deadline; });
    const Duration left = first->deadline - env_.clock().Now();
    const StatusOr<Timestamp> granted =
        co_await AskLeader(std::clamp(left, kRetryDelay, kQuestionTimeout));
    const MonotonicTime now = env_.clock().Now();
    const auto gone =
        granted.ok() ? callers.begin()
                     : std::partition(callers.begin(), callers.end(), [now](const Waiting& caller) {
                         return caller.deadline > now;
                       });
    std::vector<Waiting> answered(std::make_move_iterator(gone),
                                  std::make_move_iterator(callers.end()));
    callers.erase(gone, callers.end());
    for (Waiting& caller : answered) {
      if (granted.ok()) {
        caller.done(granted);
      } else {
        caller.done(Unavailable("no timestamp could be had in time: ", granted.status().message()));
      }
    }
    if (!callers.empty()) co_await Sleep(env_.executor(), kRetryDelay);
  }
  --questions_;
  AskForWaiting();
}

Task<void> Oracle::AnswerHere(Done done) { done(co_await GrantHere()); }

Task<StatusOr<Timestamp>> Oracle::AskLeader(Duration timeout) {
  const std::optional<NodeId> leader = replicas_.leader(kGroup);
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
  const auto answer = co_await Callback<StatusOr<std::string>>([&](auto done) {
    rpc_.Call(*leader, RpcMethod::kGrant, std::string(), timeout, std::move(done));
  });
  if (!answer.ok()) co_return Unavailable("node ", *leader, ": ", answer.status().message());
  std::string_view bytes = *answer;
  uint64_t value = 0;
  if (!GetVarint(&bytes, &value) || !bytes.empty())
    co_return Unavailable("node ", *leader, " sent a timestamp that could not be decoded");
  co_return Timestamp(value);
}

bool Oracle::LeadsIn(RaftTerm term) const {
  return replicas_.leader(kGroup) == self_ && replicas_.raft(kGroup).term() == term;
}

Task<StatusOr<Timestamp>> Oracle::GrantHere() {
  const RaftTerm term = replicas_.raft(kGroup).term();
  const Status lost = Unavailable("node ", self_, " does not lead the group that gives timestamps");
  if (!LeadsIn(term)) co_return lost;
  if (!QR_MUTANT("grant-without-confirmation")) {
    const Status confirmed = co_await Callback<Status>(
        [&](auto done) { replicas_.ReadBarrier(kGroup, std::move(done)); });
    if (!confirmed.ok()) co_return Unavailable(confirmed.message());
  }
  while (LeadsIn(term) && (window_.term != term || window_.next > window_.last)) {
    QR_CO_RETURN_IF_ERROR(co_await Reserve(term));
  }
  if (!LeadsIn(term)) co_return lost;
  co_return Timestamp(window_.next++);
}

// Others may do so at the same time: the largest window counts, and what lies between is never
// given out.
Task<Status> Oracle::Reserve(RaftTerm term) {
  if (QR_MUTANT("window-used-before-reserved")) {
    window_ = {term, meta_.data().reserved().value() + 1,
               meta_.data().reserved().value() + kWindow};
    co_return OkStatus();
  }
  const uint64_t reserved = meta_.data().reserved().value();
  const uint64_t written = written_ ? written_().value() : 0;
  const uint64_t count = kWindow + (written > reserved + 1 ? written - reserved : 0);
  const auto result = co_await Callback<StatusOr<replica::ProposalResult>>(
      [&](auto done) { replicas_.Propose(kGroup, meta::EncodeReserve(count), std::move(done)); });
  if (!result.ok())
    co_return Unavailable("no timestamps could be reserved: ", result.status().message());
  QR_CO_ASSIGN_OR_RETURN(const Timestamp last, meta::DecodeReserved(result->result));
  if (window_.term == term && window_.last >= last.value()) co_return OkStatus();
  SIM_SOMETIMES(window_.last != 0, "another-window-reserved");
  window_ = {term, last.value() - kWindow + 1, last.value()};
  co_return OkStatus();
}

}  // namespace quadraft::node
