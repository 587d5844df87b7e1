// A search with its constants and graphs as ids, as a plan of the kind kSearch holds it.
#ifndef QUADRAFT_SPARQL_PLANNER_PLANNED_SEARCH_H_
#define QUADRAFT_SPARQL_PLANNER_PLANNED_SEARCH_H_

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "sparql/algebra/search_pattern.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

struct PlannedSearch {
  std::shared_ptr<const SearchPattern> pattern;
  // Rows come from the active graph, and statistics from the whole dataset. Both lists ascend.
  SearchedGraphs<TermId> active, dataset;
  std::vector<QuadSlot> arguments;
  std::array<QuadSlot, kSearchOutputs> outputs;
  // Inside GRAPH ?g, this variable gets the graph of each match.
  std::optional<Var> graph_column;

  // Returns the variables that the operator reads if its child has them.
  std::vector<Var> MentionedVariables() const {
    std::vector<Var> mentioned;
    if (graph_column) mentioned.push_back(*graph_column);
    for (const QuadSlot& slot : arguments) {
      if (slot.var) mentioned.push_back(*slot.var);
    }
    for (const QuadSlot& slot : outputs) {
      if (slot.var) mentioned.push_back(*slot.var);
    }
    return mentioned;
  }
};

// Returns the kind of a search, its arguments and its indexes, for EXPLAIN.
std::string SearchDetails(const PlannedSearch& search,
                          const std::function<std::string(const QuadSlot&)>& slot_name);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_PLANNED_SEARCH_H_
