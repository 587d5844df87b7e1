// Reads the newest changes once for all consumers of a node. A round takes a fresh timestamp and
// reads the changes since the previous round. It begins after a hint that some shard has written.
//
//   Rounds::Subscription subscription(rounds, filter.Patterns(), wakeup);
//   while ((round = subscription.TakeRound()) == nullptr) co_await wakeup->Until(deadline);
//
// Only the latest round is kept. A consumer that has missed one, or whose round was too large to
// share, reads that part by itself. So a slow consumer delays neither the writers nor the others.
// No round runs while there is no subscription. Use this class on the event loop only.
#ifndef QUADRAFT_NODE_FEED_ROUNDS_H_
#define QUADRAFT_NODE_FEED_ROUNDS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/base/wakeup.h"
#include "node/feature/write_hints.h"
#include "node/feed/parts.h"
#include "node/txn/changes.h"

namespace quadraft::node {

struct Round {
  uint64_t number = 0;
  // If this is an error, the node got no timestamp, and the other fields mean nothing.
  Status status;
  Timestamp since;
  // The node's accounts are at least as new as this cursor, which has no scope.
  Cursor until;
  // This rises once in each Rounds::kBeatInterval.
  uint64_t beat = 0;
  // The toggles in (since, until.at], in the order of their timestamps. They are complete for the
  // subscriptions whose ids are at most `covered`, and may include others.
  std::vector<Toggle> toggles;
  uint64_t covered = 0;

  // Returns the row of RDF Patch for toggles[i], which is formatted once for all consumers.
  const std::string& Row(size_t i) const;

  mutable std::vector<std::string> rows;
};
using RoundPtr = std::shared_ptr<const Round>;

class Rounds {
 public:
  static constexpr Duration kIntervalMin = milliseconds(20);
  // A round runs at least this often, whether or not there is a hint.
  static constexpr Duration kBeatInterval = seconds(10);
  // A round whose toggles take more memory than this is not shared.
  static constexpr size_t kSharedBytesMax = 4u << 20;
  // With more patterns than this, a round reads all changes.
  static constexpr size_t kPatternsMax = 64;
  // A round is not shared if a shard is silent for this long, because some consumers may not need
  // it.
  static constexpr Duration kShardTimeout = seconds(3);

  class Subscription {
   public:
    // `wakeup` is woken after each round.
    Subscription(Rounds& rounds, std::vector<txn::ReadPattern> patterns,
                 std::shared_ptr<Wakeup> wakeup);
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;
    ~Subscription() { rounds_.subscriptions_.erase(id_); }

    // Returns the latest round if it has ended since the last call, and otherwise null.
    RoundPtr TakeRound();
    // Returns true if `round` has all of this subscription's toggles after `position`.
    bool IsServedBy(const Round& round, Timestamp position) const {
      return id_ <= round.covered && round.since <= position;
    }

   private:
    friend class Rounds;
    Rounds& rounds_;
    const uint64_t id_;
    const std::vector<txn::ReadPattern> patterns_;
    const std::shared_ptr<Wakeup> wakeup_;
    uint64_t taken_;
  };

  Rounds(const FeatureContext& context, WriteHints& hints) : context_(context), hints_(hints) {}

  // Drops the toggles that are kept, and begins a new round soon.
  void Forget();
  uint64_t count() const { return count_; }
  uint64_t beat() const { return beat_; }

 private:
  Task<void> Run();
  // Returns false if the toggles could not be read, or are too many.
  Task<bool> ReadToggles(Round* round);
  std::vector<txn::ReadPattern> Patterns() const;

  const FeatureContext& context_;
  WriteHints& hints_;
  std::map<uint64_t, Subscription*> subscriptions_;
  uint64_t last_id_ = 0;
  uint64_t count_ = 0;
  uint64_t beat_ = 0;
  RoundPtr latest_;
  bool running_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_ROUNDS_H_
