// The timestamp oracle of a cluster with several shards, and of an elastic one. A new timestamp is
// above every timestamp that had been allocated when it was requested. So transactions are ordered
// as they happened, whatever the nodes' clocks say.
//
//   Oracle oracle(env, self, replicas, meta, rpc, tasks);
//   QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await oracle.AllocateTimestamp(deadline));
//
// The leader of the meta group (core/meta) allocates timestamps from a window whose end is in the
// log before any of it is used. It does so only while it leads in the term in which it reserved the
// window, so two leaders never allocate the same timestamp. A timestamp counts only if a quorum has
// confirmed that leadership after it was requested. Otherwise a deposed leader could allocate
// timestamps below those of its successor. The asking node collects these confirmations
// (confirmations.h). If it cannot, the leader starts a round of heartbeats.
//
// In an elastic cluster the leader of the system group does the same, and a record holds the end of
// its window. The meta group is sealed before that begins, so the two never overlap. Its
// timestamps also say which shards are quiet (quiet_marks.h).
//
// A node sends one request for all of its waiting callers. Callers share an answer only if all of
// them began before the request was sent. In a large cluster that request goes through a relay
// (oracle_relay.h).
//
// A node that gets no timestamp cannot write to the shards that it leads. If that lasts, it hands
// each of them to a follower that does get timestamps. Use this on the event loop only.
#ifndef QUADRAFT_NODE_TXN_ORACLE_H_
#define QUADRAFT_NODE_TXN_ORACLE_H_

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/meta/meta_state.h"
#include "core/replica/replica_host.h"
#include "core/txn/records.h"
#include "node/base/rpc.h"
#include "node/txn/confirmations.h"
#include "node/txn/oracle_relay.h"
#include "node/txn/quiet_marks.h"

namespace quadraft::node {

// This record of an elastic cluster holds the highest reserved timestamp, in decimal.
inline constexpr std::string_view kTimestampsRecord = "placement/timestamps";

// This record of an elastic cluster holds the timestamp of the last recovery of a shard, in
// decimal. A node with another value may still use the shard's lost group, so it gets no timestamp.
inline constexpr std::string_view kRecoveryRecord = "placement/last-recovery";

// Returns the value of kTimestampsRecord, or zero without it.
Timestamp ReservedTimestampIn(const txn::RecordTable& records);
// Returns the timestamp of the last recovery of any shard, or zero. The dataset at an earlier
// timestamp may have had updates that it lacks now.
Timestamp LastRecoveryIn(const txn::RecordTable& records);
// Returns true if the session with that number was registered before the last recovery.
bool PredatesRecovery(LogIndex session, const txn::RecordTable& records);

class Oracle {
 public:
  // How many timestamps are reserved at once. Those that remain when the leader changes are never
  // used.
  static constexpr uint64_t kWindow = 10'000;
  // A large cluster reserves more, because every node has to apply each reservation.
  static constexpr uint64_t kLargeWindow = 1'000'000;
  // The most callers that may wait on one node. Further ones get ResourceExhausted.
  static constexpr size_t kWaitingMax = 65'536;
  // The most requests in flight. A caller that arrives during the first request need not wait for
  // its answer.
  static constexpr size_t kQuestionsMax = 2;
  // After this time, or earlier if a caller's deadline passes, the request is sent again to the
  // current leader.
  static constexpr Duration kQuestionTimeout = milliseconds(300);
  static constexpr Duration kRetryDelay = milliseconds(20);
  // The node tries to hand its shards over whenever its requests have failed for this long. A
  // detour round a broken link (node/base/detours.h) is found sooner.
  static constexpr Duration kHandOverAfter = milliseconds(1500);

  // A shard is quiet once it has had no write for the first time, and for the second one for each
  // shard of the cluster. The latter bounds the rate at which the marks change.
  static constexpr Duration kQuietAfterMin = milliseconds(100),
                            kQuietAfterPerShard = milliseconds(4);

