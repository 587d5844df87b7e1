// Requests and answers between nodes over lossy messages: each request is done at most once, or its outcome is unknown.
//
//   rpc.Handle(RpcMethod::kMutate, [](NodeId from, std::string_view request, RpcEndpoint::Reply reply) { ... });
//   rpc.Call(NodeId{2}, RpcMethod::kMutate, bytes, seconds(5), [](StatusOr<std::string> answer) { ... });
//
// At most once: messages may be doubled, or arrive after the receiver was restarted. Every process draws an incarnation
// number at its start and announces it; a request names the incarnation that it is meant for and is rejected, undone, by any
// other. A request sent before the number is known (0) is rejected by everyone and then sent again, with the number; one that
// was meant for an earlier incarnation may have been done by that one, so its outcome is unknown. Within its own incarnation the
// receiver remembers the calls that it has seen, of the caller's last kCallerIncarnationsMax lives: a copy that is under way while
// its caller is restarted must not be done again. (Only a copy that outlives so many restarts of its caller could be.)
//
// A request or its answer may be lost with a connection. So a caller that waits asks after its call now and then: the receiver sends the
// answer again, says that the call is under way, or that it never came; then it is sent again.
#ifndef QUADRAFT_NODE_BASE_RPC_H_
#define QUADRAFT_NODE_BASE_RPC_H_

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"

namespace quadraft::node {

// kMutateInSession: as kMutate, with a session. kMutateIf: as both, with a condition. kDescribe: an empty request is answered with a proto::Description. A node of an older
// program answers Unimplemented to what it does not know. kAskAfter: of the endpoint itself, about an earlier call. kSettings: settings_comparison.h. kGrant: oracle.h. kTransaction: transactions.h. kMutateShard: shard_update.h. kRecords: cluster_metadata.h. kMutateBy: as the three before, for somebody who had to log in. kJudge: logins.h. kReport: cluster_view.h. kAlertPoll, kAlertList: alerts/engine.h.
// kMutateInDialect and kMutateShardInDialect are kMutateBy and kMutateShard for a request with a dialect (update_dialect.h).
// kPrepareChunk, kUploadedPrepare: prepare_upload.h. kKeepAlive: transactions.h.
// kMayJoin: newcomers.h. kShardCount: shard_agreement.h. kSameMembers: same_members.h.
// kFindLeader: shard.h. kReadShard: shard_read_service.h. kSealTimestamps: oracle.h.
// kPlacementReport, kPlacementCommand, kReplicaStep, kLossInquiry: node/placement. kImportSessions: cluster_restore.h.
// kReadRange: range_service.h. kHealth: health_survey.h. kQueryShapes: cluster_shapes.h.
// kLayout: member_layouts.h. kCompaction: compaction.h.
// kMutateOptimistic, kMutateShardOptimistic: optimistic_commit.h. kReadChanges: range_service.h.
// kHistory, kInteractive, kFeed, kSaga, kKeys, kPrivacy, kCompliance, kOperations and kIndexes belong to the rooms of those names, whose
// messages say what they ask for.
// kPromise, kReadIndexes and kReadIndexesAndTerms: read_indexes.h. kRelayGrant: oracle_relay.h.
// kGrantToFollower, kGrantWithMarks and kDeclareQuiet: oracle.h. kFollowedTerm: confirmations.h.
// kCopyQuads: shard_read_service.h.
enum class RpcMethod : uint32_t { kMutate = 1, kMutateInSession = 2, kDescribe = 3, kMutateIf = 4, kAskAfter = 5, kSettings = 6, kGrant = 7, kTransaction = 8, kPromise = 9, kMutateShard = 10, kRecords = 11, kMutateBy = 12, kJudge = 13, kReport = 14, kAlertPoll = 15, kAlertList = 16, kPrepareChunk = 30, kUploadedPrepare = 31, kKeepAlive = 32, kMutateInDialect = 40, kMutateShardInDialect = 41, kMayJoin = 60, kShardCount = 70, kSameMembers = 71, kFindLeader = 80, kReadShard = 81, kSealTimestamps = 82, kPlacementReport = 83, kPlacementCommand = 84, kReplicaStep = 85, kLossInquiry = 89, kImportSessions = 90, kReadRange = 91, kDiskLow = 100, kLayout = 110, kCompaction = 120, kReadIndexes = 130, kGrantToFollower = 131, kRelayGrant = 132, kHealth = 170, kQueryShapes = 190,
    kGrantWithMarks = 133, kFollowedTerm = 134, kDeclareQuiet = 135, kReadIndexesAndTerms = 136, kCopyQuads = 137,
    kMutateOptimistic = 200, kMutateShardOptimistic = 201, kReadChanges = 202, kHistory = 210, kInteractive = 220, kFeed = 230, kSaga = 240,
    kKeys = 250, kPrivacy = 260, kCompliance = 270, kOperations = 280, kIndexes = 290 };

class RpcEndpoint {
 public:
  static constexpr size_t kCallsPendingMax = 16384;  // Per node; more: ResourceExhausted.
  static constexpr size_t kCallsSeenMax = 65536;     // Per peer and incarnation; older ones are refused unseen.
  static constexpr size_t kCallsSeenOfPastMax = 1024;  // The same of a peer's earlier incarnations.
  static constexpr size_t kCallerIncarnationsMax = 16;
  static constexpr size_t kAnswersKeptBytesMax = 1u << 20;  // Per peer, to be sent again.
  // With more peers than this, kCallsSeenMax and kAnswersKeptBytesMax shrink in proportion.
  static constexpr size_t kPeersWithFullMemory = 32;
  static constexpr Duration kAskAfter = milliseconds(500);  // A call without an answer is asked after; each time it takes twice as long
  static constexpr Duration kAskAfterMax = seconds(4);      // until the next, up to this.

