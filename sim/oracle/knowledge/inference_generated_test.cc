// Compares inference on demand with the whole closure that the keyword ENTAILMENT computes, on
// generated ontologies, with and without rights and remote shards.
#include <algorithm>
#include <array>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sparql/entailment/ontology_cache.h"

namespace quadraft::sim::oracle {
namespace {

using sparql::Entailment;
using Words = std::array<std::string, 3>;

constexpr uint64_t kOntologies = 150;
constexpr int kPatternsPerGraph = 24;
constexpr char kType[] = "http://www.w3.org/1999/02/22-rdf-syntax-ns#type";

// In these texts, C stands for a class, P for a property, X for an individual, and E for a
// class expression.
const std::vector<std::string> kRdfsAxioms = {"C rdfs:subClassOf C", "C rdfs:subClassOf C",
                                              "P rdfs:subPropertyOf P", "P rdfs:domain C",
                                              "P rdfs:range C"};
const std::vector<std::string> kOwlAxioms = {
    "C a owl:Class",
    "P a owl:ObjectProperty",
    "C owl:equivalentClass C",
    "P owl:equivalentProperty P",
    "P owl:inverseOf P",
    "P a owl:SymmetricProperty",
    "P a owl:TransitiveProperty",
    "P a owl:ReflexiveProperty",
    "P a owl:FunctionalProperty",
    "P a owl:InverseFunctionalProperty",
    "P owl:propertyChainAxiom ( P P )",
    "C owl:hasKey ( P P )",
    "C owl:equivalentClass [ owl:intersectionOf ( C C ) ]",
    "C owl:equivalentClass [ owl:unionOf ( C C ) ]",
    "C owl:oneOf ( X X )",
    "C owl:equivalentClass [ owl:onProperty P ; owl:someValuesFrom C ]",
    "C owl:equivalentClass [ owl:onProperty P ; owl:allValuesFrom C ]",
    "C owl:equivalentClass [ owl:onProperty P ; owl:hasValue X ]",
    "C rdfs:subClassOf [ owl:onProperty P ; owl:maxCardinality '1'^^xsd:nonNegativeInteger ]",
    "C rdfs:subClassOf [ owl:onProperty P ; owl:maxQualifiedCardinality 1 ; owl:onClass C ]",
    "C owl:equivalentClass [ owl:onProperty P ; owl:minCardinality 1 ]",
    ":below rdfs:subClassOf :empty . :empty owl:disjointWith C"};
// Each of these is written several times in one ontology, so that the compiler merges the copies.
const std::vector<std::string> kExpressions = {
    "[ owl:onProperty P ; owl:hasValue X ]",
    "[ owl:onProperty P ; owl:someValuesFrom C ]",
    "[ owl:onProperty P ; owl:allValuesFrom C ]",
    "[ owl:onProperty P ; owl:minCardinality 1 ]",
    "[ owl:unionOf ( C C ) ]",
    "[ owl:intersectionOf ( C [ owl:onProperty P ; owl:someValuesFrom C ] ) ]",
    "[ owl:onProperty P ; owl:someValuesFrom [ owl:intersectionOf ( C C ) ] ]"};
const std::vector<std::string> kUsesOfExpression = {
    "C rdfs:subClassOf E",         "C owl:equivalentClass E",
    "E rdfs:subClassOf C",         "P rdfs:range E",
    ":empty owl:disjointWith E",   ":empty owl:complementOf E",
    "C owl:intersectionOf ( C E )"};
// These speak about the vocabulary itself, and most of them let axioms follow from data.
const std::vector<std::string> kRareAxioms = {"P rdfs:subPropertyOf rdfs:subClassOf",
                                              "P rdfs:subPropertyOf rdf:type",
                                              "rdf:type rdfs:subPropertyOf P",
                                              "rdfs:subClassOf rdfs:domain C",
                                              "rdfs:Resource rdfs:subClassOf C",
                                              "rdfs:member rdfs:subPropertyOf P",
                                              "P rdfs:subPropertyOf owl:sameAs",
                                              "C rdfs:subClassOf owl:TransitiveProperty",
                                              "P rdfs:range rdfs:Class"};
// An ontology of only these has many chains that meet, and no aliases.
const std::vector<std::string> kPropertyAxioms = {"P rdfs:subPropertyOf P",
                                                  "P owl:inverseOf P",
                                                  "P a owl:SymmetricProperty",
                                                  "P a owl:TransitiveProperty",
                                                  "P owl:propertyChainAxiom ( P P )",
                                                  "P owl:propertyChainAxiom ( P P )",
                                                  "P owl:propertyChainAxiom ( P P P )",
                                                  "P rdfs:range C"};
const std::vector<std::string> kFacts = {"X a C", "X P X", "X P X", "X P X"};
const std::vector<std::string> kRareRdfsFacts = {"X P 'text'", "X rdf:_2 X", "X a :unknown",
                                                 "C P C", "X :other X"};
const std::vector<std::string> kRareOwlFacts = {"X owl:sameAs X", "X a owl:NamedIndividual",
                                                "X :other X"};

class Generator {
 public:
  Generator(uint64_t seed, bool owl) : random_(seed, "ontologies"), owl_(owl) {}