  // `meta` is the state of this node's replica of the meta group. The references must outlive this
  // object, and `tasks` must be destroyed before it.
  Oracle(Env& env, NodeId self, replica::ReplicaHost& replicas, const meta::MetaState& meta,
         RpcEndpoint& rpc, TaskScope& tasks);
  // `meta` is null if the node has no meta group. Then no timestamp is allocated until MoveTo.
  Oracle(Env& env, NodeId self, replica::ReplicaHost& replicas, const meta::MetaState* meta,
         RpcEndpoint& rpc, TaskScope& tasks);
  Oracle(const Oracle&) = delete;
  Oracle& operator=(const Oracle&) = delete;

  // Returns Unavailable if no leader of the meta group answered by `deadline`, and
  // ResourceExhausted if kWaitingMax callers are waiting.
  Task<StatusOr<Timestamp>> AllocateTimestamp(MonotonicTime deadline);
  // The released name of AllocateTimestamp.
  Task<StatusOr<Timestamp>> Grant(MonotonicTime deadline) { return AllocateTimestamp(deadline); }

  // Returns true if this node has applied every entry that the system group had committed when
  // `granted` was allocated. Grants name that index, so a request with a login needs no read
  // barrier of its own to be judged by accounts that are as new as its timestamp.
  bool HasAppliedAsOf(Timestamp granted) const;

  // Makes each new window begin above `written`, the highest timestamp in the data. That is so by
  // itself, unless an older program without --shards has led and used log indexes as timestamps.
  void StayAbove(std::function<Timestamp()> written) { written_ = std::move(written); }

  // Callers stop waiting for a leader while `has_left` returns true.
  void GiveUpIf(std::function<bool()> has_left) { has_left_ = std::move(has_left); }

  // Sets the number of members from which an elastic cluster uses relays.
  void UseRelaysFrom(size_t nodes) { relays_from_nodes_ = nodes; }

  // Like AllocateTimestamp, but no other caller gets the same timestamp.
  Task<StatusOr<Timestamp>> AllocateUnique(MonotonicTime deadline);

  // ---- Quiet shards (docs/adr/0062-quiet-marks.md)
  //
  // Returns true once the cluster is elastic, and its upgrade is finalized.
  bool has_marks() const { return records_ != nullptr && sends_new_messages(); }
  const QuietTable& marks() const { return marks_; }
  Duration quiet_after() const;
  // Call this with the groups of the shards whenever the directory has changed.
  void FollowGroups(std::set<GroupId> serving) { register_.Follow(std::move(serving)); }
  struct LeaderGrant {
    Timestamp at;
    // The grant has cleared the mark of the group, and a declaration may cite it.
    bool names_group = false;
  };
  // Like AllocateTimestamp, for a grant that the leader of `group` needs before it writes.
  Task<StatusOr<LeaderGrant>> AllocateForLeader(GroupId group, MonotonicTime deadline);
  // Returns true if the oracle has set the mark. It may also have done so if this returns false.
  Task<bool> DeclareQuiet(QuietDeclaration declaration);

  // Stops the meta group's allocation for good, and returns the highest timestamp that it has
  // reserved. It may be repeated. Returns Unavailable if no leader answered by `deadline`.
  Task<StatusOr<Timestamp>> Seal(MonotonicTime deadline);

  // From now on the leader of `system` allocates the timestamps, above `floor` and above what
  // kTimestampsRecord says. `records` are that group's, and must outlive this object. Raising the
  // record makes all later timestamps higher.
  void MoveTo(GroupId system, const txn::RecordTable& records, Timestamp floor);

 private:
  using Done = absl::AnyInvocable<void(StatusOr<Timestamp>)>;
  struct Waiting {
    MonotonicTime deadline;
    Done done;
  };
  // Timestamps that this node may give out while it leads in `term`.
  struct Window {
    GroupId group;
    RaftTerm term;
    uint64_t next = 1, last = 0;
  };

