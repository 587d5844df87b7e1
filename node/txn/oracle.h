// Timestamps for clusters with several shards. A granted timestamp is above every one that anybody had been given when it was asked for:
// transactions that get theirs this way are ordered as they happened, whatever the nodes' clocks say.
//
//   Oracle oracle(env, self, replicas, meta, rpc, tasks);
//   QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await oracle.AllocateTimestamp(deadline));
//
// The leader of the meta group (core/meta) gives them out, from a window whose end is in the log before any of it is used, and only while
// it leads in the term in which the window was reserved: so no two leaders ever give out the same. It answers a question only after a
// round that began later has confirmed that it still leads; else one that was deposed would go on below its successor.
//
// A node asks for all of its callers together. Callers share an answer only when they had all begun before the question was sent. Loop only.
#ifndef QUADRAFT_NODE_TXN_ORACLE_H_
#define QUADRAFT_NODE_TXN_ORACLE_H_

#include <functional>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/meta/meta_state.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"

namespace quadraft::node {

class Oracle {
 public:
  // Reserved at once. What is left of it when the leader changes is never given out.
  static constexpr uint64_t kWindow = 10'000;
  static constexpr size_t kWaitingMax = 65'536;  // Callers of one node; more: ResourceExhausted.
  // Questions under way: who comes while the first one is, need not wait for its answer.
  static constexpr size_t kQuestionsMax = 2;
  // Then it is asked again, of who leads by then; earlier when a caller's time ends.
  static constexpr Duration kQuestionTimeout = milliseconds(300);
  static constexpr Duration kRetryDelay = milliseconds(20);

  // `meta`: what this node's replica of the meta group has. All outlive this object; `tasks` are destroyed before it.
  Oracle(Env& env, NodeId self, replica::ReplicaHost& replicas, const meta::MetaState& meta,
         RpcEndpoint& rpc, TaskScope& tasks);
  Oracle(const Oracle&) = delete;
  Oracle& operator=(const Oracle&) = delete;

  // Unavailable: no leader of the meta group answered by `deadline`. ResourceExhausted: kWaitingMax.
  Task<StatusOr<Timestamp>> AllocateTimestamp(MonotonicTime deadline);
  // The released name of AllocateTimestamp.
  Task<StatusOr<Timestamp>> Grant(MonotonicTime deadline) { return AllocateTimestamp(deadline); }

  // Makes each new window begin above `written`, the highest timestamp in the data. That is so by
  // itself, unless an older program without --shards has led and used log indexes as timestamps.
  void StayAbove(std::function<Timestamp()> written) { written_ = std::move(written); }

 private:
  using Done = absl::AnyInvocable<void(StatusOr<Timestamp>)>;
  struct Waiting {
    MonotonicTime deadline;
    Done done;
  };
  // Timestamps that this node may give out while it leads in `term`.
  struct Window {
    RaftTerm term;
    uint64_t next = 1, last = 0;
  };

  void AskForWaiting();
  Task<void> Ask(std::vector<Waiting> callers);
  Task<StatusOr<Timestamp>> AskLeader(Duration timeout);
  Task<void> AnswerHere(Done done);
  Task<StatusOr<Timestamp>> GrantHere();
  Task<Status> Reserve(RaftTerm term);
  bool LeadsIn(RaftTerm term) const;

  Env& env_;
  const NodeId self_;
  replica::ReplicaHost& replicas_;
  const meta::MetaState& meta_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  std::vector<Waiting> waiting_;  // For the next question.
  size_t questions_ = 0;
  Window window_;
  std::function<Timestamp()> written_;  // May be null.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_ORACLE_H_
