// The part of a query's answer that a request asks for outside the query's text, as RDF4J's
// parameters `distinct`, `offset` and `limit` do.
//
//   QR_RETURN_IF_ERROR(ApplyResultWindow({.offset = 20, .limit = 10}, &query));
//
// The window applies to the rows that the query would return, after its own LIMIT and OFFSET.
// Duplicates are removed first.
#ifndef QUADRAFT_SPARQL_DIALECT_RESULT_WINDOW_H_
#define QUADRAFT_SPARQL_DIALECT_RESULT_WINDOW_H_

#include <cstdint>
#include <optional>

#include "core/base/status.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

struct ResultWindow {
  bool distinct = false;
  uint64_t offset = 0;
  std::optional<uint64_t> limit;

  friend bool operator==(const ResultWindow&, const ResultWindow&) = default;
};

// Leaves an ASK query unchanged, as RDF4J does. Returns Unimplemented for an offset or a limit with
// CONSTRUCT or DESCRIBE, where they would count triples instead of solutions.
Status ApplyResultWindow(const ResultWindow& window, Query* query);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DIALECT_RESULT_WINDOW_H_
