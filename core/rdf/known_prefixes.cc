#include "core/rdf/known_prefixes.h"

#include <algorithm>
#include <iterator>
#include <span>

namespace quadraft::rdf {
namespace {

struct Row {
  std::string_view prefix, space;
};
constexpr Row kRows[] = {
    {"rdf", "http://www.w3.org/1999/02/22-rdf-syntax-ns#"},
    {"rdfs", "http://www.w3.org/2000/01/rdf-schema#"},
    {"owl", "http://www.w3.org/2002/07/owl#"},
    {"xsd", "http://www.w3.org/2001/XMLSchema#"},
    {"foaf", "http://xmlns.com/foaf/0.1/"},
    {"dct", "http://purl.org/dc/terms/"},
    {"dcterms", "http://purl.org/dc/terms/"},
    {"dc", "http://purl.org/dc/elements/1.1/"},
    {"skos", "http://www.w3.org/2004/02/skos/core#"},
    {"schema", "http://schema.org/"},
    {"dcat", "http://www.w3.org/ns/dcat#"},
    {"prov", "http://www.w3.org/ns/prov#"},
    {"void", "http://rdfs.org/ns/void#"},
    {"vann", "http://purl.org/vocab/vann/"},
    {"vcard", "http://www.w3.org/2006/vcard/ns#"},
    {"org", "http://www.w3.org/ns/org#"},
    {"sh", "http://www.w3.org/ns/shacl#"},
    {"time", "http://www.w3.org/2006/time#"},
    {"qb", "http://purl.org/linked-data/cube#"},
    {"sosa", "http://www.w3.org/ns/sosa/"},
    {"ssn", "http://www.w3.org/ns/ssn/"},
    {"geo", "http://www.opengis.net/ont/geosparql#"},
    {"geof", "http://www.opengis.net/def/function/geosparql/"},
    {"bibo", "http://purl.org/ontology/bibo/"},
    {"doap", "http://usefulinc.com/ns/doap#"},
    {"sioc", "http://rdfs.org/sioc/ns#"},
    {"dbo", "http://dbpedia.org/ontology/"},
    {"dbr", "http://dbpedia.org/resource/"},
    {"dbp", "http://dbpedia.org/property/"},
    {"wd", "http://www.wikidata.org/entity/"},
    {"wdt", "http://www.wikidata.org/prop/direct/"},
    {"p", "http://www.wikidata.org/prop/"},
    {"ps", "http://www.wikidata.org/prop/statement/"},
    {"pq", "http://www.wikidata.org/prop/qualifier/"},
    {"wikibase", "http://wikiba.se/ontology#"},
};

// Queries may use these too, but the texts that we write do not.
constexpr Row kPredeclaredRows[] = {
    {"fn", "http://www.w3.org/2005/xpath-functions#"},
    {"math", "http://www.w3.org/2005/xpath-functions/math#"},
    {"ontolex", "http://www.w3.org/ns/lemon/ontolex#"},
    // Blazegraph
    {"bd", "http://www.bigdata.com/rdf#"},
    {"bds", "http://www.bigdata.com/rdf/search#"},
    {"gas", "http://www.bigdata.com/rdf/gas#"},
    {"hint", "http://www.bigdata.com/queryHints#"},
    // Wikidata
    {"mediawiki", "https://www.mediawiki.org/ontology#"},
    {"mwapi", "https://www.mediawiki.org/ontology#API/"},
    {"pqn", "http://www.wikidata.org/prop/qualifier/value-normalized/"},
    {"pqv", "http://www.wikidata.org/prop/qualifier/value/"},
    {"pr", "http://www.wikidata.org/prop/reference/"},
    {"prn", "http://www.wikidata.org/prop/reference/value-normalized/"},
    {"prv", "http://www.wikidata.org/prop/reference/value/"},
    {"psn", "http://www.wikidata.org/prop/statement/value-normalized/"},
    {"psv", "http://www.wikidata.org/prop/statement/value/"},
    {"wdata", "http://www.wikidata.org/wiki/Special:EntityData/"},
    {"wdno", "http://www.wikidata.org/prop/novalue/"},
    {"wdref", "http://www.wikidata.org/reference/"},
    {"wds", "http://www.wikidata.org/entity/statement/"},
    {"wdtn", "http://www.wikidata.org/prop/direct-normalized/"},
    {"wdv", "http://www.wikidata.org/value/"},
    // DBpedia
    {"dbc", "http://dbpedia.org/resource/Category:"},
    {"dbpedia-owl", "http://dbpedia.org/ontology/"},
    {"dbpprop", "http://dbpedia.org/property/"},
    {"georss", "http://www.georss.org/georss/"},
    {"yago", "http://dbpedia.org/class/yago/"},
};

std::string_view NamespaceIn(std::span<const Row> rows, std::string_view prefix) {
  const auto row = std::ranges::find(rows, prefix, &Row::prefix);
  return row == rows.end() ? std::string_view() : row->space;
}

}  // namespace

std::string_view KnownNamespace(std::string_view prefix) { return NamespaceIn(kRows, prefix); }

std::string_view ImpliedNamespace(std::string_view prefix) {
  // DBpedia's geo: is WGS84, and Wikidata's geof:distance has another unit than GeoSPARQL's.
  if (prefix == "geo" || prefix == "geof") return {};
  const std::string_view known = KnownNamespace(prefix);
  return known.empty() ? NamespaceIn(kPredeclaredRows, prefix) : known;
}

std::string_view KnownPrefix(std::string_view space) {
  const auto* const row = std::find_if(std::begin(kRows), std::end(kRows),
                                       [&](const Row& r) { return r.space == space; });
  return row == std::end(kRows) ? std::string_view() : row->prefix;
}

}  // namespace quadraft::rdf
