// A node's cache of what shards have answered to fragments: rows, and estimates for plans.
//
// An entry names the version of the shard that it came from, and is used only once the shard has
// confirmed that version for the query's timestamp. So a hit saves the shard's work and the bytes,
// but not the round trip, and is never stale. Any thread may use the cache.
#ifndef QUADRAFT_SPARQL_GATHER_FRAGMENT_CACHE_H_
#define QUADRAFT_SPARQL_GATHER_FRAGMENT_CACHE_H_

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>  // lint: allow determinism: the workers of all queries share the cache
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"

namespace quadraft::sparql {

class FragmentCache {
 public:
  struct Entry {
    Hash128 version;
    uint64_t rows = 0;
    std::vector<std::shared_ptr<const std::string>> pages;
  };
  struct Stats {
    uint64_t hits = 0, misses = 0, evictions = 0;
    size_t bytes = 0;
  };

  // No entry takes more than this part of the cache, so that one answer does not empty it.
  static constexpr size_t kEntryShare = 32;

  // A new cache has no room.
  void SetBytesMax(size_t bytes_max);
  bool HasRoomFor(size_t bytes) const;

  // The key covers the fragment with its grants, the keys and the shard. Returns null without an
  // entry.
  std::shared_ptr<const Entry> Find(const Hash128& key);
  // Evicts the entries that were used longest ago.
  void Insert(const Hash128& key, Entry entry);
  // Counts whether a shard has confirmed an entry.
  void CountUse(bool hit);

  Stats stats() const;

 private:
  using Entries = std::list<std::pair<Hash128, std::shared_ptr<const Entry>>>;

  void Erase(Entries::iterator entry);
  void Trim();

  mutable std::mutex mutex_;
  size_t bytes_max_ = 0;
  // The entry that was used last comes first.
  Entries entries_;
  std::map<Hash128, Entries::iterator> by_key_;
  Stats stats_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_FRAGMENT_CACHE_H_
