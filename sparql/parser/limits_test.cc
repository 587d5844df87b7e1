// Texts that are made to hurt: what nests without end, and what unfolds to far more than it is.
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/parser/parser.h"

namespace quadraft::sparql {
namespace {

std::string Repeat(std::string_view text, int times) {
  std::string out;
  for (int i = 0; i < times; ++i) out += text;
  return out;
}

// Deep texts are refused before any stack is in danger; what is only long is not deep.
TEST(ParserNestingTest, IsBounded) {
  constexpr int kMany = 100'000;
  for (const std::string& deep :
       {"ASK " + Repeat("{", kMany), "ASK { FILTER " + Repeat("(", kMany),
        "ASK { ?s " + Repeat("(", kMany),
        "ASK { ?s ?p " + Repeat("[ ?p ", kMany), "ASK { ?s ?p " + Repeat("( ", kMany),
        "ASK " + Repeat("{ SELECT * ", kMany),
        "ASK { FILTER EXISTS " + Repeat("{ FILTER EXISTS ", kMany),
        "ASK { FILTER(" + Repeat("abs(", kMany)}) {
    const Status status = ParseQuery(deep, {}).status();
    ASSERT_FALSE(status.ok()) << deep.substr(0, 50);
    EXPECT_NE(Message(status).find("nesting deeper than 500"), std::string::npos)
        << Message(status);
  }
  for (const std::string& wide : {"ASK { FILTER(" + Repeat("?x = 1 || ", kMany) + "?y) }",
                                  "ASK { { }" + Repeat(" UNION { }", kMany) + " }",
                                  "ASK { ?s " + Repeat("<http://e/>/", kMany) + "<http://e/> ?o }",
                                  "ASK { " + Repeat("?s ?p ?o . ", kMany) + "}",
                                  "ASK { ?s ?p ?o FILTER(?o IN (1" + Repeat(", 2", kMany) + ")) }",
                                  "ASK { ?s ?p ( " + Repeat("1 ", kMany) + ") }",
                                  "ASK { " + Repeat("FILTER(?x) ", kMany) + "}",
                                  "ASK " + Repeat("{ ", 400) + Repeat("} ", 400)}) {
    EXPECT_TRUE(ParseQuery(wide, {}).ok())
        << wide.substr(0, 50) << ToString(ParseQuery(wide, {}).status());
  }
}

// What stands one behind the other is called so, and is far from refused where it is no more than programs write.
TEST(ParserNestingTest, ChainsAreNoNesting) {
  const auto chains = [](int links) {
    std::string select = "SELECT";
    for (int i = 0; i < links; ++i) select += " (" + std::to_string(i) + " AS ?v" + std::to_string(i) + ")";
    return std::vector<std::string>{"ASK { " + Repeat("OPTIONAL { } ", links) + "}", "ASK { " + Repeat("MINUS { } ", links) + "}",
                                    "ASK { " + Repeat("{ ?s ?p ?o } ", links) + "}", "ASK { FILTER(" + Repeat("1+", links) + "1) }",
                                    select + " { }"};
  };
  for (const std::string& text : chains(600)) {
    const Status status = ParseQuery(text, {}).status();
    EXPECT_TRUE(status.ok()) << text.substr(0, 50) << ToString(status);
  }
  for (const std::string& text : chains(kChainMax + 2)) {
    const Status status = ParseQuery(text, {}).status();
    ASSERT_FALSE(status.ok()) << text.substr(0, 50);
    EXPECT_NE(Message(status).find(" in a row, expected fewer"), std::string::npos) << Message(status);
  }
}

// A long prefix or subject, named often, unfolds to far more bytes than the text has.
TEST(ParserBytesTest, AreBounded) {
  const std::string prefix = "PREFIX p: <http://" + std::string(1 << 20, 'x') + "> ";
  const Status by_prefix =
      ParseQuery(prefix + "ASK { ?s p:a ?o" + Repeat(" . ?s p:a ?o", 100'000) + " }", {}).status();
  EXPECT_EQ(by_prefix.code(), absl::StatusCode::kResourceExhausted) << ToString(by_prefix);
  const Status by_list = ParseQuery("ASK { <http://" + std::string(1 << 20, 'x') + "> ?p 1" +
                                        Repeat(", 1", 100'000) + " }",
                                    {})
                             .status();
  EXPECT_EQ(by_list.code(), absl::StatusCode::kResourceExhausted) << ToString(by_list);
}

// One byte of these texts stands for a hundred bytes of algebra or more.
TEST(ParserBytesTest, IncludeTheNodesOfTheAlgebra) {
  constexpr int kMany = 2'000'000;
  const ParseOptions small{.memory_bytes_max = 0};
  for (const Status& status : {ParseQuery("ASK { ?s ?p (" + Repeat("1 ", kMany) + ") }", small).status(),
                               ParseQuery("ASK { {}" + Repeat("UNION{}", kMany) + "}", small).status(),
                               ParseUpdate("INSERT DATA { <a:> <a:> " + Repeat("[],", kMany) + "1 }", small).status()}) {
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << ToString(status);
    EXPECT_NE(Message(status).find("more than 256 MB"), std::string::npos) << ToString(status);
  }
  const std::string operations = Repeat("CLEAR ALL;", 700'000);
  EXPECT_TRUE(absl::IsResourceExhausted(ParseUpdate(operations, small).status()));
  EXPECT_TRUE(ParseUpdate(operations, {}).ok());
}

}  // namespace
}  // namespace quadraft::sparql
