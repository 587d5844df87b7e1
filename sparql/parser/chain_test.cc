// The longest chains that the parser lets through are evaluated, too: everything behind it walks
// trees as deep as kChainMax, on the stack of one thread.
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

constexpr int kLinks = kChainMax - 10;

// `text` for each link, with its number for '#'.
std::string Repeat(std::string_view text) {
  std::string out;
  for (int i = 0; i < kLinks; ++i) {
    for (const char c : text) c == '#' ? StrAppend(&out, i) : out.push_back(c);
  }
  return out;
}

std::string Answer(const std::string& text) {
  const rdf::Term s = rdf::Term::Iri("http://e/s"), p = rdf::Term::Iri("http://e/p");
  auto query = ParseQuery(text, {});
  if (!query.ok()) return ToString(query.status());
  const auto answer = WholeAnswer(
      StartQuery(*std::move(query), MemoryView::Of({{s, p, s, {}}}), ResultFormat::kCsv, {}), 1000);
  return answer.ok() ? *answer : ToString(answer.status());
}

TEST(ChainTest, Sums) {
  EXPECT_EQ(Answer("SELECT ?x { BIND(" + Repeat("1+") + "1 AS ?x) }"),
            StrCat("x\r\n", kLinks + 1, "\r\n"));
}

TEST(ChainTest, Binds) {
  EXPECT_EQ(Answer("SELECT ?v7 { " + Repeat("BIND(# AS ?v#) ") + "}"), "v7\r\n7\r\n");
}

TEST(ChainTest, Optionals) {
  EXPECT_EQ(Answer("SELECT ?s { ?s <http://e/p> ?o " +
                   Repeat("OPTIONAL { ?s <http://e/none> ?o# } ") + "}"),
            "s\r\nhttp://e/s\r\n");
}

TEST(ChainTest, Minuses) {
  EXPECT_EQ(
      Answer("SELECT ?s { ?s <http://e/p> ?o " + Repeat("MINUS { ?s <http://e/none> ?o# } ") + "}"),
      "s\r\nhttp://e/s\r\n");
}

TEST(ChainTest, Groups) {
  EXPECT_EQ(Answer("SELECT ?s { " + Repeat("{ ?s <http://e/p> ?s } ") + "}"),
            "s\r\nhttp://e/s\r\n");
}

}  // namespace
}  // namespace quadraft::sparql
