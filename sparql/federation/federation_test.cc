#include "sparql/federation/federation.h"

#include <algorithm>
#include <map>

#include "core/http/testing.h"
#include "core/rdf/file_iri.h"
#include "gtest/gtest.h"
#include "sparql/federation/allow_list.h"
#include "sparql/federation/documents.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

rdf::Term Iri(std::string_view name) { return rdf::Term::Iri(StrCat("http://e/", name)); }
rdf::Quad Triple(std::string_view s, std::string_view p, std::string_view o) { return {Iri(s), Iri(p), Iri(o), {}}; }

StatusOr<std::string> Run(Query query, std::shared_ptr<const store::ReadView> view, ResultFormat format) {
  return WholeAnswer(StartQuery(std::move(query), std::move(view), format, {}), 1000);
}

// Endpoints in memory; each call is written down.
struct Endpoints {
  std::map<std::string, std::shared_ptr<const store::ReadView>> views;
  std::vector<ServiceCall> asked;

  uint64_t seed = 0;

  StatusOr<Results> Ask(const ServiceCall& call) {
    asked.push_back(call);
    const auto view = views.find(call.endpoint);
    if (view == views.end()) return Unavailable("nobody is at ", call.endpoint);
    QR_ASSIGN_OR_RETURN(Query query, ParseQuery(call.query, {}));
    QR_ASSIGN_OR_RETURN(const std::string answer, Run(std::move(query), view->second, ResultFormat::kJson));
    return ReadJsonResults(answer);
  }

  // The rows of the query as CSV, sorted, blanks between them; or the error.
  std::string Select(const std::string& text, std::shared_ptr<const store::ReadView> view, bool look_at_data = true) {
    auto query = ParseQuery(StrCat("PREFIX : <http://e/>\n", text), {});
    if (!query.ok()) return ToString(query.status());
    Federation federation(query->pattern.get(), query->variables, query->dataset, look_at_data ? view : nullptr, {.random_seed = seed});
    while (true) {
      const auto calls = federation.Next();
      if (!calls.ok()) return ToString(calls.status());
      if (calls->empty()) break;
      std::vector<StatusOr<Results>> answers;
      for (const ServiceCall& call : *calls) answers.push_back(Ask(call));
      const Status taken = federation.Take(std::move(answers));
      if (!taken.ok()) return ToString(taken);
    }
    EXPECT_FALSE(HasService(*query->pattern));
    auto answer = Run(*std::move(query), std::move(view), ResultFormat::kCsv);
    if (!answer.ok()) return ToString(answer.status());
    std::vector<std::string> rows;
    for (size_t at = answer->find('\n') + 1; at < answer->size();) {
      const size_t end = answer->find("\r\n", at);
      rows.push_back(answer->substr(at, end - at));
      at = end + 2;
    }
    std::sort(rows.begin(), rows.end());
    std::string out;
    for (std::string& row : rows) {
      for (size_t i = row.find("http://e/"); i != std::string::npos; i = row.find("http://e/", i)) row.erase(i, 9);
      StrAppend(&out, out.empty() ? "" : " ", row);
    }
    return out;
  }
};

std::shared_ptr<const store::ReadView> Local() {
  return MemoryView::Of({Triple("a", "p", "1"), Triple("b", "p", "2"), Triple("x", "at", "one"), Triple("y", "at", "two")});
}

Endpoints TwoEndpoints() {
  Endpoints endpoints;
  endpoints.views["http://e/one"] = MemoryView::Of({Triple("a", "q", "10"), Triple("c", "q", "30"), Triple("b", "r", "20")});
  endpoints.views["http://e/two"] = MemoryView::Of({Triple("a", "q", "11")});
  return endpoints;
}

TEST(FederationTest, ValuesGoAlong) {
  Endpoints endpoints = TwoEndpoints();
  EXPECT_EQ(endpoints.Select("SELECT ?s ?o { ?s :p ?n SERVICE :one { ?s :q ?o } }", Local()), "a,10");
  ASSERT_EQ(endpoints.asked.size(), 1u);
  EXPECT_NE(endpoints.asked[0].query.find("VALUES ( ?s ) {\n( <http://e/a> )\n( <http://e/b> )\n}"), std::string::npos)
      << endpoints.asked[0].query;
  // Nothing to ask for.
  EXPECT_EQ(endpoints.Select("SELECT * { ?s :none ?n SERVICE :one { ?s :q ?o } }", Local()), "");
  EXPECT_EQ(endpoints.asked.size(), 1u);
}

