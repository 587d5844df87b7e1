// Judges LATERAL, named subqueries and the label service on generated data in Wikibase's model.
//
// The judge does not share the parser's translation of these. It has the oracle evaluate standard
// queries, substitutes each solution into the text of a lateral pattern, and picks labels itself.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/env/random.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sim/oracle/oracle.h"
#include "sparql/parser/parser.h"

namespace quadraft::sim::oracle {
namespace {

constexpr std::string_view kEntities = "urn:q:";
constexpr std::string_view kLabel = "http://www.w3.org/2000/01/rdf-schema#label";
constexpr std::string_view kAlias = "http://www.w3.org/2004/02/skos/core#altLabel";
constexpr std::string_view kDescription = "http://schema.org/description";
constexpr std::string_view kLanguageTags[] = {"en", "de", "zh-classical", "en-gb"};

// Each of these binds ?x, and may bind ?y.
constexpr std::string_view kLeftPatterns[] = {
    "?x :P1 ?y",
    "?x :P31 :Q0 OPTIONAL { ?x :P1 ?y }",
    "{ ?x :P1 ?y } UNION { ?x :P2 ?other }",
    "?x :P31 ?class OPTIONAL { ?x :P1 ?y FILTER(?y != :Q1) }",
    "VALUES (?x ?y) { (:Q1 :Q2) (:Q1 :Q2) (:Q3 UNDEF) (:none :Q1) }",
    "?x :P1/:P1 ?y MINUS { ?x :P31 :Q1 }",
};

// Each of these may bind ?v. `$x` and `$y` are the outer variables, and `@x` and `@y` are the same
// in a projection or in GROUP BY.
constexpr std::string_view kLateralPatterns[] = {
    "SELECT @x ?v { $x :P2 ?v } ORDER BY DESC(?v) LIMIT 2",
    "SELECT @x ?v { $x :P1 ?v } ORDER BY ?v OFFSET 1 LIMIT 1",
    "SELECT DISTINCT @x ?v { $x :P1 ?z . ?z :P2 ?v } ORDER BY ?v LIMIT 3",
    "SELECT @x @y ?v { $x :P1 $y . $y :P2 ?v } ORDER BY ?v $y LIMIT 2",
    "SELECT @x (MAX(?z) AS ?v) { $x :P2 ?z BIND(1 AS ?one) } GROUP BY @x ?one",
    "OPTIONAL { SELECT @x ?v { $x :P2 ?v } ORDER BY ?v LIMIT 1 }",
    "{ SELECT @x ?v { $x :P2 ?v } ORDER BY ?v LIMIT 1 } UNION { ?v :P1 $x }",
    "SELECT ?v { ?x :P2 ?v } ORDER BY DESC(?v) LIMIT 1",
    "{ SELECT (COUNT(*) AS ?n) { ?x :P31 :Q0 } } $x :P2 ?v FILTER(?v < ?n)",
    "$x :P1 ?v FILTER(?v != $y)",
    "BIND(STRLEN(STR($x)) + STRLEN(STR($y)) AS ?v)",
    "$x :P1 ?v FILTER NOT EXISTS { ?v :P1 $x }",
    "$x :P1+ ?v . ?v :P31 :Q2",
    "{ $x :P2 ?v } { FILTER(STRENDS(STR($x), '1')) }",
};

using Binding = std::map<std::string, rdf::Term>;

rdf::Term Entity(std::string_view name) { return rdf::Term::Iri(StrCat(kEntities, name)); }

// A lateral pattern takes another path for few calls than for many, so the data has both sizes.
std::vector<rdf::Quad> DrawItems(Random& random) {
  const uint64_t items = random.OneIn(2) ? 8 : 50;
  const rdf::Term graphs[] = {rdf::Term::DefaultGraph(), Entity("g"), Entity("hidden")};
  std::set<rdf::Quad> quads;
  for (uint64_t i = 0; i < items; ++i) {
    const auto add = [&](rdf::Term predicate, rdf::Term object) {
      quads.insert({Entity(StrCat("Q", i)), std::move(predicate), std::move(object),
                    graphs[random.Below(std::size(graphs))]});
    };
    add(Entity("P31"), Entity(StrCat("Q", random.Below(3))));
    for (uint64_t n = random.Below(5); n > 0; --n)
      add(Entity("P1"), Entity(StrCat("Q", random.Below(items))));
    for (uint64_t n = random.Below(5); n > 0; --n)
      add(Entity("P2"), rdf::Term::Literal(StrCat(random.Below(10)), rdf::kXsdInteger));
    for (const std::string_view predicate : {kLabel, kAlias, kAlias, kDescription}) {
      for (const std::string_view tag : kLanguageTags) {
        if (random.OneIn(2)) continue;
        add(rdf::Term::Iri(predicate), rdf::Term::Literal(StrCat(tag, random.Below(99)), {}, tag));
      }
    }
  }
  return {quads.begin(), quads.end()};
}

// Answers as the extensions are specified, over the merge of the graphs that the user may read.
class ExtensionJudge {
 public:
  ExtensionJudge(const std::vector<rdf::Quad>& quads, bool hides_graph) {
    for (rdf::Quad quad : quads) {
      if (hides_graph && quad.graph == Entity("hidden")) continue;
      quad.graph = rdf::Term::DefaultGraph();
      data_.Insert(quad);
    }
  }

