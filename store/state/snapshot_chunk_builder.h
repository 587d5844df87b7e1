// Builds the write set of one snapshot chunk from ids and encoded terms. Each term is looked up
// once for a chunk and is never decoded.
//
//   ChunkBuilder builder(TermsOf(*view));
//   while (builder.bytes() < bytes_target) QR_RETURN_IF_ERROR(builder.Add({.ids = NextIds()}));
//   const ChunkBuilder::Encoded quads = builder.Take();
//   std::string chunk = EncodeQuadChunk({.number = number, .writes = quads.writes});
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_CHUNK_BUILDER_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_CHUNK_BUILDER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/txn/write_set_builder.h"
#include "store/read/read_view.h"

namespace quadraft::store {

using TermSource = std::function<Status(std::span<const TermId> ids, EncodedTerms* terms)>;

// `owner` is a ReadView or a Dictionary, and must outlive the result.
template <typename Owner>
TermSource TermsOf(const Owner& owner) {
  return [&owner](std::span<const TermId> ids, EncodedTerms* terms) {
    return owner.LookupAll(ids, terms);
  };
}

class ChunkBuilder {
 public:
  struct Change {
    // The subject, the predicate, the object and the graph.
    std::array<TermId, 4> ids;
    // True makes the quad an insert, and false a delete.
    bool there = true;
    // The write set lists its quads by ascending rank, and those of equal rank as they were added.
    uint64_t rank = 0;
    // In a timestamped snapshot, this is what PutToggles wrote for the quad.
    std::string_view toggles = {};
  };
  // These are the fields of a QuadChunk (snapshot_chunk.h).
  struct Encoded {
    std::string writes;
    std::string toggles;
  };

  explicit ChunkBuilder(TermSource source) : source_(std::move(source)) {}

  // Supplies a term of the next quads, which then need not be looked up.
  void AddTerm(TermId id, std::string_view encoded);
  // Returns the error of the term source, if any.
  Status Add(const Change& change);

  size_t quads() const { return quads_.size(); }
  // Returns about how many bytes Take would return.
  size_t bytes() const;
  // Returns the sum of rdf::QuadFingerprint over the quads.
  Hash128 Digest() const;
  // Encodes what was added, and leaves the builder empty.
  Encoded Take();

 private:
  struct Extent {
    size_t offset = 0, size = 0;
  };
  struct Item {
    std::array<uint32_t, 4> terms;  // These index `terms_`.
    bool there = true;
    uint64_t rank = 0;
    Extent toggles;
  };

  Extent Keep(std::string_view bytes);
  std::string_view BytesAt(const Extent& extent) const;
  StatusOr<uint32_t> SlotOf(TermId id);

  TermSource source_;
  EncodedTerms looked_up_;
  std::string arena_;  // It holds the terms and the toggles.
  std::vector<Extent> terms_;
  absl::flat_hash_map<TermId, uint32_t> slots_;
  std::vector<Item> quads_;
  txn::WriteSetBuilder writes_;
  std::array<TermId, 4> last_ids_{};  // Neighbouring quads share most of their terms.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_CHUNK_BUILDER_H_
