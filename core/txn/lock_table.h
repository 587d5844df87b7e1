// Who reads and writes what: predicate locks, found by hash.
//
//   auto footprint = std::make_shared<Footprint>();          // A worker thread may make it.
//   footprint->AddWrites(writes);
//   footprint->AddReads(patterns);
//   locks.Hold(7, footprint);
//   if (auto holder = locks.FindWriter(other)) ...           // Someone writes what `other` reads.
//   locks.Release(7);
//
// A pattern is stored under (which positions are constant, the hash of these). A written quad meets it under one of 16 such keys, so
// looking costs 16 probes at most, whatever is held. Written quads are stored under the shapes of pattern that were asked for since the
// table was last empty; most tables see two or three.
//
// Terms are compared by 64-bit hashes. Equal terms have equal hashes, so no conflict is missed; a collision makes somebody wait in vain.
// Who may hold what at the same time is the caller's decision: node/shard/latches.h and participant.h judge differently.
#ifndef QUADRAFT_CORE_TXN_LOCK_TABLE_H_
#define QUADRAFT_CORE_TXN_LOCK_TABLE_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "core/base/status.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {

// What one operation reads and writes.
struct Footprint {
  using Terms = std::array<uint64_t, 4>;  // Hashes of subject, predicate, object and graph.
  struct Pattern {
    uint8_t constants = 0;  // Bit i is set when position i is constant.
    Terms terms{};          // Zero where it is not.
  };
  struct Clear {
    GraphClear::Target target;
    uint64_t graph = 0;  // Of Target::kGraph.
    bool Empties(uint64_t name) const;
  };
  std::vector<Terms> writes;
  std::vector<Pattern> reads;
  std::optional<Clear> clear;  // A write lock on whole graphs.

  void AddWrites(const WriteSet& set);
  void AddReads(const std::vector<ReadPattern>& patterns);
  void SetClear(const GraphClear& emptied);
  // EncodeWriteSet or EncodeClear. DataLoss when it is neither.
  Status AddEncodedWrites(std::string_view encoded);

  bool WritesNothing() const { return writes.empty() && !clear; }
};

class LockTable {
 public:
  using Holder = uint64_t;
  using Counts = absl::FunctionRef<bool(Holder)>;  // Whether a holder is to be found.

  // `holder` must not hold anything yet.
  void Hold(Holder holder, std::shared_ptr<const Footprint> footprint);
  void Release(Holder holder);  // Nothing happens when it holds nothing.
  bool Holds(Holder holder) const { return held_.contains(holder); }
  size_t size() const { return held_.size(); }

  // Each returns the lowest holder that counts, if any.
  // It writes what `reader` reads.
  std::optional<Holder> FindWriter(const Footprint& reader, Counts counts = Everyone) const;
  // It reads what `writer` writes.
  std::optional<Holder> FindReader(const Footprint& writer, Counts counts = Everyone) const;
  // It writes what `writer` writes.
  std::optional<Holder> FindRival(const Footprint& writer, Counts counts = Everyone) const;
  // Any of the three.
  std::optional<Holder> FindConflict(const Footprint& other, Counts counts = Everyone) const;

 private:
  using Holders = absl::InlinedVector<Holder, 2>;
  using Index = absl::flat_hash_map<uint64_t, Holders>;
  static constexpr int kShapes = 16;  // Of patterns, by their constant positions.

  static bool Everyone(Holder) { return true; }
  static void Take(const Index& index, uint64_t key, Counts counts, std::optional<Holder>* lowest);
  static void Add(Index* index, uint64_t key, Holder holder);
  static void Remove(Index* index, uint64_t key, Holder holder);
  void IndexWrites(uint8_t shape) const;

  std::map<Holder, std::shared_ptr<const Footprint>> held_;
  std::set<Holder> writers_,
      clearing_;  // Of them, those that write anything and those that empty graphs.
  mutable Index
      writes_;  // By Key(shape, terms), for each shape in `indexed_`: those that were asked for.
  mutable std::array<bool, kShapes> indexed_{};
  Index reads_;                             // By Key(shape, terms) of the pattern.
  std::array<size_t, kShapes> patterns_{};  // How many of each shape are held.
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_LOCK_TABLE_H_
