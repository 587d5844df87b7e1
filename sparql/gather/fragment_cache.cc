#include "sparql/gather/fragment_cache.h"

#include <iterator>

namespace quadraft::sparql {
namespace {

constexpr size_t kCacheBytesPerEntry = 256, kCacheBytesPerPage = 80;

size_t BytesOfEntry(const FragmentCache::Entry& entry) {
  size_t bytes = kCacheBytesPerEntry;
  for (const auto& page : entry.pages) bytes += kCacheBytesPerPage + page->size();
  return bytes;
}

}  // namespace

void FragmentCache::SetBytesMax(size_t bytes_max) {
  const std::lock_guard lock(mutex_);
  bytes_max_ = bytes_max;
  Trim();
}

bool FragmentCache::HasRoomFor(size_t bytes) const {
  const std::lock_guard lock(mutex_);
  return bytes < bytes_max_ / kEntryShare;
}

std::shared_ptr<const FragmentCache::Entry> FragmentCache::Find(const Hash128& key) {
  const std::lock_guard lock(mutex_);
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return entries_.front().second;
}

void FragmentCache::Insert(const Hash128& key, Entry entry) {
  const std::lock_guard lock(mutex_);
  if (const auto older = by_key_.find(key); older != by_key_.end()) Erase(older->second);
  stats_.bytes += BytesOfEntry(entry);
  entries_.emplace_front(key, std::make_shared<const Entry>(std::move(entry)));
  by_key_.emplace(key, entries_.begin());
  Trim();
}

void FragmentCache::CountUse(bool hit) {
  const std::lock_guard lock(mutex_);
  ++(hit ? stats_.hits : stats_.misses);
}

FragmentCache::Stats FragmentCache::stats() const {
  const std::lock_guard lock(mutex_);
  return stats_;
}

void FragmentCache::Erase(Entries::iterator entry) {
  stats_.bytes -= BytesOfEntry(*entry->second);
  by_key_.erase(entry->first);
  entries_.erase(entry);
}

void FragmentCache::Trim() {
  for (; stats_.bytes > bytes_max_; ++stats_.evictions) Erase(std::prev(entries_.end()));
}

}  // namespace quadraft::sparql
