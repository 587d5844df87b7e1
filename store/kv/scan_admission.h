// Decides which stretches of long scans enter the cache.
//
// If scans go round more blocks than the cache holds, it evicts each block just before its next
// use, and no read hits. So a stretch that is missed again after so much other scanning is mostly
// refused, which leaves the cached ones in place. Some are admitted all the same, so that the cache
// follows a new workload. The rule counts what all scans read, in whichever morsels and shards.
//
// It is thread-safe. A race may change a decision, which affects only speed.
#ifndef QUADRAFT_STORE_KV_SCAN_ADMISSION_H_
#define QUADRAFT_STORE_KV_SCAN_ADMISSION_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace quadraft::store {

class ScanAdmission {
 public:
  explicit ScanAdmission(size_t cache_bytes)
      : cache_bytes_(cache_bytes), misses_(kSlotsMin + cache_bytes / kCacheBytesPerSlot) {}

  size_t cache_bytes() const { return cache_bytes_; }

  // A scan has read a block of this size, from the cache or not.
  void NoteRead(size_t bytes) { read_bytes_.fetch_add(bytes, std::memory_order_relaxed); }

  // Notes that a scan misses the stretch with this key, and returns true if it should be cached.
  bool Admits(uint64_t owner, uint64_t number) {
    const uint64_t hash = Mix(Mix(owner) ^ number);
    const uint64_t now = read_bytes_.load(std::memory_order_relaxed) & kClockMask;
    const uint64_t note = (hash & ~kClockMask) | now;
    const uint64_t last = misses_[hash % misses_.size()].exchange(note, std::memory_order_relaxed);
    const bool missed_before = (last ^ note) <= kClockMask;
    return !missed_before || ((now - last) & kClockMask) <= cache_bytes_ ||
           Mix(note) % kOneAdmittedIn == 0;
  }

 private:
  static constexpr size_t kSlotsMin = 256, kCacheBytesPerSlot = 16u << 10;
  static constexpr uint64_t kOneAdmittedIn = 8;
  static constexpr uint64_t kClockMask = (uint64_t{1} << 48) - 1;

  static uint64_t Mix(uint64_t number) {
    number *= 0x9e3779b97f4a7c15u;
    return number ^ number >> 32;
  }

  const size_t cache_bytes_;
  std::atomic<uint64_t> read_bytes_ = 0;
  // A slot has read_bytes_ as of the last miss of a stretch, below some bits of the stretch's hash.
  std::vector<std::atomic<uint64_t>> misses_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_SCAN_ADMISSION_H_
