// The algebra of a fragment as bytes. A node is its kind, followed by the fields that the kind
// uses. SERVICE and hints have no encoding, since no fragment has them. A table becomes an empty
// VALUES.
#ifndef QUADRAFT_SPARQL_FRAGMENT_PATTERN_CODEC_H_
#define QUADRAFT_SPARQL_FRAGMENT_PATTERN_CODEC_H_

#include <string>
#include <vector>

#include "sparql/fragment/algebra_builders.h"
#include "sparql/fragment/fields.h"

namespace quadraft::sparql {

// Returns true if the pattern calls NOW or one of XPath's functions for the current time.
bool PutPattern(std::string* out, const Pattern& pattern);
void PutVariables(std::string* out, const std::vector<Var>& variables);

// These check each node's number of operands, and that all variables are below `variable_count`.
// The result must not be used unless in->ok() is true afterwards.
OwnedPattern GetPattern(FieldReader* in, size_t variable_count);
std::vector<Var> GetVariables(FieldReader* in, size_t variable_count);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_PATTERN_CODEC_H_