TEST(FederationTest, OnlyWhereTheyChangeNothing) {
  Endpoints endpoints = TwoEndpoints();
  // ?o of the endpoint is not always bound: a row without it fits every ?o of ours.
  EXPECT_EQ(endpoints.Select("SELECT * { VALUES ?o { :30 } SERVICE :one { ?s ?x ?y OPTIONAL { ?s :none ?o } } }", Local()),
            "30,a,q,10 30,b,r,20 30,c,q,30");
  EXPECT_EQ(endpoints.asked.back().query.find("VALUES"), std::string::npos);
  // Outside of a LIMIT, and on the right side of an OPTIONAL whose left side stands for itself.
  EXPECT_EQ(endpoints.Select("SELECT (COUNT(*) AS ?n) { ?s :p ?m { SELECT * { SERVICE :one { ?t :q ?o } } LIMIT 1 } }", Local()), "2");
  EXPECT_EQ(endpoints.asked.back().query.find("VALUES"), std::string::npos);
  EXPECT_EQ(endpoints.Select("SELECT ?s ?o { ?s :p ?n { VALUES ?t { :k } OPTIONAL { SERVICE :one { ?s :q ?o } } } }", Local()), "a,10");
  EXPECT_EQ(endpoints.asked.back().query.find("VALUES"), std::string::npos);
}

TEST(FederationTest, PlacesInAQuery) {
  Endpoints endpoints = TwoEndpoints();
  EXPECT_EQ(endpoints.Select("SELECT ?s ?o { ?s :p ?n OPTIONAL { SERVICE :one { ?s :q ?o } } }", Local()), "a,10 b,");
  EXPECT_EQ(endpoints.Select("SELECT ?s { ?s :p ?n FILTER NOT EXISTS { SERVICE :one { ?s :q ?o } } }", Local()), "b");
  EXPECT_EQ(endpoints.Select("SELECT ?s { ?s :p ?n MINUS { SERVICE :one { ?s :q ?o } } }", Local()), "b");
  EXPECT_EQ(endpoints.Select("SELECT ?o { { SERVICE :one { :a :q ?o } } UNION { SERVICE :two { :a :q ?o } } }", Local()), "10 11");
  EXPECT_EQ(endpoints.Select("SELECT ?o ?u { SERVICE :one { ?s :q ?o } SERVICE :two { ?s :q ?u } }", Local()), "10,11");
  EXPECT_EQ(endpoints.Select("SELECT ?s { ?s :p ?n SERVICE :one { :a :q :10 } }", Local()), "a b");
}

// What stands before a SERVICE is looked at first and evaluated with the rest: both must see the same.
TEST(FederationTest, WhatMayComeOutOtherwiseIsEvaluatedOnce) {
  Endpoints endpoints = TwoEndpoints();
  for (endpoints.seed = 1; endpoints.seed < 20; ++endpoints.seed) {
    EXPECT_EQ(endpoints.Select("SELECT (COUNT(*) AS ?n) { BIND(IF(RAND() < 0.5, :a, :c) AS ?s) SERVICE :one { ?s :q ?o } }", Local()), "1");
  }
  EXPECT_EQ(endpoints.Select("SELECT (COUNT(*) AS ?n) { { SELECT ?s { ?s :p ?m } LIMIT 1 } SERVICE :one { ?s :q|:r ?o } }", Local()), "1");
  EXPECT_NE(endpoints.asked.back().query.find("VALUES"), std::string::npos);
}

