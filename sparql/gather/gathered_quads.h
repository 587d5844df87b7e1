// The set of quads that a read has fetched, which can be scanned in every permutation.
//
// New quads collect in memory. When they take an eighth of the read's memory, they become a sorted
// run in a PageStore. Each permutation of a run is sorted when a scan first needs it. A quad may be
// added several times, as by overlapping patterns or after a failover, and scans return it once.
#ifndef QUADRAFT_SPARQL_GATHER_GATHERED_QUADS_H_
#define QUADRAFT_SPARQL_GATHER_GATHERED_QUADS_H_

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "sparql/exec/context.h"
#include "sparql/gather/messages.h"
#include "sparql/gather/page_store.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

class GatheredQuads {
 public:
  // Both arguments outlive the object.
  GatheredQuads(ExecContext* context, PageStore* pages);

  // No scan may be open.
  Status Add(const IdQuad& quad);
  // The scan must not outlive the object.
  StatusOr<std::unique_ptr<store::QuadScan>> Scan(const store::ScanSpec& spec);

 private:
  class RunScan;
  // A quad with its ids in the order of a permutation.
  using Row = std::array<TermId, 4>;
  struct Block {
    Row last;
    uint32_t page = 0;
  };
  // The blocks of each permutation. They are empty until a scan needs them, except for kSpog.
  using Run = std::array<std::vector<Block>, store::kPermutationCount>;

  Status SortRecent(store::Permutation permutation);
  Status SortRun(store::Permutation permutation, Run* run);
  StatusOr<std::vector<Block>> WriteBlocks(const std::vector<Row>& rows);
  Status ChargeRecent(size_t more_rows);

  ExecContext* const context_;
  PageStore* const pages_;
  const size_t run_rows_;
  MemoryCharge recent_charge_, blocks_charge_;
  // The quads that are in no run yet, in the order of their arrival.
  std::vector<IdQuad> recent_;
  // For each permutation, the first `covered` of them in order and without duplicates.
  struct Sorted {
    std::vector<Row> rows;
    size_t covered = 0;
  };
  std::array<Sorted, store::kPermutationCount> sorted_;
  std::vector<Run> runs_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_GATHERED_QUADS_H_
