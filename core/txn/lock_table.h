// A table of predicate locks, indexed by hash, that records what each operation reads and writes.
//
//   auto footprint = std::make_shared<Footprint>();  // A worker thread may build it.
//   footprint->AddWrites(writes);
//   footprint->AddReads(patterns);
//   locks.Hold(7, footprint);
//   if (auto holder = locks.FindWriter(other)) ...   // The holder writes what `other` reads.
//   locks.Release(7);
//
// A pattern is stored under its shape (which positions are constant) and the hash of its constants.
// A written quad can match it under one of 16 such keys, so a lookup costs at most 16 probes,
// however many locks are held. Written quads are indexed under the shapes that were looked up since
// the table was last empty. Most tables see two or three shapes.
//
// Only a pattern that names an internal graph matches its quads, and no clear empties it.
//
// The quads of a large write set are not indexed. Each search asks its BulkWrites instead.
//
// Terms are compared by 64-bit hashes. Equal terms have equal hashes, so no conflict is missed, and
// a collision only makes an operation wait needlessly. The caller decides which locks may be held
// at the same time: node/shard/latches.h and participant.h have different rules.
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
#include "core/txn/bulk_writes.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {

// What one operation reads and writes.
struct Footprint {
  // The hashes of the subject, predicate, object and graph.
  using Terms = std::array<uint64_t, 4>;
  struct Pattern {
    // Bit i is set when position i is constant.
    uint8_t constants = 0;
    // The hash is zero at each position that is not constant.
    Terms terms{};
  };
  struct Clear {
    GraphClear::Target target;
    // The hash of the graph's name, for Target::kGraph.
    uint64_t graph = 0;
    bool Empties(uint64_t name) const;
  };
  std::vector<Terms> writes;
  // Further writes, or null.
  std::shared_ptr<const BulkWrites> bulk;
  std::vector<Pattern> reads;
  // A write lock on whole graphs.
  std::optional<Clear> clear;

  void AddWrites(const WriteSet& set);
  void AddReads(const std::vector<ReadPattern>& patterns);
  // Adds reads that match the quads of users and those of every internal graph.
  void AddReadOfEverything();
  void SetClear(const GraphClear& emptied);
  // Adds the output of EncodeWriteSet or EncodeClear. Returns DataLoss if `encoded` is neither.
  Status AddEncodedWrites(std::string_view encoded);

  bool WritesNothing() const { return writes.empty() && bulk == nullptr && !clear; }
};

class LockTable {
 public:
  using Holder = uint64_t;
  // A filter that returns true for the holders that a search should consider.
  using Counts = absl::FunctionRef<bool(Holder)>;

  // `holder` must not hold anything yet.
  void Hold(Holder holder, std::shared_ptr<const Footprint> footprint);
  // Releases the locks of `holder`. Does nothing if it holds none.
  void Release(Holder holder);
  bool Holds(Holder holder) const { return held_.contains(holder); }
  size_t size() const { return held_.size(); }

  // Each of the four searches returns the lowest matching holder that `counts` accepts, if any.
  //
  // Finds a holder that writes what `reader` reads.
  std::optional<Holder> FindWriter(const Footprint& reader, Counts counts = Everyone) const;
  // Finds a holder that reads what `writer` writes.
  std::optional<Holder> FindReader(const Footprint& writer, Counts counts = Everyone) const;
  // Finds a holder that writes what `writer` writes.
  std::optional<Holder> FindRival(const Footprint& writer, Counts counts = Everyone) const;
  // Finds a holder that conflicts with `other` in any of these three ways.
  std::optional<Holder> FindConflict(const Footprint& other, Counts counts = Everyone) const;

 private:
  using Holders = absl::InlinedVector<Holder, 2>;
  using Index = absl::flat_hash_map<uint64_t, Holders>;
  // The number of pattern shapes, which differ in their constant positions.
  static constexpr int kShapes = 16;

  static bool Everyone(Holder) { return true; }
  static void Take(const Index& index, uint64_t key, Counts counts, std::optional<Holder>* lowest);
  static void Add(Index* index, uint64_t key, Holder holder);
  static void Remove(Index* index, uint64_t key, Holder holder);
  void IndexWrites(uint8_t shape) const;
  // Lowers `*lowest` to the first of `holders` that counts and whose footprint `touches`.
  void TakeFirst(const std::set<Holder>& holders, absl::FunctionRef<bool(const Footprint&)> touches,
                 Counts counts, std::optional<Holder>* lowest) const;

  std::map<Holder, std::shared_ptr<const Footprint>> held_;
  // The holders that write anything, and the holders that empty graphs.
  std::set<Holder> writers_, clearing_;
  // The writers that have a BulkWrites.
  std::set<Holder> bulk_writers_;
  // The writers by Key(shape, terms), for each shape that was looked up and so is in `indexed_`.
  mutable Index writes_;
  mutable std::array<bool, kShapes> indexed_{};
  // The readers by Key(shape, terms) of their patterns.
  Index reads_;
  // How many patterns of each shape are held.
  std::array<size_t, kShapes> patterns_{};
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_LOCK_TABLE_H_
