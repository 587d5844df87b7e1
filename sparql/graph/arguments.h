// Reads the arguments of one call of a service, and makes the ids of its numeric results.
#ifndef QUADRAFT_SPARQL_GRAPH_ARGUMENTS_H_
#define QUADRAFT_SPARQL_GRAPH_ARGUMENTS_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "sparql/algebra/procedure_call.h"
#include "sparql/exec/procedure.h"
#include "store/read/term_id.h"

namespace quadraft::sparql::graph {

// Each method returns `otherwise` for an absent argument, and InvalidArgument with the name of the
// option for a value of another type or outside the range.
class Arguments {
 public:
  Arguments(const ProcedureCall& procedure, ProcedureHost* host, size_t call)
      : procedure_(procedure), host_(host), call_(call) {}

  TermId Id(size_t position) const { return host_->Argument(call_, position); }
  StatusOr<int64_t> Integer(size_t position, std::string_view option, int64_t least,
                            int64_t greatest, int64_t otherwise) const;
  StatusOr<double> Fraction(size_t position, std::string_view option, double otherwise) const;
  StatusOr<bool> Flag(size_t position, std::string_view option) const;

  // Returns InvalidArgument with the name of the service in front of `problem`.
  Status Error(std::string_view problem) const;

 private:
  Status Refuse(size_t position, std::string_view option, std::string_view expected) const;

  const ProcedureCall& procedure_;
  ProcedureHost* const host_;
  const size_t call_;
};

inline TermId IdOfCount(uint32_t count) {
  return store::MakeTermId(store::IdTag::kInteger,
                           static_cast<uint64_t>(store::kInlineBias) + count);
}

}  // namespace quadraft::sparql::graph

#endif  // QUADRAFT_SPARQL_GRAPH_ARGUMENTS_H_