  // A request for a timestamp. The released methods have only the first three members.
  struct Request {
    // The asker's value of kRecoveryRecord.
    std::string last_recovery;
    // The group whose leader the asker means, and the term in which it follows that leader.
    GroupId group;
    RaftTerm followed;
    // This is set in the method kGrantWithMarks.
    std::optional<Timestamp> marks_as_of;
    // The group of AllocateForLeader, or zero.
    GroupId named;
    // The voters that the asker asks for their confirmations.
    std::vector<NodeId> voters;

    std::string Encode(RpcMethod method) const;
    bool Decode(RpcMethod method, std::string_view bytes);
  };
  using GrantDone = absl::AnyInvocable<void(StatusOr<TimestampGrant>)>;

  bool sends_new_messages() const { return replicas_.formats() >= replica::kWireVersionQuietMarks; }
  // Returns the error for a caller that has got no timestamp, or OK if it is to go on waiting.
  Status CheckDeadline(MonotonicTime deadline, const Status& last_error) const;
  void AskForWaiting();
  Task<void> AskSoon();
  Task<void> Ask(std::vector<Waiting> callers);
  bool NeedsRelays() const;
  std::optional<NodeId> ChooseRelay();
  Task<StatusOr<Timestamp>> AskUntil(MonotonicTime deadline, GroupId named);
  // Returns a confirmed timestamp, and notes what has come with it.
  Task<StatusOr<Timestamp>> AskLeader(Duration timeout, GroupId named = {});
  Task<StatusOr<TimestampGrant>> Send(NodeId leader, Request request, Duration timeout);
  Task<StatusOr<TimestampGrant>> AskNode(NodeId node, RpcMethod method, std::string request,
                                         Duration timeout);
  void NoteAttempt(bool granted);
  Task<void> HandOverShards();
  std::string LastRecovery() const;
  // Returns TimestampGrant::commit for a timestamp that this node has got.
  LogIndex CommitAt(Timestamp granted) const;
  void NoteGrant(const TimestampGrant& grant);

  // The rest runs on the leader, and is in oracle_leader.cc.
  void HandleRequests();
  Task<void> Answer(NodeId from, Request request, GrantDone done);
  Task<StatusOr<TimestampGrant>> GrantTo(NodeId from, const Request& request);
  // Returns TimestampGrant::unconfirmed.
  Task<StatusOr<RaftTerm>> ConfirmFor(NodeId from, const Request& request);
  bool AcceptHere(const QuietDeclaration& declaration);
  Task<Status> Reserve(RaftTerm term);
  Task<Status> ReserveInRecord(RaftTerm term);
  Timestamp ReservedInRecord() const;
  bool HasWindowIn(RaftTerm term) const;
  bool LeadsIn(GroupId group, RaftTerm term) const;
  Task<StatusOr<Timestamp>> SealHere();
  Task<void> AnswerSeal(RpcEndpoint::Reply reply);

  Env& env_;
  const NodeId self_;
  replica::ReplicaHost& replicas_;
  // The group whose leader allocates the timestamps.
  GroupId group_ = meta::MetaData::kMetaGroup;
  const meta::MetaState* const meta_;
  // This is null until MoveTo.
  const txn::RecordTable* records_ = nullptr;
  Timestamp floor_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  OracleRelay relay_;
  Confirmations confirmations_;
  size_t relays_from_nodes_ = OracleRelay::kNodesMin;
  // The callers that wait for the next request.
  std::vector<Waiting> waiting_;
  size_t questions_ = 0;
  // AskSoon will take the waiting callers.
  bool collecting_ = false;
  Window window_;
  // The leadership that `register_` belongs to.
  std::pair<GroupId, RaftTerm> registered_;
  QuietRegister register_;
  // The marks that have come with this node's timestamps.
  QuietTable marks_;
  // The highest timestamp whose grant has named an index, and that index.
  TimestampGrant newest_;
  // These may be null.
  std::function<Timestamp()> written_;
  std::function<bool()> has_left_;
  // When the first request failed since the last timestamp or the last call of HandOverShards.
  std::optional<MonotonicTime> failing_since_;
  bool handing_over_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_ORACLE_H_
