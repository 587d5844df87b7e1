#include "sparql/dialect/dialect.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "core/rdf/testing.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kDialectPrefixes =
    "PREFIX : <e:> PREFIX rdf4j: <http://rdf4j.org/schema/rdf4j#> PREFIX arq: <urn:x-arq:> "
    "PREFIX onto: <http://www.ontotext.com/> ";

class DialectTest : public testing::Test {
 protected:
  static Dialect Rdf4j(Bindings bindings = {}) {
    return {.vendor = Vendor::kRdf4j, .union_default_graph = true, .bindings = std::move(bindings)};
  }
  static Dialect Fuseki() { return {.vendor = Vendor::kFuseki, .bindings = {}}; }
  static Dialect Binding(const std::string& name, std::string_view local) {
    return Rdf4j({{name, rdf::Term::Iri(StrCat("e:", local))}});
  }

  // Returns the rows without the header and the prefix, each followed by a space, or the error.
  std::string Rows(const Dialect& dialect, std::string_view text) {
    const StatusOr<std::string> csv = Answer(dialect, text);
    if (!csv.ok()) return ToString(csv.status());
    std::string rows = csv->substr(csv->find('\n') + 1);
    std::erase_if(rows, [](char c) { return c == '\r' || c == 'e' || c == ':'; });
    std::replace(rows.begin(), rows.end(), '\n', ' ');
    return rows;
  }

  StatusOr<std::string> Answer(const Dialect& dialect, std::string_view text) {
    QR_ASSIGN_OR_RETURN(Query query, ParseQuery(StrCat(kDialectPrefixes, text), {}));
    QR_RETURN_IF_ERROR(ApplyDialect(dialect, &query));
    const auto format =
        query.form == QueryForm::kSelect ? ResultFormat::kCsv : ResultFormat::kNTriples;
    return WholeAnswer(StartQuery(std::move(query), view_, format, {}));
  }

  StatusOr<UpdateEffect> Evaluate(const Dialect& dialect, std::string_view text) {
    QR_ASSIGN_OR_RETURN(Update update, ParseUpdate(StrCat(kDialectPrefixes, text), {}));
    QR_RETURN_IF_ERROR(ApplyDialect(dialect, &update).status());
    return EvaluateUpdate(update, view_, "u", {});
  }

  // Returns what the update changes, such as "-apbg +apc ": the letters of each quad's terms.
  std::string Changes(const Dialect& dialect, std::string_view text) {
    const auto effect = Evaluate(dialect, text);
    if (!effect.ok()) return ToString(effect.status());
    const auto after = view_->With(effect->writes);
    std::string changes;
    const auto list = [&changes](char sign, const MemoryView& in, const MemoryView& not_in) {
      for (const rdf::Quad& quad : in.Quads()) {
        if (std::binary_search(not_in.Quads().begin(), not_in.Quads().end(), quad)) continue;
        StrAppend(&changes, sign, quad.subject.value, quad.predicate.value, quad.object.value,
                  quad.graph.value, " ");
      }
    };
    list('-', *view_, *after);
    list('+', *after, *view_);
    std::erase_if(changes, [](char c) { return c == 'e' || c == ':'; });
    return changes;
  }

  const std::shared_ptr<const MemoryView> view_ =
      MemoryView::Of(rdf::Parse("PREFIX : <e:> :a :p :b . :d :p :a . :g { :a :p :b . :a :q :x } "
                                ":h { :a :p :b . :b :p :c }",
                                rdf::Syntax::kTriG, {})
                         .quads);
};

TEST_F(DialectTest, Rdf4jDeletesWithoutGraphFromEveryGraph) {
  EXPECT_EQ(Changes(Rdf4j(), "DELETE WHERE { :a :p ?o }"), "-apb -apbg -apbh ");
  EXPECT_EQ(Changes(Rdf4j(), "DELETE DATA { :b :p :c . :no :p :c GRAPH :g { :a :p :b } }"),
            "-apbg -bpch ");
  EXPECT_EQ(Changes(Rdf4j(), "DELETE { ?s :q ?o } INSERT { ?s :r ?o } WHERE { ?s :q ?o }"),
            "-aqxg +arx ");
  EXPECT_EQ(Changes(Rdf4j(), "DELETE { :a :p ?o } USING :g WHERE { :a :p ?o }"),
            "-apb -apbg -apbh ");
  EXPECT_EQ(Changes(Rdf4j(), "DELETE { :a :p ?unbound } WHERE {}"), "");
  EXPECT_EQ(Changes(Rdf4j(), "INSERT DATA { GRAPH :n { :n :n :n } }; DELETE DATA { :n :n :n }"),
            "");
  EXPECT_EQ(Changes(Rdf4j(), "WITH :g DELETE { :a :p ?o } WHERE { :a :p ?o }"), "-apbg ");
  EXPECT_EQ(Changes(Rdf4j(), "DELETE WHERE { GRAPH rdf4j:nil { :a ?p ?o } }"), "-apb ");
  EXPECT_EQ(Changes({}, "DELETE WHERE { :a ?p ?o }"), "-apb ");
  EXPECT_EQ(Changes(Fuseki(), "DELETE WHERE { :a ?p ?o }"), "-apb ");
}

