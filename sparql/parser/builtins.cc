#include "sparql/parser/builtins.h"

#include <algorithm>
#include <array>
#include <span>

namespace quadraft::sparql {
namespace {

// In order of name.
constexpr std::array kBuiltIns = std::to_array<BuiltIn>({
    {"ABS", 1, 1},
    {"BNODE", 0, 1},
    {"BOUND", 1, 1},
    {"CEIL", 1, 1},
    {"COALESCE", 0, kAnyNumber},
    {"CONCAT", 0, kAnyNumber},
    {"CONTAINS", 2, 2},
    {"DATATYPE", 1, 1},
    {"DAY", 1, 1},
    {"ENCODE_FOR_URI", 1, 1},
    {"FLOOR", 1, 1},
    {"HASLANG", 1, 1},
    {"HASLANGDIR", 1, 1},
    {"HOURS", 1, 1},
    {"IF", 3, 3},
    {"IRI", 1, 1},
    {"ISBLANK", 1, 1},
    {"ISIRI", 1, 1},
    {"ISLITERAL", 1, 1},
    {"ISNUMERIC", 1, 1},
    {"ISTRIPLE", 1, 1},
    {"ISURI", 1, 1},
    {"LANG", 1, 1},
    {"LANGDIR", 1, 1},
    {"LANGMATCHES", 2, 2},
    {"LCASE", 1, 1},
    {"MD5", 1, 1},
    {"MINUTES", 1, 1},
    {"MONTH", 1, 1},
    {"NOW", 0, 0},
    {"OBJECT", 1, 1},
    {"PREDICATE", 1, 1},
    {"RAND", 0, 0},
    {"REGEX", 2, 3},
    {"REPLACE", 3, 4},
    {"ROUND", 1, 1},
    {"SAMETERM", 2, 2},
    {"SECONDS", 1, 1},
    {"SHA1", 1, 1},
    {"SHA256", 1, 1},
    {"SHA384", 1, 1},
    {"SHA512", 1, 1},
    {"STR", 1, 1},
    {"STRAFTER", 2, 2},
    {"STRBEFORE", 2, 2},
    {"STRDT", 2, 2},
    {"STRENDS", 2, 2},
    {"STRLANG", 2, 2},
    {"STRLANGDIR", 3, 3},
    {"STRLEN", 1, 1},
    {"STRSTARTS", 2, 2},
    {"STRUUID", 0, 0},
    {"SUBJECT", 1, 1},
    {"SUBSTR", 2, 3},
    {"TIMEZONE", 1, 1},
    {"TRIPLE", 3, 3},
    {"TZ", 1, 1},
    {"UCASE", 1, 1},
    {"URI", 1, 1},
    {"UUID", 0, 0},
    {"YEAR", 1, 1},
});
static_assert(std::is_sorted(kBuiltIns.begin(), kBuiltIns.end(),
                             [](const BuiltIn& a, const BuiltIn& b) { return a.name < b.name; }));

struct AggregateSpelling {
  std::string_view written;
  std::string_view function;  // This is the name in the algebra.
};

constexpr AggregateSpelling kStatisticKeywords[] = {
    {"MEDIAN", "MEDIAN"},       {"STDEV", "STDEV_SAMP"},  {"STDEV_SAMP", "STDEV_SAMP"},
    {"STDEV_POP", "STDEV_POP"}, {"VARIANCE", "VAR_SAMP"}, {"VAR_SAMP", "VAR_SAMP"},
    {"VAR_POP", "VAR_POP"},
};

// Jena has these local names in two namespaces.
constexpr std::string_view kJenaAggregates = "http://jena.apache.org/ARQ/function/aggregate#";
constexpr std::string_view kJenaFunctions = "http://jena.apache.org/ARQ/function#";
constexpr AggregateSpelling kJenaStatistics[] = {
    {"stdev", "STDEV_SAMP"},  {"stdev_samp", "STDEV_SAMP"}, {"stdev_pop", "STDEV_POP"},
    {"variance", "VAR_SAMP"}, {"var_samp", "VAR_SAMP"},     {"var_pop", "VAR_POP"},
};

constexpr std::string_view kRdf4jAggregates = "http://rdf4j.org/aggregate#";
constexpr AggregateSpelling kRdf4jStatistics[] = {
    {"stdev", "STDEV_SAMP"},
    {"stdev_population", "STDEV_POP"},
    {"variance", "VAR_SAMP"},
    {"variance_population", "VAR_POP"},
};

// The algebra names GeoSPARQL's aggregates by their IRIs.
constexpr std::string_view kGeoAggregates[] = {
    "http://www.opengis.net/def/function/geosparql/aggBoundingBox",
    "http://www.opengis.net/def/function/geosparql/aggBoundingCircle",
    "http://www.opengis.net/def/function/geosparql/aggCentroid",
    "http://www.opengis.net/def/function/geosparql/aggConcaveHull",
    "http://www.opengis.net/def/function/geosparql/aggConvexHull",
    "http://www.opengis.net/def/function/geosparql/aggUnion",
};

std::string_view FunctionSpelled(std::span<const AggregateSpelling> spellings,
                                 std::string_view written) {
  for (const AggregateSpelling& spelling : spellings) {
    if (spelling.written == written) return spelling.function;
  }
  return {};
}

}  // namespace

const BuiltIn* FindBuiltIn(std::string_view upper_name) {
  const auto it =
      std::lower_bound(kBuiltIns.begin(), kBuiltIns.end(), upper_name,
                       [](const BuiltIn& row, std::string_view name) { return row.name < name; });
  return it != kBuiltIns.end() && it->name == upper_name ? &*it : nullptr;
}

bool IsAggregate(std::string_view upper_name) { return !AggregateOfKeyword(upper_name).empty(); }

std::string_view AggregateOfKeyword(std::string_view upper_name) {
  const auto it = std::ranges::find(kStandardAggregates, upper_name);
  return it != std::end(kStandardAggregates) ? *it : FunctionSpelled(kStatisticKeywords, upper_name);
}

std::string_view AggregateOfIri(std::string_view iri) {
  for (const std::string_view known : kGeoAggregates) {
    if (known == iri) return known;
  }
  const size_t local = iri.find('#') + 1;  // This is 0 if the IRI has no fragment.
  const std::string_view space = iri.substr(0, local), name = iri.substr(local);
  if (space == kRdf4jAggregates) return FunctionSpelled(kRdf4jStatistics, name);
  if (space != kJenaAggregates && space != kJenaFunctions) return {};
  return FunctionSpelled(kJenaStatistics, name);
}

}  // namespace quadraft::sparql
