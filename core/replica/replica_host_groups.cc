// ReplicaHost: how groups come to a node and leave it.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/strings.h"
#include "core/replica/replica_host.h"

namespace quadraft::replica {
namespace {

Tombstone TombstoneOf(const raft::Raft& raft, LogIndex removed_at) {
  // If the log knows that this node became a voter after `removed_at`, the caller's knowledge is
  // out of date, and any entry here may have been committed with this node's help.
  const bool votes_again = raft.configuration_index() > removed_at && raft.IsVoter();
  return {.term = raft.term(),
          .vote = raft.vote(),
          .removed_at =
              std::max(votes_again ? raft.log().last_index() : removed_at, raft.rejoin_floor()),
          .repair_floor = raft.repairing() ? raft.repair_floor() : RaftTerm{}};
}

Tombstone TombstoneOf(const RecoveredGroup& group, LogIndex removed_at) {
  const RaftTerm last_term =
      group.entries.empty() ? group.snapshot_term : group.entries.back().term;
  return {.term = group.hard_state.term,
          .vote = group.hard_state.vote,
          .removed_at = std::max(removed_at, group.removed_at),
          .repair_floor = last_term <= group.repair_floor ? group.repair_floor : RaftTerm{}};
}

}  // namespace

// The first call takes over what the log recovered, and reads or draws the node's identity.
Status ReplicaHost::OpenFolder(bool has_state) {
  if (folder_open_) return OkStatus();
  folder_open_ = true;
  recovered_ = shared_.log.TakeRecovered();
  has_history_ = !recovered_.empty() || has_state;
  QR_RETURN_IF_ERROR(admission_.Open(has_history_));
  shared_.disk = admission_.disk();
  shared_.outbox.set_disk(admission_.disk());
  return OkStatus();
}

Status ReplicaHost::PrepareToAdd(GroupId group, const StateMachine& machine) {
  if (replicas_.contains(group)) return AlreadyExists("group ", group);
  const auto of_group = [group](const Removal& removal) { return removal.group == group; };
  if (std::any_of(removals_.begin(), removals_.end(), of_group)) {
    return Unavailable("group ", group, " is still being removed: add it once that is done");
  }
  return OpenFolder(machine.applied_index() != LogIndex{});
}

Status ReplicaHost::AddGroup(GroupId group, std::vector<NodeId> voters,
                             StateMachine* state_machine) {
  std::sort(voters.begin(), voters.end());
  voters.erase(std::unique(voters.begin(), voters.end()), voters.end());
  if (voters.size() > raft::kVotersMax) {
    return InvalidArgument("group ", group, " has ", voters.size(), " voters; at most ",
                           raft::kVotersMax, " can be");
  }
  if (voters.size() == 1 && voters.front() == options_.founding_witness) {
    return InvalidArgument("group ", group,
                           " would be founded by a witness alone: nobody would hold the data");
  }
  QR_RETURN_IF_ERROR(PrepareToAdd(group, *state_machine));
  raft::Configuration founding;
  // A node that has joined is no founder, whatever it is started with now.
  if (has_history_ && !admission_.admitted() && !QR_MUTANT("flags-outrank-the-folder"))
    voters.clear();
  if (!voters.empty()) {
    QR_RETURN_IF_ERROR(admission_.Found(voters));
    if (waiting()) {
      founding_[group] = std::move(voters);
    } else {
      founding = Founding(voters);
    }
  }
  return AddReplica(group, std::move(founding), state_machine);
}

Status ReplicaHost::FoundGroup(GroupId group, raft::Configuration founding, StateMachine* machine) {
  if (founding.voters().empty()) {
    return InvalidArgument("group ", group, " would be founded without voters");
  }
  QR_RETURN_IF_ERROR(CheckLearners(founding));
  QR_RETURN_IF_ERROR(PrepareToAdd(group, *machine));
  return AddReplica(group, std::move(founding), machine);
}

// What was recovered is forgotten only on success, so that another attempt still finds the term,
// the vote and the floors.
Status ReplicaHost::AddReplica(GroupId group, raft::Configuration founding, StateMachine* machine) {
  const auto found = recovered_.find(group);
  RecoveredGroup recovered = found == recovered_.end() ? RecoveredGroup() : found->second;
  const bool is_new = started_ && recovered.hard_state.term == RaftTerm{};
  QR_ASSIGN_OR_RETURN(auto replica, Replica::Recover(&shared_, group, std::move(founding), machine,
                                                     std::move(recovered), is_new));
  QR_RETURN_IF_ERROR(admission_.CheckOwner(replica->raft().configuration()));
  recovered_.erase(group);
  Replica& added = *replicas_.emplace(group, std::move(replica)).first->second;
  machine->OffloadWorkAhead([this, alive = alive_, group] {
    if (Replica* const waiting = *alive ? Find(group) : nullptr) Touch(*waiting);
  });
  from_own_start_.clear();
  if (!started_) return OkStatus();
  Mark(added);
  PostTurn();
  return OkStatus();
}

Status ReplicaHost::CheckLearners(const raft::Configuration& configuration) const {
  const raft::ConfigurationState& state = configuration.state();
  const size_t learners = state.learners.size() + state.learners_next.size();
  if (learners <= raft::kLearnersMaxBeforeElastic || formats() >= kWireVersionElastic) {
    return OkStatus();
  }
  return FailedPrecondition(
      "the group would have ", learners, " learners, and older programs read at most ",
      raft::kLearnersMaxBeforeElastic, ": run `quadraft upgrade finalize` first");
}

// A change that does not fit the configuration passes here, because Raft says what is wrong.
Status ReplicaHost::CheckLearners(const Replica& replica,
                                  const raft::ConfigurationChange& change) const {
  if (formats() >= kWireVersionElastic) return OkStatus();
  const auto next = raft::Changer(replica.raft().configuration()).Apply(change);
  return next.ok() ? CheckLearners(*next) : OkStatus();
}

// Takes the replica out of everything that points to it. Its places among the deadlines name only
// the group, and are skipped when they come due. Returns null if there is no such replica.
std::unique_ptr<Replica> ReplicaHost::Detach(GroupId group) {
  auto row = replicas_.extract(group);
  if (row.empty()) return nullptr;
  std::unique_ptr<Replica> replica = std::move(row.mapped());
  replica->removed = true;
  replica->FailPending(StrCat("group ", group, " was removed from node ", self_));
  const auto its_sync = [&replica](const auto& sync) { return sync.first == replica.get(); };
  std::erase_if(unsynced_, its_sync);
  std::erase_if(syncing_, its_sync);
  std::erase(touched_, replica.get());
  from_own_start_.clear();
  founding_.erase(group);
  retained_bytes_ -= replica->counted_bytes;
  if (!replica->relies_on.empty()) --sleeping_;
  for (const NodeId node : replica->relies_on) {
    if (node != self_) shared_.monitor.RemoveSleeper(node);
  }
  if (replica->leads) shared_.monitor.SetLeads(static_cast<uint32_t>(--leading_));
  return replica;
}

void ReplicaHost::RemoveGroup(GroupId group, LogIndex removed_at,
                              absl::AnyInvocable<void(Status)> done) {
  Removal& removal = removals_.emplace_back(
      Removal{.group = group, .sync = shared_.counters.syncs + 1, .replica = Detach(group)});
  if (stopped_ || !shared_.fault.ok()) {
    shared_.env.executor().Post(
        [done = std::move(done)]() mutable { done(Unavailable("node stops")); });
    return;
  }
  removal.done = std::move(done);
  shared_.Fail(OpenFolder(/*has_state=*/false));
  const Tombstone tombstone = removal.replica != nullptr
                                  ? TombstoneOf(removal.replica->raft(), removed_at)
                                  : TombstoneOf(recovered_[group], removed_at);
  recovered_[group] = tombstone.Recovered();
  if (shared_.fault.ok()) shared_.Fail(Annotate(shared_.log.RemoveGroup(group, tombstone), "log"));
  if (!shared_.fault.ok()) return ReportFault();
  shared_.env.Log(LogLevel::kInfo,
                  StrCat("group ", group, ": removed from this node as of entry ", removed_at));
  marks_unsynced_ = true;
  PostTurn();
}

// The replica is destroyed with the callback, which runs after those that still point to it.
void ReplicaHost::FinishRemovals() {
  while (!removals_.empty() && removals_.front().sync <= shared_.counters.syncs &&
         removals_.front().done) {
    shared_.completions.emplace_back(
        [removal = std::move(removals_.front())]() mutable { removal.done(OkStatus()); });
    removals_.pop_front();
  }
}

// The replicas stay until the host is destroyed, because this may run inside another callback.
void ReplicaHost::FailRemovals() {
  for (Removal& removal : removals_) {
    if (!removal.done) continue;
    shared_.completions.emplace_back(
        [group = removal.group, done = std::exchange(removal.done, nullptr)]() mutable {
          done(Unavailable("node stops: it is unknown whether group ", group, " was removed"));
        });
  }
}

}  // namespace quadraft::replica
