// The shards of the dataset as this node has them: which there are, and in which one a quad lives.
//
//   Shard& accounts = shards.system();
//   const ShardRef ref = shards.part(shards.map().Of(quad)).ref();
//   QR_ASSIGN_OR_RETURN(Shard* const shard, shards.Find(ref));
//
// A quad lives in the shard that has its bucket (core/shard/partitioner.h), whatever its
// graph, so all copies of a triple share a shard.
//
// In an elastic cluster shards split and merge at any time. A Part, a position, map() and
// directory() are therefore valid only until the next wait. A Shard, a ShardRef and a copy of the
// map may be kept, and then speak of the shards as they were.
#ifndef QUADRAFT_NODE_SHARD_SHARDS_H_
#define QUADRAFT_NODE_SHARD_SHARDS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/meta/meta_state.h"
#include "core/rdf/term.h"
#include "core/shard/partitioner.h"
#include "node/base/signal.h"
#include "node/shard/join_counts.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// The Raft group of the system shard, which is the only shard in most clusters. The members of the
// cluster are those of this group.
inline constexpr GroupId kSystemGroup = meta::MetaData::kFirstGroup;
// The released name of kSystemGroup.
inline constexpr GroupId kDataGroup = kSystemGroup;

// Names a shard as it was when the reference was made. A shard's epoch rises whenever its range
// changes, so a reference never comes to mean other quads.
struct ShardRef {
  ShardId id;
  uint64_t epoch = 1;
  auto operator<=>(const ShardRef&) const = default;
};

// An immutable division of the buckets into ranges, which workers may copy. A position is the
// number of a range in the order of the buckets, and means nothing outside this map.
class ShardMap {
 public:
  using FingerprintOf = Hash128 (*)(std::string_view encoded);
  // `begins` has the first bucket of each range, ascending from 0. `fingerprint` is the
  // dictionary's, whose ids hold the buckets.
  ShardMap(std::vector<uint32_t> begins, FingerprintOf fingerprint)
      : ShardMap(std::move(begins), Partitioner().WithFingerprint(fingerprint)) {}
  ShardMap(std::vector<uint32_t> begins, Partitioner partitioner);

  size_t size() const { return begins_.size(); }
  const Partitioner& partitioner() const { return partitioner_; }
  BucketRange RangeAt(size_t position) const;
  uint32_t BucketOf(const rdf::Quad& quad) const {
    return partitioner_.BucketOf(quad.subject, quad.predicate);
  }
  // Both return a position.
  size_t OfBucket(uint32_t bucket) const;
  size_t Of(const rdf::Quad& quad) const { return OfBucket(BucketOf(quad)); }
  // These return the buckets and the positions that can have quads of a pattern, ascending.
  std::vector<BucketRange> BucketsOf(const txn::ReadPattern& pattern) const {
    return partitioner_.BucketsOf(pattern.subject, partitioner_.FamilyIfKnown(pattern.predicate));
  }
  std::vector<size_t> PositionsOf(const txn::ReadPattern& pattern) const {
    return ShardsOverlapping(BucketsOf(pattern),
                             [this](uint32_t bucket) { return OfBucket(bucket); });
  }

  // If the partitioner has families, these two speak only of the subject's rdf:type.
  uint32_t BucketOf(const rdf::Term& subject) const;
  size_t Of(const rdf::Term& subject) const { return OfBucket(BucketOf(subject)); }

 private:
  std::vector<uint32_t> begins_;
  Partitioner partitioner_;
};

class Shards {
 public:
  // A retired Shard is freed once it has no replica and no pin, and has been retired for this long,
  // unless it is among the last kRetiredKept. No wait without a pin comes near that time.
  static constexpr Duration kRetiredKeptFor = seconds(600);
  static constexpr size_t kRetiredKept = 64;
  // See has_many_nodes.
  static constexpr size_t kManyNodes = 37;

  struct Part {
    ShardId id;
    BucketRange buckets;
    uint64_t epoch = 1;
    std::unique_ptr<Shard> shard;
    ShardRef ref() const { return {id, epoch}; }
  };
  // `parts` are in the order of their buckets, without gaps, and the first is the system shard.
  Shards(std::vector<Part> parts, ShardMap::FingerprintOf fingerprint);
  Shards(const Shards&) = delete;
  Shards& operator=(const Shards&) = delete;

