#include "node/cluster/newcomers.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/replica/codec.h"
#include "node/base/parallel_steps.h"
#include "node/cluster/node_calls.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kEmptyFolderAdvice =
    "check the address, or start the node with --join and an empty folder";
// A refused connection does not tell another cluster from a new node with a mistyped name.
constexpr std::string_view kRefusedPeerAdvice =
    "that node's log says what differs; check the address, and that the node has this number and "
    "this cluster's --cluster-name, or else start it with --join and an empty folder";

// What the leader tells a node about its cluster.
struct JoinQuestion {
  // The node is to be added. Otherwise it is a member whose address changes.
  bool added = false;
  uint64_t formats = 0;
  // This is empty if the cluster has no id yet.
  std::string_view cluster_id;
  // The disks of the members identify a cluster without an id.
  std::set<uint64_t> disks;
};

StatusOr<JoinQuestion> DecodeJoinQuestion(std::string_view in) {
  JoinQuestion question;
  uint64_t added = 0, count = 0;
  bool whole = GetVarint(&in, &added) && GetVarint(&in, &question.formats) &&
               GetLengthPrefixed(&in, &question.cluster_id) && GetVarint(&in, &count);
  for (uint64_t disk = 0; whole && count > 0; --count) {
    whole = GetFixed(&in, &disk);
    question.disks.insert(disk);
  }
  if (!whole) return DataLoss("the question to a new member could not be decoded");
  question.added = added != 0;
  return question;
}

std::set<uint64_t> DisksOf(const raft::Configuration& members) {
  std::set<uint64_t> disks;
  for (const auto& [node, contact] : members.state().contacts) {
    if (contact.disk != 0) disks.insert(contact.disk);
  }
  return disks;
}

Status ProgramTooOld() {
  return FailedPrecondition(
      "it runs a program that is too old to read what this cluster writes; upgrade it");
}

void ReplyWithVerdict(const Status& verdict, RpcEndpoint::Reply& reply) {
  if (verdict.ok()) {
    reply(std::string());
  } else {
    reply(verdict);
  }
}

Status CheckProgram(const StatusOr<JoinQuestion>& question, uint32_t speaks) {
  if (!question.ok()) return question.status();
  return question->added && speaks < question->formats ? ProgramTooOld() : OkStatus();
}

}  // namespace

void AnswerAsNewcomer(RpcEndpoint& rpc, uint32_t speaks) {
  rpc.Handle(RpcMethod::kMayJoin,
             [speaks](NodeId, std::string_view question, RpcEndpoint::Reply reply) {
               ReplyWithVerdict(CheckProgram(DecodeJoinQuestion(question), speaks), reply);
             });
}

Newcomers::Newcomers(Env& env, NodeId self, uint32_t speaks, const replica::ReplicaHost& replicas,
                     const ClusterIdentity& identity, RpcEndpoint& rpc, TaskScope& tasks)
    : env_(env),
      self_(self),
      speaks_(speaks),
      replicas_(replicas),
      identity_(identity),
      rpc_(rpc),
      tasks_(tasks) {
  rpc_.Handle(RpcMethod::kMayJoin,
              [this](NodeId, std::string_view question, RpcEndpoint::Reply reply) {
                ReplyWithVerdict(Judge(question), reply);
              });
}

// A node that was removed may return to its own cluster with its folder.
Status Newcomers::Judge(std::string_view bytes) const {
  const StatusOr<JoinQuestion> question = DecodeJoinQuestion(bytes);
  QR_RETURN_IF_ERROR(CheckProgram(question, speaks_));
  if (replicas_.waiting()) {
    if (!question->added) return OkStatus();
    return FailedPrecondition("it was started with --peers and waits to found a cluster; ",
                              kEmptyFolderAdvice);
  }
  const raft::Configuration& members = replicas_.raft(kSystemGroup).configuration();
  if (members.voters().empty()) return OkStatus();
  const std::set<uint64_t> disks = DisksOf(members);
  const auto shared = [&](uint64_t disk) { return question->disks.contains(disk); };
  const bool same = !identity_.id().empty() && !question->cluster_id.empty()
                        ? identity_.id() == question->cluster_id
                        : std::ranges::any_of(disks, shared);
  if (same) return OkStatus();
  return FailedPrecondition("it belongs to another cluster, whose data it would lose; ",
                            kEmptyFolderAdvice);
}

