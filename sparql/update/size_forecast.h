// Refuses an operation early if its quads cannot fit into a write set. Counting ids is many
// times faster than making quads of them, so an operation that has proved large is counted once.
// The count is a lower bound, and never refuses what would have fit.
#ifndef QUADRAFT_SPARQL_UPDATE_SIZE_FORECAST_H_
#define QUADRAFT_SPARQL_UPDATE_SIZE_FORECAST_H_

#include <memory>

#include "absl/functional/function_ref.h"
#include "sparql/exec/solutions.h"
#include "sparql/update/net_writes.h"

namespace quadraft::sparql {

class SizeForecast {
 public:
  // Both must outlive this object.
  SizeForecast(const store::ReadView& view, const NetWrites& writes)
      : view_(view), writes_(writes) {}

  // Notes so many further rows, and returns true at most once.
  bool IsDueAfter(size_t rows);

  // These return NetWrites::TooLarge or OK. `open` must yield the VariablesOf the templates.
  using Open = absl::FunctionRef<StatusOr<std::unique_ptr<Solutions>>(const QueryLimits&)>;
  Status CheckSolutions(const UpdateOperation& operation, Open open, QueryLimits limits) const;
  Status CheckScan(const store::ScanSpec& spec) const;

 private:
  const store::ReadView& view_;
  const NetWrites& writes_;
  size_t rows_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_UPDATE_SIZE_FORECAST_H_
