// Remembers how the latest writes changed a shard's digest and number of quads, so that both are
// known for a view at a recent timestamp. Writes may be applied out of the order of their
// timestamps; the digest is a sum, so those above the timestamp are subtracted.
#ifndef QUADRAFT_STORE_STATE_CONTENT_HISTORY_H_
#define QUADRAFT_STORE_STATE_CONTENT_HISTORY_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"

namespace quadraft::store {

struct ContentSum {
  Hash128 digest;
  uint64_t quads = 0;  // Counted modulo 2^64, so that a difference is a ContentSum as well.

  void Add(const ContentSum& other) {
    digest.Add(other.digest);
    quads += other.quads;
  }
  void Subtract(const ContentSum& other) {
    digest.Subtract(other.digest);
    quads -= other.quads;
  }
  friend bool operator==(const ContentSum&, const ContentSum&) = default;
};

class ContentHistory {
 public:
  static constexpr size_t kChangesMax = 8192;

  // Forgets all writes. `newest` is the highest timestamp in the state.
  void Reset(Timestamp newest) {
    changes_.clear();
    known_from_ = newest;
  }

  // Records that a write at `at` turned the content `before` into `after`.
  void Add(Timestamp at, const ContentSum& before, ContentSum after) {
    if (after == before) return;
    after.Subtract(before);
    Append(at, after);
  }

  // Makes this the history of the union with a state that has other quads.
  void Unite(const ContentHistory& other) {
    std::vector<Change> all(changes_.begin(), changes_.end());
    all.insert(all.end(), other.changes_.begin(), other.changes_.end());
    std::ranges::stable_sort(all, {}, &Change::at);
    Reset(std::max(known_from_, other.known_from_));
    for (const Change& change : all) Append(change.at, change.difference);
  }

  // Returns the content at `at`, given the content `now`, or nullopt if a later write is forgotten.
  std::optional<ContentSum> At(Timestamp at, ContentSum now) const {
    if (at < known_from_) return std::nullopt;
    for (auto it = changes_.rbegin(); it != changes_.rend() && it->highest > at; ++it) {
      if (it->at > at) now.Subtract(it->difference);
    }
    return now;
  }

 private:
  struct Change {
    Timestamp at;
    Timestamp highest;  // No change up to this one has a higher timestamp.
    ContentSum difference;
  };

  void Append(Timestamp at, const ContentSum& difference) {
    const Timestamp highest = changes_.empty() ? at : std::max(at, changes_.back().highest);
    changes_.push_back({at, highest, difference});
    if (changes_.size() <= kChangesMax) return;
    known_from_ = std::max(known_from_, changes_.front().at);
    changes_.pop_front();
  }

  std::deque<Change> changes_;
  Timestamp known_from_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_CONTENT_HISTORY_H_
