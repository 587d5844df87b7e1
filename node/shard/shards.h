// The shards of the dataset, as this node has them: which there are, and in which one a quad lives.
//
//   shards.first()                          // Of a cluster with one, all there is.
//   shards[shards.map().Of(quad.subject)]
//
// A quad lives where the bucket of its subject belongs (core/shard/bucket.h), whatever its graph: so all copies of a triple share a shard.
#ifndef QUADRAFT_NODE_SHARD_SHARDS_H_
#define QUADRAFT_NODE_SHARD_SHARDS_H_

#include <cstdint>
#include <memory>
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

// Where each quad lives. May be copied, for workers.
class ShardMap {
 public:
  using FingerprintOf = Hash128 (*)(std::string_view encoded);
  // `begins`: the first bucket of each shard, ascending from 0. `fingerprint`: as of the dictionary, whose ids hold the buckets.
  ShardMap(std::vector<uint32_t> begins, FingerprintOf fingerprint);

  size_t size() const { return begins_.size(); }
  uint32_t BucketOf(const rdf::Term& subject) const;
  size_t OfBucket(uint32_t bucket) const;  // A shard's place in the order of buckets.
  size_t Of(const rdf::Term& subject) const { return OfBucket(BucketOf(subject)); }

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
  };
  // `parts`: by bucket, without gaps.
  Shards(std::vector<Part> parts, ShardMap::FingerprintOf fingerprint);

  size_t size() const { return parts_.size(); }
  bool several() const { return parts_.size() > 1; }
  Shard& first() const { return *parts_.front().shard; }
  Shard& operator[](size_t i) const { return *parts_[i].shard; }
  const Part& part(size_t i) const { return parts_[i]; }

  const ShardMap& map() const { return map_; }

  // Of all of them. While updates are applied the shards may be at different moments.
  uint64_t quad_count() const;
  Hash128 content_digest() const;

 private:
  const std::vector<Part> parts_;
  const ShardMap map_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SHARDS_H_
