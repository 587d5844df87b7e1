#include "sim/oracle/generator_large.h"

#include <iterator>

#include "core/base/strings.h"

namespace quadraft::sim::oracle {
namespace {

constexpr std::string_view kLargePrologue = "PREFIX : <urn:q:> ";

// In a shape, %n is a number that subjects have, %l a limit, %s any subject, %c a subject of the
// chain, and %v a long list of subjects.
struct LargeShape {
  std::string_view kind, text;
};
constexpr LargeShape kLargeQueries[] = {
    {"whole scans", "SELECT ?a ?t { ?a :p2 ?t FILTER(?a != %s) }"},
    {"lookups", "SELECT ?a ?b { VALUES ?a { %v } ?a :p0 ?b }"},
    {"early ends", "SELECT * { ?a ?p ?b FILTER(isIRI(?b)) } LIMIT %l"},
    {"paths", "SELECT ?b { GRAPH :g0 { %c :p0+ ?b } }"},
    {"graphs", "SELECT ?g (COUNT(*) AS ?k) { GRAPH ?g { ?a ?p ?b FILTER(?b != %s) } } GROUP BY ?g"},
    {"whole scans", "SELECT (SUM(STRLEN(?t)) AS ?k) { ?a :p2 ?t ; :p1 ?n FILTER(?n != %n) }"},
    {"lookups", "SELECT (COUNT(*) AS ?k) { VALUES ?a { %v } ?a :p0 ?b . ?b :p1 %n }"},
    {"early ends", "ASK { ?a :p1 ?n FILTER(?n = %n && ?a = %s) }"},
    {"paths", "SELECT ?b { %s :p0* ?b }"},
    {"whole scans", "SELECT * { { ?a ?p ?b } UNION { %s ?p ?b } }"},
    {"early ends", "SELECT * { ?a :p1 ?n FILTER(?n > %n) } OFFSET %l LIMIT %l"},
    {"lookups", "SELECT ?a { VALUES ?a { %v } FILTER NOT EXISTS { GRAPH :g1 { ?a :p0 ?b } } }"},
    {"graphs", "SELECT * { GRAPH ?g { OPTIONAL { %s :p0 ?b } } }"},
    {"whole scans", "SELECT ?a ?t { ?a :p1 %n ; :p2 ?t } ORDER BY DESC(STR(?t)) LIMIT 5"},
    {"early ends", "SELECT (COUNT(*) AS ?k) { SELECT DISTINCT ?b { ?a ?p ?b } LIMIT %l }"},
    {"lookups", "DESCRIBE ?a { VALUES ?a { %v } }"},
    {"paths", "SELECT ?a { ?a :p0/:p0/:p0 %s }"},
    {"whole scans", "SELECT (COUNT(*) AS ?k) { { ?a ?p ?b } UNION { GRAPH ?g { ?a ?p %s } } }"},
    {"early ends", "SELECT * { ?a :p0 ?b OPTIONAL { ?b :p1 ?n FILTER(?n < %n) } } LIMIT %l"},
    {"whole scans", "SELECT ?a { ?a :p1 ?n MINUS { ?b :p0 ?a } FILTER(?n < %n) }"},
    {"early ends", "SELECT * { ?a ?p ?b } OFFSET %l LIMIT %l"},
    {"graphs", "SELECT DISTINCT ?g ?b { ?a :p1 %n GRAPH ?g { ?a :p0 ?b } }"},
    {"whole scans", "CONSTRUCT { ?b :p2 ?t } { ?a :p2 ?t ; :p0 ?b FILTER(?b != %s) }"},
    {"early ends", "ASK { ?a ?p ?b FILTER(?a = ?b && ?b = %s) }"},
};
constexpr std::string_view kLargeUpdates[] = {
    "INSERT { GRAPH :g2 { ?b :p1 %n } } WHERE { VALUES ?a { %v } ?a :p0 ?b }",
    "DELETE { ?a :p2 ?t } INSERT { ?b :p2 ?t } WHERE { ?a :p1 %n ; :p2 ?t ; :p0 ?b }",
    "DELETE WHERE { GRAPH :g2 { ?a :p1 ?n } } ; "
    "INSERT { ?g :p1 %n } WHERE { GRAPH ?g { FILTER NOT EXISTS { ?a :p1 ?n } } }",
    "COPY :g1 TO :g2 ; DELETE { GRAPH :g2 { ?a :p0 ?b } } WHERE { ?a :p1 %n ; :p0 ?b }",
};

}  // namespace

std::string LargeGenerator::InsertData() {
  std::string text = StrCat(kLargePrologue, "INSERT DATA { ");
  for (uint64_t i = 0; i < kSubjects; ++i) {
    StrAppend(&text, ":s", i, " :p0 :s", random_.Below(kSubjects));
    StrAppend(&text, " ; :p1 ", random_.Below(kNumbers));
    if (i < kTexts) {
      const auto letter = static_cast<char>('a' + random_.Below(26));
      StrAppend(&text, " ; :p2 \"", i, std::string(kTextBytes, letter), "\"");
    }
    text += " .\n";
  }
  text += "GRAPH :g0 { ";
  for (uint64_t i = 0; i < kChainLength; ++i) StrAppend(&text, ":s", i, " :p0 :s", i + 1, " .\n");
  for (const std::string_view graph : {":g1", ":g2"}) {
    StrAppend(&text, "} GRAPH ", graph, " { ");
    for (uint64_t i = 0; i < kLinksPerGraph; ++i) {
      StrAppend(&text, ":s", random_.Below(kSubjects));
      StrAppend(&text, " :p0 :s", random_.Below(kSubjects), " .\n");
    }
  }
  return text + "} }";
}

std::string LargeGenerator::Filled(std::string_view shape) {
  std::string text(kLargePrologue);
  for (size_t at = 0; at < shape.size(); ++at) {
    if (shape[at] != '%') {
      text += shape[at];
      continue;
    }
    const char what = shape[++at];
    if (what == 'n') StrAppend(&text, random_.Below(kNumbers));
    // Small and large limits are equally likely.
    if (what == 'l') StrAppend(&text, 1 + random_.Below(uint64_t{8} << random_.Below(10)));
    if (what == 's') StrAppend(&text, ":s", random_.Below(kSubjects));
    if (what == 'c') StrAppend(&text, ":s", random_.Below(kChainLength));
    if (what != 'v') continue;
    const uint64_t first = random_.Below(kSubjects);
    const uint64_t count = kLookupsMin + random_.Below(kLookupsMin / 4);
    for (uint64_t i = 0; i < count; ++i) StrAppend(&text, ":s", (first + i) % kSubjects, " ");
  }
  return text;
}

LargeGenerator::Made LargeGenerator::Query() {
  const LargeShape& shape = kLargeQueries[queries_++ % std::size(kLargeQueries)];
  return {shape.kind, Filled(shape.text)};
}

std::string LargeGenerator::Update() {
  return Filled(kLargeUpdates[updates_++ % std::size(kLargeUpdates)]);
}

}  // namespace quadraft::sim::oracle
