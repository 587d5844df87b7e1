// Reads a chain of backups as of one moment. The chain begins with a full backup of any format, and
// its last link is an increment (increment_maker.h) that reaches the moment.
//
//   MomentFinder finder(end_of_the_link_before, wanted);
//   for (record of the last link) if (!finder.done()) QR_RETURN_IF_ERROR(finder.Add(record));
//   QR_ASSIGN_OR_RETURN(const RestoredMoment moment, finder.Result());
//
//   ChainReader reader(moment, copied);
//   Install(reader.FirstChunk());
//   for (link : chain) {
//     for (record : link) Install(reader.Add(link, record));    // Unless the chunk is empty.
//   }
//   for (chunk : reader.LastChunks()) Install(chunk);
//
// The chunks are one ordinary snapshot, whose end has the count and the digest that the shards had
// at the moment. The memory of both classes does not grow with the number of quads.
#ifndef QUADRAFT_STORE_BACKUP_CHAIN_READER_H_
#define QUADRAFT_STORE_BACKUP_CHAIN_READER_H_

#include <array>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/shard/partitioner.h"
#include "store/backup/record.h"
#include "store/state/content_history.h"
#include "store/state/side_tables.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {

struct RestoredMoment {
  Timestamp at;
  // The last known time at which the cluster was at `at` or before it.
  int64_t unix_ms = 0;
  ContentSum content;
  // This is the partitioner of the cluster that was backed up.
  Partitioner partitioner;
  // If the time of `at` is known only roughly, this is the first known time after it. It is zero
  // otherwise.
  int64_t before_unix_ms = 0;
  // The system group's tables come from the stream that passes the moment, which is nearer to it.
  bool takes_later_metadata = false;
  // The links that were made under another partitioner than the one above, with theirs. Only a link
  // with copied buckets needs an entry.
  std::map<size_t, Partitioner> link_partitioners = {};
};

// Returns the partitioner in the head of an increment, or nullopt for any other record.
StatusOr<std::optional<Partitioner>> PartitionerOfHead(const BackupRecord& record);

class MomentFinder {
 public:
  // A wanted time stands for the last known time before it. If that is longer ago than this, and
  // updates may have been committed since, the moment is not known.
  static constexpr int64_t kUncertainAfterMs = 2000;
  // This asks for the end of the increment. Callers lower one of the two fields.
  static constexpr BackupTime kNewest{std::numeric_limits<int64_t>::max(), LogIndex{UINT64_MAX}};

  // `previous` is the end of the link before, which must not be later than `wanted`.
  MomentFinder(const BackupTime& previous, const BackupTime& wanted)
      : wanted_(wanted), chosen_(previous) {}

  // Returns DataLoss for a damaged record, and FailedPrecondition if the moment cannot be restored.
  Status Add(const BackupRecord& record);
  // Returns true if no further record can change the result.
  bool done() const { return head_.has_value() && at_end_; }
  StatusOr<RestoredMoment> Result() const;

 private:
  void NoteTime(const BackupTime& time);
  Status TakeBack(const QuadChunk& chunk);
  Timestamp at() const;

  const BackupTime wanted_;
  // The last known time that is not after the wanted one, and the first that is.
  BackupTime chosen_, following_ = kNewest;
  bool at_end_ = false;
  std::optional<IncrementHead> head_;
  // What the toggles above the moment have added and removed.
  ContentSum added_, removed_;
  // A resumed stream repeats quads of the bucket `through_`. These are the fingerprints of the
  // counted quads that may be in it.
  uint32_t through_ = 0;
  std::set<std::pair<uint64_t, uint64_t>> counted_;
};

class ChainReader {
 public:
  using FingerprintOf = Hash128 (*)(std::string_view encoded);

  // `copied` has IncrementProgress::copied for each link, and may be empty for the first one.
  // `fingerprint` is that of the cluster's dictionaries.
  ChainReader(const RestoredMoment& moment, const std::vector<std::vector<BucketRange>>& copied,
              FingerprintOf fingerprint = &Fingerprint,
              KeyedTableKinds keyed_tables = kProductTables);

  // Records have no timestamps, so a moment within an increment lies between two sets of them. A
  // subclass decides from the quads which of the later records the moment needs.
  class RecordChooser {
   public:
    virtual ~RecordChooser() = default;
    // Gets the encoded terms of each quad of that increment which exists at the moment.
    virtual void NoteQuad(const std::array<std::string_view, 4>& terms) = 0;
    // Returns the changes that turn the `earlier` records into those of the moment.
    virtual std::vector<txn::RecordChange> Choose(const txn::RecordTable& earlier,
                                                  const txn::RecordTable& later) = 0;
  };
  // `chooser` must outlive this object. Without one, the moment gets the earlier records.
  void Use(RecordChooser* chooser) { chooser_ = chooser; }

  std::string FirstChunk();
  // Returns the chunk that takes the record's place, or an empty string. The quads after a kStream
  // record may repeat earlier ones, and then replace them. Returns FailedPrecondition for the rows
  // of an unknown side table.
  StatusOr<std::string> Add(size_t link, const BackupRecord& record);
  StatusOr<std::vector<std::string>> LastChunks();

 private:
  StatusOr<std::string> AddQuads(size_t link, const QuadChunk& chunk);
  Status AddTable(std::string_view chunk);

  const RestoredMoment moment_;
  // For each bucket of one partitioner, the last link that has copied it, or zero.
  struct Copies {
    Partitioner partitioner;
    std::vector<size_t> by_link = std::vector<size_t>(kShardBucketCount);
  };
  std::vector<Copies> copies_;
  // The last link that has copied any bucket.
  size_t last_copying_ = 0;
  uint64_t next_number_ = 0;
  // The stream at hand ends after the moment.
  bool passes_moment_ = false;
  // The system group's tables in that stream are passed over.
  bool keeps_metadata_ = false;
  // The shards' tables come from the stream at hand, and are rewound in the end. The system group's
  // have no timestamps, so they usually come from the last stream before the moment.
  SideTables tables_;
  // These are the system group's tables that were passed over.
  SideTables later_ = tables_.Emptied();
  RecordChooser* chooser_ = nullptr;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_CHAIN_READER_H_
