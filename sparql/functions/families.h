// The tables of the families of functions, which registry.cc joins. Each table is a constant array
// at the end of its family's file, so a new function is an evaluator and a row in that one file:
//
//   Value NormalizeSpace(EvaluationEnvironment& env, FunctionArguments args) { ... }
//   {QR_FN("normalize-space"), 1, 1, true, "F&O 5.4", NormalizeSpace},
//
// A section that begins with "F&O" is one of XPath and XQuery Functions and Operators 3.1. The
// others are sections of SPARQL Query.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_FAMILIES_H_
#define QUADRAFT_SPARQL_FUNCTIONS_FAMILIES_H_

#include <span>
#include <string_view>

#include "sparql/functions/registry.h"

// These expand a local name to its IRI, as a string literal.
#define QR_FN(name) "http://www.w3.org/2005/xpath-functions#" name
#define QR_MATH(name) "http://www.w3.org/2005/xpath-functions/math#" name
#define QR_XSD(name) "http://www.w3.org/2001/XMLSchema#" name

namespace quadraft::sparql::functions {

std::span<const FunctionRow> TermFunctions();         // terms.cc
std::span<const FunctionRow> TripleFunctions();       // triples.cc
std::span<const FunctionRow> StringFunctions();       // strings.cc
std::span<const FunctionRow> RegexFunctions();        // regex.cc
std::span<const FunctionRow> NumericFunctions();      // numerics.cc
std::span<const FunctionRow> DateFunctions();         // dates.cc
std::span<const FunctionRow> HashFunctions();         // hashes.cc
std::span<const FunctionRow> TextFunctions();         // text_functions.cc
std::span<const FunctionRow> CastFunctions();         // casts.cc
std::span<const FunctionRow> VectorFunctions();       // vectors.cc
std::span<const FunctionRow> GeoFunctions();          // geosparql.cc
std::span<const FunctionRow> XpathStringFunctions();  // xpath_strings.cc
std::span<const FunctionRow> XpathNumberFunctions();  // xpath_numbers.cc
std::span<const FunctionRow> XpathDateFunctions();    // xpath_dates.cc
std::span<const FunctionRow> XpathMathFunctions();    // xpath_math.cc
std::span<const FunctionRow> PlacementFunctions();    // placement.cc
std::span<const FunctionRow> WellFormedFunctions();   // well_formed.cc
std::span<const FunctionRow> WikibaseFunctions();     // wikibase.cc

// Returns the result of langMatches for two plain strings. Its column form shares it.
bool TagMatchesRange(std::string_view tag, std::string_view range);

}  // namespace quadraft::sparql::functions

#endif  // QUADRAFT_SPARQL_FUNCTIONS_FAMILIES_H_
