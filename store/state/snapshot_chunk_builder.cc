#include "store/state/snapshot_chunk_builder.h"

#include <algorithm>

#include "core/base/bytes.h"

namespace quadraft::store {
namespace {

constexpr size_t kNumberBytesPerQuad = 8;  // The usual size of a quad's four term numbers.
constexpr uint32_t kUnnumbered = UINT32_MAX;

}  // namespace

ChunkBuilder::Extent ChunkBuilder::Keep(std::string_view bytes) {
  const Extent extent{arena_.size(), bytes.size()};
  arena_ += bytes;
  return extent;
}

std::string_view ChunkBuilder::BytesAt(const Extent& extent) const {
  return std::string_view(arena_).substr(extent.offset, extent.size);
}

void ChunkBuilder::AddTerm(TermId id, std::string_view encoded) {
  if (!quads_.empty() && id == last_ids_[0]) return;
  if (slots_.try_emplace(id, static_cast<uint32_t>(terms_.size())).second)
    terms_.push_back(Keep(encoded));
}

// Terms are looked up one at a time, because any of them may be as large as a whole chunk.
StatusOr<uint32_t> ChunkBuilder::SlotOf(TermId id) {
  if (const auto known = slots_.find(id); known != slots_.end()) return known->second;
  QR_RETURN_IF_ERROR(source_({&id, 1}, &looked_up_));
  AddTerm(id, looked_up_.terms.front());
  return static_cast<uint32_t>(terms_.size() - 1);
}

Status ChunkBuilder::Add(const Change& change) {
  Item item{
      .terms = {}, .there = change.there, .rank = change.rank, .toggles = Keep(change.toggles)};
  for (size_t i = 0; i < item.terms.size(); ++i) {
    if (!quads_.empty() && change.ids[i] == last_ids_[i]) {
      item.terms[i] = quads_.back().terms[i];
    } else {
      QR_ASSIGN_OR_RETURN(item.terms[i], SlotOf(change.ids[i]));
    }
  }
  last_ids_ = change.ids;
  quads_.push_back(item);
  return OkStatus();
}

size_t ChunkBuilder::bytes() const { return arena_.size() + kNumberBytesPerQuad * quads_.size(); }

Hash128 ChunkBuilder::Digest() const {
  Hash128 digest;
  std::string bytes;
  for (const Item& quad : quads_) {
    bytes.clear();
    for (const uint32_t slot : quad.terms) PutLengthPrefixed(&bytes, BytesAt(terms_[slot]));
    digest.Add(Fingerprint(bytes));
  }
  return digest;
}

// Terms are numbered by their first use, as txn::EncodeWriteSet numbers them.
ChunkBuilder::Encoded ChunkBuilder::Take() {
  const auto before = [](const Item& a, const Item& b) {
    return std::pair(a.there, a.rank) < std::pair(b.there, b.rank);
  };
  if (!std::is_sorted(quads_.begin(), quads_.end(), before))
    std::stable_sort(quads_.begin(), quads_.end(), before);
  Encoded encoded;
  std::vector<uint32_t> numbers(terms_.size(), kUnnumbered);
  for (const Item& quad : quads_) {
    txn::WriteSetBuilder::Numbers numbered;
    for (size_t i = 0; i < numbered.size(); ++i) {
      uint32_t& number = numbers[quad.terms[i]];
      if (number == kUnnumbered) number = writes_.AddEncodedTerm(BytesAt(terms_[quad.terms[i]]));
      numbered[i] = number;
    }
    if (quad.there) {
      writes_.Insert(numbered);
    } else {
      writes_.Delete(numbered);
    }
    encoded.toggles += BytesAt(quad.toggles);
  }
  encoded.writes = writes_.Encode();
  writes_.Clear();
  const size_t terms = terms_.size();
  arena_.clear();
  terms_.clear();
  slots_.clear();
  slots_.reserve(terms);
  quads_.clear();
  return encoded;
}

}  // namespace quadraft::store
