// Holds the calls of core/geo to the deadline and the memory of a query, for as long as it lives.
//
//   GeoBudget budget(context);
//   QR_RETURN_IF_ERROR(budget.Explain(geo::ParseLiteral(text, format).status()));
#ifndef QUADRAFT_SPARQL_FUNCTIONS_GEO_BUDGET_H_
#define QUADRAFT_SPARQL_FUNCTIONS_GEO_BUDGET_H_

#include "core/geo/budget.h"
#include "sparql/exec/context.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {

class GeoBudget final : public geo::Budget {
 public:
  explicit GeoBudget(ExecContext* context) : context_(context), charge_(context) {
    skipped_ = context->limits().skipped_geometry.get();
  }

  // Returns the error of the query's limits, if there was one. Otherwise it returns the status of a
  // call, in which it marks a bound of core/geo as one that a retry would meet again.
  Status Explain(const Status& of_call) const {
    return status().ok() ? AsOwnLimit(of_call) : status();
  }

 private:
  Status CountWork(size_t work) override { return context_->CountWork(work); }
  Status Hold(size_t bytes) override { return charge_.Set(bytes); }

  ExecContext* const context_;
  MemoryCharge charge_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_GEO_BUDGET_H_
