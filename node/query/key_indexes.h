// The builds of key indexes that updates must write and that queries may use, as far as this node
// has applied the cluster metadata (docs/adr/0067-key-indexes.md). node/indexes/key_builder.h
// writes their records.
//
//   KeyIndexes indexes(shards);
//   if (const auto builds = indexes.InUse()) entries = EntryWritesOf(*builds, writes);
//
// Use it on the event loop only.
#ifndef QUADRAFT_NODE_QUERY_KEY_INDEXES_H_
#define QUADRAFT_NODE_QUERY_KEY_INDEXES_H_

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "node/shard/shards.h"
#include "node/txn/key_entries.h"

namespace quadraft::node {

// The id of a build follows this prefix.
inline constexpr std::string_view kKeyBuildRecords = "index/keys/";
inline constexpr uint32_t kFormatsWithKeyIndexes = 17;

StatusOr<proto::KeyBuildRecord> DecodeKeyBuild(std::string_view id, std::string_view value);

class KeyIndexes {
 public:
  // `shards` must outlive this object.
  explicit KeyIndexes(const Shards& shards) : shards_(shards) {}

  // Returns false if every node holds every shard by design, so that entries would help no query.
  bool are_kept() const { return !shards_.directory().shards.empty(); }
  // Returns a hash of all that makes entries wrong when it changes. A recovery or a restore may
  // lose some, and another partitioner gives the quads other buckets.
  uint64_t layout() const;
  // Returns true if updates must write the entries of this build.
  bool IsLive(const proto::KeyBuildRecord& build) const;

  // Returns null if there is no build. The pointer stays the same until a build is added, becomes
  // ready or is retired, and the other fields of its records may be older.
  const std::shared_ptr<const KeyBuilds>& InUse();

 private:
  const txn::RecordTable& records() const { return shards_.system().state().records(); }

  const Shards& shards_;
  txn::RecordSummary records_seen_;
  uint64_t shards_seen_ = 0;
  // `in_use_` follows from these records of indexes and this layout, which is zero unless are_kept.
  std::pair<txn::RecordSummary, uint64_t> decoded_;
  std::shared_ptr<const KeyBuilds> in_use_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_KEY_INDEXES_H_
