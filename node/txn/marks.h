// Marks translate times into timestamps. A mark says that the dataset at its timestamp has no
// update that began after its time, and every update that was acknowledged shortly before it.
//
//   const Marks marks(system.state().records());
//   QR_ASSIGN_OR_RETURN(const Mark mark, marks.Resolve(time, clock.WallNow()));
//
// Each mark is a record of the system group, which its leader writes (node/history/history.h). The
// name has the time, so the records are in the order of both the times and the timestamps.
#ifndef QUADRAFT_NODE_TXN_MARKS_H_
#define QUADRAFT_NODE_TXN_MARKS_H_

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/txn/records.h"

namespace quadraft::node {

inline constexpr std::string_view kMarkRecords = "history/mark/";

// This record holds a timestamp, in decimal, at which the last restore into this running cluster
// had written all its quads. A restore into a folder with several shards sets that of its backup.
inline constexpr std::string_view kRestoredAtRecord = "placement/restored-at";

// Returns the timestamp of the last recovery of a shard or of the last restore, or zero. What the
// replicas have for an earlier timestamp is not the dataset that clients saw under that number.
Timestamp HistoryStartIn(const txn::RecordTable& records);

// Returns the InvalidArgument error for a timestamp above a fresh one.
Status NotReached(Timestamp wanted, Timestamp fresh);

// Returns the Unavailable error for a stale read that needs a timestamp which this node lacks.
Status NotReachedHere(Timestamp wanted, const Status& cause);

// Clusters note when a dataset is created from these formats on.
inline constexpr uint32_t kFormatsWithDatasetStarts = 17;

struct Mark {
  WallTime time;
  Timestamp at;
  friend bool operator==(const Mark&, const Mark&) = default;
};

// A dataset's start lies after every write to an earlier dataset of its name, and before its own
// first write. DatasetStartIn returns zeros for `ds`, and for a dataset that was restored or that
// an older program has created.
txn::RecordChange RecordOfDatasetStart(std::string_view dataset_id, Mark start);
Mark DatasetStartIn(const txn::RecordTable& records, std::string_view dataset_id);
// Returns an error with the HTTP status 410 for a moment before that start. If the client has named
// a `time`, that decides, because the mark of a later time may still precede the start.
Status CheckDatasetExisted(const txn::RecordTable& records, std::string_view dataset_id,
                           Timestamp at, std::optional<WallTime> time = std::nullopt);

// A view of the marks among `records`, which must outlive it.
class Marks {
 public:
  static constexpr size_t kMarksMax = 4096;
  // A client's clock may be this far ahead before its time counts as one in the future.
  static constexpr Duration kClockSkewMax = seconds(5);

  explicit Marks(const txn::RecordTable& records) : records_(records) {}

  // Returns the last mark at or before `time`. The error is InvalidArgument for a time in the
  // future, and has an OldestLeft (changes.h) if there is no such mark.
  StatusOr<Mark> Resolve(WallTime time, WallTime now) const;

  std::optional<Mark> AtOrBefore(WallTime time) const;
  std::optional<Mark> After(WallTime time) const;
  std::optional<Mark> Oldest() const;
  std::optional<Mark> Newest() const;
  size_t size() const;

  // Returns the changes that add a mark for `at`, which must be above that of the newest mark. Its
  // time is `now`, or just after the newest mark's if the clock is behind. If the table is full,
  // the changes also remove a mark: the oldest if no time from `needed_from` on resolves to it, and
  // otherwise the one whose loss leaves the smallest gap in relation to its age.
  std::vector<txn::RecordChange> Add(Timestamp at, WallTime now, WallTime needed_from) const;

 private:
  std::optional<Mark> MarkAt(txn::RecordTable::Records::const_iterator record) const;
  Mark ChooseVictim(const Mark& added, WallTime needed_from) const;

  const txn::RecordTable& records_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_MARKS_H_