  // Takes the directory of an elastic cluster. With the first one, the system shard stops being one
  // of the parts. A shard whose group the directory lacks is retired, and keeps its replica.
  using MakeShard = std::function<std::unique_ptr<Shard>(GroupId)>;
  void Follow(placement::Directory directory, const MakeShard& make_shard);
  // Takes the redacted plan from the store, so that answers and backups have that one too.
  void FollowPartitioner();
  // Returns the object of a present or a retired group, or of a target of a change of the
  // partitioner. Returns null for any other group.
  Shard* OfGroup(GroupId group) const;
  // Returns the retired shards that are not freed yet, the oldest first.
  std::vector<Shard*> Retired() const;
  // This rises whenever the parts get other groups.
  uint64_t generation() const { return generation_; }

  // A request that a shard could not serve reads reroutes() before its attempt, and afterwards
  // awaits AwaitReroute. That returns after `pause`, or as soon as the directory has changed or a
  // shard has thawed or got a leader.
  uint64_t reroutes() const { return rerouted_.count(); }
  Task<void> AwaitReroute(uint64_t seen, Duration pause) {
    return rerouted_.After(seen, system_->env().clock().Now() + pause);
  }

  bool elastic() const { return !directory_.shards.empty(); }
  // Returns true if the cluster has so many nodes that a node rarely asks the same one twice.
  bool has_many_nodes() const { return directory_.nodes.size() >= kManyNodes; }
  // Returns the nodes to which the directory assigns every shard.
  const std::vector<NodeId>& holders_of_all() const { return holders_of_all_; }
  // Its rows are in the order of the parts. It is empty in a classic cluster.
  const placement::Directory& directory() const { return directory_; }

  // Says that the cluster is elastic, or will be once it is founded. Until this node has the
  // directory, it knows nothing of the quads and must serve none.
  void AwaitDirectory() { awaits_directory_ = true; }
  bool awaits_directory() const {
    return !elastic() && (awaits_directory_ || system_->state().growth());
  }

  // Returns true if this node keeps its replica of `group` for as long as it is a member. Other
  // replicas come and go as shards move, split and merge.
  bool IsPermanent(GroupId group) const { return group == kSystemGroup || !elastic(); }
  // Returns true if this node has a directory, and its disk is too full to log changes to it.
  bool LacksRoomForDirectory() const;
  // Returns Unavailable while a restore keeps the cluster from serving data.
  Status CheckServesData() const;

  // The next four hold what the leader of the system group last answered to this node's report.
  // CheckMajority returns Unavailable for a shard that has too few live replicas. That may be out
  // of date, so use it only to give up after an attempt has failed.
  void SetWithoutMajority(std::set<ShardId> shards) { without_majority_ = std::move(shards); }
  Status CheckMajority(ShardId shard) const;
  // A node that has left gets no further changes of the accounts, so it must serve no client.
  void SetLeft(bool left) { system_->SetLeft(left); }
  bool has_left() const { return system_->has_left(); }

  // Returns true if timestamps come from the oracle, and false if they are log indexes.
  bool stamped() const { return several() || elastic(); }
  // Returns how long a node may rely on its knowledge that no login is required. Returns nullopt if
  // there is no such lease, because the read barrier for the data also covers the accounts.
  std::optional<Duration> open_access_lease() const {
    return stamped() ? std::optional(Shard::kOpenAccessLease) : std::nullopt;
  }
  // Waits until no node can still serve a request by records that were replaced before the call.
  Task<void> OutlastOpenAccessLease() const;

  size_t size() const { return parts_.size(); }
  bool several() const { return parts_.size() > 1; }
  const std::vector<Part>& all() const { return parts_; }
  const ShardMap& map() const { return map_; }
  const Partitioner& partitioner() const { return map_.partitioner(); }

  // The shard that holds the cluster's metadata. It is local on every node. In a classic cluster
  // it is the first part, and in an elastic one it has no quads.
  Shard& system() const { return *system_; }

  // Returns the shard that keeps a session. Sessions from before the cluster became elastic stay in
  // the first one.
  const Part& HomeOf(const txn::SessionId& session) const {
    return OfBucket(HomeBucketOf(session));
  }
  uint32_t HomeBucketOf(const txn::SessionId& session) const;
  // Returns true if sessions have homes in all shards, and every node can run the protocol of
  // enrolled ones. An older leader also takes no update in a session without a transaction.
  bool enrols_sessions() const;
  const Part& OfBucket(uint32_t bucket) const { return parts_[map_.OfBucket(bucket)]; }
  // Returns the parts that have any of `buckets`, which must not be empty.
  std::span<const Part> Overlapping(BucketRange buckets) const;
  // Returns Unavailable if no shard has that id and epoch now. The caller routes again.
  StatusOr<Shard*> Find(ShardRef ref) const;

