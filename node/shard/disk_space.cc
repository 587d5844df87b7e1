#include "node/shard/disk_space.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "core/base/sim_points.h"

namespace quadraft::node {
namespace {

constexpr Duration kPollInterval = seconds(1);
constexpr Duration kReserveInterval = milliseconds(20);  // Between parts of the reserve.
constexpr Duration kLowFor = seconds(5);                 // What a member said holds so long.
// The others hold the same data, and may be full in a moment, too; updates that are under way do
// not like a new leader.
constexpr Duration kHandOverAfter = seconds(10);
// After this time a node has heard from all others that became full together with it.
constexpr Duration kOthersKnownAfter = 2 * kPollInterval;
// A node that hands over promptly looks for new leaderships this often.
constexpr Duration kPromptInterval = milliseconds(200);
// It writes what is in memory to the store, deletions too: only there can they give space back.
constexpr Duration kFreeLogInterval = seconds(10);
// A node sends this once when its space is back, because it may be given replicas at once. An older
// program takes it for one more report of low space, which then ends a second later.
constexpr std::string_view kHasRoomAgain = "+";

// Of the disk: a memtable. Two of them make a segment of the log, eight are what it keeps for
// others.
constexpr uint64_t kPartOfDisk = 128;
constexpr uint64_t kWriteBufferBytesMin = 256u << 10;
constexpr uint64_t kTableBytesMin = 1u << 20;  // LevelDB takes no less.

template <typename Size>
void Limit(Size* size, uint64_t to, uint64_t at_least) {
  *size = static_cast<Size>(std::min<uint64_t>(*size, std::max(to, at_least)));
}

std::string Megabytes(uint64_t bytes) { return StrCat(bytes >> 20, " MB"); }

Status NoSpace(std::string_view why) {
  Status status =
      ResourceExhausted("nothing was done: ", why,
                        "; queries and deletions go on. Make room on the disk, or delete quads "
                        "(`quadraft compact --erase` then frees their space and that of their "
                        "texts): inserts resume by themselves");
  // As sparql/protocol/errors.h reads it.
  status.SetPayload("quadraft/http-status", absl::Cord("507"));
  return status;
}

}  // namespace

void FitToDisk(Disk& disk, store::WriteAheadLog::Options* log, store::KvOptions* kv,
               replica::Options* replica) {
  const StatusOr<DiskSpace> space = SpaceOn(disk);
  if (!space.ok() || space->total_bytes == 0) return;
  const uint64_t part = space->total_bytes / kPartOfDisk;
  Limit(&kv->write_buffer_bytes, part, kWriteBufferBytesMin);
  Limit(&kv->table_bytes, part, kTableBytesMin);
  Limit(&log->segment_bytes, 2 * part, kWriteBufferBytesMin);
  Limit(&replica->retained_bytes_max, 8 * part, kWriteBufferBytesMin);
  Limit(&replica->retained_bytes_per_node_max, 8 * part, kWriteBufferBytesMin);
  Limit(&replica->log_bytes_max, 32 * part, kWriteBufferBytesMin);
}

bool IsExhausted(const DiskSpace& space) { return !HasRoomForEntries(space); }

DiskGuard::DiskGuard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas,
                     RpcEndpoint& rpc)
    : env_(env), self_(self), group_(group), replicas_(replicas), rpc_(rpc) {}

void DiskGuard::Start() {
  // An empty request: "the disk of the sender is nearly full". Older programs do not know it, and
  // answer so.
  rpc_.Handle(RpcMethod::kDiskLow,
              [this, alive = std::weak_ptr<bool>(alive_)](NodeId from, std::string_view bytes,
                                                          RpcEndpoint::Reply reply) {
                if (!alive.expired() && bytes == kHasRoomAgain) {
                  low_since_.erase(from);
                } else if (!alive.expired()) {
                  low_since_[from] = env_.clock().Now();
                }
                reply(std::string());
              });
  Poll();
}

void DiskGuard::PollIn(Duration delay) {
  env_.executor().RunAfter(delay, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) Poll();
  });
}

void DiskGuard::Poll() {
  const StatusOr<DiskSpace> found = SpaceOn(env_.disk());
  if (!found.ok()) return PollIn(kPollInterval);  // The next write tells what is wrong.
  space_ = *found;
  const DiskRoom before = std::exchange(room_, RoomOf(space_));
  if (room_ != before) NoteChange(before);
  if (before == DiskRoom::kAmple) low_from_ = env_.clock().Now();
  if (before != DiskRoom::kAmple && room_ == DiskRoom::kAmple) TellOthers();
  const bool grows = KeepReserve();
  if (room_ == DiskRoom::kAmple) return PollIn(grows ? kReserveInterval : kPollInterval);
  SIM_SOMETIMES(true, "disk-low");
  TellOthers();
  FreeLog(env_.clock().Now());
  HandOver();
  for (Duration in = kPromptInterval; prompt_ && in < kPollInterval; in += kPromptInterval) {
    env_.executor().RunAfter(in, [this, alive = std::weak_ptr<bool>(alive_)] {
      if (!alive.expired() && read_only()) HandOver();
    });
  }
  PollIn(kPollInterval);
}

bool DiskGuard::KeepReserve() {
  const uint64_t wanted = ReserveFor(space_.total_bytes);
  return space_.reserve_bytes < wanted &&
         dynamic_cast<SizedDisk&>(env_.disk()).KeepReserve(wanted).ok();
}

