#include "node/shard/shards.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "store/read/term_id.h"

namespace quadraft::node {

static_assert(store::kBucketCount == kShardBucketCount);

namespace {

std::vector<uint32_t> BeginsOf(const std::vector<Shards::Part>& parts) {
  std::vector<uint32_t> begins;
  begins.reserve(parts.size());
  for (const Shards::Part& part : parts) begins.push_back(part.buckets.begin);
  return begins;
}

}  // namespace

ShardMap::ShardMap(std::vector<uint32_t> begins, FingerprintOf fingerprint)
    : begins_(std::move(begins)), fingerprint_(fingerprint) {
  QR_CHECK(!begins_.empty() && begins_.front() == 0);
}

uint32_t ShardMap::BucketOf(const rdf::Term& subject) const {
  return store::BucketOf(fingerprint_(rdf::EncodeTerm(subject)));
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
    : parts_(std::move(parts)), map_(BeginsOf(parts_), fingerprint) {
  for (size_t i = 0; i < parts_.size(); ++i) positions_.emplace(parts_[i].id, i);
}

StatusOr<Shard*> Shards::Find(ShardRef ref) const {
  const auto found = positions_.find(ref.id);
  if (found == positions_.end() || parts_[found->second].epoch != ref.epoch) {
    return Unavailable("this node has no shard ", ref.id, " at epoch ", ref.epoch);
  }
  return parts_[found->second].shard.get();
}

std::optional<ShardRef> Shards::FromWireNumber(uint64_t number) const {
  if (number >= parts_.size()) return std::nullopt;
  return parts_[number].ref();
}

uint64_t Shards::quad_count() const {
  uint64_t quads = 0;
  for (const Part& part : parts_) quads += part.shard->state().quad_count();
  return quads;
}

Hash128 Shards::content_digest() const {
  Hash128 digest;
  for (const Part& part : parts_) digest.Add(part.shard->state().content_digest());
  return digest;
}

}  // namespace quadraft::node