  // Returns Unavailable unless the shards follow that generation of the partitioner. The same
  // buckets have other quads in another one.
  Status CheckGeneration(uint64_t generation) const;
  // `ref` must be current.
  BucketRange BucketsOf(ShardRef ref) const { return parts_[positions_.at(ref.id)].buckets; }

  // The RPC methods of a classic cluster name a shard by its position, which is fixed when the
  // cluster is founded. Those of an elastic cluster add its group to kFirstGroupWireNumber, and
  // each kind of node refuses the numbers of the other. Only encoders and decoders may use these.
  static constexpr uint64_t kFirstGroupWireNumber = uint64_t{1} << 16;
  uint64_t WireNumberOf(const Shard& shard) const;
  // `ref` must be current.
  uint64_t WireNumberOf(ShardRef ref) const { return WireNumberOf((*this)[positions_.at(ref.id)]); }
  // Returns the error for a number for which FromWireNumber returns nullopt. It is Unavailable if
  // only the directories of the two nodes may differ, and otherwise DataLoss.
  Status WireNumberError(uint64_t number) const;
  std::optional<ShardRef> FromWireNumber(uint64_t number) const;
  // Returns the group by which messages name a shard, or nullopt if they name it by its position.
  std::optional<GroupId> WireGroupOf(const Shard& shard) const {
    return elastic() ? std::optional(shard.group()) : std::nullopt;
  }

  // These visit the shards in the order of their buckets. A position must not be kept or sent.
  Shard& operator[](size_t position) const { return *parts_[position].shard; }
  const Part& part(size_t position) const { return parts_[position]; }
  // The shard must exist.
  size_t PositionOf(ShardId shard) const { return positions_.at(shard); }
  // Counts a request that reads these patterns, if they name a few of the shards.
  void CountJoin(const std::vector<txn::ReadPattern>& patterns);
  JoinCounts& joins() { return joins_; }

  // The released name of system().
  Shard& first() const { return system(); }

  // Says how much of the dataset the local replicas stand for.
  enum class Coverage {
    // Every member has a replica of every shard, so the sums below describe the dataset.
    kWholeDataset,
    // This node has the shards that the directory assigns to it, which may be all or none.
    kAssignedShards,
    // This node is waiting for the directory.
    kUnknown,
  };
  Coverage coverage() const;
  // Sums over the local replicas, which may have applied their logs up to different timestamps.
  uint64_t quad_count() const;
  Hash128 content_digest() const;

 private:
  void Index();
  void Regroup(const std::vector<placement::ShardRow>& rows, const MakeShard& make_shard);
  void FollowTargets(std::span<const placement::ShardRow> rows, const MakeShard& make_shard);
  void FreeRetired();

  std::vector<Part> parts_;
  ShardMap map_;
  Shard* const system_;
  std::map<ShardId, size_t> positions_;
  std::map<GroupId, size_t> group_positions_;
  // The targets of a change of the partitioner, which become parts when it is decided.
  std::map<GroupId, std::unique_ptr<Shard>> targets_;
  // The oldest is first.
  std::deque<std::unique_ptr<Shard>> retired_;
  uint64_t generation_ = 0;
  Signal rerouted_;
  placement::Directory directory_;
  std::vector<NodeId> holders_of_all_;
  // This owns the system shard of an elastic cluster.
  std::unique_ptr<Shard> system_without_quads_;
  bool awaits_directory_ = false;
  std::set<ShardId> without_majority_;
  JoinCounts joins_;
};

// Returns true once this node has had everything that the cluster had committed when the node
// started. In an elastic cluster only the system group counts, because a reader there uses only
// those local replicas that have caught up.
bool HasCaughtUp(const Shards& shards, const replica::ReplicaHost& replicas);

// Returns the voters that hold the quads of the shard at `position`, which excludes witnesses. The
// result is empty if this node does not know them.
std::vector<NodeId> NodesHolding(const Shards& shards, const replica::ReplicaHost& replicas,
                                 size_t position);

// Returns true if this node has a directory, and knows the leader of the group that keeps it.
bool KnowsDirectoryLeader(const Shards& shards, const replica::ReplicaHost& replicas);

// Returns a session's random `key`, changed so that the session's home is in `buckets`.
uint64_t KeyWithHomeIn(BucketRange buckets, uint64_t key);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SHARDS_H_
