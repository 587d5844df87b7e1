#include "core/txn/write_batch.h"

#include <algorithm>
#include <array>
#include <bit>

#include "core/base/hash.h"
#include "core/base/mutant.h"

namespace quadraft::txn {

bool WriteBatch::Claim(const WriteSetParts& member) {
  term_hashes_.clear();
  for (const std::string_view term : member.terms) term_hashes_.push_back(Fingerprint64(term));
  claimed_.clear();
  for (const auto* quads : {&member.deletes, &member.inserts}) {
    for (const WriteSetParts::Numbers& quad : *quads) {
      std::array<uint64_t, 4> terms{};
      std::ranges::transform(quad, terms.begin(), [this](uint32_t n) { return term_hashes_[n]; });
      const auto bytes = std::bit_cast<std::array<char, sizeof(terms)>>(terms);
      const uint64_t hash = Fingerprint64({bytes.data(), bytes.size()});
      if (seen_.insert(hash).second) {
        claimed_.push_back(hash);
      } else if (!QR_MUTANT("batch-members-share-a-quad")) {
        for (const uint64_t own : claimed_) seen_.erase(own);
        return false;
      }
    }
  }
  return true;
}

bool WriteBatch::Add(const WriteSetParts& member) {
  if (quads() + member.deletes.size() + member.inserts.size() > kBatchQuadsMax || !Claim(member))
    return false;
  // A term that no quad uses must stay out of the encoding.
  constexpr uint32_t kNotAdded = UINT32_MAX;
  numbers_.assign(member.terms.size(), kNotAdded);
  const auto renumbered = [&](WriteSetParts::Numbers quad) {
    for (uint32_t& number : quad) {
      if (numbers_[number] == kNotAdded)
        numbers_[number] = builder_.AddEncodedTerm(member.terms[number]);
      number = numbers_[number];
    }
    return quad;
  };
  for (const WriteSetParts::Numbers& quad : member.deletes) builder_.Delete(renumbered(quad));
  for (const WriteSetParts::Numbers& quad : member.inserts) builder_.Insert(renumbered(quad));
  sizes_.push_back({.inserted = member.inserts.size(), .deleted = member.deletes.size()});
  return true;
}

StatusOr<std::vector<WriteBatch::Counts>> WriteBatch::Divide(
    Counts total, std::span<const uint32_t> unchanged) const {
  if (total == Counts()) return std::vector<Counts>(sizes_.size());
  std::vector<Counts> counts = sizes_;
  if (QR_MUTANT("batch-counts-guessed")) return counts;
  Counts sum;
  uint64_t end = 0;
  for (uint64_t Counts::* const kind : {&Counts::deleted, &Counts::inserted}) {
    for (Counts& member : counts) {
      end += member.*kind;
      for (; !unchanged.empty() && unchanged.front() < end; unchanged = unchanged.subspan(1))
        --(member.*kind);
      sum.*kind += member.*kind;
    }
  }
  if (sum == total && unchanged.empty()) return counts;
  return Internal("a batch of updates inserted ", total.inserted, " and deleted ", total.deleted,
                  " quads, which contradicts its list of unchanged quads");
}

std::vector<std::vector<uint32_t>> WriteBatch::DivideUnchanged(
    std::span<const uint32_t> unchanged) const {
  std::vector<std::vector<uint32_t>> lists(sizes_.size());
  uint64_t begin = 0;
  for (uint64_t Counts::* const kind : {&Counts::deleted, &Counts::inserted}) {
    for (size_t member = 0; member < sizes_.size(); ++member) {
      const uint64_t end = begin + sizes_[member].*kind;
      const uint64_t own_begin = kind == &Counts::inserted ? sizes_[member].deleted : 0;
      for (; !unchanged.empty() && unchanged.front() < end; unchanged = unchanged.subspan(1))
        lists[member].push_back(static_cast<uint32_t>(unchanged.front() - begin + own_begin));
      begin = end;
    }
  }
  return lists;
}

}  // namespace quadraft::txn