// Without these read patterns a concurrent write to a named graph would not conflict.
TEST_F(DialectTest, ReadPatternsCoverEveryGraph) {
  const std::pair<Dialect, std::string_view> updates[] = {
      {Rdf4j(), "INSERT { :n :n :n } WHERE { FILTER NOT EXISTS { :no :p ?o } }"},
      {Rdf4j(), "DELETE DATA { :no :p :b }"},
      {Fuseki(), "INSERT { :n :n :n } WHERE { GRAPH arq:UnionGraph { :no :p ?o } }"},
      {Fuseki(), "INSERT { :n :n :n } USING arq:UnionGraph WHERE { :no :p ?o }"},
  };
  for (const auto& [dialect, text] : updates) {
    const auto effect = Evaluate(dialect, text);
    ASSERT_TRUE(effect.ok()) << text;
    ASSERT_EQ(effect->reads.size(), 1) << text;
    EXPECT_EQ(effect->reads[0].subject, rdf::Term::Iri("e:no")) << text;
    EXPECT_FALSE(effect->reads[0].graph.has_value()) << text;
  }
}

TEST_F(DialectTest, ReportsWhetherAnUpdateDependsOnIt) {
  const auto depends = [](std::string_view text) {
    auto update = ParseUpdate(StrCat(kDialectPrefixes, text), {});
    return ApplyDialect(Rdf4j(), &update.value()).value();
  };
  EXPECT_FALSE(depends("DELETE WHERE { GRAPH :g { ?s ?p ?o } }; INSERT DATA { :a :p :b }"));
  EXPECT_FALSE(depends("WITH :g DELETE { ?s ?p ?o } WHERE { ?s ?p ?o }"));
  EXPECT_TRUE(depends("INSERT { :a :p :b } WHERE { FILTER EXISTS { ?s ?p ?o } }"));
  EXPECT_TRUE(depends("CLEAR GRAPH rdf4j:nil"));
}

TEST_F(DialectTest, SpecialGraphNamesInQueries) {
  EXPECT_EQ(Rows(Fuseki(), "SELECT ?s { GRAPH arq:UnionGraph { ?s :p ?o } } ORDER BY ?s"), "a b ");
  EXPECT_EQ(Rows(Fuseki(), "SELECT ?s FROM arq:UnionGraph { ?s :p ?o } ORDER BY ?s"), "a b ");
  EXPECT_EQ(Rows(Fuseki(), "SELECT ?s { GRAPH arq:UnionGraph { ?s :q ?x ; :p+ :c } }"), "a ");
  EXPECT_EQ(Rows(Fuseki(), "SELECT ?s FROM NAMED :g { GRAPH arq:UnionGraph { ?s :p ?o } }"), "a ");
  EXPECT_EQ(Rows(Fuseki(), "SELECT ?s { GRAPH arq:DefaultGraph { ?s :p+ :b } } ORDER BY ?s"),
            "a d ");
  EXPECT_EQ(Rows(Rdf4j(), "SELECT ?s FROM rdf4j:nil { ?s :p ?o } ORDER BY ?s"), "a d ");
  EXPECT_EQ(Rows(Rdf4j(), "SELECT ?s FROM rdf4j:nil FROM :h { ?s :p ?o } ORDER BY ?s"), "a b d ");
  EXPECT_EQ(Rows(Rdf4j(), "SELECT ?s FROM onto:explicit { ?s :p ?o } ORDER BY ?s"), "a b d ");
  EXPECT_EQ(Rows(Rdf4j(), "SELECT ?s FROM onto:explicit FROM NAMED :g { ?s :p ?o } ORDER BY ?s"),
            "a b d ");
  EXPECT_EQ(Rows(Rdf4j(), "SELECT ?s FROM onto:explicit FROM :g { ?s :p ?o }"), "a ");
  EXPECT_EQ(Answer(Rdf4j(), "DESCRIBE :a FROM rdf4j:nil").value_or(""), "<e:a> <e:p> <e:b> .\n");
  EXPECT_EQ(Rows(Rdf4j(), "SELECT ?s FROM arq:UnionGraph { ?s :p ?o }"), "");
  EXPECT_EQ(Rows({}, "SELECT ?s FROM rdf4j:nil { ?s :p ?o }"), "");
  for (const char* text :
       {"SELECT * FROM NAMED arq:DefaultGraph {}", "SELECT * FROM :g { GRAPH arq:DefaultGraph {} }",
        "DESCRIBE :a FROM arq:UnionGraph"}) {
    EXPECT_TRUE(absl::IsUnimplemented(Answer(Fuseki(), text).status())) << text;
  }
}

