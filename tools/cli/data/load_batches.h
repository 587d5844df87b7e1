// Collects the quads of `quadraft load` as batches of N-Quads.
//
// In an elastic cluster, a batch that concerns several shards is a distributed transaction whose
// coordinator looks each quad up on other nodes. A batch of one shard is a single log entry. So
// once the cluster's shards are known, each has a batch of its own.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_BATCHES_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_BATCHES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rdf/term.h"
#include "node/shard/shards.h"

namespace quadraft::cli {

class LoadBatches {
 public:
  // The batches of all shards together stay below this, however large `batch_bytes` is.
  static constexpr size_t kOpenBytesMax = 256u << 20;

  // The cluster stores each blank node label behind `blank_prefix`.
  LoadBatches(size_t batch_bytes, std::string blank_prefix);

  // `shards` is the answer to GET /shards. Later quads are sorted if it is an elastic cluster's. A
  // wrong map costs only speed, because the cluster routes every batch itself.
  void SortBy(std::string_view shards);
  void Add(const rdf::Quad& quad);
  // Returns the batches that are full, or all that are not empty.
  std::vector<std::string> TakeFull() { return Take(batch_bytes_); }
  std::vector<std::string> TakeAll() { return Take(1); }

 private:
  std::vector<std::string> Take(size_t bytes_min);

  size_t batch_bytes_;
  const std::string blank_prefix_;
  std::optional<node::ShardMap> map_;
  std::vector<std::string> open_{1};
  // The subject of the last quad, and its position in `open_`.
  rdf::Term subject_;
  size_t position_ = 0;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_BATCHES_H_