  std::string Axioms(int count) {
    std::string text;
    for (int i = 0; i < count; ++i)
      text += Fill(random_.OneIn(25)           ? kRareAxioms
                   : owl_ && !random_.OneIn(3) ? kOwlAxioms
                                               : kRdfsAxioms);
    if (!owl_ || random_.OneIn(2)) return text;
    expression_ = Fill(kExpressions, "");
    for (int i = 0; i < 3; ++i) text += Fill(kUsesOfExpression);
    return text;
  }
  std::string Facts(int count) {
    std::string text;
    for (int i = 0; i < count; ++i)
      text += Fill(!random_.OneIn(8) ? kFacts : owl_ ? kRareOwlFacts : kRareRdfsFacts);
    return text;
  }
  std::string OnlyProperties(uint64_t axioms, int facts) {
    std::string text;
    for (uint64_t i = 0; i < axioms; ++i) text += Fill(kPropertyAxioms);
    for (int i = 0; i < facts; ++i) text += Fill({"X P X", "X P X", "X P X", "X P 'text'"});
    return text;
  }
  // Returns a pattern that the triple matches, or one with another subject. A variable is empty.
  // Half of them ask for one class or property, because those are unfolded (unfolding.h).
  Words PatternNear(const std::vector<Words>& closure) {
    const auto any = [&](std::string_view prefix, uint64_t count) {
      return StrCat(prefix, random_.Below(count));
    };
    const auto individual = [&] { return random_.OneIn(2) ? any("x", kIndividuals) : ""; };
    if (random_.OneIn(4)) return {individual(), kType, any("c", kClasses)};
    if (random_.OneIn(3)) return {individual(), any("p", kProperties), individual()};
    Words pattern = closure[random_.Below(closure.size())];
    if (random_.OneIn(4)) pattern[0] = StrCat("x", random_.Below(kIndividuals));
    const uint64_t given = random_.Below(8);
    for (size_t i = 0; i < 3; ++i) {
      if ((given >> i & 1) == 0 || pattern[i] == "text") pattern[i].clear();
    }
    return pattern;
  }

 private:
  static constexpr uint64_t kClasses = 5, kProperties = 4, kIndividuals = 7;

  std::string Fill(const std::vector<std::string>& choices, std::string_view end = ". ") {
    std::istringstream words(choices[random_.Below(choices.size())]);
    std::string text;
    for (std::string word; words >> word;) {
      if (word == "C") word = StrCat(":c", random_.Below(kClasses));
      if (word == "P") word = StrCat(":p", random_.Below(kProperties));
      if (word == "X") word = StrCat(":x", random_.Below(kIndividuals));
      if (word == "E") word = expression_;
      StrAppend(&text, word, " ");
    }
    return StrCat(text, end);
  }

