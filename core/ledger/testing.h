// A ledger in memory, for tests, the fuzz target and the benchmark.
#ifndef QUADRAFT_CORE_LEDGER_TESTING_H_
#define QUADRAFT_CORE_LEDGER_TESTING_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/ledger/proof.h"

namespace quadraft::ledger {

inline std::vector<Digest> PathOver(const std::vector<Digest>& leaf_hashes,
                                    const std::vector<LeafRange>& ranges) {
  std::vector<Digest> path;
  path.reserve(ranges.size());
  for (const LeafRange range : ranges)
    path.push_back(RootOf(std::span(leaf_hashes).subspan(range.begin, range.end - range.begin)));
  return path;
}

inline PrivateKey ExampleKey(std::string name = "quadraft/books/5c1e07aa90b3d2f4") {
  const Digest seed = Sha256({name});
  return {std::move(name), crypto::Key::FromSecret(std::string(BytesOf(seed)))};
}

// Every change adds `quads` quads. Its contents follow from its index, so only hashes are kept.
class ExampleLedger {
 public:
  ExampleLedger(uint64_t changes, uint64_t quads) : quads_(quads) {
    for (uint64_t i = 0; i < changes; ++i) hashes_.push_back(LeafHash(LeafAt(i).Text()));
  }

  const PublicKey& key() const { return key_.public_key(); }

  Note NoteOf(uint64_t size) const {
    const Checkpoint checkpoint{StrCat(key().name(), "/9f3c2a1b7e5d4c60"),
                                {size, RootOf(std::span(hashes_).first(size))}};
    return {checkpoint, {key_.Sign(checkpoint)}};
  }

  Proof Prove(uint64_t index, uint64_t position) const {
    QuadOpening quad = QuadAt(index, position);
    quad.path = PathOver(CommitmentHashes(index), InclusionRanges(position, quads_));
    return {quad, LeafAt(index), index, PathOver(hashes_, InclusionRanges(index, hashes_.size())),
            NoteOf(hashes_.size())};
  }

  Extension Extend(uint64_t old_size, uint64_t size) const {
    return {old_size, PathOver(hashes_, ConsistencyRanges(old_size, size)), NoteOf(size)};
  }

 private:
  static QuadOpening QuadAt(uint64_t index, uint64_t position) {
    std::string line = StrCat("<http://example.org/invoice/", index, "> <http://example.org/item> ",
                              "\"item ", position, "\" <http://example.org/books/2027> .\n");
    std::string salt(Sha256({line}).data(), kSaltBytes);
    return {true, std::move(line), std::move(salt), position, {}};
  }

  std::vector<Digest> CommitmentHashes(uint64_t index) const {
    std::vector<Digest> hashes;
    for (uint64_t position = 0; position < quads_; ++position) {
      const QuadOpening quad = QuadAt(index, position);
      hashes.push_back(LeafHash(BytesOf(CommitmentOf(quad.salt, quad.added, quad.line))));
    }
    return hashes;
  }

  Leaf LeafAt(uint64_t index) const {
    return {.at = Timestamp(1'000'000 + index),
            .time = "2027-01-05T10:00:00.000000Z",
            .tree = {quads_, RootOf(CommitmentHashes(index))}};
  }

  const uint64_t quads_;
  const PrivateKey key_ = ExampleKey();
  std::vector<Digest> hashes_;
};

}  // namespace quadraft::ledger

#endif  // QUADRAFT_CORE_LEDGER_TESTING_H_
