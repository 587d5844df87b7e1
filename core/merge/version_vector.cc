#include "core/merge/version_vector.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/merge/limits.h"

namespace quadraft::merge {
namespace {

Status TooFragmented() {
  return ResourceExhausted("the version vector would have more than ", kRangesMax, " ranges or ",
                           kVectorEntriesMax,
                           " entries, because many large rounds have broken off");
}

}  // namespace

// vector := (first leaf, count of entries, (site, timestamp, serial, tag)*)+
std::string VersionVector::Encode() const {
  std::string bytes;
  for (const auto& [first, entries] : ranges_) {
    PutVarint(&bytes, first);
    PutVarint(&bytes, entries.size());
    for (const auto& [site, seen] : entries) {
      PutFixed<uint64_t>(&bytes, site);
      PutVarint(&bytes, seen.at.value());
      PutVarint(&bytes, seen.tag.serial);
      PutFixed<uint64_t>(&bytes, seen.tag.random);
    }
  }
  return bytes;
}

StatusOr<VersionVector> VersionVector::Decode(std::string_view bytes) {
  const auto malformed = [] { return InvalidArgument("the version vector is malformed"); };
  VersionVector vector;
  vector.ranges_.clear();
  uint64_t all = 0;
  for (const Entries* before = nullptr; !bytes.empty();) {
    uint64_t first = 0, count = 0;
    if (!GetVarint(&bytes, &first) || !GetVarint(&bytes, &count) || first >= kLeaves ||
        (before == nullptr ? first != 0 : first <= vector.ranges_.rbegin()->first))
      return malformed();
    if (count > kSitesMax || (all += count) > kVectorEntriesMax)
      return InvalidArgument("the version vector has too many entries");
    Entries& entries = vector.ranges_[static_cast<uint32_t>(first)];
    for (SiteName last = 0; count > 0; --count) {
      uint64_t site = 0, at = 0;
      Tag tag;
      if (!GetFixed(&bytes, &site) || !GetVarint(&bytes, &at) || !GetVarint(&bytes, &tag.serial) ||
          !GetFixed(&bytes, &tag.random) || site <= std::exchange(last, site))
        return malformed();
      entries.emplace_hint(entries.end(), site, Seen{Timestamp(at), tag});
    }
    if (before != nullptr && *before == entries) return malformed();
    before = &entries;
  }
  if (vector.ranges_.empty()) return malformed();
  if (const Status fits = vector.CheckLimits(); !fits.ok()) return InvalidArgument(fits.message());
  return vector;
}

const VersionVector::Entries& VersionVector::At(uint32_t leaf) const {
  return std::prev(ranges_.upper_bound(leaf))->second;
}

bool VersionVector::Covers(uint32_t leaf, const Dot& dot) const {
  const Entries& entries = At(leaf);
  const auto found = entries.find(dot.site);
  return found != entries.end() && dot.at <= found->second.at;
}

std::vector<Tag> VersionVector::TagsOf(SiteName site) const {
  std::set<Tag> tags;
  for (const auto& [first, entries] : ranges_) {
    const auto found = entries.find(site);
    if (found != entries.end() && found->second.tag.serial != 0) tags.insert(found->second.tag);
  }
  return {tags.begin(), tags.end()};
}

size_t VersionVector::CountSites() const {
  std::set<SiteName> sites;
  for (const auto& [first, entries] : ranges_) {
    for (const auto& [site, seen] : entries) sites.insert(site);
  }
  return sites.size();
}

Status VersionVector::CheckLimits() const {
  if (ranges_.size() > kRangesMax) return TooFragmented();
  if (CountSites() <= kSitesMax) return OkStatus();
  return ResourceExhausted("a mergeable graph can have ", kSitesMax,
                           " sites in its life; copy its quads into a new graph");
}

Status VersionVector::Raise(const VersionVector& other, LeafRange range, SiteName own) {
  std::set<uint32_t> firsts = {range.first};
  if (range.end < kLeaves) firsts.insert(range.end);
  for (const auto& [first, entries] : ranges_) firsts.insert(first);
  for (const auto& [first, entries] : other.ranges_) firsts.insert(first);
  VersionVector raised;
  raised.ranges_.clear();
  size_t all = 0;
  for (const uint32_t first : firsts) {
    Entries entries = At(first);
    if (range.Contains(first)) {
      if (QR_MUTANT("vector-entry-dropped"))
        std::erase_if(entries,
                      [&](const auto& one) { return !other.At(first).contains(one.first); });
      for (const auto& [site, seen] : other.At(first)) {
        if (site != own) entries[site] = std::max(entries[site], seen);
      }
    }
    if (!raised.ranges_.empty() && raised.ranges_.rbegin()->second == entries) continue;
    if ((all += entries.size()) > kVectorEntriesMax) return TooFragmented();
    raised.ranges_.emplace(first, std::move(entries));
  }
  QR_RETURN_IF_ERROR(raised.CheckLimits());
  *this = std::move(raised);
  return OkStatus();
}

Status VersionVector::Raise(SiteName site, const Seen& seen) {
  VersionVector with_site = *this;
  for (auto& [first, entries] : with_site.ranges_) entries[site] = seen;
  return Raise(with_site, LeafRange(), /*own=*/0);
}

}  // namespace quadraft::merge
