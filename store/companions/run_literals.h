// Lists the literals in the rows of one run, and turns literals into postings.
//
//   RunLiterals literals(run, snapshot, blocks, predicates);
//   QR_RETURN_IF_ERROR(literals.Read(kFirstLiteral, count, &ids));
//
// The rows count whatever their timestamps are, so the result serves every view of the run.
#ifndef QUADRAFT_STORE_COMPANIONS_RUN_LITERALS_H_
#define QUADRAFT_STORE_COMPANIONS_RUN_LITERALS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/search/companion.h"
#include "store/dictionary/dictionary.h"
#include "store/runs/run_cursor.h"

namespace quadraft::store {

inline constexpr TermId kFirstLiteral = MakeTermId(IdTag::kLiteral, 0);

// The ids of some predicates, or nullopt for all predicates.
using Predicates = std::optional<std::vector<TermId>>;
// Leaves out the predicates that the dictionary does not know, because no row has them.
StatusOr<Predicates> PredicatesOf(const search::Indexer& indexer, const Dictionary& dictionary);

// The run, the snapshot and the cache outlive this object. Errors are those of RunCursor.
class RunLiterals {
 public:
  // `with_numbers` is Indexer::indexes_numbers.
  RunLiterals(const RecentRun& run, const Predicates& predicates, bool with_numbers = false);
  // `blocks` may be null. Of a share it reads only the rows of the share's buckets.
  RunLiterals(const StoredRun& run, const KvSnapshot& snapshot, BlockCache* blocks,
              const Predicates& predicates, bool with_numbers = false);

  // Appends the next `count` distinct objects that may have postings and are not below `from`, in
  // ascending order. Returns true if none is left. Only the first call heeds `from`.
  StatusOr<bool> Read(TermId from, size_t count, std::vector<TermId>* out);

 private:
  struct Source {
    RunCursor cursor;
    // It holds the predicate, if the cursor has one.
    KeyPrefix prefix;
  };
  using Queued = std::pair<uint64_t, size_t>;

  void AddSources(const Predicates& predicates,
                  absl::FunctionRef<RunCursor(Permutation, const KeyPrefix&)> cursor_of);
  // Moves a source to its first such object from `from` on, and queues it unless it has ended.
  Status Advance(size_t source, uint64_t from);

  bool with_numbers_;
  std::vector<Source> sources_;
  // This heap has the object at hand and the index of each source, with the lowest object on top.
  std::vector<Queued> queue_;
  bool started_ = false;
};

// A number for each id, which is zero until it is set. The literals of a part mostly have nearby
// sequence numbers, and for those an array is several times as fast as a hash table.
class NumbersOfIds {
 public:
  NumbersOfIds() = default;
  // About `count` ids are expected, from `low` on.
  NumbersOfIds(TermId low, size_t count)
      : low_(low.value()), near_(TagOf(low) == IdTag::kLiteral ? count * kSlotsPerId : 0) {}

  uint32_t Get(TermId id) const {
    if (id.value() - low_ < near_.size()) return near_[id.value() - low_];
    const auto found = far_.find(id);
    return found == far_.end() ? 0 : found->second;
  }
  uint32_t& At(TermId id) {
    return id.value() - low_ < near_.size() ? near_[id.value() - low_] : far_[id];
  }

 private:
  // Subjects and other objects take sequence numbers in between.
  static constexpr size_t kSlotsPerId = 8;

  uint64_t low_ = 0;
  std::vector<uint32_t> near_;
  // It is never iterated.
  absl::flat_hash_map<TermId, uint32_t> far_;
};

using LiteralPostingSink =
    absl::FunctionRef<void(TermId literal, std::string_view key, std::string_view payload)>;
// Passes on the postings of the first of `literals`, until their texts and postings have about
// `bytes`. Returns how many literals that were, which is at least one unless there is none.
StatusOr<size_t> AnalyseLiterals(std::span<const TermId> literals, size_t bytes,
                                 const search::Indexer& indexer, const Dictionary& dictionary,
                                 LiteralPostingSink add);

// Returns about how much memory a posting takes in a PostingTable::Builder.
constexpr size_t BuilderBytesOf(size_t payload_bytes) { return 16 + payload_bytes; }

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_RUN_LITERALS_H_
