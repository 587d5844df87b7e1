#include "core/merge/hash_tree.h"

#include "core/base/bytes.h"

namespace quadraft::merge {

uint32_t LeafOfEncoded(std::string_view subject) {
  return static_cast<uint32_t>(Fingerprint(subject).high % kLeaves);
}

uint32_t LeafOf(const rdf::Term& subject) { return LeafOfEncoded(rdf::EncodeTerm(subject)); }

std::string EncodeHashes(std::span<const Hash128> hashes) {
  std::string bytes;
  for (const Hash128& hash : hashes) {
    PutBigEndian64(&bytes, hash.high);
    PutBigEndian64(&bytes, hash.low);
  }
  return bytes;
}

StatusOr<std::vector<Hash128>> DecodeHashes(std::string_view bytes, size_t count) {
  if (bytes.size() != count * sizeof(Hash128))
    return InvalidArgument(count, " hashes were expected, and ", bytes.size(), " bytes came");
  std::vector<Hash128> hashes(count);
  for (Hash128& hash : hashes) {
    hash = {LoadBigEndian64(bytes.data()), LoadBigEndian64(bytes.data() + sizeof(uint64_t))};
    bytes.remove_prefix(sizeof(Hash128));
  }
  return hashes;
}

void HashTree::Add(uint32_t leaf, const Hash128& sum) {
  leaves_[leaf].Add(sum);
  root_.Add(sum);
}

std::vector<Hash128> HashTree::Children(uint32_t depth, uint32_t node) const {
  const uint32_t width = kLeaves / NodesAt(depth + 1);
  const uint32_t first = node * kChildren * width;
  std::vector<Hash128> children(kChildren);
  const auto end = leaves_.lower_bound(first + kChildren * width);
  for (auto leaf = leaves_.lower_bound(first); leaf != end; ++leaf)
    children[(leaf->first - first) / width].Add(leaf->second);
  return children;
}

}  // namespace quadraft::merge
