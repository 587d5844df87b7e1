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
    : parts_(std::move(parts)),
      fingerprint_(fingerprint),
      map_(BeginsOf(parts_), fingerprint),
      system_(parts_.front().shard.get()) {
  Index();
}

void Shards::Index() {
  positions_.clear();
  for (size_t i = 0; i < parts_.size(); ++i) positions_.emplace(parts_[i].id, i);
}

void Shards::Follow(placement::Directory directory, const MakeShard& make_shard) {
  if (!elastic()) {
    system_without_quads_ = std::move(parts_.front().shard);
    parts_.resize(std::max(parts_.size(), directory.shards.size()));
  }
  QR_CHECK(parts_.size() == directory.shards.size()) << "shards neither split nor merge";
  for (size_t i = 0; i < parts_.size(); ++i) {
    const placement::ShardRow& row = directory.shards[i];
    Part& part = parts_[i];
    if (part.shard == nullptr) part = {row.id, row.buckets, row.epoch, make_shard(row.group)};
    QR_CHECK(part.shard->group() == row.group && part.buckets == row.buckets) << "shard " << row.id;
    part.shard->SetPlacement(row);
    if (elastic() && row != directory_.shards[i]) part.shard->DoubtLeader();
  }
  if (!elastic()) {
    map_ = ShardMap(BeginsOf(parts_), fingerprint_);
    Index();
  }
  directory_ = std::move(directory);
}

const Shards::Part& Shards::HomeOf(const txn::SessionId& session) const {
  const std::optional<store::GraphState::Growth> growth = system_->state().growth();
  if (!growth || session.index <= growth->index) return parts_.front();
  return OfBucket(static_cast<uint32_t>(session.key % kShardBucketCount));
}

bool HasCaughtUp(const Shards& shards, const replica::ReplicaHost& replicas) {
  if (shards.elastic()) return replicas.status(kSystemGroup).caught_up;
  return std::ranges::all_of(replicas.groups(),
                             [&](GroupId group) { return replicas.status(group).caught_up; });
}

uint64_t KeyWithHomeIn(BucketRange buckets, uint64_t key) {
  const uint64_t drawn = key % kShardBucketCount;
  return key - drawn + buckets.begin + drawn % (buckets.end - buckets.begin);
}

Status Shards::CheckMajority(ShardId shard) const {
  if (!without_majority_.contains(shard) || !positions_.contains(shard)) return OkStatus();
  std::string nodes;
  for (const NodeId node : directory_.shards[positions_.at(shard)].voters)
    StrAppend(&nodes, nodes.empty() ? "" : ", ", node);
  return Unavailable("shard ", shard, " has lost the majority of its replicas, which lie on nodes ",
                     nodes, ": `quadraft node list` shows which of them to start");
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
