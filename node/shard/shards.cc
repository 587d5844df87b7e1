#include "node/shard/shards.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/env/disk_room.h"
#include "core/txn/cut.h"
#include "node/shard/disk_space.h"
#include "node/shard/restore_mark.h"
#include "store/read/term_id.h"

namespace quadraft::node {

static_assert(store::kBucketCount == kShardBucketCount);
static_assert(meta::kShardsMax < Shards::kFirstGroupWireNumber);

namespace {

std::vector<uint32_t> BeginsOf(const std::vector<Shards::Part>& parts) {
  std::vector<uint32_t> begins;
  begins.reserve(parts.size());
  for (const Shards::Part& part : parts) begins.push_back(part.buckets.begin);
  return begins;
}

}  // namespace

ShardMap::ShardMap(std::vector<uint32_t> begins, Partitioner partitioner)
    : begins_(std::move(begins)), partitioner_(std::move(partitioner)) {
  QR_CHECK(!begins_.empty() && begins_.front() == 0);
}

uint32_t ShardMap::BucketOf(const rdf::Term& subject) const {
  return partitioner_.BucketOf(subject, rdf::Term::Iri(rdf::kRdfType));
}

size_t ShardMap::OfBucket(uint32_t bucket) const {
  return static_cast<size_t>(std::upper_bound(begins_.begin(), begins_.end(), bucket) -
                             begins_.begin()) -
         1;
}

BucketRange ShardMap::RangeAt(size_t position) const {
  const bool last = position + 1 == begins_.size();
  return {begins_[position], last ? kShardBucketCount : begins_[position + 1]};
}

Shards::Shards(std::vector<Part> parts, ShardMap::FingerprintOf fingerprint)
    : parts_(std::move(parts)),
      map_(BeginsOf(parts_), fingerprint),
      system_(parts_.front().shard.get()),
      rerouted_(system_->env()) {
  Index();
}

void Shards::Index() {
  positions_.clear();
  group_positions_.clear();
  for (size_t i = 0; i < parts_.size(); ++i) {
    parts_[i].shard->SetBuckets(parts_[i].buckets);
    positions_.emplace(parts_[i].id, i);
    group_positions_.emplace(parts_[i].shard->group(), i);
  }
}

void Shards::Follow(placement::Directory directory, const MakeShard& make_shard) {
  const std::vector<placement::ShardRow>& rows = directory.shards;
  // A row that has changed may have another leader. A new group has none yet.
  std::vector<Shard*> changed;
  for (const placement::ShardRow& row : rows) {
    const auto known = group_positions_.find(row.group);
    if (elastic() && known != group_positions_.end() && row != directory_.shards[known->second])
      changed.push_back(parts_[known->second].shard.get());
  }
  const auto same = [](const Part& part, const placement::ShardRow& row) {
    return part.shard->group() == row.group && part.ref() == ShardRef{row.id, row.epoch};
  };
  if (!elastic() || !std::ranges::equal(parts_, rows, same)) Regroup(rows, make_shard);
  for (size_t i = 0; i < rows.size(); ++i) parts_[i].shard->SetPlacement(rows[i]);
  FollowTargets(directory.Targets(), make_shard);
  holders_of_all_.assign(rows.front().voters.begin(), rows.front().voters.end());
  std::erase_if(holders_of_all_, [&rows](NodeId node) {
    return std::ranges::any_of(rows, [node](const auto& row) { return !row.HasVoter(node); });
  });
  // All nodes of a large cluster would ask the same replicas at once, mostly without need.
  if (has_many_nodes()) changed.clear();
  for (const Shard* const shard : changed) shard->DoubtLeader();
  directory_ = std::move(directory);
  FreeRetired();
  rerouted_.Notify();
}

void Shards::Regroup(const std::vector<placement::ShardRow>& rows, const MakeShard& make_shard) {
  if (!elastic()) system_without_quads_ = std::move(parts_.front().shard);
  std::map<GroupId, std::unique_ptr<Shard>> former;
  for (Part& part : std::exchange(parts_, {})) {
    if (part.shard == nullptr) continue;
    const GroupId group = part.shard->group();
    former.emplace(group, std::move(part.shard));
  }
  for (const placement::ShardRow& row : rows) {
    std::unique_ptr<Shard> shard;
    if (auto kept = former.extract(row.group)) {
      shard = std::move(kept.mapped());
    } else if (auto decided = targets_.extract(row.group)) {
      shard = std::move(decided.mapped());
    } else if (const auto back = std::ranges::find(retired_, row.group, &Shard::group);
               back != retired_.end()) {
      // Only a system group that was recovered from an older copy names a retired group again.
      shard = std::move(*back);
      retired_.erase(back);
    }
    QR_CHECK(shard == nullptr || shard->buckets() == row.buckets)
        << "group " << row.group << " has changed its buckets";
    if (shard == nullptr) shard = make_shard(row.group);
    shard->OnReroute([this] { rerouted_.Notify(); });
    parts_.push_back({row.id, row.buckets, row.epoch, std::move(shard)});
  }
  for (auto& [group, shard] : former) {
    shard->Retire();
    retired_.push_back(std::move(shard));
  }
  map_ = ShardMap(BeginsOf(parts_), system_->state().PartitionerOf(rows.front().group));
  Index();
  ++generation_;
}

void Shards::FollowTargets(std::span<const placement::ShardRow> rows, const MakeShard& make_shard) {
  std::map<GroupId, std::unique_ptr<Shard>> former = std::exchange(targets_, {});
  for (const placement::ShardRow& row : rows) {
    auto kept = former.extract(row.group);
    std::unique_ptr<Shard>& shard = targets_[row.group];
    shard = kept ? std::move(kept.mapped()) : make_shard(row.group);
    shard->SetBuckets(row.buckets);
    shard->SetPlacement(row);
  }
  for (auto& [group, shard] : former) {
    shard->Retire();
    retired_.push_back(std::move(shard));
  }
}

void Shards::CountJoin(const std::vector<txn::ReadPattern>& patterns) {
  if (size() <= 2 || (patterns.size() < 2 && !partitioner().has_families())) return;
  std::set<GroupId> groups;
  for (const txn::ReadPattern& pattern : patterns) {
    for (const size_t position : map_.PositionsOf(pattern)) {
      groups.insert(parts_[position].shard->group());
      // A request that reads every shard says nothing about which of them belong together.
      if (groups.size() > JoinCounts::kShardsMax || groups.size() == size()) return;
    }
  }
  joins_.Count(groups);
}

void Shards::FollowPartitioner() {
  const Partitioner& stored = system_->state().PartitionerOf(parts_.front().shard->group());
  if (stored != partitioner() && stored.PlacesLike(partitioner()))
    map_ = ShardMap(BeginsOf(parts_), stored);
}

void Shards::FreeRetired() {
  if (retired_.size() <= kRetiredKept) return;
  const auto unused = [](const std::unique_ptr<Shard>& shard) {
    return !shard->is_local() && !shard->pinned() && shard->IsRetiredFor(kRetiredKeptFor);
  };
  const auto kept = retired_.end() - kRetiredKept;
  retired_.erase(std::remove_if(retired_.begin(), kept, unused), kept);
}

Shard* Shards::OfGroup(GroupId group) const {
  if (group == system_->group()) return system_;
  if (const auto found = group_positions_.find(group); found != group_positions_.end())
    return parts_[found->second].shard.get();
  if (const auto target = targets_.find(group); target != targets_.end())
    return target->second.get();
  const auto retired = std::ranges::find(retired_, group, &Shard::group);
  return retired == retired_.end() ? nullptr : retired->get();
}

std::vector<Shard*> Shards::Retired() const {
  std::vector<Shard*> all;
  all.reserve(retired_.size());
  for (const std::unique_ptr<Shard>& shard : retired_) all.push_back(shard.get());
  return all;
}

std::span<const Shards::Part> Shards::Overlapping(BucketRange buckets) const {
  const size_t first = map_.OfBucket(buckets.begin);
  return std::span(parts_).subspan(first, map_.OfBucket(buckets.end - 1) + 1 - first);
}

bool Shards::enrols_sessions() const {
  return system_->formats() >= replica::kWireVersionEnrolledSessions &&
         system_->state().growth().has_value();
}

uint32_t Shards::HomeBucketOf(const txn::SessionId& session) const {
  const std::optional<store::GraphState::Growth> growth = system_->state().growth();
  return growth ? txn::HomeBucketOf(session, growth->index) : 0;
}

bool HasCaughtUp(const Shards& shards, const replica::ReplicaHost& replicas) {
  if (shards.elastic()) return replicas.status(kSystemGroup).caught_up;
  return std::ranges::all_of(replicas.groups(),
                             [&](GroupId group) { return replicas.status(group).caught_up; });
}

std::vector<NodeId> NodesHolding(const Shards& shards, const replica::ReplicaHost& replicas,
                                 size_t position) {
  if (shards.elastic()) return shards.directory().shards[position].voters;
  if (!shards[position].is_local()) return {};
  const raft::Configuration& members = replicas.raft(shards[position].group()).configuration();
  std::vector<NodeId> nodes = members.voters();
  std::erase_if(nodes, [&members](NodeId node) { return members.IsWitness(node); });
  return nodes;
}

bool KnowsDirectoryLeader(const Shards& shards, const replica::ReplicaHost& replicas) {
  return shards.elastic() && replicas.leader(kSystemGroup).has_value();
}

uint64_t KeyWithHomeIn(BucketRange buckets, uint64_t key) {
  const uint64_t drawn = key % kShardBucketCount;
  return key - drawn + buckets.begin + drawn % (buckets.end - buckets.begin);
}

bool Shards::LacksRoomForDirectory() const {
  return elastic() && IsExhausted(SpaceOn(system_->env().disk()).value_or(DiskSpace()));
}

// A tenth more allows for the drift of this node's clock.
Task<void> Shards::OutlastOpenAccessLease() const {
  if (const std::optional<Duration> lease = open_access_lease())
    co_await Sleep(system_->env().executor(), *lease * 11 / 10);
}

Status Shards::CheckServesData() const {
  return elastic() ? CheckNotRestoring(system_->state().records()) : OkStatus();
}

Status Shards::CheckMajority(ShardId shard) const {
  if (!without_majority_.contains(shard) || !positions_.contains(shard)) return OkStatus();
  std::string nodes;
  for (const NodeId node : directory_.shards[positions_.at(shard)].voters)
    StrAppend(&nodes, nodes.empty() ? "" : ", ", node);
  return Unavailable("shard ", shard, " has lost the majority of its replicas, which lie on nodes ",
                     nodes,
                     ": `quadraft node list` shows which of them to start, and `quadraft shard ",
                     "recover ", shard, "` what going on without them would lose");
}

StatusOr<Shard*> Shards::Find(ShardRef ref) const {
  const auto found = positions_.find(ref.id);
  if (found == positions_.end() || parts_[found->second].epoch != ref.epoch) {
    return Unavailable("this node has no shard ", ref.id, " at epoch ", ref.epoch);
  }
  return parts_[found->second].shard.get();
}

Status Shards::CheckGeneration(uint64_t generation) const {
  if (generation == partitioner().generation()) return OkStatus();
  return Unavailable("the partitioner of the cluster has changed during the request");
}

uint64_t Shards::WireNumberOf(const Shard& shard) const {
  if (elastic()) return kFirstGroupWireNumber + shard.group().value();
  return group_positions_.at(shard.group());
}

std::optional<ShardRef> Shards::FromWireNumber(uint64_t number) const {
  if (!elastic()) {
    if (number >= parts_.size()) return std::nullopt;
    return parts_[number].ref();
  }
  if (number < kFirstGroupWireNumber) return std::nullopt;
  const auto found = group_positions_.find(GroupId(number - kFirstGroupWireNumber));
  if (found == group_positions_.end()) return std::nullopt;
  return parts_[found->second].ref();
}

Status Shards::WireNumberError(uint64_t number) const {
  if (number >= kFirstGroupWireNumber) {
    return Unavailable("the directory of the node that was asked has no group ",
                       number - kFirstGroupWireNumber);
  }
  if (elastic()) return Unavailable("the cluster has become elastic");
  return DataLoss("the request names a shard that the cluster does not have; nothing was done");
}

Shards::Coverage Shards::coverage() const {
  if (elastic()) return Coverage::kAssignedShards;
  return awaits_directory() ? Coverage::kUnknown : Coverage::kWholeDataset;
}

uint64_t Shards::quad_count() const {
  uint64_t quads = 0;
  for (const Part& part : parts_) {
    if (part.shard->is_local()) quads += part.shard->state().quad_count();
  }
  return quads;
}

Hash128 Shards::content_digest() const {
  Hash128 digest;
  for (const Part& part : parts_) {
    if (part.shard->is_local()) digest.Add(part.shard->state().content_digest());
  }
  return digest;
}

}  // namespace quadraft::node
