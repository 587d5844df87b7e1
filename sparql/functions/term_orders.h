// Derives from a condition a range of keys outside which no term can pass it, so that a scan can
// use a value index (docs/adr/0032-value-indexes.md). The range may be wider than the condition,
// which must still be evaluated.
//
//   order     conditions, where c has no variable and < stands for any comparison but !=
//   time      ?v < c, with an xsd:dateTime or an xsd:date
//   text      ?v < c and STRSTARTS(?v, c) with a string, and both with STR(?v)
//   language  LANG(?v) = c, LANGMATCHES(LANG(?v), c)
#ifndef QUADRAFT_SPARQL_FUNCTIONS_TERM_ORDERS_H_
#define QUADRAFT_SPARQL_FUNCTIONS_TERM_ORDERS_H_

#include <optional>

#include "sparql/algebra/algebra.h"
#include "sparql/functions/environment.h"
#include "store/read/term_range.h"

namespace quadraft::sparql {

// Returns nothing if the condition has none of these forms. A failure goes to the environment.
std::optional<store::TermRange> TermRangeOf(const Expression& condition, Var var,
                                            EvaluationEnvironment* env);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_TERM_ORDERS_H_
