#include "node/txn/partial_commits.h"

namespace quadraft::node {

PartialCommits::PartialCommits(Shards& shards) : shards_(shards) { FollowShards(); }

void PartialCommits::FollowShards() {
  for (size_t i = 0; i < shards_.size(); ++i)
    shards_[i].OnCommit([this](const txn::TransactionHead& head, Timestamp at) { Note(head, at); });
}

std::optional<txn::TransactionFact> PartialCommits::FactOf(const BucketRange& participant,
                                                           const txn::TransactionId& id) const {
  const Shard& shard = *shards_.OfBucket(participant.begin).shard;
  if (!shard.is_current()) return std::nullopt;
  return shard.state().transactions().Find(id);
}

void PartialCommits::Note(const txn::TransactionHead& head, Timestamp at) {
  DropComplete(Timestamp{});
  if (noted_.size() >= kNotedMax) return;
  const auto entry = noted_.try_emplace(Key(at, head.id), head.participants).first;
  if (IsComplete(entry->first, &entry->second)) noted_.erase(entry);
}

// Commits that came with the stored state or a snapshot were not observed. The shards that still
// hold the prepare know the participants.
void PartialCommits::NoteStored() {
  for (size_t i = 0; i < shards_.size(); ++i) {
    if (!shards_[i].is_current()) continue;
    for (const txn::TransactionHead& head : shards_[i].state().transactions().Unfinished()) {
      for (const BucketRange& participant : head.participants) {
        const std::optional<txn::TransactionFact> fact = FactOf(participant, head.id);
        if (!fact || fact->status != txn::TransactionStatus::kCommitted) continue;
        Note(head, fact->timestamp);
        break;
      }
    }
  }
}

bool PartialCommits::IsComplete(const Key& key, std::vector<BucketRange>* waiting) const {
  while (!waiting->empty()) {
    const std::optional<txn::TransactionFact> fact = FactOf(waiting->back(), key.second);
    if (fact && !fact->decided()) break;
    waiting->pop_back();
  }
  return waiting->empty();
}

void PartialCommits::DropComplete(Timestamp whole) {
  while (!noted_.empty()) {
    auto& [key, waiting] = *noted_.begin();
    if (key.first > whole && !IsComplete(key, &waiting)) return;
    noted_.erase(noted_.begin());
  }
}

std::optional<Timestamp> PartialCommits::OldestAbove(Timestamp whole) {
  NoteStored();
  DropComplete(whole);
  if (noted_.empty()) return std::nullopt;
  return noted_.begin()->first.first;
}

}  // namespace quadraft::node
