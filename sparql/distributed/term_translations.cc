#include "sparql/distributed/term_translations.h"

#include <mutex>  // lint: allow determinism: the workers of all joins share the cache

#include "core/base/mutant.h"

namespace quadraft::sparql {
namespace {

// A slot of a hash map has 17 bytes, and up to nine of sixteen slots are empty.
constexpr size_t kBytesPerTranslatedId = 40;

}  // namespace

TermTranslations::Reader::Reader(const TermTranslations& cache, uint64_t peer,
                                 const store::DictionaryVersion& own)
    : cache_(cache), lock_(cache.mutex_) {
  const auto found = cache.peers_.find(peer);
  if (found != cache.peers_.end() && cache.Serves(own)) ids_ = &found->second;
}

bool TermTranslations::Serves(const store::DictionaryVersion& own) const {
  if (QR_MUTANT("erased-term-cached")) return true;
  return own.incarnation == own_.incarnation && own.removals == own_.removals &&
         !own.hides_unused_terms;
}

void TermTranslations::Add(uint64_t peer, const store::DictionaryVersion& own,
                           std::span<const TermId> ids, std::span<const Translation> translations) {
  const std::unique_lock lock(mutex_);
  if (!Serves(own) || BytesWithLock() >= bytes_max_) {
    own_ = own;
    peers_.clear();
    id_count_ = 0;
    foreign_ = std::vector<Foreign>();
    std::string().swap(texts_);
  }
  if (own.hides_unused_terms) return;
  absl::flat_hash_map<TermId, TermId>& known = peers_[peer];
  id_count_ -= known.size();
  for (size_t i = 0; i < ids.size(); ++i) {
    const auto& [own_id, encoded, absent_in] = translations[i];
    if (own_id != store::kNoTerm) {
      known[ids[i]] = own_id;
    } else if (encoded.size() <= kTextBytesMax) {
      // A term keeps its own id even if an older view lacks it.
      const auto [place, added] =
          known.try_emplace(ids[i], store::MakeTermId(store::IdTag::kLocal, foreign_.size()));
      if (added) {
        foreign_.push_back(
            {static_cast<uint32_t>(texts_.size()), static_cast<uint32_t>(encoded.size())});
        texts_ += encoded;
      }
      if (store::TagOf(place->second) == store::IdTag::kLocal)
        foreign_[store::IdValueOf(place->second)].absent_in = absent_in;
    }
  }
  id_count_ += known.size();
}

size_t TermTranslations::BytesWithLock() const {
  return id_count_ * kBytesPerTranslatedId + foreign_.capacity() * sizeof(Foreign) +
         texts_.capacity();
}

size_t TermTranslations::bytes() const {
  const std::shared_lock lock(mutex_);
  return BytesWithLock();
}

}  // namespace quadraft::sparql
