// The erasure list, which lets a restore repeat erasures without knowing what they erased. It holds
// keyed hashes of terms, and never a term.
//
// An entry is one line of fields between spaces. The cluster stores that line as a literal, and a
// backup place stores all lines between a head and a checksum:
//
//   quadraft erasures 1
//   NUMBER ID KIND KEY CLUSTER TIMESTAMP UNIX_MS QUADS HASH...
//   end CHECKSUM
//
// KIND is followed by "@" and the id of a mergeable graph if the erasure concerns only that graph.
// It is followed by "/NAME:ID" if the erasure is limited to that dataset, and a list with such an
// entry has the version 2.
//
// A hash is the first 16 bytes of HMAC-SHA256 over the term's encoding. Each entry has its key, so
// any two lists can be united, although all entries of a cluster normally share one key.
#ifndef QUADRAFT_CORE_PRIVACY_ERASURE_LIST_H_
#define QUADRAFT_CORE_PRIVACY_ERASURE_LIST_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "core/rdf/term.h"

namespace quadraft::privacy {

// The last two drop a graph as a whole. The cluster makes the last one when a graph expires. That
// kind covers one dataset, which is the first unless the entry names another.
enum class ErasureKind : uint8_t { kSubject, kGraph, kExpiry };
std::string_view NameOf(ErasureKind kind);

// The dataset to which an erasure is limited. Its id is empty for `ds`.
struct ErasedDataset {
  std::string name, id;
  friend auto operator<=>(const ErasedDataset&, const ErasedDataset&) = default;
};
// Without a value, an erasure covers all datasets.
using DatasetLimit = std::optional<ErasedDataset>;

struct Erasure {
  // This is the position in one cluster's list, from 1. A restore may give an entry another.
  uint64_t number = 0;
  // This is random, and identifies the erasure in every list.
  Hash128 id;
  ErasureKind kind = ErasureKind::kSubject;
  crypto::Key key;
  // The cluster that made the erasure, and the timestamp at which it read the erased quads.
  std::string cluster;
  Timestamp at;
  uint64_t unix_ms = 0;
  // The number of quads that it selected. Those of a dropped graph are not among them.
  uint64_t quads = 0;
  // The first hash is that of the IRI, and the others are those of blank nodes.
  std::vector<Hash128> terms;
  // An erasure that has come from another site concerns only the mergeable graph with this id
  // (core/merge/dot.h), and its hashes may be those of several IRIs. Other erasures leave this
  // empty.
  std::string only_in = {};
  // The limit that the client has asked for. LimitOf also knows those that are implied.
  DatasetLimit dataset = std::nullopt;
  friend bool operator==(const Erasure&, const Erasure&) = default;
};
using ErasureList = std::vector<Erasure>;

DatasetLimit LimitOf(const Erasure& erasure);

Hash128 KeyedHashOfTerm(const crypto::Key& key, const rdf::Term& term);
// Reads the result of Hash128::ToHex.
std::optional<Hash128> HashOfHex(std::string_view hex);

// The decoders return DataLoss for anything that the encoders do not write, and Unimplemented for
// the list of a later program.
std::string EncodeErasure(const Erasure& erasure);
StatusOr<Erasure> DecodeErasure(std::string_view line);
std::string EncodeErasureList(const ErasureList& list);
StatusOr<ErasureList> DecodeErasureList(std::string_view text);

// Returns the entries of `other` that `own` lacks, with the numbers that follow those of `own`.
ErasureList MissingErasures(const ErasureList& own, const ErasureList& other);

// Recognizes the terms of some erasures.
class ErasedTerms {
 public:
  explicit ErasedTerms(const ErasureList& list);

  bool empty() const { return keys_.empty(); }
  // Both take an IRI or a blank node.
  bool Contains(const rdf::Term& node) const { return Find(node).has_value(); }
  bool IsDroppedGraph(const rdf::Term& node) const { return Find(node).value_or(false); }
  // Returns true if a listed IRI stands in `text` between angle brackets or double quotes.
  bool AppearsIn(std::string_view text) const;

 private:
  struct OfKey {
    crypto::Key key;
    // The value is true for the name of a dropped graph.
    std::map<Hash128, bool> hashes;
  };

  std::optional<bool> Find(const rdf::Term& node) const;

  std::vector<OfKey> keys_;
};

}  // namespace quadraft::privacy

#endif  // QUADRAFT_CORE_PRIVACY_ERASURE_LIST_H_
