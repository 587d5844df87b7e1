// Keeps the entries with the smallest keys out of any number, in bounded memory. A page of a list
// and a trigger's next starts are selected in this way from streams that have no order.
#ifndef QUADRAFT_NODE_SAGA_SMALLEST_H_
#define QUADRAFT_NODE_SAGA_SMALLEST_H_

#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

namespace quadraft::node::saga {

template <typename Key, typename Value>
class Smallest {
 public:
  struct Entry {
    Value value;
    size_t bytes;
  };

  // The smallest entry is kept even if it has more than `bytes_max`.
  Smallest(size_t count_max, size_t bytes_max) : count_max_(count_max), bytes_max_(bytes_max) {}

  void Add(Key key, Value value, size_t bytes) {
    if (dropped_from_ && !(key < *dropped_from_)) return;
    if (entries_.emplace(std::move(key), Entry{std::move(value), bytes}).second) bytes_ += bytes;
    while (entries_.size() > 1 && (entries_.size() > count_max_ || bytes_ > bytes_max_)) {
      const auto last = std::prev(entries_.end());
      dropped_from_ = last->first;
      bytes_ -= last->second.bytes;
      entries_.erase(last);
    }
  }

  // No key that was added lies between two of these, or below the first.
  const std::map<Key, Entry>& entries() const { return entries_; }
  // Returns true if greater keys than those of entries() were added.
  bool has_more() const { return dropped_from_.has_value(); }

 private:
  const size_t count_max_, bytes_max_;
  std::map<Key, Entry> entries_;
  size_t bytes_ = 0;
  std::optional<Key> dropped_from_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_SMALLEST_H_
