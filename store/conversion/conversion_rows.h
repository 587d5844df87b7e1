// The part of a conversion (conversion.h) that copies one group into a new, dense space.
#ifndef QUADRAFT_STORE_CONVERSION_CONVERSION_ROWS_H_
#define QUADRAFT_STORE_CONVERSION_CONVERSION_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/dictionary/dictionary.h"
#include "store/runs/quad_index.h"
#include "store/runs/sweeper.h"
#include "store/state/graph_meta.h"

namespace quadraft::store {

// The count and a hash of a set of rows or keys, which does not depend on their order.
struct ItemSum {
  uint64_t count = 0, hash = 0;
  void AddBytes(std::string_view bytes, uint64_t seed = 0);
  void AddRow(const Row& row);
  friend bool operator==(const ItemSum&, const ItemSum&) = default;
};

// Reads the first order of some runs in pieces. It holds no snapshot between them, because that
// would keep LevelDB from dropping what merges replace. The runs may be merged between two pieces.
class RowPass {
 public:
  using Visitor = absl::FunctionRef<Status(const KeyIds& ids, std::span<const uint64_t> toggles)>;
  // Visits the next quads, with about `rows_max` rows. Returns true if they were the last.
  StatusOr<bool> Next(const KvStore& kv, const StoredRuns& runs, size_t rows_max, Visitor visit);

 private:
  KeyIds from_{};
};

class GroupConversion {
 public:
  // Allocates the new space and marks it for sweeping. `terms` is the dense dictionary, and
  // `sweeper` is the group's. `options.shared_runs` loads the shares of the old space. The
  // references outlive the result.
  static StatusOr<std::unique_ptr<GroupConversion>> Begin(KvStore& kv, GroupId group,
                                                          const GraphMeta& old,
                                                          QuadIndex::Options options,
                                                          const Dictionary& terms,
                                                          Sweeper& sweeper);

  // Handles about `items` rows or keys. Returns true once the copy is complete and verified.
  StatusOr<bool> Step(size_t items);

  // The group's state in the new space. It is valid once Step has returned true.
  const GraphMeta& meta() const { return meta_; }
  uint64_t rows_written() const { return written_.count; }
  uint64_t rows_checked() const { return read_back_.count; }

 private:
  enum class Stage : uint8_t { kCopyRows, kCheckRows, kCopyTables };

  GroupConversion(KvStore& kv, const GraphMeta& old, const Dictionary& terms)
      : kv_(kv), terms_(terms), old_(old), meta_(old) {}

  // One space of the old state.
  struct OldSpace {
    StoredRuns runs;
    // The timestamp at which all quads of a retired space go.
    std::optional<uint64_t> end;
  };

  Status LoadOldSpaces(SharedRuns* shared);
  Status CopyRows(size_t rows_max);
  Status CheckRows(size_t rows_max);
  Status AddToContent(std::span<const TermId> ids);
  Status CompareContent() const;
  StatusOr<bool> CopyTables(size_t keys_max);
  Status CompareTable(const std::string& prefix) const;

  KvStore& kv_;
  const Dictionary& terms_;
  const GraphMeta old_;
  // Its count, digest and bytes of literals are summed up from the copy.
  GraphMeta meta_;
  Stage stage_ = Stage::kCopyRows;
  // The last one is being copied, and so many of its rows have been read.
  std::vector<OldSpace> old_spaces_;
  uint64_t rows_read_ = 0;
  std::unique_ptr<QuadIndex> index_;
  RowPass pass_;
  ItemSum written_, read_back_;
  // The side table that is being copied, the part of its next key behind the space, and the sum of
  // what was copied of it.
  size_t table_ = 0;
  std::string table_from_;
  ItemSum table_sum_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_CONVERSION_CONVERSION_ROWS_H_
