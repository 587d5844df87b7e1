// Writes the triples of a validation report (SHACL, section 3.6).
#ifndef QUADRAFT_SPARQL_SHACL_REPORT_H_
#define QUADRAFT_SPARQL_SHACL_REPORT_H_

#include <array>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/shacl/validator.h"

namespace quadraft::sparql::shacl {

using TripleSink = absl::FunctionRef<Status(const std::array<TermId, 3>&)>;

// The results are written in the order of their focus nodes, so all nodes give the same report.
// A result whose shape has no message gets one in English.
Status WriteReport(std::vector<Result> results, ExecContext* context, TripleSink sink);

// Returns the first message that the report has for the result.
std::string MessageOf(const Result& result);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_REPORT_H_
