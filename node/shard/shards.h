// The shards of the dataset as this node has them: which there are, and in which one a quad lives.
//
//   Shard& accounts = shards.system();
//   const ShardRef ref = shards.RefOf(quad.subject);
//   QR_ASSIGN_OR_RETURN(Shard* const shard, shards.Find(ref));
//
// A quad lives in the shard that has the bucket of its subject (core/shard/bucket.h), whatever its
// graph, so all copies of a triple share a shard.
#ifndef QUADRAFT_NODE_SHARD_SHARDS_H_
#define QUADRAFT_NODE_SHARD_SHARDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/meta/meta_state.h"
#include "core/rdf/term.h"
#include "core/shard/bucket.h"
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
  ShardMap(std::vector<uint32_t> begins, FingerprintOf fingerprint);

  size_t size() const { return begins_.size(); }
  uint32_t BucketOf(const rdf::Term& subject) const;
  // Both return a position.
  size_t OfBucket(uint32_t bucket) const;
  size_t Of(const rdf::Term& subject) const { return OfBucket(BucketOf(subject)); }
  BucketRange RangeAt(size_t position) const;

 private:
  std::vector<uint32_t> begins_;
  FingerprintOf fingerprint_;
};

class Shards {
 public:
  struct Part {
    ShardId id;
    BucketRange buckets;
    uint64_t epoch = 1;
    std::unique_ptr<Shard> shard;
    ShardRef ref() const { return {id, epoch}; }
  };
  // `parts` are in the order of their buckets, without gaps.
  Shards(std::vector<Part> parts, ShardMap::FingerprintOf fingerprint);

  size_t size() const { return parts_.size(); }
  bool several() const { return parts_.size() > 1; }
  const std::vector<Part>& all() const { return parts_; }
  const ShardMap& map() const { return map_; }

  // The shard that holds the cluster's metadata and sessions beside its quads.
  Shard& system() const { return *parts_.front().shard; }
  ShardRef RefOf(const rdf::Term& subject) const { return parts_[map_.Of(subject)].ref(); }
  const Part& OfBucket(uint32_t bucket) const { return parts_[map_.OfBucket(bucket)]; }
  // Returns Unavailable if no shard has that id and epoch now. The caller routes again.
  StatusOr<Shard*> Find(ShardRef ref) const;

  // The released RPC methods name a shard by its position, which is fixed when the cluster is
  // founded. Only their encoders and decoders may use these two. `ref` must be current.
  uint64_t WireNumberOf(ShardRef ref) const { return positions_.at(ref.id); }
  std::optional<ShardRef> FromWireNumber(uint64_t number) const;

  // These visit the shards in the order of their buckets. A position must not be kept or sent.
  Shard& operator[](size_t position) const { return *parts_[position].shard; }
  const Part& part(size_t position) const { return parts_[position]; }
  // The released name of system().
  Shard& first() const { return system(); }

  // Sums over all shards, which may have applied their logs up to different timestamps.
  uint64_t quad_count() const;
  Hash128 content_digest() const;

 private:
  const std::vector<Part> parts_;
  const ShardMap map_;
  std::map<ShardId, size_t> positions_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SHARDS_H_
