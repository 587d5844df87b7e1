#include "sim/everything/requests.h"

#include <iterator>

namespace quadraft::sim::everything {
namespace {

constexpr uint64_t kSubjects = 5;

std::string In(std::string_view graph, std::string_view triples) {
  return graph.empty() ? StrCat(" ", triples, " . ")
                       : StrCat(" GRAPH <", graph, "> { ", triples, " } ");
}

std::string Anywhere(std::string_view triples) {
  return StrCat("{ { ", triples, " } UNION { GRAPH ?g { ", triples, " } } }");
}

// This is what `?s a :Top` means under inference, as no class lies more than one step below :Top.
std::string InferredInstances(std::string_view graph) {
  return StrCat("{", In(graph, "?s a ?c"), "FILTER(?c = :Top || EXISTS ",
                Anywhere("?c rdfs:subClassOf :Top"), ") } UNION {", In(graph, "?from :link ?s"),
                "FILTER EXISTS ", Anywhere(":link rdfs:range :Top"), "}");
}

std::string DrawTriple(const std::string& subject, Random& random) {
  constexpr std::string_view kClasses[] = {":A", ":A", ":Top"},
                             kLabels[] = {"red fox", "fox", "red owl"};
  const std::string s = StrCat("<", subject, "> ");
  switch (random.Below(6)) {
    case 0:
      return StrCat(s, ":value ", random.Below(2));
    case 1:
      return StrCat(s, ":link <", DrawSubject(random), ">");
    case 2:
      if (random.OneIn(4)) return StrCat(s, "rdfs:label 'known'@en");
      return StrCat(s, ":label '", kLabels[random.Below(std::size(kLabels))], "'");
    case 3:
      return random.OneIn(3) ? ":link rdfs:range :Top" : ":A rdfs:subClassOf :Top";
    default:
      return StrCat(s, "a ", kClasses[random.Below(std::size(kClasses))]);
  }
}

std::string IncrementText(std::string_view graph, std::string_view counter, std::string_view more) {
  return StrCat("DELETE {", In(graph, StrCat(counter, " ?n")), "} INSERT {",
                In(graph, StrCat(counter, " ?m", more)), "} WHERE { OPTIONAL {",
                In(graph, StrCat(counter, " ?n")), "} BIND(COALESCE(?n, 0) + 1 AS ?m) }");
}

std::string DeletionInOrdinaryGraphs(std::string_view predicate) {
  const std::string quads = StrCat("GRAPH ?g { ?s ", predicate, " ?o }");
  return StrCat("DELETE { ", quads, " } WHERE { ", quads, " FILTER(?g != <", kMergeableGraph,
                ">) }");
}

// Binds ?t to the first resource to which ?s links, with the extensions and without them.
Text FirstLinks(std::string_view graph) {
  return {StrCat("WITH { SELECT DISTINCT ?s {", In(graph, "?s :link []"), "} } AS %linking ",
                 "WHERE { INCLUDE %linking LATERAL { SELECT ?s ?t {", In(graph, "?s :link ?t"),
                 "} ORDER BY ?t LIMIT 1 }"),
          StrCat("WHERE {", In(graph, "?s :link ?t"), "FILTER NOT EXISTS {",
                 In(graph, "?s :link ?u"), "FILTER(STR(?u) < STR(?t)) }")};
}

// This query leaves two prefixes undeclared.
Text QueryWithExtensions(std::string_view graph) {
  const Text links = FirstLinks(graph);
  return {StrCat("SELECT ?s ?t ?tLabel ", links.sent,
                 "SERVICE wikibase:label { bd:serviceParam wikibase:language 'de,en' } }"),
          StrCat("SELECT ?s ?t (COALESCE(?name, STR(?t)) AS ?tLabel) ", links.plain,
                 "OPTIONAL { ?t rdfs:label ?name } }")};
}

Update OfAdmin(std::string text) { return {{std::move(text)}, "", "urn:e:s0"}; }

}  // namespace

std::string DrawSubject(Random& random) {
  const uint64_t number = random.Below(kSubjects);
  return number == kSubjects - 1 ? std::string(kRareSubject) : StrCat("urn:e:s", number);
}
std::string DrawGraph(Random& random) {
  return std::string(kGraphs[random.Below(std::size(kGraphs))]);
}
std::string DrawNamedGraph(Random& random) {
  return std::string(kGraphs[1 + random.Below(std::size(kGraphs) - 1)]);
}

Update DrawPlainData(const std::string& graph, Random& random) {
  const std::string subject = DrawSubject(random);
  std::string triples = DrawTriple(subject, random);
  if (random.OneIn(2)) StrAppend(&triples, " . ", DrawTriple(DrawSubject(random), random));
  return {{StrCat(random.OneIn(3) ? "DELETE" : "INSERT", " DATA {", In(graph, triples), "}")},
          graph,
          subject};
}

Update DrawUpdate(const std::string& graph, Random& random) {
  const std::string subject = DrawSubject(random), source = DrawGraph(random);
  const std::string s = StrCat("<", subject, ">");
  const auto made = [&](Text text) { return Update{std::move(text), graph, subject}; };
  switch (random.Below(20)) {
    case 0:
    case 1:
    case 2:
      return Increment(graph);
    case 3:
      return made({StrCat("DELETE WHERE {", In(graph, s + " :value ?v"), "}")});
    case 4:
      return made({StrCat("DELETE WHERE {", In(graph, "?s :link " + s), "}")});
    case 5:
      return made({StrCat("INSERT {", In(graph, s + " :label ?l"), "} WHERE {",
                          In(source, "?s :label ?l"), "}")});
    case 6:
    case 7: {
      const std::string head = StrCat("DELETE WHERE {", In(graph, "?s :seen 1"), "} ; INSERT {",
                                      In(graph, "?s :seen 1"), "} WHERE {");
      return made({.sent = StrCat(head, In(source, "?s a :Top"), "}"),
                   .inferred = StrCat(head, InferredInstances(source), "}")});
    }
    case 8:
      return made({StrCat("INSERT DATA {", In(graph, ":doc :gone true"), "}")});
    case 10:
      return made({StrCat("DELETE DATA {", In(graph, ":doc a :Top"), "}")});
    case 11: {
      const std::string head = StrCat("INSERT {", In(graph, "?s :first ?t"), "} ");
      const Text links = FirstLinks(source);
      return made({StrCat(head, links.sent, "}"), StrCat(head, links.plain, "}")});
    }
    case 9:
      if (!graph.empty() && random.OneIn(2))
        return made({StrCat("DROP SILENT GRAPH <", graph, ">")});
      [[fallthrough]];
    default:
      return DrawPlainData(graph, random);
  }
}

Update DrawMergeableUpdate(uint64_t mark, Random& random) {
  Update update = DrawUpdate(std::string(kMergeableGraph), random);
  const std::string insertion = StrCat(
      " ; INSERT DATA {", In(update.graph, StrCat("<", update.subject, "> :mark ", mark)), "}");
  update.text.sent += insertion;
  for (std::string* const meaning : {&update.text.plain, &update.text.inferred}) {
    if (!meaning->empty()) *meaning += insertion;
  }
  return update;
}

Update Increment(const std::string& graph, bool sets_value) {
  const std::string more =
      StrCat(" . :s1 :seen 2 . :s2 :seen 2", sets_value ? " ; :value ?m, 0" : "");
  return {{IncrementText(graph, ":s0 :count", more)}, graph, "urn:e:s0"};
}

Update StoreShapes() {
  std::string text;
  for (const char* predicate : {":value", ":link", ":gone"})
    StrAppend(&text, "DELETE WHERE { ?s ", predicate, " ?o } ; ",
              DeletionInOrdinaryGraphs(predicate), " ; ");
  constexpr std::string_view kShapesText =
      ":Values sh:targetSubjectsOf :value ; sh:path :value ; sh:maxCount 1 . "
      ":Links sh:targetSubjectsOf :link ; sh:path :link ; sh:class :Top . "
      ":Care sh:targetSubjectsOf :doctor ; sh:sparql :Gone . :Gone sh:select "
      "'SELECT $this ?failure { $this <urn:e:doctor> ?d . ?d <urn:e:gone> ?failure }'";
  return OfAdmin(StrCat(text, "INSERT DATA {", In(kShapesGraph, kShapesText),
                        In("urn:e:hidden", ":secret :doctor :doc ; :link :doc"), ":doc a :Top",
                        "}"));
}

Update DropShapes() { return OfAdmin(StrCat("DROP SILENT GRAPH <", kShapesGraph, ">")); }
Update DropAll() {
  Update update = OfAdmin("DROP ALL");
  update.text.plain = "CLEAR DEFAULT ; " + DeletionInOrdinaryGraphs("?p");
  return update;
}

std::string WithMark(const Update& update, uint64_t id) {
  const std::string mark = StrCat("<", update.subject, id == kNoMark ? "> :unused" : "> <urn:mark>",
                                  " <urn:mark:", id, ">");
  return StrCat(kPrologue, update.text.sent, " ; DELETE DATA {", In(update.graph, mark), "}");
}

std::string CountingSaga() {
  return StrCat(R"({"steps": [{"name": "count", "timeout": 5, "do": {"update": ")", kPrologue,
                IncrementText("urn:e:sagas", ":sagas :total", ""), R"("}}]})");
}

