#include "node/operations/member_changes.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/proto/placement.pb.h"
#include "node/base/dry_run.h"
#include "node/placement/shard_health.h"

namespace quadraft::node {
namespace {

using proto::MemberChange;

// This is the role that a node has once a joint configuration has been left.
MemberChange::Role RoleIn(const raft::Configuration& members, NodeId node) {
  if (std::ranges::binary_search(members.voters(), node)) return MemberChange::VOTER;
  const raft::ConfigurationState& state = members.state();
  return state.learners.Contains(node) || state.learners_next.Contains(node) ? MemberChange::LEARNER
                                                                             : MemberChange::NONE;
}

MemberChange::Role RoleAfter(raft::ChangeKind kind) {
  if (kind == raft::ChangeKind::kRemove) return MemberChange::NONE;
  return kind == raft::ChangeKind::kAddVoter ? MemberChange::VOTER : MemberChange::LEARNER;
}

MemberChange DescribeMemberChange(const raft::Configuration& before,
                                  const raft::ConfigurationChange& change) {
  MemberChange out;
  raft::NodeSet nodes = before.Members();
  for (const raft::NodeChange& one : change.changes) nodes.Insert(one.node);
  for (const NodeId node : nodes) {
    MemberChange::Node row;
    row.set_node(node.value());
    row.set_before(RoleIn(before, node));
    const auto named = std::ranges::find(change.changes, node, &raft::NodeChange::node);
    row.set_after(named == change.changes.end() ? row.before() : RoleAfter(named->kind));
    const std::string& address = before.ContactOf(node).address;
    const bool loses_address = std::ranges::any_of(change.contacts, [&](const auto& contact) {
      return (contact.first == node) != (contact.second.address == address);
    });
    if (loses_address) row.set_address_before(address);
    if (row.before() != row.after() || !row.address_before().empty())
      *out.add_nodes() = std::move(row);
  }
  return out;
}

// Returns a verb with its object, such as "adds node 4".
std::string StepText(NodeId node, MemberChange::Role from, MemberChange::Role to) {
  if (from == to) return StrCat("changes the address of node ", node);
  if (from == MemberChange::NONE) return StrCat("adds node ", node);
  if (to == MemberChange::NONE) return StrCat("removes node ", node);
  return StrCat(to == MemberChange::VOTER ? "promotes" : "demotes", " node ", node);
}

// A removed node may have been stopped or wiped, so its return would be a new change.
bool RemovesMember(const MemberChange& change) {
  return std::ranges::any_of(change.nodes(), [](const MemberChange::Node& row) {
    return row.after() == MemberChange::NONE;
  });
}

MembersRequest ReverseOf(const MemberChange& change, DryRunReport* run) {
  MembersRequest request;
  for (const MemberChange::Node& row : change.nodes()) {
    const NodeId node(row.node());
    if (!row.address_before().empty()) {
      request.change.contacts[node].address = row.address_before();
      run->effects.push_back(
          StrCat("Node ", node, " gets the address ", row.address_before(), " back."));
    }
    if (row.before() == row.after()) continue;
    raft::ChangeKind kind = raft::ChangeKind::kRemove;
    if (row.before() == MemberChange::LEARNER) kind = raft::ChangeKind::kAddLearner;
    if (row.before() == MemberChange::VOTER) kind = raft::ChangeKind::kAddVoter;
    request.change.changes.push_back({kind, node});
    run->effects.push_back(StrCat("The cluster ", StepText(node, row.after(), row.before()), "."));
  }
  return request;
}

txn::RecordChange EndOfMemberChange(const MemberChange& change) {
  return {StrCat(MemberChanges::kRecords, change.id()), std::nullopt};
}

}  // namespace

MemberChanges::MemberChanges(const OperationsContext& context, MemberCalls& calls)
    : context_(context), calls_(calls) {
  using Request = MemberCalls::Request;
  for (const auto kind : {Request::CANCEL_MEMBER_CHANGE, Request::CHECK_CANCEL_MEMBER_CHANGE})
    calls.ServeLater(kind, [this](Request request) { return CancelAsLeader(std::move(request)); });
  if (!context.remembers) return;
  context.jobs.Add({.name = "member-changes",
                    .what = "notes the end of changes of the members",
                    .wanted = [this] { return !Stored().empty(); },
                    .step = [this](JobRun& run) { return Sweep(run); }});
  context.members.NoteWith(
      [this](raft::Configuration before, raft::ConfigurationChange change, LogIndex index) {
        return Note(std::move(before), std::move(change), index);
      });
}

std::vector<MemberChange> MemberChanges::Stored() const {
  std::vector<MemberChange> changes;
  const txn::RecordTable::Records& records = context_.records().records();
  for (auto it = records.lower_bound(kRecords);
       it != records.end() && it->first.starts_with(kRecords); ++it) {
    if (MemberChange change; change.ParseFromString(it->second)) changes.push_back(change);
  }
  return changes;
}

bool MemberChanges::IsInEffect(const MemberChange& change) const {
  const raft::Configuration& members = context_.system().configuration();
  return !context_.members.is_delegated() &&
         (QR_MUTANT("overtaken-member-change-cancelled") ||
          std::ranges::all_of(change.nodes(), [&members](const MemberChange::Node& row) {
            return RoleIn(members, NodeId(row.node())) == row.after();
          }));
}

Task<void> MemberChanges::Note(raft::Configuration before, raft::ConfigurationChange change,
                               LogIndex index) {
  if (!context_.has_new_formats()) co_return;
  MemberChange noted = DescribeMemberChange(before, change);
  if (noted.nodes().empty()) co_return;
  noted.set_id(index.value());
  noted.set_unix_s(context_.UnixSeconds());
  std::vector<txn::RecordChange> records;
  // An earlier change of the same node must not come into effect again by a later one.
  for (const MemberChange& earlier : Stored()) {
    if (!IsInEffect(earlier)) records.push_back(EndOfMemberChange(earlier));
  }
  records.push_back({StrCat(kRecords, noted.id()), noted.SerializeAsString()});
  const Status stored =
      co_await context_.metadata.Change(std::move(records), context_.Now() + kRecordTimeout);
  // The change itself is made, and a leader that it removes cannot write the record.
  if (stored.ok() || !context_.replicas.is_leader(kSystemGroup)) co_return;
  context_.env.Log(LogLevel::kWarning, StrCat("/tasks may not show the change of the members at ",
                                              "index ", index, ": ", Message(stored)));
}

Task<bool> MemberChanges::IsComplete(MemberChange change) const {
  if (context_.system().configuration().joint()) co_return false;
  if (context_.same_members != nullptr && !context_.same_members->AllAreSame()) co_return false;
  for (const MemberChange::Node& row : change.nodes()) {
    const NodeId node(row.node());
    const bool has_moved = !row.address_before().empty() && row.after() != MemberChange::NONE;
    if ((row.before() != MemberChange::NONE && !has_moved) || node == context_.id) continue;
    const StatusOr<std::string> bytes =
        co_await CallNode(context_.rpc, node, RpcMethod::kHealth, "", MemberCalls::kTimeout);
    proto::NodeHealth health;
    if (!bytes.ok() || !health.ParseFromString(*bytes)) co_return false;
    for (const proto::ReplicaHealth& replica : health.replicas()) {
      if (DecodeReplicaHealth(replica).standing != Standing::kCaughtUp) co_return false;
    }
  }
  co_return true;
}

Task<StatusOr<Duration>> MemberChanges::Sweep(JobRun& run) {
  // The first step comes right after the change, before any shard can have followed it.
  if (bool& has_waited = run.State<bool>(); !std::exchange(has_waited, true))
    co_return kSweepInterval;
  std::vector<txn::RecordChange> ended;
  const std::vector<MemberChange> stored = Stored();
  for (const MemberChange& change : stored) {
    bool ends = !IsInEffect(change);
    if (!ends) ends = co_await IsComplete(change);
    if (ends) ended.push_back(EndOfMemberChange(change));
  }
  const MonotonicTime deadline = context_.Now() + kRecordTimeout;
  if (!ended.empty())
    QR_CO_RETURN_IF_ERROR(co_await context_.metadata.ChangeAsLeader(ended, deadline));
  co_return kSweepInterval;
}

void MemberChanges::AddTasks(proto::NodeReport* report) const {
  if (!context_.replicas.is_leader(kSystemGroup)) return;
  for (const MemberChange& change : Stored()) {
    if (!IsInEffect(change)) continue;
    const replica::GroupStatus status = context_.replicas.status(kSystemGroup);
    proto::LongTask& task = *report->add_tasks();
    std::string what, waits = "; the shards are following";
    for (const MemberChange::Node& row : change.nodes()) {
      const NodeId node(row.node());
      StrAppend(&what, what.empty() ? "" : " and ", StepText(node, row.before(), row.after()));
      const auto peer = std::ranges::find(status.peers, node, &replica::PeerStatus::node);
      if (row.before() == row.after()) waits = StrCat("; node ", node, " has yet to answer there");
      if (row.before() != MemberChange::NONE || peer == status.peers.end()) continue;
      const bool silent = peer->match == LogIndex{} && peer->silent_for > kHeardWithin;
      waits = StrCat("; node ", node, silent ? " does not answer" : " is catching up");
      task.set_done(peer->match.value());
      task.set_total(status.last.value());
    }
    task.set_kind("members");
    task.set_what(what + waits);
    task.set_unit("entries");
    task.set_started(change.unix_s());
    task.set_id(change.id());
    task.set_cancellable(!RemovesMember(change));
  }
}

Task<MemberCalls::Reply> MemberChanges::CancelAsLeader(MemberCalls::Request request) const {
  const MonotonicTime deadline = context_.Now() + kCancelTimeout;
  QR_CO_RETURN_IF_ERROR(co_await context_.shards.system().WaitUntilReady(deadline));
  const std::vector<MemberChange> stored = Stored();
  const auto change = std::ranges::find(stored, request.id(), &MemberChange::id);
  if (change == stored.end() || !IsInEffect(*change)) {
    co_return NotFound("no change ", request.id(), " of the members is under way, so nothing was ",
                       "done: `quadraft tasks` lists them");
  }
  if (RemovesMember(*change)) {
    co_return FailedPrecondition("change ", request.id(), " has removed a node and cannot be ",
                                 "undone: add a node with `quadraft member add`");
  }
  DryRunReport run;
  MembersRequest reverse = ReverseOf(*change, &run);
  if (request.kind() != MemberCalls::Request::CANCEL_MEMBER_CHANGE)
    co_return MemberCalls::ReplyWith(run.Json());
  reverse.expected_index = context_.system().configuration_index();
  QR_CO_RETURN_IF_ERROR(co_await context_.members.Run(std::move(reverse), deadline));
  co_return MemberCalls::ReplyWith(context_.members.Json());
}

Task<StatusOr<std::string>> MemberChanges::Cancel(uint64_t id, bool dry_run) {
  using Request = MemberCalls::Request;
  if (context_.members.is_delegated()) {
    co_return FailedPrecondition(
        "an elastic cluster changes its members by moves: use `quadraft balance cancel`, "
        "`quadraft node recommission` or `quadraft node decommission`");
  }
  const std::optional<NodeId> leader = context_.replicas.leader(kSystemGroup);
  if (!leader) co_return Unavailable("nothing was done: node ", context_.id, " knows no leader");
  Request request = MemberCalls::RequestOf(dry_run ? Request::CHECK_CANCEL_MEMBER_CHANGE
                                                   : Request::CANCEL_MEMBER_CHANGE);
  request.set_id(id);
  QR_CO_ASSIGN_OR_RETURN(
      const proto::OperationsReply reply,
      co_await calls_.Ask(*leader, std::move(request), kCancelTimeout + MemberCalls::kTimeout));
  co_return reply.text();
}

}  // namespace quadraft::node