TEST_F(DialectTest, SpecialGraphNamesInUpdates) {
  EXPECT_EQ(Changes(Fuseki(), "INSERT DATA { GRAPH arq:DefaultGraph { :n :n :n } }"), "+nnn ");
  EXPECT_EQ(Changes(Fuseki(), "CLEAR GRAPH arq:DefaultGraph"), "-apb -dpa ");
  EXPECT_EQ(Changes(Rdf4j(), "ADD rdf4j:nil TO :g"), "+dpag ");
  for (const char* text : {"INSERT DATA { GRAPH arq:UnionGraph { :n :n :n } }",
                           "DELETE WHERE { GRAPH arq:UnionGraph { ?s ?p ?o } }",
                           "DROP GRAPH arq:UnionGraph", "COPY arq:UnionGraph TO :g"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(Evaluate(Fuseki(), text).status())) << text;
  }
  EXPECT_TRUE(Evaluate(Rdf4j(), "ADD :g TO rdf4j:SHACLShapeGraph").ok());
  EXPECT_EQ(Changes(Rdf4j(), "DROP GRAPH rdf4j:SHACLShapeGraph"), "");
}

TEST_F(DialectTest, BindingsReplaceVariablesEverywhere) {
  const Dialect a = Binding("s", "a");
  EXPECT_EQ(Rows(a, "SELECT * { ?s ?p ?o } ORDER BY DESC(?o) LIMIT 5"), "a,q,x a,p,b ");
  EXPECT_EQ(Rows(a, "SELECT ?s {}"), "a ");
  EXPECT_EQ(Rows(a, "SELECT ?x { ?x :p+ ?y FILTER(?y = ?s && BOUND(?s)) }"), "d ");
  EXPECT_EQ(Rows(a, "SELECT ?s ?o { OPTIONAL { ?s :none ?o } }"), "a, ");
  EXPECT_EQ(Rows(a, "SELECT ?s (COUNT(*) AS ?n) { ?s ?p ?o } GROUP BY ?s"), "a,2 ");
  EXPECT_EQ(Rows(a, "SELECT ?s (COUNT(*) AS ?n) { ?s :none ?o } GROUP BY ?s"), "");
  EXPECT_EQ(Rows(a, "SELECT ?n { { SELECT (COUNT(*) AS ?n) { ?s :p ?o } } }"), "1 ");
  EXPECT_EQ(Rows(a, "SELECT ?v { VALUES (?s ?v) { (:a 1) (:b 2) (UNDEF 3) } } ORDER BY ?v"),
            "1 3 ");
  EXPECT_EQ(Rows(a, "SELECT ?o { ?s :p ?o MINUS { ?s :q ?x } }"), "");
  EXPECT_EQ(Rows(a, "SELECT ?o { ?s :p ?o MINUS { ?s :none ?x } }"), "b ");
  EXPECT_EQ(Rows(a, "SELECT ?x { ?x :p ?y FILTER EXISTS { ?s :p ?x } }"), "b ");
  EXPECT_EQ(Rows(Binding("g", "g"), "SELECT ?g ?o { GRAPH ?g { ?s :p ?o } }"), "g,b ");
  EXPECT_EQ(Rows(Binding("unused", "a"), "SELECT ?o { :b :p ?o }"), "c ");
  EXPECT_EQ(Answer(a, "CONSTRUCT WHERE { ?s :q ?o }").value_or(""), "<e:a> <e:q> <e:x> .\n");
  EXPECT_EQ(Answer(Binding("s", "b"), "DESCRIBE ?s").value_or(""), "<e:b> <e:p> <e:c> .\n");
  EXPECT_EQ(Changes(Binding("s", "b"), "DELETE WHERE { ?s ?p ?o }; INSERT { ?s :n :n } WHERE {}"),
            "-bpch +bnn ");
}

TEST_F(DialectTest, BindingsThatCannotBeHonouredAreRefused) {
  const Dialect a = Binding("s", "a");
  EXPECT_TRUE(absl::IsInvalidArgument(Answer(a, "SELECT * { BIND(1 AS ?s) }").status()));
  EXPECT_NE(Rows(a, "SELECT * { SERVICE :x { ?s ?p ?o } }").find("inside SERVICE"),
            std::string::npos);
  std::string minus, copies;
  for (size_t i = 0; i <= kBoundMinusMax; ++i) minus += " MINUS { ?s :q ?x }";
  EXPECT_NE(Rows(a, StrCat("SELECT * { ?s :p ?o", minus, "}")).find("MINUS operators"),
            std::string::npos);
  for (size_t i = 0; i <= kSubstitutedBytesMax >> 20; ++i) copies += " :a :p ?s .";
  EXPECT_NE(Rows(Binding("s", std::string(1 << 20, 'x')), StrCat("SELECT * {", copies, "}"))
                .find("bound values take more"),
            std::string::npos);
}

}  // namespace
}  // namespace quadraft::sparql
