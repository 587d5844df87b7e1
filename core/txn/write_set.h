// What one update does to the quads: the payload of a Raft entry, and what conflicts are judged by.
//
// Meaning: first all `deletes`, then all `inserts`, at one commit timestamp. Deleting what is not there and inserting what
// is there are no-ops. Terms travel in full: ids are node-local. Blank node labels are already unique in the store.
#ifndef QUADRAFT_CORE_TXN_WRITE_SET_H_
#define QUADRAFT_CORE_TXN_WRITE_SET_H_

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::txn {

struct WriteSet {
  std::vector<rdf::Quad> deletes;
  std::vector<rdf::Quad> inserts;
  bool empty() const { return deletes.empty() && inserts.empty(); }
  friend bool operator==(const WriteSet&, const WriteSet&) = default;
};

// The first byte of an encoded write set.
inline constexpr char kWriteSetFormat = 1;

// Returns the number of bytes that PutVarint writes.
constexpr size_t VarintBytes(uint64_t value) { return (static_cast<size_t>(std::bit_width(value | 1)) + 6) / 7; }

// A table of the distinct terms, then the quads as numbers into it.
std::string EncodeWriteSet(const WriteSet& writes);
StatusOr<WriteSet> DecodeWriteSet(std::string_view bytes);  // DataLoss when not an encoding.

// An encoding taken apart, its terms not decoded: for who has to look at each term once, not once for each quad.
struct WriteSetParts {
  using Numbers = std::array<uint32_t, 4>;  // Of terms: subject, predicate, object, graph.
  std::vector<std::string_view> terms;      // rdf::EncodeTerm; views of the encoding.
  std::vector<Numbers> deletes, inserts;
};
StatusOr<WriteSetParts> ParseWriteSet(std::string_view bytes);  // DataLoss when not an encoding, but for what the terms hold.

// Decodes only as many quads as are needed to judge the whole write set by its graphs and its kinds
// of terms. The result inserts into and deletes from the same graphs as `parts`, and has a triple
// term as an object if `parts` has one. Returns DataLoss if any term of `parts` is no encoding.
StatusOr<WriteSet> RepresentativeQuads(const WriteSetParts& parts);

// What an update read: every quad that matches; an absent position matches anything but an internal graph. A pattern is a predicate lock.
struct ReadPattern {
  std::optional<rdf::Term> subject, predicate, object, graph;
  bool Matches(const rdf::Quad& quad) const;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_WRITE_SET_H_