void DiskGuard::NoteChange(DiskRoom before) const {
  if (room_ == DiskRoom::kAmple) {
    return env_.Log(LogLevel::kInfo,
                    StrCat("there is space on the disk again: ", Megabytes(space_.free_bytes),
                           ". Updates may add data"));
  }
  if (before != DiskRoom::kAmple) return;
  env_.Log(LogLevel::kWarning,
           StrCat("the disk is nearly full: ", Megabytes(space_.free_bytes), " of ",
                  Megabytes(space_.total_bytes), " are free, and ", Megabytes(space_.reserve_bytes),
                  " in reserve. Updates that add data are refused until there is more; queries and "
                  "deletions go on"));
}

void DiskGuard::TellOthers() {
  const raft::NodeSet members = replicas_.raft(group_).configuration().Members();
  const std::string news(room_ == DiskRoom::kAmple ? kHasRoomAgain : "");
  for (const NodeId node : members.nodes()) {
    if (node == self_) continue;
    rpc_.Call(node, RpcMethod::kDiskLow, news, kPollInterval, [](const StatusOr<std::string>&) {});
  }
}

void DiskGuard::FreeLog(MonotonicTime now) {
  if (now < log_freed_ + kFreeLogInterval || replicas_.waiting()) return;
  log_freed_ = now;
  for (const GroupId group : replicas_.groups()) {
    // Nothing to drop, mostly, or no space to write what is in memory. A failure stops the node.
    replicas_.CompactNow(group, /*keep_for_followers=*/true).IgnoreError();
  }
}

// The others can go on adding data when a majority of them has room.
void DiskGuard::HandOver() {
  const MonotonicTime now = env_.clock().Now();
  if (now < low_from_ + (prompt_ ? kOthersKnownAfter : kHandOverAfter)) return;
  for (const GroupId group : replicas_.groups()) {
    if (!replicas_.is_leader(group)) continue;
    if (!prompt_) low_from_ = now;
    HandOver(group, now);
  }
}

void DiskGuard::HandOver(GroupId group, MonotonicTime now) {
  const replica::GroupStatus status = replicas_.status(group);
  const replica::PeerStatus* best = nullptr;
  for (const replica::PeerStatus& peer : status.peers) {
    const bool fits = status.configuration.IsVoter(peer.node) &&
                      !status.configuration.IsWitness(peer.node) && !IsLow(peer.node, now) &&
                      peer.silent_for < kPollInterval;
    if (fits && (best == nullptr || peer.match > best->match)) best = &peer;
  }
  // It is tried again.
  if (best != nullptr) replicas_.TransferLeadership(group, best->node).IgnoreError();
}

bool DiskGuard::IsLow(NodeId node, MonotonicTime now) const {
  const auto said = low_since_.find(node);
  return said != low_since_.end() && now - said->second < kLowFor;
}

std::vector<NodeId> DiskGuard::LowNodes() const {
  std::vector<NodeId> nodes;
  if (read_only()) nodes.push_back(self_);
  for (const auto& [node, since] : low_since_) {
    if (IsLow(node, env_.clock().Now())) nodes.push_back(node);
  }
  std::ranges::sort(nodes);
  return nodes;
}

bool DiskGuard::DefersToOthers() const {
  if (!prompt_ || !IsExhausted(space_)) return false;
  const MonotonicTime now = env_.clock().Now();
  if (now < low_from_ + kOthersKnownAfter) return false;
  const raft::NodeSet members = replicas_.raft(group_).configuration().Members();
  return std::ranges::any_of(members.nodes(),
                             [&](NodeId node) { return node != self_ && !IsLow(node, now); });
}

bool DiskGuard::AllHaveRoom() const {
  const MonotonicTime now = env_.clock().Now();
  return RoomOn(env_.disk()) == DiskRoom::kAmple &&
         std::none_of(low_since_.begin(), low_since_.end(),
                      [&](const auto& said) { return IsLow(said.first, now); });
}

Status DiskGuard::CheckRoomOf(ShardId shard, const std::vector<NodeId>& voters,
                              std::optional<NodeId> leader) const {
  const MonotonicTime now = env_.clock().Now();
  std::string full;
  size_t low = 0;
  bool leader_is_low = false;
  for (const NodeId node : voters) {
    if (node == self_ ? RoomOn(env_.disk()) == DiskRoom::kAmple : !IsLow(node, now)) continue;
    StrAppend(&full, low++ == 0 ? "" : ", ", node);
    leader_is_low |= node == leader;
  }
  if (!leader_is_low && 2 * low < voters.size()) return OkStatus();
  if (2 * low < voters.size())
    return Unavailable("the leader of shard ", shard, " hands over, as its disk is nearly full");
  return NoSpace(StrCat("shard ", shard, " lies on nodes whose disks are nearly full: ", full));
}

Status DiskGuard::CheckRoom() const {
  // Not as of the last look: a disk is filled within a second.
  if (RoomOn(env_.disk()) != DiskRoom::kAmple)
    return NoSpace(StrCat("the disk of node ", self_, " is nearly full"));
  if (low_since_.empty()) return OkStatus();
  const MonotonicTime now = env_.clock().Now();
  const auto has_room = [&](NodeId node) -> uint64_t { return !IsLow(node, now); };
  const auto& configuration = replicas_.raft(group_).configuration();
  if (configuration.voters().empty() || configuration.QuorumValue(has_room) > 0) return OkStatus();
  std::string full;
  for (const NodeId node : configuration.voters()) {
    if (IsLow(node, now)) StrAppend(&full, full.empty() ? "" : ", ", node);
  }
  return NoSpace(
      StrCat("no majority of the nodes has room: the disks of nodes ", full, " are nearly full"));
}

}  // namespace quadraft::node
