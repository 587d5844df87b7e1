// A write set that begins by emptying graphs: what DROP, CLEAR and a PUT of a whole graph do. Which quads that takes is known where the
// entry is applied, so it is short whatever the size of the graph, and reads nothing.
//
//   std::string payload = EncodeClear({.graph = g}, EncodeWriteSet(writes));   // Then `writes`, which may be empty.
#ifndef QUADRAFT_CORE_TXN_CLEAR_H_
#define QUADRAFT_CORE_TXN_CLEAR_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "core/rdf/term.h"

namespace quadraft::txn {

struct GraphClear {
  enum class Target : uint8_t { kGraph = 1, kNamed = 2, kAll = 3 };
  Target target = Target::kGraph;
  rdf::Term graph;  // Of kGraph.
  // The targets kNamed and kAll leave these named graphs as they are.
  std::vector<rdf::Term> spared = {};
  // If this is true, kNamed and kAll affect only the dataset whose default graph is `graph`. Programs before formats 17 cannot decode it.
  bool in_one_dataset = false;

  bool Empties(const rdf::Term& name) const {
    if (rdf::IsInternalGraph(name) || std::ranges::count(spared, name) > 0) return false;
    if (in_one_dataset) {
      const bool inside = graph.is_default_graph() ? !rdf::HasDatasetPrefix(name) : rdf::DatasetOfGraph(name) == rdf::DatasetOfGraph(graph);
      return inside && (target == Target::kAll || name != graph);
    }
    return target == Target::kAll || (target == Target::kNamed ? !name.is_default_graph() : name == graph);
  }
};

std::string EncodeClear(const GraphClear& clear, std::string_view writes);
bool IsClear(std::string_view encoded);  // A write set's first byte is another.
// `writes`: the part of `encoded` behind it. DataLoss when not an encoding.
StatusOr<GraphClear> DecodeClear(std::string_view encoded, std::string_view* writes);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_CLEAR_H_