  RpcEndpoint(Env& env, std::vector<NodeId> peers);
  RpcEndpoint(const RpcEndpoint&) = delete;
  RpcEndpoint& operator=(const RpcEndpoint&) = delete;
  ~RpcEndpoint();  // Pending calls are dropped without an answer.

  using Reply = absl::AnyInvocable<void(StatusOr<std::string>)>;  // Call once, at once or later.
  using Handler = absl::AnyInvocable<void(NodeId from, std::string_view request, Reply reply)>;
  void Handle(RpcMethod method, Handler handler);
  // The same for requests that may be done twice. The endpoint remembers neither them nor their answers.
  void HandleRepeatable(RpcMethod method, Handler handler);

  // `done` gets the answer; the error that the handler gave; DeadlineExceeded (the outcome is unknown) after `timeout`, or once the
  // receiver is known to have been restarted; or ResourceExhausted (nothing was sent). Never runs inside Call.
  void Call(NodeId to, RpcMethod method, std::string request, Duration timeout,
            absl::AnyInvocable<void(StatusOr<std::string>)> done);
  // Returns when `node` last answered a call, or the zero time.
  MonotonicTime answered_at(NodeId node) const;
  size_t pending() const { return pending_.size(); }
  // Requests of other nodes whose handlers have not answered yet.
  size_t answering() const { return static_cast<size_t>(answering_.use_count()) - 1; }

 private:
  struct PendingCall {
    NodeId to;
    RpcMethod method;
    std::string request;             // Kept: a request that named no incarnation is sent again.
    uint64_t sent_to_incarnation = 0;
    TimerId timer, ask_timer;
    Duration ask_after = kAskAfter;  // The next time.
    absl::AnyInvocable<void(StatusOr<std::string>)> done;
  };
  struct SeenCalls {
    uint64_t incarnation = 0;
    std::set<uint64_t> calls;
    uint64_t forgotten_up_to = 0;
    std::set<uint64_t> open;                  // Of `calls`: not answered yet.
    std::map<uint64_t, std::string> answers;  // Frames, the last ones.
    std::deque<uint64_t> answered;            // Their calls, oldest first.
    size_t answer_bytes = 0;
    bool FirstTime(uint64_t call, size_t calls_max);
    void Forget(size_t calls_max);
    void Keep(uint64_t call, std::string answer, size_t bytes_max);
  };
  size_t ShareOfPeer(size_t limit) const;
  SeenCalls& SeenOf(NodeId from, uint64_t incarnation);

  void Receive(NodeId from, std::string_view bytes);
  void ReceiveRequest(NodeId from, const proto::RpcFrame& frame);
  void SendAnswer(NodeId to, proto::RpcFrame answer, StatusOr<std::string> result, bool keeps);
  void ReceiveResponse(NodeId from, const proto::RpcFrame& frame);
  void ReceiveRejection(NodeId from, const proto::RpcFrame& frame);
  void SendRequest(uint64_t call, PendingCall& pending);
  void AskLater(uint64_t call, PendingCall& pending);
  void AskAfter(uint64_t call);
  void OnFate(uint64_t call, const StatusOr<std::string>& fate);
  std::string_view FateOf(NodeId caller, const SeenCalls& seen, std::string_view question);
  void OnHello(NodeId from, uint64_t incarnation);
  void SendFrame(NodeId to, proto::RpcFrame frame);
  void Complete(uint64_t call, StatusOr<std::string> answer);

  Env& env_;
  const uint64_t incarnation_;
  uint64_t next_call_ = 1;
  std::map<uint64_t, PendingCall> pending_;
  std::map<RpcMethod, Handler> handlers_;
  std::set<RpcMethod> repeatable_;
  std::map<NodeId, uint64_t> peer_incarnations_;
  std::map<NodeId, MonotonicTime> answered_at_;
  std::map<NodeId, std::vector<SeenCalls>> seen_;  // Oldest life first.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  const std::shared_ptr<bool> answering_ = std::make_shared<bool>(true);  // Each open Reply holds it.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_RPC_H_
