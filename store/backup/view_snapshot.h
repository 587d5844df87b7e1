// A view read out as snapshot chunks: every quad that it has, whichever shards it spans. For
// backups of clusters with several shards, whose states are each at a moment of their own.
#ifndef QUADRAFT_STORE_BACKUP_VIEW_SNAPSHOT_H_
#define QUADRAFT_STORE_BACKUP_VIEW_SNAPSHOT_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/rdf/term.h"
#include "core/replica/state_machine.h"
#include "core/txn/records.h"
#include "core/txn/session_table.h"
#include "store/read/read_view.h"
#include "store/state/content_history.h"
#include "store/state/side_tables.h"

namespace quadraft::store {

class ChunkBuilder;

// To be taken in as a state at index and term 1. `records` go with the quads.
std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            const txn::RecordTable& records);

// Reads a view at timestamp `at` as a state whose index is that timestamp. `sessions` may be newer
// than the view: outcomes of later commits are left out. A quad that two shards hold, because one
// copy was written to the wrong shard, is read once.
std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            Timestamp at,
                                                            const txn::SessionTable& sessions,
                                                            const txn::RecordTable& records);

// Encodes the quads of a dataset at one timestamp, in any order, as the chunks of a whole snapshot.
class SnapshotEncoder {
 public:
  // `sessions` are treated as by ReadViewAsSnapshot. `expected` is what the shards say that their
  // quads come to, if they know.
  SnapshotEncoder(Timestamp at, txn::SessionTable sessions, txn::RecordTable records,
                  std::optional<ContentSum> expected = std::nullopt);
  // Does the same with all side tables, which are rewound to `at`.
  SnapshotEncoder(Timestamp at, SideTables tables,
                  std::optional<ContentSum> expected = std::nullopt);

  Timestamp at() const { return at_; }
  uint64_t quads() const { return encoded_.quads; }

  // No quad may come twice.
  std::string EncodeQuads(std::vector<rdf::Quad> quads);
  // Does the same for the inserts of a builder, which it leaves empty.
  std::string EncodeQuadsOf(ChunkBuilder* quads);
  // Notes the second copy of a quad, which is part of `expected` and not of the snapshot.
  void SkipCopy(const rdf::Quad& quad);
  // Call this after the last quad, until it returns an empty string. Returns DataLoss if the quads
  // were not the expected ones.
  StatusOr<std::string> NextTailChunk();

 private:
  Status EncodeTail();

  Timestamp at_;
  SideTables tables_;
  std::optional<ContentSum> expected_;
  ContentSum encoded_;
  uint64_t next_number_ = 0;
  // The chunks that follow the quads. It is empty until the first of them is asked for.
  std::vector<std::string> tail_;
  size_t tail_sent_ = 0;
};

// Like the function above, with the timestamp and the tables of `encoder`.
std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            SnapshotEncoder encoder);

// Encodes the tables that belong in a backup as snapshot chunks of bounded size. The chunks are
// numbered from `*next_number`, which is advanced past them.
std::vector<std::string> EncodeTableChunks(const SideTables& tables, uint64_t* next_number);
std::vector<std::string> EncodeTableChunks(const txn::SessionTable& sessions,
                                           const txn::RecordTable& records, uint64_t* next_number);

// Returns those chunks and the last one of a snapshot. `meta` gives that its index, its term, and
// the count and the digest of the quads.
std::vector<std::string> EncodeSnapshotTail(const SideTables& tables, GraphMeta meta,
                                            uint64_t* next_number);

// Returns the chunks that the tables of one shard contribute to an increment that ends at `at`.
StatusOr<std::vector<std::string>> EncodeShardTables(const SideTables& tables, Timestamp at);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_VIEW_SNAPSHOT_H_
