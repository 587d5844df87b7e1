// The scans of an inferred view. Each calls its `collect` when it first needs those rows, holds
// them in the memory of `context`, and returns each once.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_COLLECTED_SCAN_H_
#define QUADRAFT_SPARQL_ENTAILMENT_COLLECTED_SCAN_H_

#include <functional>
#include <memory>

#include "absl/functional/function_ref.h"
#include "sparql/entailment/ontology.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

using AddQuad = absl::FunctionRef<Status(const IdTriple&, TermId graph)>;
using CollectQuads = std::function<Status(AddQuad)>;

// `collect` adds all rows. `first` may be null. Otherwise it has some of the rows, which are
// returned before the others are collected. The rows then ascend twice, and a seek skips none.
std::unique_ptr<store::QuadScan> NewCollectedScan(const store::ScanSpec& spec, ExecContext* context,
                                                  CollectQuads collect,
                                                  std::unique_ptr<store::QuadScan> first);

// Returns the rows of `collect` and of `stored` in one order. No row may be in both. Those of
// `stored` are not held in memory.
std::unique_ptr<store::QuadScan> NewMergedScan(const store::ScanSpec& spec, ExecContext* context,
                                               CollectQuads collect,
                                               std::unique_ptr<store::QuadScan> stored);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_COLLECTED_SCAN_H_
