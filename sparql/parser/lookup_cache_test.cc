#include "sparql/parser/lookup_cache.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"
#include "sparql/algebra/print.h"

namespace quadraft::sparql {
namespace {

std::string Printed(const StatusOr<Query>& query) {
  return query.ok() ? Print(*query) : ToString(query.status());
}

TEST(LookupCacheTest, GivesWhatTheParserGivesForAllPairsOfIris) {
  const char* const shapes[] = {
      "SELECT ?o { <A> <B> ?o }",
      "SELECT ?s { ?s <A> <B> } LIMIT 3",
      "ASK { GRAPH <A> { <urn:s> a <B> } }",
      "ASK { <A> <B> true }",
      "PREFIX e: <urn:> SELECT * { e:a <A> <B> }",
      "BASE <A> SELECT * { <x> <B> ?o }",
      "PREFIX e: <A> SELECT * { e:a <B> ?o }",
      "SELECT * { GRAPH <A> { GRAPH <B> { <urn:a> ?p ?o } } }",
      "SELECT * { <A> <B> ?o FILTER(?o<1&&2>?o) }",
      "SELECT * { <A> ^<B> ?o }",
      "SELECT * { <A> <urn:p> ?o } # <B>",
      "SELECT * { <A> <urn:p> \"<B>\" }",
      "SELECT * { <<( <A> <B> ?o )>> ?p ?q }",
  };
  const char* const iris[] = {"urn:a",
                              "urn:b",
                              "http://e.example/a/../b#c",
                              "relative",
                              "",
                              "urn:with space",
                              "urn:\\u0041",
                              "urn:\xff",
                              "urn:%zz",
                              "urn:quadraft:hint",
                              "http://www.bigdata.com/queryHints#Prior",
                              "http://www.bigdata.com/queryHints#runFirst",
                              "http://jena.apache.org/text#query"};
  LookupCache cache;
  const ParseOptions options{.base = "http://base.example/"};
  for (const char* const shape : shapes) {
    for (const char* const a : iris) {
      for (const char* const b : iris) {
        const std::string text = absl::StrReplaceAll(
            shape, {{"<A>", StrCat("<", a, ">")}, {"<B>", StrCat("<", b, ">")}});
        EXPECT_EQ(Printed(cache.Parse(text, options)), Printed(ParseQuery(text, options))) << text;
      }
    }
  }
  EXPECT_GT(cache.hits(), 100);
}

}  // namespace
}  // namespace quadraft::sparql
