// The rows that one node has computed in a step of a distributed join, as pages in partitions.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STEP_OUTPUT_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STEP_OUTPUT_H_

#include <cstdint>
#include <mutex>  // lint: allow determinism: workers read spilled pages at once
#include <string>
#include <vector>

#include "sparql/distributed/join_protocol.h"
#include "sparql/fragment/row_page.h"
#include "sparql/gather/page_store.h"

namespace quadraft::sparql {

class StepOutput {
 public:
  // The pages count against `limits`, and spill when they take an eighth of the memory.
  StepOutput(const QueryLimits& limits, size_t partitions, size_t page_bytes);

  Status AddPage(size_t partition, const RowPageWriter& page);
  // Returns the next pages, until they reach `bytes`. Several threads may call it at once.
  StatusOr<std::string> Read(const PagesRequest& request, size_t bytes);

  // Returns the rows of each partition.
  const std::vector<uint64_t>& rows() const { return rows_; }
  uint64_t bytes() const { return bytes_; }
  size_t page_bytes() const { return page_bytes_; }
  const ExecContext& budget() const { return budget_; }

 private:
  const size_t page_bytes_;
  ExecContext budget_;
  std::mutex mutex_;
  PageStore pages_;
  // These are the numbers of each partition's pages.
  std::vector<std::vector<uint32_t>> numbers_;
  std::vector<uint64_t> rows_;
  uint64_t bytes_ = 0;
};

// The memory and the spill space that parts of a query hold.
struct HeldBytes {
  HeldBytes& Add(const ExecContext& context);
  void SubtractFrom(QueryLimits* limits) const;

  size_t memory = 0;
  uint64_t spilled = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STEP_OUTPUT_H_