std::string Newcomers::Question(bool added) const {
  const std::set<uint64_t> disks = DisksOf(replicas_.raft(kSystemGroup).configuration());
  std::string bytes;
  PutVarint(&bytes, added ? 1 : 0);
  PutVarint(&bytes, replicas_.formats());
  PutLengthPrefixed(&bytes, identity_.id());
  PutVarint(&bytes, disks.size());
  for (const uint64_t disk : disks) PutFixed<uint64_t>(&bytes, disk);
  return bytes;
}

Task<StatusOr<std::string>> Newcomers::Call(NodeId node, RpcMethod method, std::string request) {
  return CallNode(rpc_, node, method, std::move(request), kAskTimeout);
}

// The methods that an older program knows show its release. It cannot name its cluster, so it
// passes only with an empty log.
Task<Status> Newcomers::AskOlderProgram(NodeId node) {
  const auto shards = co_await Call(node, RpcMethod::kShardCount, std::string());
  const uint32_t formats = replicas_.formats();
  if (absl::IsUnimplemented(shards.status()) && formats >= replica::kWireVersionElastic)
    co_return ProgramTooOld();
  // It waits to be added, and has no storage yet.
  if (absl::IsUnavailable(shards.status())) co_return OkStatus();
  const auto answer = co_await Call(node, RpcMethod::kReport, std::string());
  if (absl::IsUnimplemented(answer.status()) && formats >= replica::kWireVersionRecords)
    co_return ProgramTooOld();
  proto::NodeReport report;
  if (!answer.ok() || !report.ParseFromString(*answer) || report.applied_index() == 0)
    co_return OkStatus();
  co_return FailedPrecondition(
      "it has data, and its program is too old to say of which cluster; upgrade it, or ",
      kEmptyFolderAdvice);
}

Task<Status> Newcomers::Ask(NodeId node, std::string address, bool added) {
  Network& network = env_.network();
  const std::string before = replicas_.raft(kSystemGroup).configuration().ContactOf(node).address;
  if (!address.empty()) network.SetAddress(node, address);
  std::string question = Question(added);
  const auto answer = co_await Call(node, RpcMethod::kMayJoin, std::move(question));
  Status verdict = answer.status();
  // Every program above wire version 15 knows the question.
  if (absl::IsUnimplemented(verdict) && replicas_.formats() > replica::kWireVersionElastic)
    verdict = ProgramTooOld();
  if (absl::IsUnimplemented(verdict) && added) verdict = co_await AskOlderProgram(node);
  if (absl::IsDeadlineExceeded(verdict)) {
    const Status refusal = network.CheckPeer(node);
    verdict = Status(refusal.code(), Absl(StrCat(Message(refusal), "; ", kRefusedPeerAdvice)));
  }
  if (!absl::IsFailedPrecondition(verdict)) co_return OkStatus();
  if (!before.empty()) network.SetAddress(node, before);
  co_return FailedPrecondition("nothing was changed: node ", node, address.empty() ? "" : " at ",
                               address, " cannot be a member: ", Message(verdict));
}

Task<Status> Newcomers::Check(const MembersRequest& request) {
  if (QR_MUTANT("node-of-another-cluster-added")) co_return OkStatus();
  std::map<NodeId, std::string> addresses;
  for (const NodeId node : request.added) addresses[node];
  for (const auto& [node, contact] : request.change.contacts) addresses[node] = contact.address;
  addresses.erase(self_);
  // The change itself refuses another member's address, and names that member.
  const auto& known = replicas_.raft(kSystemGroup).configuration().state().contacts;
  std::erase_if(addresses, [&](const auto& asked) {
    const auto has_it = [&](const auto& member) {
      return member.first != asked.first && member.first != request.vacating &&
             !member.second.address.empty() && member.second.address == asked.second;
    };
    return std::ranges::any_of(known, has_it) ||
           std::ranges::any_of(request.change.contacts, has_it);
  });
  ParallelSteps questions(env_, tasks_);
  for (const auto& [node, address] : addresses)
    questions.Add(Ask(node, address, std::ranges::count(request.added, node) > 0));
  co_return co_await questions.AwaitAll(kAskTimeout);
}

}  // namespace quadraft::node