  Random random_;
  const bool owl_;
  std::string expression_;
};

// The keyword hides classes without a name, so no query here returns blank nodes. Nor does one
// describe rdf:nil, to which the keyword's rules give types of their own.
std::string QueryFor(const Words& pattern, std::string_view from, std::string_view graph) {
  std::string triple, bindings;
  for (size_t i = 0; i < 3; ++i) {
    const std::string variable = StrCat("?", std::string(1, "spo"[i]));
    const std::string term =
        StrCat("<", pattern[i].starts_with("http") ? "" : "urn:q:", pattern[i], ">");
    StrAppend(&triple, pattern[i].empty() ? variable : term, " ");
    if (!pattern[i].empty()) StrAppend(&bindings, " BIND(", term, " AS ", variable, ")");
  }
  return StrCat("SELECT ?s ?p ?o ", from, " { ", graph, " { ", triple, "}", bindings,
                graph.ends_with("?g") ? " FILTER(STR(?g) = 'urn:q:h')" : "",
                " FILTER(!isBlank(?s) && !isBlank(?o) && ?s != rdf:nil) }");
}

std::vector<Words> TriplesOf(const Rows& rows) {
  std::vector<Words> triples;
  for (const std::string& row : rows) {
    // With a symmetric superproperty of rdf:type, the keyword shows the classes of its own rules.
    if (row.starts_with("urn:quadraft:entailment:")) continue;
    Words& words = triples.emplace_back();
    std::istringstream(row) >> words[0] >> words[1] >> words[2];
  }
  return triples;
}

// The result is empty for contradictory triples, which the keyword refuses.
std::vector<Words> WholeClosure(bool owl, const std::string& triples) {
  const BedOptions options{.entailment = owl ? Entailment::kOwlDirect : Entailment::kRdfs};
  const StatusOr<Rows> rows = KnowledgeBed(Trig(triples), options).Select(QueryFor({}, "", ""));
  if (Message(rows.status()).starts_with("the data is inconsistent")) return {};
  return TriplesOf(rows.value());
}

Rows Matches(const std::vector<Words>& closure, const Words& pattern) {
  Rows rows;
  for (const Words& triple : closure) {
    const auto fits = [&](size_t i) { return pattern[i].empty() || pattern[i] == triple[i]; };
    if (fits(0) && fits(1) && fits(2))
      rows.push_back(StrCat(triple[0], " ", triple[1], " ", triple[2]));
  }
  return rows;
}

// Returns the error, or the surplus rows with a plus and the missing ones with a minus.
Rows Differences(const StatusOr<Rows>& answer, Rows expected) {
  if (!answer.ok()) return {ToString(answer.status())};
  Rows differences;
  for (const std::string& row : *answer) {
    const auto found = std::ranges::find(expected, row);
    if (found == expected.end()) {
      differences.push_back("+ " + row);
    } else {
      expected.erase(found);
    }
  }
  for (const std::string& row : expected) differences.push_back("- " + row);
  return differences;
}

struct ActiveGraph {
  std::string from, graph, facts;
};

// Returns how many rows were compared.
size_t CompareOntology(uint64_t seed, bool owl,
                       const std::shared_ptr<const sparql::OntologySource>& ontologies) {
  Generator generate(seed, owl);
  const std::string axioms = generate.Axioms(4), more_axioms = generate.Axioms(3),
                    hidden_axioms = generate.Axioms(2);
  const std::string facts = generate.Facts(8), of_g = generate.Facts(6), of_h = generate.Facts(6),
                    hidden = generate.Facts(3);
  const std::string text = StrCat(facts, ":ontology { ", axioms, "} :g { ", of_g, more_axioms,
                                  "} :h { ", of_h, "} :hidden { ", hidden, hidden_axioms, "}");
  const BedOptions options{
      .shards = seed % 3 == 0 ? 1 + seed % 7 : 0,
      .seed = seed,
      .eager = seed % 4 == 1,
      .hides_graph = seed % 5 < 3,
      .entailment = owl ? Entailment::kOwlRlOnDemand : Entailment::kRdfsOnDemand,
      .union_default_graph = seed % 7 < 3};
  KnowledgeBed bed(Trig(text), options);
  bed.limits().ontologies = ontologies;
  const std::string ontology =
      StrCat(axioms, more_axioms, options.hides_graph ? "" : hidden_axioms);
  const std::string all = StrCat(facts, of_g, of_h, options.hides_graph ? "" : hidden);
  const ActiveGraph graphs[] = {{"", "", options.union_default_graph ? all : facts},
                                {"", "GRAPH :g", of_g},
                                {"", "GRAPH ?g", of_h},
                                {"FROM :g FROM :h", "", of_g + of_h}};
  size_t compared = 0;
  for (const ActiveGraph& active : graphs) {
    const std::vector<Words> closure = WholeClosure(owl, ontology + active.facts);
    for (int i = 0; i < kPatternsPerGraph && !closure.empty(); ++i) {
      const Words pattern = generate.PatternNear(closure);
      std::string query = QueryFor(pattern, active.from, active.graph);
      // The variable predicate keeps a query from being rewritten (unfolded_algebra.h).
      if (i % 2 == 0) query.insert(query.size() - 1, "FILTER NOT EXISTS { :none ?any :none } ");
      // A query with a limit gets the stored matches first.
      if (i % 3 == 0) query += " LIMIT 100000";
      const StatusOr<Rows> rows = bed.Select(query);
      const Rows differences = Differences(rows, Matches(closure, pattern));
      EXPECT_EQ(differences, Rows()) << "seed " << seed << ": " << query << "\n" << text;
      if (!differences.empty()) return compared;
      compared += rows->size();
    }
  }
  return compared;
}

void CompareOntologies(bool owl) {
  const auto ontologies = std::make_shared<const sparql::OntologySource>(
      sparql::OntologySource{.cache = std::make_shared<sparql::OntologyCache>()});
  size_t compared = 0;
  for (uint64_t seed = 1; seed <= kOntologies; ++seed)
    compared += CompareOntology(seed, owl, ontologies);
  EXPECT_GT(compared, 100 * kOntologies);
}

TEST(InferenceGeneratedTest, RdfsGivesTheMatchesOfTheWholeClosure) { CompareOntologies(false); }

TEST(InferenceGeneratedTest, OwlGivesTheMatchesOfTheWholeClosure) { CompareOntologies(true); }

// The keyword lets a literal be a subject, so the rules are the judge here. An unrelated alias
// keeps them from unfolding anything.
TEST(InferenceGeneratedTest, ChainsGiveTheMatchesOfTheRules) {
  constexpr Entailment kOwl = Entailment::kOwlRlOnDemand;
  size_t compared = 0;
  for (uint64_t seed = 1; seed <= 2 * kOntologies; ++seed) {
    Generator generate(seed, /*owl=*/true);
    const std::string text = generate.OnlyProperties(2 + seed % 4, 12);
    KnowledgeBed rules(Trig(text + ":g { :one owl:sameAs :other }"), {.entailment = kOwl});
    const std::vector<Words> closure = TriplesOf(rules.Select(QueryFor({}, "", "")).value());
    KnowledgeBed bed(Trig(text), {.seed = seed, .entailment = kOwl});
    for (int i = 0; i < kPatternsPerGraph; ++i) {
      const Words pattern = generate.PatternNear(closure);
      const Rows expected = Matches(closure, pattern);
      ASSERT_EQ(Differences(bed.Select(QueryFor(pattern, "", "")), expected), Rows())
          << "seed " << seed << ": " << QueryFor(pattern, "", "") << "\n"
          << text;
      compared += expected.size();
    }
  }
  EXPECT_GT(compared, 100 * kOntologies);
}

// One query makes many scans, and the later ones use what the earlier ones have derived.
TEST(InferenceGeneratedTest, JoinsAndPathsEqualThoseOfTheWholeClosure) {
  const char* const queries[] = {
      "SELECT * { ?x a :c0 ; :p0 ?y . ?y a ?c FILTER(isIRI(?x) && isIRI(?y) && isIRI(?c)) }",
      "SELECT * { :x0 (:p0|:p1)+ ?y OPTIONAL { ?y :p2 ?z FILTER(!isBlank(?z)) } FILTER(isIRI(?y)) "
      "}",
      "SELECT * { ?x :p1 ?y FILTER NOT EXISTS { ?y a :c1 } ?z :p3 ?x FILTER(isIRI(?x) && isIRI(?y) "
      "&& isIRI(?z)) }",
      "SELECT * { VALUES ?x { :x1 :x2 :x3 } ?x ?p ?y . ?y a :c2 FILTER(!isBlank(?y)) }",
      "SELECT * { ?x a :c0 , :c1 ; :p0 ?y . ?y a :c2 FILTER(isIRI(?x) && !isBlank(?y)) }",
      "SELECT * { ?x :p2 ?x OPTIONAL { ?z :p3 ?x ; a :c4 FILTER(isIRI(?z)) } MINUS { ?x a :c3 } "
      "FILTER(isIRI(?x)) }",
      "SELECT * { ?x a :c3 FILTER(isIRI(?x) && EXISTS { ?x :p1 ?y . ?y a :c4 }) }"};
  size_t compared = 0;
  for (uint64_t seed = 1; seed <= kOntologies; ++seed) {
    const bool owl = seed % 4 != 0;
    Generator generate(seed, owl);
    const std::string axioms = generate.Axioms(8), text = axioms + generate.Facts(14);
    KnowledgeBed whole(Trig(text),
                       {.entailment = owl ? Entailment::kOwlDirect : Entailment::kRdfs});
    KnowledgeBed bed(Trig(text),
                     {.shards = seed % 3 == 0 ? 4u : 0u,
                      .seed = seed,
                      .entailment = owl ? Entailment::kOwlRlOnDemand : Entailment::kRdfsOnDemand});
    for (const char* const query : queries) {
      const Rows expected = whole.Select(query).value();
      EXPECT_EQ(Differences(bed.Select(query), expected), Rows())
          << "seed " << seed << ": " << query << "\n"
          << text;
      compared += expected.size();
    }
  }
  EXPECT_GT(compared, 5 * kOntologies);
}

}  // namespace

}  // namespace quadraft::sim::oracle
