// Decides where the filters of a group of joins run. A filter on ids runs as soon as its variables
// are bound. A costly one (filter_costs.h) may wait for the next join, or be ordered like an item.
#ifndef QUADRAFT_SPARQL_PLANNER_FILTER_PLACEMENT_H_
#define QUADRAFT_SPARQL_PLANNER_FILTER_PLACEMENT_H_

#include <initializer_list>
#include <span>
#include <utility>
#include <vector>

#include "sparql/planner/join_order.h"

namespace quadraft::sparql {

// Returns true if the filter may run above `plan`.
bool IsApplicable(const PendingFilter& pending, const Plan& plan);

// The scan of an item with only its filters on ids. The costly ones follow the join that reads
// it, unless the other side has applied them.
struct BareScan {
  size_t index;
  PlanPtr plan;
  double row_cost, selectivity;  // These describe the filters that it lacks.
};

class FilterPlacement {
 public:
  // `filters` outlives this object. Without `moves_filters`, each runs at its lowest place.
  FilterPlacement(const std::vector<PendingFilter>* filters, bool moves_filters, bool eager)
      : filters_(filters), moves_filters_(moves_filters), eager_(eager) {}

  bool moves_filters() const { return moves_filters_; }

  // Applies the filters that `plan` makes possible and that none of its inputs did. A null plan
  // stays null.
  PlanPtr FilteredAfter(PlanPtr plan, std::span<const Plan* const> inputs) const;
  PlanPtr Filtered(PlanPtr plan, std::initializer_list<const Plan*> inputs) const {
    return FilteredAfter(std::move(plan), {inputs.begin(), inputs.size()});
  }

  // Returns the scan of item `index` with all its filters. With `may_lift`, it also notes the bare
  // scan if that is much cheaper.
  PlanPtr FilteredScan(size_t index, const PlanPtr& scan, bool may_lift);
  const std::vector<BareScan>& bare_scans() const { return bare_scans_; }
  // Returns null unless `plan` is a bare scan.
  const BareScan* FindBareScan(const Plan& plan) const;

  // Returns `items` and one more item for each filter that dominates the cost of `best`, and puts
  // the remaining filters into *others. Returns nothing if no filter pays for another search.
  std::vector<JoinItem> WithFilterItems(const std::vector<JoinItem>& items, const Plan& best,
                                        double search_cost,
                                        std::vector<PendingFilter>* others) const;

 private:
  const std::vector<PendingFilter>* const filters_;
  const bool moves_filters_, eager_;
  std::vector<BareScan> bare_scans_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_FILTER_PLACEMENT_H_
