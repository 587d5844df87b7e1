// The one cache of a store. It holds LevelDB's blocks and the blocks of rows and terms that were
// decoded from them, and evicts the least recently used of all.
//
//   const uint64_t owner = cache.NewOwner();
//   cache.Put(owner, number, block, bytes);
//   std::shared_ptr<const TermBlock> found = cache.Find<TermBlock>(owner, number);
//
// A part of the cache can be set aside for the rows of a group. They then displace only each other,
// and nothing else displaces them.
//
// It is thread-safe. An evicted value lives on for those who hold it.
#ifndef QUADRAFT_STORE_KV_SHARED_CACHE_H_
#define QUADRAFT_STORE_KV_SHARED_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "core/base/ids.h"
#include "store/kv/scan_admission.h"

namespace leveldb {
class Cache;
}  // namespace leveldb

namespace quadraft::store {

class SharedCache {
 public:
  explicit SharedCache(size_t bytes);
  ~SharedCache();

  // Returns a number that no other user of this cache has. The owner knows each value's type.
  uint64_t NewOwner();
  // Does the same for values that belong to `group`.
  uint64_t NewOwner(GroupId group);
  // Returns the part of `owner` that does not depend on its group.
  static uint64_t WithoutGroup(uint64_t owner);

  // Replaces the parts that are set aside, and evicts at once what no longer fits. Parts that would
  // take more than three quarters of the cache are scaled down together. Call it on the loop.
  void SetAside(const std::map<GroupId, uint64_t>& bytes);

  // Returns null if the value is not cached.
  template <typename T>
  std::shared_ptr<const T> Find(uint64_t owner, uint64_t number) {
    return std::static_pointer_cast<const T>(FindAny(owner, number));
  }
  // Finds the value of each pair of an owner and a number. For hundreds of scattered keys this is
  // several times faster than Find, because their accesses to memory overlap.
  void FindAll(std::span<const std::pair<uint64_t, uint64_t>> keys,
               std::span<std::shared_ptr<const void>> values);
  void Put(uint64_t owner, uint64_t number, std::shared_ptr<const void> value, size_t bytes);
  void Erase(uint64_t owner, uint64_t number);

  size_t capacity() const { return scans_.cache_bytes(); }
  ScanAdmission& scans() { return scans_; }
  leveldb::Cache& leveldb_cache() { return *cache_; }

 private:
  std::shared_ptr<const void> FindAny(uint64_t owner, uint64_t number);

  const std::unique_ptr<leveldb::Cache> cache_;
  ScanAdmission scans_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_SHARED_CACHE_H_
