#include "core/replica/replica_host.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/check.h"
#include "core/base/sim_points.h"
#include "core/base/strings.h"
#include "core/env/disk_room.h"

namespace quadraft::replica {
namespace {

// Elections and snapshots are handled in the event that brings their messages, as the specification of traces requires (jepsen/raft_trace).
bool IsRoutine(const raft::Message& message, const Replica* replica) {
  return replica == nullptr ||
         (message.term == replica->raft().term() && !std::holds_alternative<raft::SnapshotChunk>(message.body) &&
          !std::holds_alternative<raft::VoteReply>(message.body) && !std::holds_alternative<raft::TimeoutNow>(message.body));
}

}  // namespace

ReplicaHost::ReplicaHost(Env& env, NodeId self, LogStore& log, Options options)
    : self_(self),
      options_(std::move(options)),
      shared_{.env = env,
              .log = log,
              .self = self,
              .options = options_,
              .monitor = NodeMonitor(options_.raft, options_.wire_version,
                                     env.random("replica/incarnation").Next() | 1),
              .outbox = Outbox(std::clamp(options_.wire_version, kWireVersionMin, kWireVersion),
                               [this](NodeId to) { return HeadTo(to); },
                               [this](NodeId to) { return VersionOf(to); }),
              .version_of = [this](NodeId to) { return VersionOf(to); }},
      admission_(env, self, options_.identity_path, options_.address, options_.wire_version),
      alive_(std::make_shared<bool>(true)),
      log_start_(log.durable_position()) {
  shared_.outbox.set_shards(options_.shards);
  admission_.set_shards(options_.shards);
}

ReplicaHost::~ReplicaHost() { Stop(); }

void ReplicaHost::Start() {
  QR_CHECK(!started_) << "started twice";
  started_ = true;
  for (const Channel channel : {Channel::kRaft, Channel::kSnapshot}) {
    shared_.env.network().OnMessage(channel,
                                    [this, alive = alive_](NodeId from, std::string_view bytes) {
                                      if (*alive) OnBatch(from, bytes);
                                    });
  }
  TouchSpaced();
  AskAdmission();
  ArmPlacement();
  WatchLog();  // The log may be too long already, and a quiet node syncs nothing.
  WatchIdleLog();
  if (!removals_.empty()) PostTurn();
}

// One after the other, so that a node with many groups does not drown in its elections.
void ReplicaHost::TouchSpaced() {
  Duration delay{0};
  for (Replica* replica : FromOwnStart()) {
    replica->Postpone(std::exchange(delay, delay + options_.campaign_spacing));
    Touch(*replica);
  }
  // A replica that was touched before the start keeps Touch from posting a turn.
  if (!touched_.empty()) PostTurn();
}

void ReplicaHost::AskAdmission() {
  if (!waiting() || !shared_.fault.ok()) return;
  admission_.Ask();
  shared_.env.executor().RunAfter(Admission::kAskInterval, [this, alive = alive_] {
    if (*alive) AskAdmission();
  });
}

raft::Configuration ReplicaHost::Founding(const std::vector<NodeId>& voters) const {
  raft::Configuration founding = admission_.Founding(voters);
  if (!founding.IsVoter(options_.founding_witness)) return founding;
  raft::ConfigurationState state = founding.state();
  state.witnesses.Insert(options_.founding_witness);
  auto with_witness = raft::Configuration::Restore(std::move(state));
  QR_CHECK(with_witness.ok()) << ToString(with_witness.status());
  return *std::move(with_witness);
}

uint64_t ReplicaHost::DiskOf(NodeId node) const {
  for (const auto& [group, replica] : replicas_) {
    if (const uint64_t disk = replica->DiskOf(node); disk != 0) return disk;
  }
  return admission_.DiskOf(node);
}

BatchHead ReplicaHost::HeadTo(NodeId to) {
  BatchHead head = shared_.monitor.Head(to);
  head.log_start = log_start_;
  head.log_position = shared_.log.durable_position();
  return head;
}

// The batch is in scratch_.
bool ReplicaHost::AdmitsBatch(NodeId from) {
  // `admits_peer` may refuse an older program, so it must see that a peer has changed its program.
  const uint32_t version = std::max(scratch_.version(), kWireVersionMin), known = VersionOf(from);
  if (options_.admits_peer && version != known && (known != 0 || version < formats())) peer_versions_[from] = version;
  if (options_.admits_peer && !options_.admits_peer(from, scratch_.disk(), scratch_.shards())) return false;
  if (!rollbacks_.IsOutdated(from, scratch_)) return true;
  admission_.TellOutdated(from, scratch_.incarnation());
  return false;
}

void ReplicaHost::OnIntroduction(NodeId from) {
  const bool waited = waiting();
  if (const uint64_t outdated = scratch_.introduction().outdated_incarnation(); outdated != 0) {
    // Any other number means a late batch of an earlier life.
    if (outdated != shared_.monitor.incarnation()) return;
    shared_.Fail(admission_.MarkOutdated(from));
    return ReportFault();
  }
  shared_.Fail(admission_.OnIntroduction(from, scratch_.disk(), scratch_.introduction(), DiskOf(from)));
  if (!shared_.fault.ok()) return ReportFault();
  if (!waited || waiting()) return;
  for (auto& [group, voters] : std::exchange(founding_, {})) {
    At(group).Found(Founding(voters));
  }
  TouchSpaced();
}

void ReplicaHost::Stop() {
  if (stopped_) return;
  stopped_ = true;
  *alive_ = false;
  if (timer_ != TimerId{}) shared_.env.executor().Cancel(timer_);
  FailAll();
}

void ReplicaHost::FailAll() {
  for (auto& [group, replica] : replicas_) replica->FailPending("node stops");
  FailRemovals();
  if (cut_ != nullptr) EndCut(Unavailable("node stops"));
  RunCompletions();
}

uint32_t ReplicaHost::VersionOf(NodeId node) const {
  const auto known = peer_versions_.find(node);
  return known == peer_versions_.end() ? 0 : known->second;
}

Replica* ReplicaHost::Find(GroupId group) const {
  const auto found = replicas_.find(group);
  return found == replicas_.end() ? nullptr : found->second.get();
}

Replica& ReplicaHost::At(GroupId group) const {
  Replica* replica = Find(group);
  QR_CHECK(replica != nullptr) << "no group " << group;
  return *replica;
}

void ReplicaHost::Mark(Replica& replica) {
  if (replica.touched) return;
  replica.touched = true;
  touched_.push_back(&replica);
}

void ReplicaHost::Touch(Replica& replica) {
  Mark(replica);
  if (!turn_posted_ && started_ && touched_.size() == 1) PostTurn();
}

void ReplicaHost::PostTurn() {
  if (turn_posted_ || stopped_ || !started_) return;
  turn_posted_ = true;
  shared_.env.executor().Post([this, alive = alive_] {
    if (!*alive) return;
    turn_posted_ = false;
    Turn();
  });
}

void ReplicaHost::Turn() {
  if (stopped_ || !shared_.fault.ok()) return;
  const MonotonicTime now = shared_.env.clock().Now();
  shared_.monitor.SetNow(now);
  std::vector<Replica*> work;
  work.swap(touched_);
  std::stable_partition(work.begin(), work.end(), [](const Replica* replica) { return replica->passed_over; });
  shared_.apply_bytes_left = options_.turn_apply_bytes_max;
  // Several groups share the proposals that one group would send together. So a busy node sends their entries once for each sync of its
  // own log, and their commits with the next entries. A node that waits for no sync sends entries at once, and commits if they have readers.
  using Withhold = raft::Raft::Withhold;
  const bool busy = sync_under_way_ || !unsynced_.empty();
  for (Replica* replica : work) {
    if (replica->removed) continue;  // By the state machine of a group before it.
    replica->touched = false;
    Withhold withhold = sync_under_way_ ? Withhold::kCommitAndEntries : Withhold::kCommit;
    if (replicas_.size() == 1 || (!busy && now < replica->has_readers_until)) withhold = Withhold::kNothing;
    Advance(*replica, withhold, now);
    if (!shared_.fault.ok()) return ReportFault();
  }
  ReleaseCommits(busy, now);
  if (!shared_.fault.ok()) return ReportFault();
  work.clear();
  if (touched_.empty()) touched_.swap(work);  // Keeps its memory.
  StartSync();
  shared_.outbox.Flush(shared_.env.network());
  ArmTimer();
  RunCompletions();
}

void ReplicaHost::Advance(Replica& replica, raft::Raft::Withhold withhold, MonotonicTime now) {
  replica.SetWithhold(withhold);
  const uint64_t sync_id = replica.Advance(now);
  if (replica.raft().withheld() && !std::exchange(replica.withholding, true)) {
    withholding_.push_back(replica.group());
    withheld_until_ = std::min(withheld_until_, now + kCommitDelayMax);
  }
  if (sync_id != 0) unsynced_.emplace_back(&replica, sync_id);
  if (!shared_.fault.ok()) return;
  if (replica.more_to_do()) Touch(replica);
  NoteSleep(replica, now);
  NoteLeading(replica, now);
  CountRetainedBytes(replica);
  Schedule(replica);
}

// Sends the commits whose time is over, and those that need no message of their own.
void ReplicaHost::ReleaseCommits(bool busy, MonotonicTime now) {
  const bool due = now >= withheld_until_;
  if (busy && !due) return;
  const auto gets_batch = [this](const raft::Progress& peer) { return shared_.outbox.HasMessagesFor(peer.node); };
  for (const GroupId group : std::exchange(withholding_, {})) {
    Replica* const replica = Find(group);
    if (replica == nullptr || !shared_.fault.ok()) continue;
    const raft::Leader* const leader = replica->raft().leader_state();
    replica->withholding = leader != nullptr && replica->raft().withheld();
    if (!replica->withholding) continue;
    if (due || std::all_of(leader->peers.begin(), leader->peers.end(), gets_batch)) {
      replica->withholding = false;
      Advance(*replica, raft::Raft::Withhold::kNothing, now);
    } else {
      withholding_.push_back(group);
    }
  }
  if (withholding_.empty()) withheld_until_ = MonotonicTime::max();
}

// A callback may call anything, Stop and the destructor of the host's owner included.
void ReplicaHost::RunCompletions() {
  std::vector<Closure> completions;
  completions.swap(shared_.completions);
  for (Closure& completion : completions) completion();
}

void ReplicaHost::StartSync() {
  if (sync_under_way_ || (unsynced_.empty() && !marks_unsynced_)) return;
  sync_under_way_ = true;
  marks_unsynced_ = false;
  syncing_.swap(unsynced_);
  ++shared_.counters.syncs;
  shared_.log.Sync([this, alive = alive_](Status status) {
    if (*alive) OnSynced(std::move(status));
  });
}

void ReplicaHost::OnSynced(Status status) {
  sync_under_way_ = false;
  if (!status.ok()) {
    shared_.Fail(Annotate(status, "log"));
    return ReportFault();
  }
  for (auto& [replica, sync_id] : syncing_) {
    replica->Synced(sync_id);
    Mark(*replica);
  }
  syncing_.clear();
  for (const GroupId group : std::exchange(withholding_, {})) {
    Replica* const replica = Find(group);
    if (replica != nullptr && std::exchange(replica->withholding, false)) Mark(*replica);
  }
  if (!removals_.empty()) FinishRemovals();
  if (cut_ != nullptr && cut_->awaits_sync) ContinueCutIn(Duration(0));
  WatchLog();
  WatchIdleLog();
  Turn();
}

void ReplicaHost::OnBatch(NodeId from, std::string_view bytes) {
  if (!shared_.fault.ok()) return;
  const MonotonicTime now = shared_.env.clock().Now();
  shared_.monitor.SetNow(now);
  ++shared_.counters.batches_received;
  uint32_t version = 0;
  bool tell = false;  // That this is not the disk of that member.
  bool routine = replicas_.size() > 1;
  std::optional<bool> verdict;
  const auto admitted = [&] {  // Once the batch is parsed.
    if (!verdict) verdict = AdmitsBatch(from);
    return *verdict;
  };
  const Status status = DecodeBatch(
      from, self_, bytes, options_.wire_version, &scratch_, &version,
      [&](GroupId group, raft::Message message) {
        routine = routine && IsRoutine(message, Find(group));
        tell |= admitted() && Receive(group, std::move(message), now);
      },
      [&](const BatchHead& head) {
        if (admitted()) OnHead(from, head, now);
      });
  if (!status.ok()) ++shared_.counters.batches_invalid;
  if (version != 0) {
    peer_versions_[from] = version;
    if (version != options_.wire_version) ++shared_.counters.batches_of_other_version;
    // A refused peer founds nothing with this node. Either may still learn that it has lost its disk.
    const uint64_t known_disk = scratch_.introduction().known_disk();
    const bool founds = waiting() && (known_disk == 0 || known_disk == admission_.disk());
    if (scratch_.has_introduction() && (admitted() || !founds)) OnIntroduction(from);
  }
  if (tell) admission_.Tell(from, DiskOf(from));
  // Many groups get many short batches, and those of one poll share a turn.
  routine ? PostTurn() : Turn();
}

// True: its sender's disk is not that of the member, and it is for us to tell it so.
bool ReplicaHost::Receive(GroupId group, raft::Message message, MonotonicTime now) {
  ++shared_.counters.messages_received;
  if (waiting()) return false;
  Replica* replica = Find(group);
  if (replica == nullptr) {
    ++shared_.counters.messages_unknown_group;
    return false;
  }
  if (!replica->Believes(message, scratch_.disk())) {
    SIM_SOMETIMES(true, "other-disk-not-believed");
    return replica->raft().role() == raft::Role::kLeader;
  }
  // On a full disk both are as if they were lost on the way: their sender sends them again.
  const auto* const chunk = std::get_if<raft::SnapshotChunk>(&message.body);
  if (chunk != nullptr && RoomOn(shared_.env.disk()) == DiskRoom::kNone) return false;
  if (chunk != nullptr && chunk->data != nullptr && chunk->data->size() > kLargeChunkBytes) ExpectLongTurns();
  auto* const append = std::get_if<raft::Append>(&message.body);
  if (append != nullptr && !append->entries.empty() && !room_.On(shared_.env.disk(), now)) append->entries.clear();
  const auto is_piece = [](const raft::Entry& entry) { return entry.kind == raft::EntryKind::kPiece; };
  if (append != nullptr && std::any_of(append->entries.begin(), append->entries.end(), is_piece)) ExpectLongTurns();
  if (std::holds_alternative<raft::ReadIndexRequest>(message.body)) replica->has_readers_until = now + kReadersExpectedFor;
  replica->Step(now, std::move(message));
  Mark(*replica);
  return false;
}

void ReplicaHost::OnTimer() {
  const MonotonicTime now = shared_.env.clock().Now();
  if (options_.on_timer) options_.on_timer(std::max(now - timer_at_, Duration(0)));
  timer_ = TimerId{};
  timer_at_ = MonotonicTime::max();
  shared_.monitor.SetNow(now);
  TickMonitor(now);
  while (!deadlines_.empty() && deadlines_.front().first <= now) {
    const auto [at, group] = deadlines_.front();
    std::pop_heap(deadlines_.begin(), deadlines_.end(), std::greater<>());
    deadlines_.pop_back();
    Replica* const found = Find(group);
    if (found == nullptr || found->scheduled_at != at) continue;  // Removed, or it has a nearer place.
    Replica& replica = *found;
    replica.scheduled_at = MonotonicTime::max();
    if (replica.next_deadline() <= now) {
      replica.Tick(now);
      Mark(replica);
    } else {
      Schedule(replica);
    }
  }
  Turn();
}

// Only a nearer deadline needs a new place.
void ReplicaHost::Schedule(Replica& replica) {
  const MonotonicTime deadline = replica.next_deadline();
  if (deadline >= replica.scheduled_at) return;
  replica.scheduled_at = deadline;
  deadlines_.emplace_back(deadline, replica.group());
  std::push_heap(deadlines_.begin(), deadlines_.end(), std::greater<>());
}

// The timer is left to run early, and looks again.
void ReplicaHost::ArmTimer() {
  MonotonicTime deadline = std::min(shared_.monitor.next_deadline(), withheld_until_);
  if (!deadlines_.empty()) deadline = std::min(deadline, deadlines_.front().first);
  if (deadline >= timer_at_) return;
  if (timer_ != TimerId{}) shared_.env.executor().Cancel(timer_);
  timer_at_ = deadline;
  const Duration delay = std::max(deadline - shared_.env.clock().Now(), Duration(0));
  timer_ = shared_.env.executor().RunAfter(delay, [this, alive = alive_] {
    if (*alive) OnTimer();
  });
}

void ReplicaHost::ReportFault() {
  if (fault_reported_) return;
  fault_reported_ = true;
  shared_.env.Log(LogLevel::kError, StrCat("replica host stops: ", ToString(shared_.fault)));
  if (timer_ != TimerId{}) shared_.env.executor().Cancel(timer_);
  timer_ = TimerId{};
  shared_.env.executor().Post([this, alive = alive_] {
    if (!*alive) return;
    const Status fault = shared_.fault;
    auto on_fatal = options_.on_fatal;
    FailAll();
    if (on_fatal) on_fatal(fault);
  });
}

GroupStatus ReplicaHost::status(GroupId group) const {
  return At(group).status(shared_.env.clock().Now());
}

std::optional<NodeId> ReplicaHost::leader(GroupId group) const {
  const Replica* replica = Find(group);
  if (replica == nullptr || replica->raft().leader() == NodeId{}) return std::nullopt;
  return replica->raft().leader();
}

LogIndex ReplicaHost::applied_index(GroupId group) const { return At(group).applied(); }
LogIndex ReplicaHost::last_index(GroupId group) const {
  return At(group).raft().log().last_index();
}
const raft::Raft& ReplicaHost::raft(GroupId group) const { return At(group).raft(); }

std::vector<GroupId> ReplicaHost::groups() const {
  std::vector<GroupId> groups;
  for (const auto& [group, replica] : replicas_) groups.push_back(group);
  return groups;
}

}  // namespace quadraft::replica
