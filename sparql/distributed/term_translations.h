// A node's cache of what the ids of other nodes' dictionaries stand for
// (docs/adr/0066-ids-on-the-wire.md).
//
//   {
//     const TermTranslations::Reader known(translations, peer, version);
//     ... known.Find(id) ...
//   }
//   translations.Add(peer, version, fetched);
//
// A term that this node stores is cached as its own id, and a FOREIGN term as its text. Any thread
// may use the cache.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_TERM_TRANSLATIONS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_TERM_TRANSLATIONS_H_

#include <cstdint>
#include <map>
#include <shared_mutex>  // lint: allow determinism: the workers of all joins share the cache
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "store/read/dictionary_version.h"

namespace quadraft::sparql {

// This holds about a million terms, depending on how many are foreign.
inline constexpr size_t kTranslationBytesMax = size_t{64} << 20;

struct Translation {
  // This is the id of this node's dictionary, or kNoTerm for a foreign term.
  TermId own;
  // Only a foreign term has these. The second names the state of the dictionary that lacked the
  // term, and is zero if that is unknown.
  std::string_view encoded;
  uint64_t absent_in = 0;
};

class TermTranslations {
 public:
  // A foreign term with a longer text is not cached, since it is unlikely to be a key.
  static constexpr size_t kTextBytesMax = 512;

  // Looks up the ids of the dictionary with the incarnation `peer`. It blocks Add while it exists.
  class Reader {
   public:
    // `own` is the version of this node's dictionary that the caller's view has.
    Reader(const TermTranslations& cache, uint64_t peer, const store::DictionaryVersion& own);

    void Prefetch(TermId id) const {
      if (ids_ != nullptr) ids_->prefetch(id);
    }
    // Returns an empty translation for an unknown id. The text lives as long as the reader.
    Translation Find(TermId id) const {
      if (ids_ == nullptr) return {};
      const auto found = ids_->find(id);
      if (found == ids_->end()) return {};
      if (store::TagOf(found->second) != store::IdTag::kLocal) return {.own = found->second};
      const Foreign& term = cache_.foreign_[store::IdValueOf(found->second)];
      return {.encoded = {cache_.texts_.data() + term.offset, term.size},
              .absent_in = term.absent_in};
    }

   private:
    const TermTranslations& cache_;
    const std::shared_lock<std::shared_mutex> lock_;
    const absl::flat_hash_map<TermId, TermId>* ids_ = nullptr;
  };

  // The cache empties itself whenever it has reached `bytes_max`.
  explicit TermTranslations(size_t bytes_max = kTranslationBytesMax) : bytes_max_(bytes_max) {}

  // Adds or replaces the translation of each of `ids`.
  void Add(uint64_t peer, const store::DictionaryVersion& own, std::span<const TermId> ids,
           std::span<const Translation> translations);

  size_t bytes() const;

 private:
  struct Foreign {
    uint32_t offset = 0, size = 0;
    uint64_t absent_in = 0;
  };

  bool Serves(const store::DictionaryVersion& own) const;
  size_t BytesWithLock() const;

  const size_t bytes_max_;
  mutable std::shared_mutex mutex_;
  // The cached ids of this node belong to this version.
  store::DictionaryVersion own_;
  // Each id of a peer leads to an own id, or to one with the tag kLocal and an index into foreign_.
  std::map<uint64_t, absl::flat_hash_map<TermId, TermId>> peers_;
  size_t id_count_ = 0;
  std::vector<Foreign> foreign_;
  std::string texts_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_TERM_TRANSLATIONS_H_
