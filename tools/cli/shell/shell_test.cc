#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tools/cli/common/prefixes.h"
#include "tools/cli/common/prologue.h"
#include "tools/cli/shell/completion.h"
#include "tools/cli/shell/statements.h"

namespace quadraft::cli {
namespace {

using ShellWords = std::vector<std::string>;

ShellWords StatementsIn(const ShellWords& lines) {
  StatementBuffer buffer;
  ShellWords statements;
  for (const std::string& line : lines) {
    if (const auto statement = buffer.AddLine(line)) statements.push_back(*statement);
  }
  return statements;
}

TEST(ShellStatementsTest, EndsAtSemicolonThatEndsLine) {
  EXPECT_EQ(StatementsIn({"", "# note;", "ASK", "{} ; # done", "CLEAR ALL; CLEAR ALL;", "ASK {}"}),
            (ShellWords{"ASK\n{} ", "CLEAR ALL; CLEAR ALL"}));
}

TEST(ShellStatementsTest, IgnoresSemicolonInBracesStringsAndComments) {
  for (const ShellWords& lines :
       {ShellWords{"ASK { ?s ?p ?o ;"}, ShellWords{"ASK {} # ;"}, ShellWords{"ASK { ?s ?p '}' ;"},
        ShellWords{"SELECT ('''a", "b;"}, ShellWords{R"(ASK { ?s ?p "\"};" ;)"},
        ShellWords{"SELECT (GROUP_CONCAT(STR(?o);"}, ShellWords{"DESCRIBE ex:a\\;"}})
    EXPECT_EQ(StatementsIn(lines), ShellWords()) << lines.front();
}

TEST(ShellStatementsTest, TellsIrisFromCommentsAndOperators) {
  for (const std::string text : {"ASK { <urn:a#it's> ?p ?o }", "ASK { FILTER(?a<1) } ",
                                 "ASK { # {\n}", "ASK { ?s ?p '''a'b''', '' }"})
    EXPECT_EQ(StatementsIn({text + ";"}), ShellWords{text});
}

TEST(ShellStatementsTest, KindFollowsFromFirstWordAfterPrologue) {
  EXPECT_EQ(KindOfText("# a\nBASE <urn:x> PREFIX a:<urn:a#>select*{}"), TextKind::kQuery);
  EXPECT_EQ(KindOfText("VERSION \"1.2\" delete{} where{}"), TextKind::kUpdate);
  EXPECT_EQ(KindOfText("PREFIX a: <urn:a> # b"), TextKind::kEmpty);
  EXPECT_EQ(KindOfText("PREFIX a"), TextKind::kUnknown);
  EXPECT_EQ(KindOfText("commit"), TextKind::kUnknown);
}

TEST(ShellPrefixesTest, ShortensOnlyWhatReadsBackTheSame) {
  const PrefixTable prefixes = {{"", "urn:e:"}, {"a", "urn:e:a"}, {"foaf", "urn:other:"}};
  EXPECT_EQ(ShortenIris("<urn:e:b>", prefixes), ":b");
  EXPECT_EQ(ShortenIris("<urn:e:ab>", prefixes), "a:b");
  EXPECT_EQ(ShortenIris("<<( <urn:e:b> <urn:e:c> 1 )>>", prefixes), "<<( :b :c 1 )>>");
  EXPECT_EQ(ShortenIris(R"("\" <urn:e:b>"^^<http://www.w3.org/2001/XMLSchema#date>)", prefixes),
            R"("\" <urn:e:b>"^^xsd:date)");
  for (const char* const same :
       {"<urn:e:b/c>", "<urn:e:b.>", "<urn:e:-b>", "<http://xmlns.com/foaf/0.1/name>", "<", "\"a"})
    EXPECT_EQ(ShortenIris(same, prefixes), same);
}

TEST(ShellCompletionTest, FindsWordBeforeCursor) {
  EXPECT_EQ(WordToComplete("SELECT * { ?s ex:a/ex:b"), "ex:b");
  EXPECT_EQ(WordToComplete("ASK { ?s <http://e/a"), "<http://e/a");
  EXPECT_EQ(WordToComplete("FILTER(?a<?b"), "?b");
  EXPECT_EQ(WordToComplete("ASK "), "");
}

TEST(ShellCompletionTest, OffersKeywordsVariablesAndPrintableTerms) {
  const PrefixTable prefixes = {{"sem", "urn:e:"}};
  const ShellWords terms = {"<urn:e:name>", "<urn:x:\xE2\x80\xAE>"};
  EXPECT_EQ(Completions("SEL", "", prefixes, {}), ShellWords{"SELECT"});
  EXPECT_EQ(Completions("sem", "", prefixes, {}), ShellWords{"sem:"});
  EXPECT_EQ(Completions("sel", "", prefixes, {}), ShellWords{"select"});
  EXPECT_EQ(Completions("?n", "SELECT ?name { ?n", prefixes, {}), ShellWords{"?name"});
  EXPECT_EQ(Completions("sem:", "", prefixes, terms), ShellWords{"sem:name"});
  EXPECT_EQ(Completions("<urn:", "", prefixes, terms), ShellWords{"<urn:e:name>"});
}

}  // namespace
}  // namespace quadraft::cli