  std::vector<Binding> Solutions(std::string_view group) const {
    const std::string text = StrCat("PREFIX : <", kEntities, "> SELECT * { ", group, " }");
    const Answer answer =
        Evaluate(sparql::ParseQuery(text, {.strict = true}).value(), data_).value();
    std::vector<Binding> solutions;
    for (const Row& row : answer.rows) {
      Binding& solution = solutions.emplace_back();
      for (size_t i = 0; i < row.size(); ++i) {
        if (row[i]) solution.emplace(answer.columns[i], *row[i]);
      }
    }
    return solutions;
  }

  std::vector<Binding> Lateral(const std::vector<Binding>& left, std::string_view pattern) const {
    std::vector<Binding> solutions;
    for (const Binding& outer : left) {
      std::map<std::string, std::string> values;
      for (const std::string name : {"x", "y"}) {
        const bool is_bound = outer.contains(name);
        values["$" + name] = is_bound ? StrCat("<", outer.at(name).value, ">") : "?" + name;
        values["@" + name] = is_bound ? "" : "?" + name;
      }
      // A constant is no key of ORDER BY.
      if (outer.contains("y")) values["?v $y LIMIT"] = "?v LIMIT";
      for (Binding& inner : Solutions(absl::StrReplaceAll(std::string(pattern), values))) {
        inner.insert(outer.begin(), outer.end());
        solutions.push_back(std::move(inner));
      }
    }
    return solutions;
  }

  void Label(const std::string& subject, std::string_view predicate, const std::string& target,
             const std::vector<std::string>& languages, Binding* row) const {
    if (!row->contains(subject)) return;
    const rdf::Term item = row->at(subject);
    for (const std::string& language : languages) {
      std::set<std::string> texts;
      for (const Triple& triple : data_.graph(rdf::Term::DefaultGraph())) {
        if (triple.subject == item && triple.predicate.value == predicate &&
            triple.object.language == language)
          texts.insert(triple.object.value);
      }
      if (!texts.empty()) row->emplace(target, rdf::Term::Literal(absl::StrJoin(texts, ", ")));
    }
    if (predicate == kLabel) row->emplace(target, item);
  }