TEST(FederationTest, AVariableNamesTheEndpoint) {
  Endpoints endpoints = TwoEndpoints();
  EXPECT_EQ(endpoints.Select("SELECT ?e ?o { ?x :at ?e SERVICE ?e { :a :q ?o } }", Local()), "one,10 two,11");
  EXPECT_EQ(endpoints.asked.size(), 2u);
  EXPECT_NE(endpoints.Select("SELECT * { SERVICE ?e { ?s ?p ?o } }", Local()).find("nothing before it in its group binds ?e"), std::string::npos);
  EXPECT_NE(endpoints.Select("SELECT * { BIND(1 AS ?e) SERVICE ?e { ?s ?p ?o } }", Local()).find("no IRI"), std::string::npos);
  // An update must not look at data that may change before it is done: VALUES can be looked at.
  EXPECT_EQ(endpoints.Select("SELECT ?o { VALUES ?e { :two } SERVICE ?e { :a :q ?o } }", Local(), false), "11");
  EXPECT_NE(endpoints.Select("SELECT ?o { ?x :at ?e SERVICE ?e { :a :q ?o } }", Local(), false).find("only VALUES"), std::string::npos);
}

TEST(FederationTest, SilentFailuresBindNothing) {
  Endpoints endpoints = TwoEndpoints();
  EXPECT_EQ(endpoints.Select("SELECT ?s ?o { ?s :p ?n SERVICE SILENT :gone { ?s :q ?o } }", Local()), "a, b,");
  EXPECT_NE(endpoints.Select("SELECT ?s ?o { ?s :p ?n SERVICE :gone { ?s :q ?o } }", Local()).find("nobody is at"), std::string::npos);
  endpoints.views.erase("http://e/two");
  EXPECT_EQ(endpoints.Select("SELECT ?e ?o { ?x :at ?e SERVICE SILENT ?e { :a :q ?o } }", Local()), "one,10 two,");
}

TEST(FederationTest, ManyValuesGoInBatches) {
  std::vector<rdf::Quad> ours, theirs;
  for (int i = 0; i < 700; ++i) {
    ours.push_back(Triple(StrCat("s", i), "p", "o"));
    if (i % 100 == 0) theirs.push_back(Triple(StrCat("s", i), "q", StrCat(i)));
  }
  Endpoints endpoints;
  endpoints.views["http://e/one"] = MemoryView::Of(theirs);
  EXPECT_EQ(endpoints.Select("SELECT (COUNT(*) AS ?n) { ?s :p :o SERVICE :one { ?s :q ?o } }", MemoryView::Of(ours)), "7");
  EXPECT_EQ(endpoints.asked.size(), 3u);
}

TEST(FederationTest, TheTextKeepsItsNames) {
  const auto query = ParseQuery("BASE <http://b/> PREFIX : <http://e/> SELECT * { SERVICE <x> { ?s :p <y> # not the end }\n SERVICE :z { } } # }\n }", {});
  ASSERT_TRUE(query.ok()) << ToString(query.status());
  ASSERT_EQ(query->pattern->kind, PatternKind::kProject);
  const Pattern& service = *query->pattern->children[0];
  ASSERT_EQ(service.kind, PatternKind::kService);
  const auto inner = ParseQuery(service.service_text + "}", {});
  ASSERT_TRUE(inner.ok()) << ToString(inner.status()) << "\n" << service.service_text;
  EXPECT_TRUE(HasService(*inner->pattern)) << "the endpoint asks the other one";
  EXPECT_EQ(service.children[0]->children[1]->service_text, "");
}

TEST(AllowListTest, NothingButWhatItNames) {
  const auto list = AllowList::Parse({"http://e/sparql", "http://e/data/", "https://s/q=http://127.0.0.1:8/x", "https://e/q?graph=http://g/",
                                      "http://old/q=http://new/q"});
  ASSERT_TRUE(list.ok()) << ToString(list.status());
  const auto url = [&](std::string_view iri) { return list->UrlFor(iri, "--flag").value_or("refused"); };
  EXPECT_EQ(url("http://e/sparql"), "http://e/sparql");
  EXPECT_EQ(url("http://e/sparql/more"), "refused");
  EXPECT_EQ(url("http://e/data/a/b.ttl"), "http://e/data/a/b.ttl");
  EXPECT_EQ(url("http://e/data/../secret"), "refused");
  EXPECT_EQ(url("http://e/data/%2E%2E/secret"), "refused");
  EXPECT_EQ(url("https://s/q"), "http://127.0.0.1:8/x");
  EXPECT_EQ(url("https://e/q?graph=http://g/"), "https://e/q?graph=http://g/");
  EXPECT_EQ(url("http://old/q"), "http://new/q");
  EXPECT_EQ(url("http://e/"), "refused");
  for (const char* bad : {"", "e/x", "urn:e", "http://e/a b", "ftp://e/"}) EXPECT_FALSE(AllowList::Parse({bad}).ok()) << bad;
}