std::string CountingTrigger() {
  return StrCat(R"({"saga": "count", "predicate": "<)", kCount, R"(>"})");
}

std::string IdleSaga() {
  return StrCat(R"({"steps": [{"name": "count", "timeout": 5, "do": {"update": ")", kPrologue,
                R"(DELETE DATA { :sagas :unused 0 }"}}]})");
}

std::string MergeableDefinition() { return StrCat(R"({"graph": ")", kMergeableGraph, "\"}"); }

Text QueryOfAllQuads() {
  return {
      StrCat("ENTAILMENT <http://www.w3.org/ns/entailment/Simple> SELECT * ", Anywhere("?s ?p ?o")),
      "SELECT * " + Anywhere("?s ?p ?o")};
}

Text QueryOfInstances(const std::string& graph) {
  return {.sent = StrCat("SELECT ?s {", In(graph, "?s a :Top"), "}"),
          .inferred = StrCat("SELECT DISTINCT ?s {", InferredInstances(graph), "}")};
}

Text DrawQuery(Random& random) {
  const std::string graph = DrawGraph(random);
  switch (random.Below(8)) {
    case 7:
      return QueryWithExtensions(graph);
    case 6:
      return {StrCat("SELECT * {",
                     In(graph, StrCat("<", DrawSubject(random), "> :link ?t . ?t :value ?v")),
                     "}")};
    case 0:
      return QueryOfAllQuads();
    case 1:
      return {
          StrCat("SELECT ?o {", In(graph, StrCat("<", DrawSubject(random), "> :label ?o")), "}")};
    case 2:
      return {StrCat("SELECT * {", In(graph, "?s :link ?t"), "GRAPH ?g { ?t :label ?l } }")};
    case 3:
      return {"SELECT * " + Anywhere("?s :count ?n")};
    default:
      return QueryOfInstances(graph);
  }
}

Text DrawSearch(Random& random) {
  const std::string_view word = random.OneIn(2) ? "'fox'" : "'red'";
  return {StrCat("SELECT ?g ?s { GRAPH ?g { ?s text:query (:label ", word, ") } }"),
          StrCat("SELECT ?g ?s { GRAPH ?g { ?s :label ?l FILTER CONTAINS(?l, ", word, ") } }")};
}

}  // namespace quadraft::sim::everything
