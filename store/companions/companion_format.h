// The values that make up a stored companion (store/FORMAT.md, "Companions").
//
// A companion consists of parts, each for one range of literals. A part has its keys in pages, and
// all its postings in one sequence, which is cut into blocks without regard to the keys.
//
// Every decoder takes any bytes, and returns DataLoss if they are malformed.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_FORMAT_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_FORMAT_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "store/runs/shared_runs.h"

namespace quadraft::store {

inline constexpr uint32_t kBlockPostingsMax = 2048;
inline constexpr uint32_t kPayloadBytesMax = 64u << 10;
// Longer payloads are stored as they are, and shorter ones by byte planes.
inline constexpr uint32_t kPlanesMax = 32;
inline constexpr uint32_t kTablePayloadBytesMax = 8;
inline constexpr uint32_t kTableLiteralsMax = 512u << 10;

// The serial number tells apart the companions of one run, including unfinished ones.
struct CompanionName {
  RunName run;
  uint64_t serial = 0;
};
std::string CompanionHeadKey(const CompanionName& name);
std::string CompanionValueKey(const CompanionName& name, uint32_t number);
StatusOr<CompanionName> DecodeCompanionHeadKey(std::string_view key);

struct PartMeta {
  // The part has all postings of the run's literals from `low` through `high`, and of no others.
  TermId low, high;
  uint32_t literals = 0;
  uint32_t postings = 0;
  uint32_t pages = 0;
  uint32_t block_postings = 0;
  // This is zero if the part has no table of literals.
  uint32_t table_literals = 0;
  // The number of the directory. The table, the pages and the blocks follow it in this order.
  uint32_t first_value = 0;

  uint32_t blocks() const {
    return postings / block_postings + (postings % block_postings == 0 ? 0 : 1);
  }
  uint32_t table_value() const { return first_value + 1; }
  uint32_t PageValue(uint32_t page) const { return first_value + 2 + page; }
  uint32_t BlockValue(uint32_t block) const { return PageValue(pages) + block; }
};

struct CompanionHead {
  // Only a finished companion is visible. The others are being written or removed.
  bool finished = false;
  // No value of the companion has this number or a higher one.
  uint32_t values = 0;
  Hash128 fingerprint;
  uint32_t payload_bytes = 0;
  uint64_t stored_bytes = 0;
  std::vector<PartMeta> parts;
};
std::string EncodeCompanionHead(const CompanionHead& head);
StatusOr<CompanionHead> DecodeCompanionHead(std::string_view bytes);

// Ascending keys, each with a number of postings above zero. A page lists the keys of a part, and
// the directory lists the first key and the postings of each page.
class KeyPage {
 public:
  static StatusOr<KeyPage> Decode(std::string_view bytes);
  std::string Encode() const;
  void Add(std::string_view key, uint32_t postings);

  size_t size() const { return heads_.size(); }
  std::string_view key(size_t i) const {
    return {keys_.data() + starts_[i].key, starts_[i + 1].key - starts_[i].key};
  }
  // Returns the postings of the keys before the one at `i`, which may be size().
  uint32_t PostingsBefore(size_t i) const { return starts_[i].postings; }
  // Returns the index of the first key that is not below `wanted`.
  size_t LowerBound(std::string_view wanted) const;
  size_t bytes() const;

 private:
  struct Start {
    uint32_t key = 0, postings = 0;
  };
  std::string keys_;
  // A search compares the first eight bytes of the keys as numbers.
  std::vector<uint64_t> heads_;
  std::vector<Start> starts_ = {Start()};
};

// The literals of a part whose literals have many postings each. Its blocks then hold ranks in this
// table instead of ids, and leave out the payload bytes that depend only on the literal.
struct LiteralTable {
  std::vector<TermId> ids;
  // Bit i is set if byte i of the payload is equal in all postings of each literal.
  uint8_t shared_planes = 0;
  // Each literal has a word, whose bytes are those of its payload in the shared planes.
  std::vector<uint64_t> shared;

  size_t bytes() const { return ids.size() * (sizeof(TermId) + sizeof(uint64_t)); }
};
std::string EncodeLiteralTable(const LiteralTable& table);
StatusOr<LiteralTable> DecodeLiteralTable(std::string_view bytes, uint32_t literals);

struct PostingBlock {
  std::vector<TermId> ids;
  std::string payloads;

  size_t bytes() const { return ids.size() * sizeof(TermId) + payloads.size(); }
};
// `numbers` has the id of each posting, or its rank if the part has a table.
std::string EncodePostingBlock(std::span<const uint64_t> numbers, std::string_view payloads,
                               uint8_t shared_planes);
// `table` is null if the part has none.
StatusOr<PostingBlock> DecodePostingBlock(std::string_view bytes, uint32_t postings,
                                          uint32_t payload_bytes, const LiteralTable* table);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_FORMAT_H_
