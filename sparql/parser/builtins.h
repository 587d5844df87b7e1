// The function names of the grammar (rules 121 and 127) with the number of arguments that it
// allows. What the functions mean is sparql/functions' business.
#ifndef QUADRAFT_SPARQL_PARSER_BUILTINS_H_
#define QUADRAFT_SPARQL_PARSER_BUILTINS_H_

#include <string_view>

namespace quadraft::sparql {

inline constexpr int kAnyNumber = 1 << 20;
inline constexpr std::string_view kStandardAggregates[] = {"COUNT", "SUM", "MIN", "MAX", "AVG", "SAMPLE", "GROUP_CONCAT"};

struct BuiltIn {
  std::string_view name;  // Upper case.
  int args_min, args_max;
};
// The row of `upper_name`, or null. EXISTS, NOT EXISTS and the aggregates are not functions.
const BuiltIn* FindBuiltIn(std::string_view upper_name);
bool IsAggregate(std::string_view upper_name);
// Returns the algebra's name for the aggregate that a keyword or an IRI names, or an empty view if
// there is none. Besides SPARQL's own, these are the statistics of Jena, QLever and RDF4J, and
// GeoSPARQL's aggregates.
std::string_view AggregateOfKeyword(std::string_view upper_name);
std::string_view AggregateOfIri(std::string_view iri);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PARSER_BUILTINS_H_
