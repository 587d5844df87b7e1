// A format for a caller within the node that needs the exact terms of a SELECT query. A row is its
// length and its cells. A cell is its length and rdf::EncodeTerm, or is empty if it is unbound.
// As in every format, blank nodes have their portable labels (core/rdf/portable_labels.h).
#ifndef QUADRAFT_SPARQL_RESULTS_ENCODED_ROWS_H_
#define QUADRAFT_SPARQL_RESULTS_ENCODED_ROWS_H_

#include "sparql/engine.h"

namespace quadraft::sparql {

// No client may ask for it, so it is not among the released enumerators.
inline constexpr ResultFormat kEncodedRows{0xff};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_RESULTS_ENCODED_ROWS_H_
