// A version vector says, for each site, up to which timestamp its dots have been seen. A dot that
// the vector covers and the site lacks was deleted, so no site keeps tombstones.
//
// A large round merges one range of the hash tree's leaves at a time, and may break off. The vector
// is therefore kept by range.
//
// Invariants: the ranges cover all leaves, neighbours differ, and no entry is ever removed or
// lowered.
#ifndef QUADRAFT_CORE_MERGE_VERSION_VECTOR_H_
#define QUADRAFT_CORE_MERGE_VERSION_VECTOR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/merge/dot.h"
#include "core/merge/hash_tree.h"

namespace quadraft::merge {

// A site logs a random tag with each timestamp that it sends. It thereby recognizes an entry that a
// clone of it has sent, or that it has sent before its folder was set back.
struct Tag {
  // A site numbers its tags from 1. Zero means that there is no tag.
  uint64_t serial = 0;
  uint64_t random = 0;
  friend auto operator<=>(const Tag&, const Tag&) = default;
};

struct Seen {
  Timestamp at;
  Tag tag;
  friend auto operator<=>(const Seen&, const Seen&) = default;
};

class VersionVector {
 public:
  // Returns InvalidArgument for anything that Encode does not write, or that exceeds limits.h.
  static StatusOr<VersionVector> Decode(std::string_view bytes);
  std::string Encode() const;

  // `leaf` is that of the dot's subject.
  bool Covers(uint32_t leaf, const Dot& dot) const;
  // Returns the distinct tags that the ranges have for `site`.
  std::vector<Tag> TagsOf(SiteName site) const;
  size_t CountSites() const;
  size_t CountRanges() const { return ranges_.size(); }

  // Both take the maximum of each entry, and return ResourceExhausted without a change if the
  // result would exceed limits.h. The first leaves out the entry for `own`, because a site has seen
  // all of its own dots.
  Status Raise(const VersionVector& other, LeafRange range, SiteName own);
  Status Raise(SiteName site, const Seen& seen);

  friend bool operator==(const VersionVector&, const VersionVector&) = default;

 private:
  using Entries = std::map<SiteName, Seen>;

  const Entries& At(uint32_t leaf) const;
  Status CheckLimits() const;

  // A range begins at its key, and ends where the next one begins.
  std::map<uint32_t, Entries> ranges_ = {{0, {}}};
};

}  // namespace quadraft::merge

#endif  // QUADRAFT_CORE_MERGE_VERSION_VECTOR_H_