TEST(DocumentsTest, ALoadBecomesData) {
  auto update = ParseUpdate("LOAD <http://e/a.ttl?x> INTO GRAPH <http://e/g>", {});
  ASSERT_TRUE(update.ok());
  UpdateOperation& load = update->operations[0];
  ASSERT_TRUE(TakeDocument("text/html", "<a> <b> <c> .", 0, &load).ok());
  EXPECT_EQ(load.kind, UpdateKind::kInsertData) << "its name ends in .ttl";
  EXPECT_EQ(load.quads.at(0), (rdf::Quad{rdf::Term::Iri("http://e/a"), rdf::Term::Iri("http://e/b"), rdf::Term::Iri("http://e/c"), Iri("g")}));
  const Status bad = TakeDocument("text/turtle", "<a> <b> .", 0, &load);
  EXPECT_NE(Message(bad).find("line 1"), std::string::npos) << Message(bad);
  EXPECT_FALSE(TakeDocument("application/n-quads", "<a:> <b:> <c:> <d:> .", 0, &load).ok());
  EXPECT_EQ(PathOfFileIri("file:///srv/a%20b+c.ttl").value(), "/srv/a b+c.ttl");
  for (const char* path : {"/srv/a b+c&d=e.ttl", "/100%#?;{}", "/gr\xC3\xB6\xC3\x9F" "e"}) EXPECT_EQ(PathOfFileIri(rdf::FileIri(path)).value(), path);
  for (const char* iri : {"file://host/a", "file:a", "http://e/a"}) EXPECT_FALSE(PathOfFileIri(iri).ok()) << iri;
}

TEST(DocumentsTest, PackedOnesAreUnpackedOnce) {
  auto update = ParseUpdate("LOAD <file:///srv/a.nt.gz>", {});
  ASSERT_TRUE(update.ok());
  UpdateOperation& load = update->operations[0];
  const std::string packed = http::Gzip("<a:a> <a:b> <a:c> .\n");
  const Status taken = TakeDocument("", packed, 0, &load);
  ASSERT_TRUE(taken.ok()) << ToString(taken);
  EXPECT_EQ(load.quads.size(), 1u);
  EXPECT_TRUE(TakeDocument("application/n-triples", packed, 0, &load).ok()) << "an encoding that nobody asked for";
  EXPECT_FALSE(TakeDocument("application/n-triples", http::Gzip(packed), 0, &load).ok());
}

TEST(FederationUpdateTest, RemoteBlankNodesAreNewAlsoInsideTripleTerms) {
  const rdf::Term blank = rdf::Term::Blank("b0");
  Endpoints endpoints;
  endpoints.views["http://e/far"] =
      MemoryView::Of({{blank, Iri("p"), rdf::Term::Triple(blank, Iri("p"), Iri("o")), {}}});
  auto update = ParseUpdate("INSERT { ?s ?p ?o } WHERE { SERVICE <http://e/far> { ?s ?p ?o } }", {});
  UpdateOperation& operation = update->operations[0];
  Federation federation(operation.where.get(), operation.variables, operation.dataset, nullptr, {});
  const auto calls = federation.Next();
  ASSERT_TRUE(federation.Take({endpoints.Ask(calls->at(0))}).ok());
  const auto effect = EvaluateUpdate(*update, MemoryView::Of({{blank, Iri("q"), Iri("o"), {}}}), "u1", {});
  ASSERT_TRUE(effect.ok()) << ToString(effect.status());
  ASSERT_EQ(effect->writes.inserts.size(), 1u);
  const rdf::Quad& quad = effect->writes.inserts[0];
  EXPECT_TRUE(quad.subject.value.starts_with("u1")) << quad.subject.value;
  EXPECT_EQ(quad.object.Parts().subject, quad.subject);
}

}  // namespace
}  // namespace quadraft::sparql
