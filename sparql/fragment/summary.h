// A fragment's pattern in one short line, for plans and error messages.
//
//   limit 10(order by(filter({ ?s <urn:age> ?age . ?s <urn:name> ?name })))
#ifndef QUADRAFT_SPARQL_FRAGMENT_SUMMARY_H_
#define QUADRAFT_SPARQL_FRAGMENT_SUMMARY_H_

#include <string>
#include <vector>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Constants are written as in SPARQL. Long ones, and all that follows the first few triples, are
// replaced by dots.
std::string SummaryOf(const Pattern& pattern, const std::vector<std::string>& variables);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_SUMMARY_H_
