// Finds the transactions that this node has committed in some of their shards and not yet in all.
// A view of all shards below the oldest of them shows every transaction whole or not at all, and
// taking it needs no message to another node.
//
//   PartialCommits partial(shards);
//   if (const auto oldest = partial.OldestAbove(Timestamp{})) ...   // Read at oldest->Previous().
//
// A shard that lags may not even have the prepare, and the other shards do not store who else took
// part. So the participants are noted in memory when the first shard commits. After a restart or a
// snapshot, a transaction is therefore missed while one of its shards lacks the prepare.
#ifndef QUADRAFT_NODE_TXN_PARTIAL_COMMITS_H_
#define QUADRAFT_NODE_TXN_PARTIAL_COMMITS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/txn/transaction.h"
#include "node/shard/shards.h"

namespace quadraft::node {

class PartialCommits {
 public:
  // Later commits are not noted while a shard is this many transactions behind.
  static constexpr size_t kNotedMax = 65'536;

  // Observes the states of `shards`, which apply nothing once this object is destroyed.
  explicit PartialCommits(Shards& shards);
  PartialCommits(const PartialCommits&) = delete;
  PartialCommits& operator=(const PartialCommits&) = delete;

  // Call this whenever the shards may have got other groups.
  void FollowShards();

  // Returns the lowest commit timestamp of such a transaction. The caller knows that all writes up
  // to `whole` are applied.
  std::optional<Timestamp> OldestAbove(Timestamp whole);

 private:
  using Key = std::pair<Timestamp, txn::TransactionId>;

  // Returns nullopt if this node has no current replica of the participant.
  std::optional<txn::TransactionFact> FactOf(const BucketRange& participant,
                                             const txn::TransactionId& id) const;
  void Note(const txn::TransactionHead& head, Timestamp at);
  void NoteStored();
  bool IsComplete(const Key& key, std::vector<BucketRange>* waiting) const;
  void DropComplete(Timestamp whole);

  Shards& shards_;
  // The noted transactions, each with the shards that may lack its commit.
  std::map<Key, std::vector<BucketRange>> noted_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_PARTIAL_COMMITS_H_
