// Turns the snapshot chunks of a backup into the request bodies with which a client restores it
// into a running cluster (cluster_restore.h). It holds a bounded number of quads.
//
//   RestoreBatches batches(bucket_begins);
//   for (chunk of a stream) { QR_RETURN_IF_ERROR(batches.Add(chunk)); Send(batches.TakeReady()); }
//   batches.EndStream();
//   Send(batches.TakeReady());
//
// A stream says only one thing of each quad, so its batches may be written in any order. A later
// stream, which holds changes, may only be sent once all batches of the earlier one are written.
#ifndef QUADRAFT_NODE_BACKUP_RESTORE_BATCHES_H_
#define QUADRAFT_NODE_BACKUP_RESTORE_BATCHES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/txn/write_set_builder.h"
#include "node/shard/shards.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::node {

class RestoreBatches {
 public:
  // Both limits count encoded bytes. The second is shared by the open batches of all shards.
  static constexpr size_t kBatchBytes = 4u << 20, kOpenBytesMax = 64u << 20;
  // A batch of this many quads is one bulk entry.
  static constexpr uint64_t kBatchQuadsMax = 64u << 10;

  struct Batch {
    // The encoded write set, whose quads all belong to one shard.
    std::string writes;
    uint64_t quads = 0;
  };
  // The rest of the state, as the last complete stream has it.
  struct Tables {
    store::SnapshotEnd end;
    // The bodies for ClusterRestore::ImportSessions and Finish. The former include the rows of
    // keyed tables, which only the cluster has to know.
    std::vector<std::string> sessions;
    std::string records;
  };

  // `begins` has the first bucket of each shard of the cluster, ascending from 0.
  explicit RestoreBatches(std::vector<uint32_t> begins, size_t batch_bytes = kBatchBytes);
  explicit RestoreBatches(ShardMap map, size_t batch_bytes = kBatchBytes);

  // Adds the quads of an encoded write set. Returns DataLoss if it is malformed.
  Status AddWrites(std::string_view writes);
  // Returns DataLoss if the chunk is damaged, and FailedPrecondition at the end of a stream whose
  // formats this program lacks.
  Status Add(std::string_view chunk);
  // Closes all open batches. Call it at the end of each stream, also of one that broke off.
  void EndStream();
  std::vector<Batch> TakeReady() { return std::exchange(ready_, {}); }
  // This is absent unless the last chunk was the end of a stream.
  const std::optional<Tables>& tables() const { return tables_; }

 private:
  struct OpenBatch {
    txn::WriteSetBuilder writes;
    uint64_t quads = 0;
  };

  void Close(OpenBatch& batch);
  Status CompleteTables(const store::SnapshotEnd& end);

  const ShardMap map_;
  const size_t batch_bytes_;
  std::vector<OpenBatch> open_;
  std::vector<Batch> ready_;
  // The tables of the current stream so far. The sessions stay divided as their chunks were.
  std::vector<std::vector<std::string>> sessions_;
  txn::RecordTable records_;
  std::vector<std::string> keyed_imports_;
  store::KeyedSummary keyed_;
  std::optional<Tables> tables_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_RESTORE_BATCHES_H_
