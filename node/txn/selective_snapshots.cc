// The part of CrossShardSnapshots that copies a few quads: those that a selective query reads
// (docs/adr/0064-copied-quads.md), and the entries of key indexes.
#include <algorithm>
#include <set>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/txn/cross_shard_snapshots.h"
#include "sparql/update/view_of_quads.h"

namespace quadraft::node {
namespace {

// Returns the positions of the shards that can have quads of `patterns`, or nullopt unless each
// pattern has a subject or a located key.
std::optional<std::set<size_t>> LocatedShards(const std::vector<txn::ReadPattern>& patterns,
                                              const KeyLocations* located, const Shards& shards) {
  if (located == nullptr || located->generation != shards.partitioner().generation())
    return std::nullopt;
  std::set<size_t> positions;
  for (const txn::ReadPattern& pattern : patterns) {
    if (pattern.subject) {
      for (const size_t position : shards.map().PositionsOf(pattern)) positions.insert(position);
      continue;
    }
    if (!pattern.predicate || !pattern.object) return std::nullopt;
    const auto found = located->buckets.find({*pattern.predicate, *pattern.object});
    if (found == located->buckets.end()) return std::nullopt;
    for (const uint32_t bucket : found->second) positions.insert(shards.map().OfBucket(bucket));
  }
  return positions;
}

}  // namespace

// The other half of the time is left for the ordinary way, which tries every replica.
Duration CrossShardSnapshots::CopyTimeout(MonotonicTime deadline) const {
  return std::min(kAttemptTimeout, (deadline - env_.clock().Now()) / 2);
}

Task<std::shared_ptr<const KeyLocations>> CrossShardSnapshots::LocateKeys(const KeyLookups& lookups,
                                                                          Timestamp at,
                                                                          MonotonicTime deadline,
                                                                          uint64_t* copied_bytes) {
  const auto is_local = [](const Shards::Part& part) { return part.shard->serves_own_reads(); };
  if (lookups.keys.empty() || std::ranges::all_of(shards_.all(), is_local)) co_return nullptr;
  const Partitioner partitioner = shards_.partitioner();
  std::vector<txn::ReadPattern> patterns;
  patterns.reserve(lookups.keys.size());
  for (const KeyLookups::Key& key : lookups.keys) patterns.push_back(key.entries);
  Asked asked = ShardsOf(patterns);
  asked.TreatAllAsRemote(shards_);
  const auto entries =
      co_await remote_.CopyQuads(asked.remote, patterns, at, CopyTimeout(deadline), copied_bytes);
  if (!entries) co_return nullptr;
  const auto located = std::make_shared<KeyLocations>();
  located->generation = partitioner.generation();
  for (const auto& [predicate, object, pattern] : lookups.keys) {
    std::vector<uint32_t>& buckets = located->buckets[{predicate, object}];
    for (const rdf::Quad& entry : *entries) {
      if (entry.subject != pattern.subject || entry.graph != pattern.graph) continue;
      const std::optional<uint32_t> bucket = BucketInEntry(entry);
      if (!bucket) co_return nullptr;
      buckets.push_back(*bucket);
    }
    if (buckets.empty() && lookups.hides_misses)
      buckets.push_back(partitioner.BucketOf(pattern.subject.value(), predicate));
  }
  SIM_SOMETIMES(true, "read-by-key-index");
  co_return located;
}

Task<std::optional<ReadSnapshot>> CrossShardSnapshots::LocateAndCopy(
    Wanted& wanted, Timestamp at, MonotonicTime deadline,
    std::shared_ptr<const KeyLocations>* located) {
  const KeyLookupsAt lookups_at = std::exchange(wanted.key_lookups, nullptr);
  std::vector<txn::ReadPattern> selective = std::exchange(wanted.selective, {});
  // Older records might still have an index that the updates up to `at` no longer write.
  if (lookups_at != nullptr &&
      (oracle_.HasAppliedAsOf(at) || QR_MUTANT("dropped-key-index-used"))) {
    KeyLookups lookups = lookups_at(at);
    *located = co_await LocateKeys(lookups, at, deadline, &wanted.copied_bytes);
    if (*located != nullptr && !lookups.selective.empty()) selective = std::move(lookups.selective);
  }
  if (selective.empty() || !oracle_.has_marks() || SIM_MAYBE("few-quads-not-copied"))
    co_return std::nullopt;
  Asked asked;
  if (const auto positions = LocatedShards(selective, located->get(), shards_)) {
    for (const size_t position : *positions) asked.remote.push_back(shards_.part(position).ref());
  } else {
    asked = ShardsOf(selective);
    if (asked.remote.empty()) co_return std::nullopt;
    asked.TreatAllAsRemote(shards_);
  }
  std::optional<std::vector<rdf::Quad>> quads(std::in_place);
  if (!asked.remote.empty()) {
    quads = co_await remote_.CopyQuads(asked.remote, selective, at, CopyTimeout(deadline),
                                       &wanted.copied_bytes);
  }
  if (!quads) co_return std::nullopt;
  auto view = sparql::ViewOfQuads(*quads, at);
  if (!view.ok()) co_return std::nullopt;
  SIM_SOMETIMES(true, "read-of-copied-quads");
  DatasetView copy{.view = *std::move(view),
                   .digest = DigestOfMoment(at),
                   .quads = quads->size(),
                   .exact = false,
                   .copied_bytes = wanted.copied_bytes};
  co_return ReadSnapshot{.at = at, .dataset = std::move(copy)};
}

}  // namespace quadraft::node
