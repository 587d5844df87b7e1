// Collects the quads of `quadraft load` into write sets, in the order of the input.
//
//   LoadBatches batches(batch_bytes, blank_prefix, FirstBucketsIn(answer_to_get_shards));
//   batches.BeginFile(identity, journal.RangesOf(identity));
//   batches.Add(chunk);
//   for (LoadBatch& batch : batches.TakeFull()) ...
//
// A batch that concerns several shards is a distributed transaction, whose coordinator looks each
// quad up. A batch of one shard is a single log entry. Each shard therefore has a batch of its own.
// A wrong shard map costs only speed, because the cluster routes every batch itself.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_BATCHES_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_BATCHES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/txn/write_set_builder.h"
#include "node/shard/shards.h"
#include "tools/cli/data/load_journal.h"

namespace quadraft::cli {

// Returns the first bucket of each shard in the answer to GET /shards. An answer that does not list
// ascending ranges counts as one shard.
std::vector<uint32_t> FirstBucketsIn(std::string_view shards);

struct LoadBatch {
  // The output of txn::EncodeWriteSet.
  std::string write_set;
  uint64_t quads = 0;
  // What is stored once this batch is. The quads of pipes are not listed.
  std::vector<QuadRange> ranges;
};

class LoadBatches {
 public:
  static constexpr size_t kQuadsMax = 65'536;
  // A limit on the sum of the sizes of each quad's terms, so that a batch also fits into a request
  // as N-Quads. A larger quad is a batch of its own.
  static constexpr size_t kExpandedBytesMax = 16u << 20;
  // The open batches of all shards together stay below this, however large `batch_bytes` is.
  static constexpr size_t kOpenBytesMax = 128u << 20;
  // The samples of the skipped quads end at this encoded size.
  static constexpr size_t kSampleBytesMax = 64u << 20;

  // The cluster stores each blank node label behind `blank_prefix`.
  LoadBatches(size_t batch_bytes, std::string blank_prefix,
              std::vector<uint32_t> first_buckets = {0}, Partitioner partitioner = {});

  // Sorts the following quads by these shards. If they have changed, all open batches become full.
  void SetShards(std::vector<uint32_t> first_buckets);

  // Lowers kExpandedBytesMax for the batches that are still to be filled.
  void LimitExpandedBytes(size_t bytes) { expanded_bytes_max_ = bytes; }

  // The chunks that follow are those of a new file. Add leaves out the quads in `stored`.
  void BeginFile(std::optional<uint64_t> identity, std::vector<QuadRange> stored = {});
  void Add(const txn::WriteSetBuilder& chunk);
  // A batch is full once a quad did not fit into it.
  std::vector<LoadBatch> TakeFull() { return std::exchange(full_, {}); }
  std::vector<LoadBatch> TakeAll();

  // The number of quads that were left out.
  uint64_t skipped() const { return skipped_; }
  // Returns write sets of some quads that were left out: the first and the last of each range, and
  // the first of each graph in each file. They show whether the cluster still has those.
  std::vector<std::string> SamplesOfSkipped() const;
  // Returns false if the samples have reached kSampleBytesMax, and so lack some of those quads.
  bool samples_are_complete() const { return sample_bytes_ < kSampleBytesMax; }
  // Returns the last of those write sets.
  std::string SampleOfSkipped() const { return sample_.quads.Encode(); }

 private:
  using Numbers = txn::WriteSetBuilder::Numbers;

  struct OpenBatch {
    txn::WriteSetBuilder quads;
    size_t expanded_bytes = 0;
    std::vector<QuadRange> ranges;
    // No other batch has this number.
    uint64_t serial = 0;
    // The last of `ranges` belongs to the current file.
    bool range_is_open = false;
  };
  // What is known about a term of the current chunk.
  struct Known {
    // The batch that it was last added to, and its number there.
    uint64_t serial = 0;
    uint32_t number = 0;
    // Its position under the partitioner plus one, if it has been a subject.
    uint32_t position = 0;
    // It has been the graph of a quad that was left out.
    bool is_sampled_graph = false;
  };

  uint32_t BucketOf(const txn::WriteSetBuilder& chunk, const Numbers& quad);
  // Returns true if a stored range begins at `position`.
  bool BeginStoredRanges(uint64_t position);
  // Adds a quad that is left out to the samples, if it is an edge of a range or has a new graph.
  void Sample(const txn::WriteSetBuilder& chunk, const Numbers& quad, size_t expanded_bytes,
              bool is_edge);
  void CloseAll();
  bool Fits(const OpenBatch& batch, size_t expanded_bytes) const;
  void Copy(const txn::WriteSetBuilder& chunk, const Numbers& quad, size_t expanded_bytes,
            OpenBatch* batch);
  void Close(OpenBatch* batch);

  const size_t batch_bytes_wanted_;
  size_t batch_bytes_ = 0;
  size_t expanded_bytes_max_ = kExpandedBytesMax;
  const std::string blank_prefix_;
  std::vector<uint32_t> first_buckets_;
  node::ShardMap map_;
  // There is one for each shard.
  std::vector<OpenBatch> open_;
  // The stored ranges of the current file that have not begun yet, with the next one last.
  std::vector<QuadRange> stored_;
  // For each bucket, the highest end of those that have begun. It is empty if the file has none.
  std::vector<uint64_t> stored_until_;
  OpenBatch sample_;
  // The samples that are full, and their size.
  std::vector<std::string> samples_;
  size_t sample_bytes_ = 0;
  // The fingerprints of the current file's graphs that have a quad in the samples.
  absl::flat_hash_set<uint64_t> sampled_graphs_;
  std::vector<LoadBatch> full_;
  uint64_t last_serial_ = 0;
  uint64_t skipped_ = 0;
  std::optional<uint64_t> file_;
  // The position of the next quad in the current file.
  uint64_t position_ = 0;
  std::vector<Known> known_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_BATCHES_H_
