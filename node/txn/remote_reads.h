// Keeps what a node holds for readers on other nodes between their requests, such as a snapshot.
//
//   RemoteReads<Cursor> reads(env, tasks, {.reads_max = 8});
//   reads.Open({from, number}).state = std::move(cursor);
//   if (auto* const read = reads.Renew({from, number})) read->state.Next();
//   reads.Drop({from, number});
//
// A reader may crash without releasing its read, so the table drops idle reads. It runs a timer
// only while it has reads. Use it on the event loop only. A pointer or a reference to an entry must
// not be kept across a wait.
#ifndef QUADRAFT_NODE_TXN_REMOTE_READS_H_
#define QUADRAFT_NODE_TXN_REMOTE_READS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/env/executor.h"

namespace quadraft::node {

// A replica may take this long to open a snapshot for a remote reader.
inline constexpr Duration kRemoteReadOpenTimeout = milliseconds(900);
// By default, a read is dropped after one to two of these without a request.
inline constexpr Duration kRemoteReadIdleMax = seconds(15);

// A read is named by the reader's node and a number that this reader chose.
using RemoteReadKey = std::pair<NodeId, uint64_t>;

template <typename State>
class RemoteReads {
 public:
  struct Entry {
    State state{};
    MonotonicTime used;
    // The first sweep at or after `used + idle_max` drops the read.
    Duration idle_max = kRemoteReadIdleMax;
  };
  struct Options {
    // The table is full() with this many reads.
    size_t reads_max = 1;
    // Returns the time until the next sweep. If it is null, that is kRemoteReadIdleMax.
    std::function<Duration()> sweep_interval = nullptr;
    // If set, this is called for each dropped read, but not when the table is destroyed. It must
    // not change the table.
    std::function<void(State&)> on_drop = nullptr;
  };

  // `env` must outlive this object, and `tasks` must be destroyed before it.
  RemoteReads(Env& env, TaskScope& tasks, Options options)
      : env_(env), tasks_(tasks), options_(std::move(options)) {}
  RemoteReads(const RemoteReads&) = delete;
  RemoteReads& operator=(const RemoteReads&) = delete;

  size_t size() const { return entries_.size(); }
  // Open does not enforce the limit. The owner either refuses a further read or drops an old one.
  bool full() const { return entries_.size() >= options_.reads_max; }
  const std::map<RemoteReadKey, Entry>& entries() const { return entries_; }

  // Adds the read unless it exists, marks it as used now, and returns it.
  Entry& Open(RemoteReadKey key) {
    Entry& entry = entries_[key];
    entry.used = env_.clock().Now();
    if (!std::exchange(sweeping_, true)) tasks_.Spawn(Sweep());
    return entry;
  }

  // Returns the read without marking it as used, or null if there is none.
  Entry* Find(RemoteReadKey key) {
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : &found->second;
  }

  // Marks the read as used now and returns it, or returns null if there is none.
  Entry* Renew(RemoteReadKey key) {
    Entry* const entry = Find(key);
    if (entry != nullptr) entry->used = env_.clock().Now();
    return entry;
  }

  // Does nothing if there is no such read.
  void Drop(RemoteReadKey key) {
    auto dropped = entries_.extract(key);
    if (!dropped.empty() && options_.on_drop) options_.on_drop(dropped.mapped().state);
  }

  // The table must not be empty. This takes time in proportion to its size.
  void DropLeastRecentlyUsed() {
    const auto used = [](const auto& row) { return row.second.used; };
    Drop(std::ranges::min_element(entries_, {}, used)->first);
  }

 private:
  Task<void> Sweep() {
    while (!entries_.empty()) {
      const Duration pause =
          options_.sweep_interval ? options_.sweep_interval() : kRemoteReadIdleMax;
      co_await Sleep(env_.executor(), pause);
      const MonotonicTime now = env_.clock().Now();
      for (auto it = entries_.begin(); it != entries_.end();) {
        const auto& [key, entry] = *it++;
        if (entry.used + entry.idle_max <= now) Drop(key);
      }
    }
    sweeping_ = false;
  }

  Env& env_;
  TaskScope& tasks_;
  const Options options_;
  std::map<RemoteReadKey, Entry> entries_;
  // This is true while Sweep is running.
  bool sweeping_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_REMOTE_READS_H_
