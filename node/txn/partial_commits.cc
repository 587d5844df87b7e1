#include "node/txn/partial_commits.h"

namespace quadraft::node {

PartialCommits::PartialCommits(Shards& shards) : shards_(shards) {
  for (size_t i = 0; i < shards_.size(); ++i) {
    shards_[i].state().OnCommit(
        [this](const txn::TransactionHead& head, Timestamp at) { Note(head, at); });
  }
}

const txn::TransactionTable& PartialCommits::TableOf(const BucketRange& participant) const {
  return shards_.OfBucket(participant.begin).shard->state().transactions();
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
    for (const txn::TransactionHead& head : shards_[i].state().transactions().Unfinished()) {
      for (const BucketRange& participant : head.participants) {
        const txn::TransactionFact fact = TableOf(participant).Find(head.id);
        if (fact.status != txn::TransactionStatus::kCommitted) continue;
        Note(head, fact.timestamp);
        break;
      }
    }
  }
}

bool PartialCommits::IsComplete(const Key& key, std::vector<BucketRange>* waiting) const {
  while (!waiting->empty() && TableOf(waiting->back()).Find(key.second).decided()) {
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
