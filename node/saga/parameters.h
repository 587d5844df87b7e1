// The parameters of a saga, which are RDF terms with names, and their form in JSON.
//
//   {"item": "<urn:item:7>", "note": "gift", "title": "\"Faust\"@de", "price": 19.90}
//
// A string that begins with <, " or _: is a term in the syntax of N-Triples, and any other string
// is a plain literal. Numbers and booleans are the literals that SPARQL makes of the same
// characters.
#ifndef QUADRAFT_NODE_SAGA_PARAMETERS_H_
#define QUADRAFT_NODE_SAGA_PARAMETERS_H_

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::node::saga {

inline constexpr size_t kParametersMax = 128;
// The most bytes that the names and values of one saga's parameters may have together.
inline constexpr size_t kParameterBytesMax = 32u << 10;
// The most bytes of JSON in the request that starts a saga, and in a service's answer.
inline constexpr size_t kParameterJsonBytesMax = 256u << 10;

struct Parameter {
  std::string name;
  // The term in the syntax of N-Triples.
  std::string value;
  friend auto operator<=>(const Parameter&, const Parameter&) = default;
};
using Parameters = std::vector<Parameter>;

// These convert between a stored term and the text that clients see.
std::string TextOfTerm(rdf::Term term);
StatusOr<rdf::Term> TermOfText(std::string_view text);

bool HasParameter(const Parameters& parameters, std::string_view name);
// Returns InvalidArgument if there are too many parameters, or if they are too long.
Status CheckParameterBounds(const Parameters& parameters);

// Reads the body that starts a saga, and sorts its parameters by name. An empty body has none.
// Returns InvalidArgument for any member that is no parameter.
StatusOr<Parameters> ParseParameters(std::string_view json);
// Returns the members of a service's answer that can be parameters. Services answer in formats of
// their own, so all other members, and an answer that is no JSON object, are passed over.
Parameters ParametersInAnswer(std::string_view body);

// Returns a JSON object from which ParseParameters reads the same parameters.
std::string ParametersJson(std::span<const Parameter> parameters);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_PARAMETERS_H_
