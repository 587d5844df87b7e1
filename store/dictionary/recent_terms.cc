#include "store/dictionary/recent_terms.h"

namespace quadraft::store {

std::optional<TermId> RecentTerms::Find(const Hash128& fingerprint, std::string_view bytes) const {
  std::lock_guard lock(mutex_);
  return FindLocked(fingerprint, bytes);
}

void RecentTerms::FindAll(std::span<SoughtTerm> terms) const {
  std::lock_guard lock(mutex_);
  for (SoughtTerm& term : terms) term.id = FindLocked(term.fingerprint, term.bytes).value_or(term.id);
}

std::optional<TermId> RecentTerms::FindLocked(const Hash128& fingerprint, std::string_view bytes) const {
  const auto it = newest_.find(fingerprint);
  if (it == newest_.end()) {
    // A writer adds the term once it has searched the store, and by then the slot is in the cache.
    newest_.prefetch(fingerprint);
    return std::nullopt;
  }
  for (const RecentTerm* term = Find(it->second); term != nullptr; term = Find(term->older)) {
    if (term->bytes == bytes) return term->id;
  }
  return std::nullopt;
}

bool RecentTerms::Lookup(uint64_t sequence, std::string* bytes, TermId* id) const {
  std::lock_guard lock(mutex_);
  if (sequence < first_ || sequence >= first_ + terms_.size()) return false;
  const RecentTerm& term = terms_[sequence - first_];
  *bytes = term.bytes;
  *id = term.id;
  return true;
}

uint64_t RecentTerms::stored_end() const {
  std::lock_guard lock(mutex_);
  return first_;
}

void RecentTerms::Add(const Hash128& fingerprint, std::string_view bytes, TermId id) {
  std::lock_guard lock(mutex_);
  uint64_t& newest = newest_[fingerprint];
  terms_.push_back({fingerprint, std::string(bytes), id, newest});
  newest = first_ + terms_.size() - 1;
  bytes_ += bytes.size();
}

void RecentTerms::SkipTo(uint64_t sequence) {
  std::lock_guard lock(mutex_);
  while (first_ + terms_.size() < sequence) terms_.emplace_back();
}

void RecentTerms::DropFirst() {
  std::lock_guard lock(mutex_);
  // Terms are dropped thousands at a time, and each slot of the table would be a cache miss.
  constexpr size_t kPrefetchedAhead = 8;
  if (terms_.size() > kPrefetchedAhead) newest_.prefetch(terms_[kPrefetchedAhead].fingerprint);
  const RecentTerm& term = terms_.front();
  const auto it = newest_.find(term.fingerprint);
  if (term.id != TermId() && it->second == first_) newest_.erase(it);
  bytes_ -= term.bytes.size();
  terms_.pop_front();
  ++first_;
}

}  // namespace quadraft::store