 private:
  Dataset data_;
};

struct GeneratedQuery {
  std::string text;
  Rows expected;
  bool is_ordered = false;
};

Rows RowsOf(const std::vector<Binding>& solutions, const std::vector<std::string>& columns) {
  Rows rows;
  for (const Binding& solution : solutions) {
    std::string& row = rows.emplace_back();
    for (const std::string& column : columns) {
      std::string cell = solution.contains(column) ? solution.at(column).value : "-";
      if (cell.starts_with(kEntities)) cell.erase(0, kEntities.size());
      StrAppend(&row, row.empty() ? "" : " ", cell);
    }
  }
  std::ranges::sort(rows);
  return rows;
}

// Adds the service to *where, its variables to *columns, and their values to *rows.
void DrawLabels(const ExtensionJudge& judge, Random& random, std::string* where,
                std::vector<std::string>* columns, std::vector<Binding>* rows) {
  std::vector<std::string> languages;
  for (uint64_t n = 1 + random.Below(3); n > 0; --n)
    languages.emplace_back(kLanguageTags[random.Below(std::size(kLanguageTags))]);
  const bool is_automatic = random.OneIn(2);
  std::string service = StrCat(" SERVICE wikibase:label { bd:serviceParam wikibase:language ",
                               "'[AUTO_LANGUAGE], ", absl::StrJoin(languages, " ,"), "' . ");
  for (const std::string subject : {"x", "y", "v"}) {
    for (const auto& [suffix, predicate] :
         {std::pair("Label", kLabel), {"AltLabel", kAlias}, {"Description", kDescription}}) {
      if (!random.OneIn(3)) continue;
      const std::string& target =
          columns->emplace_back(subject + (is_automatic ? "" : "_") + suffix);
      if (!is_automatic) StrAppend(&service, "?", subject, " <", predicate, "> ?", target, " . ");
      for (Binding& row : *rows) judge.Label(subject, predicate, target, languages, &row);
    }
  }
  *where = random.OneIn(2) ? StrCat(service, "} ", *where) : StrCat(*where, service, "}");
}

GeneratedQuery DrawQuery(const ExtensionJudge& judge, Random& random) {
  std::string definitions, where(kLeftPatterns[random.Below(std::size(kLeftPatterns))]);
  std::string standard = where;
  if (random.OneIn(2)) {
    const std::string select = StrCat("SELECT DISTINCT ?x ?y { ", where, " }",
                                      random.OneIn(2) ? " ORDER BY ?x ?y LIMIT 40" : "");
    definitions = StrCat("WITH { SELECT ?x { INCLUDE %a } } AS %b WITH { ", select, " } AS %a");
    const bool twice = random.OneIn(2);
    where = twice ? "INCLUDE %a INCLUDE %b" : "INCLUDE %a";
    standard = StrCat("{ ", select, " }", twice ? StrCat(" { SELECT ?x { ", select, " } }") : "");
  }
  std::vector<Binding> rows = judge.Solutions(standard);
  if (!random.OneIn(4)) {
    const std::string pattern(kLateralPatterns[random.Below(std::size(kLateralPatterns))]);
    StrAppend(&where, " LATERAL { ", absl::StrReplaceAll(pattern, {{"@", "?"}}), " }");
    rows = judge.Lateral(rows, pattern);
  }
  std::vector<std::string> columns = {"x", "y", "v"};
  if (!random.OneIn(4)) DrawLabels(judge, random, &where, &columns, &rows);
  const bool distinct = random.OneIn(3);
  GeneratedQuery query{
      .text = StrCat("PREFIX wd: <", kEntities, "> SELECT ", distinct ? "DISTINCT ?" : "?",
                     absl::StrJoin(columns, " ?"), " ", definitions, " WHERE { ", where, " }"),
      .expected = RowsOf(rows, columns),
      .is_ordered = random.OneIn(2)};
  Rows& expected = query.expected;
  if (distinct) expected.erase(std::unique(expected.begin(), expected.end()), expected.end());
  if (query.is_ordered) {
    const size_t offset = random.Below(3), limit = 1 + random.Below(30);
    StrAppend(&query.text, " ORDER BY STR(?x) STR(?y) STR(?v) OFFSET ", offset, " LIMIT ", limit);
    expected.erase(expected.begin(), expected.begin() + std::ssize(expected) -
                                         std::max<ptrdiff_t>(0, std::ssize(expected) - offset));
    expected.resize(std::min(expected.size(), limit));
  }
  return query;
}

TEST(ExtensionsTest, GeneratedQueriesGetTheSpecifiedAnswers) {
  constexpr uint64_t kDatasets = 50, kQueriesPerDataset = 20;
  size_t rows = 0;
  for (uint64_t seed = 1; seed <= kDatasets; ++seed) {
    Random random(seed, "extensions");
    const std::vector<rdf::Quad> quads = DrawItems(random);
    BedOptions options{.seed = seed,
                       .eager = random.OneIn(2),
                       .hides_graph = random.OneIn(2),
                       .union_default_graph = true};
    const ExtensionJudge judge(quads, options.hides_graph);
    KnowledgeBed local(quads, options);
    options.shards = 2 + random.Below(5);
    KnowledgeBed remote(quads, options);
    for (uint64_t i = 0; i < kQueriesPerDataset; ++i) {
      const GeneratedQuery query = DrawQuery(judge, random);
      rows += query.expected.size();
      for (KnowledgeBed* const bed : {&local, &remote}) {
        StatusOr<Rows> answer = bed->Select(query.text);
        ASSERT_TRUE(answer.ok()) << answer.status() << "\nseed " << seed << ": " << query.text;
        if (!query.is_ordered) std::ranges::sort(*answer);
        ASSERT_EQ(*answer, query.expected)
            << "seed " << seed << (bed == &local ? ": " : ", remote: ") << query.text;
      }
    }
  }
  EXPECT_GT(rows, 10 * kDatasets * kQueriesPerDataset);
}

std::vector<rdf::Quad> Chain(int items) {
  std::string text;
  for (int i = 0; i < items; ++i)
    StrAppend(&text, ":Q", i, " :P1 :Q", i + 1, " ; :P2 1, 2, 3 ; rdfs:label 'item ", i, "'@en . ");
  return Trig(text);
}

TEST(ExtensionsTest, LimitBoundsTheLabelsThatAreFetched) {
  KnowledgeBed bed(Chain(3000), {.shards = 4, .seed = 2});
  const auto rows = bed.Select(
      "SELECT ?x ?xLabel { ?x :P1 ?y SERVICE wikibase:label { bd:serviceParam wikibase:language "
      "'en' } } ORDER BY ?x LIMIT 2");
  EXPECT_EQ(rows.value(), Rows({"Q0 item 0", "Q1 item 1"}));
  EXPECT_LT(bed.moved(), 100u);
}

TEST(ExtensionsTest, EachSolutionOfLateralDrawsItsOwnValues) {
  for (const size_t shards : {0, 3}) {
    KnowledgeBed bed(Chain(100), {.shards = shards});
    for (const char* pattern : {"BIND(STRUUID() AS ?r)", "SELECT (BNODE() AS ?r) { } LIMIT 1"}) {
      const auto rows = bed.Select(
          StrCat("SELECT (COUNT(DISTINCT ?r) AS ?n) { ?x :P1 ?y LATERAL { ", pattern, " } }"));
      EXPECT_EQ(rows.value(), Rows({"100"})) << pattern;
    }
  }
}

TEST(ExtensionsTest, NamedSubqueryIsEvaluatedOnce) {
  for (const size_t shards : {0, 3}) {
    KnowledgeBed bed(Chain(100), {.shards = shards});
    const auto rows = bed.Select(
        "SELECT (COUNT(*) AS ?n) WITH { SELECT ?x { ?x :P1 ?y } ORDER BY RAND() LIMIT 7 } AS %few "
        "WITH { SELECT ?x { INCLUDE %few } } AS %same WHERE { INCLUDE %few INCLUDE %same }");
    EXPECT_EQ(rows.value(), Rows({"7"}));
  }
}

TEST(ExtensionsTest, UpdateLocksWhatItsExtensionsRead) {
  for (const size_t shards : {0, 3}) {
    KnowledgeBed bed(Chain(40), {.shards = shards});
    const auto effect = bed.Evaluate(
        "INSERT { ?x :best ?v ; :name ?name } WHERE { ?x :P1 ?y "
        "LATERAL { SELECT ?x ?v { ?x :P2 ?v } ORDER BY DESC(?v) LIMIT 1 } "
        "SERVICE wikibase:label { bd:serviceParam wikibase:language 'en' . ?x rdfs:label ?name } "
        "}");
    ASSERT_TRUE(effect.ok()) << effect.status();
    EXPECT_EQ(effect->writes.inserts.size(), 80u);
    std::set<std::string> predicates;
    for (const auto& read : effect->reads) predicates.insert(read.predicate.value().value);
    EXPECT_EQ(predicates, std::set<std::string>({std::string(kLabel), "urn:q:P1", "urn:q:P2"}));
  }
}

}  // namespace
}  // namespace quadraft::sim::oracle
