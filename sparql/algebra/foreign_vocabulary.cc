#include "sparql/algebra/foreign_vocabulary.h"

#include <algorithm>
#include <iterator>

namespace quadraft::sparql {
namespace {

constexpr std::string_view kHintNamespaces[] = {
    "http://www.bigdata.com/queryHints#",
    "http://aws.amazon.com/neptune/vocab/v01/QueryHints#",
};

struct ForeignPredicateRow {
  std::string_view prefix;  // The row covers every IRI that begins with it.
  std::string_view feature;
  bool with_literal = false;
};

constexpr ForeignPredicateRow kForeignPredicates[] = {
    {"urn:quadraft:nearest", "the vector search"},
    {"http://jena.apache.org/text#query", "Jena's text search"},
    {"http://jena.apache.org/ARQ/list#", "Jena's list functions"},
    {"http://jena.hpl.hp.com/ARQ/list#", "Jena's list functions"},
    {"http://jena.apache.org/ARQ/property#", "Jena's property functions"},
    {"http://jena.hpl.hp.com/ARQ/property#", "Jena's property functions"},
    {"http://jena.apache.org/spatial#", "Jena's spatial search"},
    {"bif:contains", "Virtuoso's text search"},
    {"http://www.openlinksw.com/schemas/bif#contains", "Virtuoso's text search"},
    {"http://www.bigdata.com/rdf/search#", "Blazegraph's text search"},
    {"http://www.bigdata.com/rdf/fts#", "Blazegraph's text search"},
    {"http://www.bigdata.com/rdf/geospatial#", "Blazegraph's spatial search"},
    {"http://www.openrdf.org/contrib/lucenesail#", "RDF4J's text search"},
    {"http://www.openrdf.org/schema/sesame#direct", "RDF4J's inference of direct types"},
    {"http://www.ontotext.com/fts", "GraphDB's text search"},
    {"http://www.ontotext.com/owlim/lucene#", "GraphDB's text search"},
    {"http://www.ontotext.com/connectors/", "GraphDB's connectors"},
    {"http://www.ontotext.com/owlim/RDFRank#", "GraphDB's RDF rank"},
    {"http://www.ontotext.com/owlim/geo#", "GraphDB's spatial search"},
    {"http://www.ontotext.com/graphdb/similarity/", "GraphDB's similarity search"},
    {"http://www.ontotext.com/plugins/", "GraphDB's plugins"},
    {"http://www.ontotext.com/path#", "GraphDB's path search, which needs SERVICE path:search"},
    {"http://qlever.cs.uni-freiburg.de/builtin-functions/contains-", "QLever's text search"},
    {"http://qlever.cs.uni-freiburg.de/builtin-functions/has-word", "QLever's text search"},
    {"http://qlever.cs.uni-freiburg.de/builtin-functions/", "QLever's computed predicates"},
    {"tag:stardog:api:property:textMatch", "Stardog's text search"},
    {"tag:stardog:api:search:", "Stardog's text search"},
    {"http://franz.com/ns/allegrograph/2.2/textindex/", "AllegroGraph's text search"},
    {"http://www.opengis.net/ont/geosparql#sf", "GeoSPARQL's spatial search", true},
    {"http://www.opengis.net/ont/geosparql#eh", "GeoSPARQL's spatial search", true},
    {"http://www.opengis.net/ont/geosparql#rcc8", "GeoSPARQL's spatial search", true},
};

bool IsInHintNamespace(const VarOrTerm& position) {
  const auto* term = std::get_if<rdf::Term>(&position);
  return term != nullptr && term->is_iri() &&
         std::any_of(std::begin(kHintNamespaces), std::end(kHintNamespaces),
                     [term](std::string_view name) { return term->value.starts_with(name); });
}

void AddIfComputed(const rdf::Term& iri, bool literal_object, std::vector<ComputedPredicate>* out) {
  for (const ForeignPredicateRow& row : kForeignPredicates) {
    // The planners ask often. Most prefixes begin alike, so their last character is tested first.
    const size_t last = row.prefix.size() - 1;
    if (iri.value.size() <= last || iri.value[last] != row.prefix[last]) continue;
    if (iri.value.starts_with(row.prefix) && (literal_object || !row.with_literal)) {
      out->push_back({&iri, row.feature, row.with_literal});
      return;
    }
  }
}

void AddComputedLinks(const Path& path, std::vector<ComputedPredicate>* out) {
  if (path.kind == PathKind::kLink) AddIfComputed(path.iri, /*literal_object=*/false, out);
  for (const auto& arg : path.args) AddComputedLinks(*arg, out);
}

}  // namespace

bool IsQueryHint(const VarOrTerm& subject, const VarOrTerm& predicate, const VarOrTerm& object) {
  return IsInHintNamespace(subject) && IsInHintNamespace(predicate) &&
         std::holds_alternative<rdf::Term>(object);
}

std::vector<ComputedPredicate> ComputedPredicatesOf(const TriplePattern& triple) {
  std::vector<ComputedPredicate> found;
  if (triple.path != nullptr) {
    AddComputedLinks(*triple.path, &found);
  } else if (const auto* predicate = std::get_if<rdf::Term>(&triple.predicate)) {
    const auto* object = std::get_if<rdf::Term>(&triple.object);
    AddIfComputed(*predicate, object != nullptr && object->is_literal(), &found);
  }
  return found;
}

}  // namespace quadraft::sparql
