#include "core/rdf/patch.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace quadraft::rdf {
namespace {

// Returns the patch as the writer spells it, or the reader's error.
std::string Respelled(std::string_view text) {
  const StatusOr<std::vector<PatchRow>> rows = ParsePatch(text);
  if (!rows.ok()) return std::string(Message(rows.status()));
  std::string written;
  for (const PatchRow& row : *rows) AppendPatchRow(&written, row);
  return written;
}

constexpr std::string_view kEveryRow = R"(H id <urn:uuid:1> .
H part "2" .
TX .
PA "ex" <http://example/> .
PD "ex" <urn:g> .
D _:b <urn:p> "a\n\"é"@ar--rtl _:g .
A <urn:s> <urn:p> <<( _:b <urn:p> <<( <urn:s> <urn:p> "1"^^<urn:t> )>> )>> .
TC .
TX .
TA .
)";

TEST(PatchTest, EveryKindOfRowIsWrittenAsItWasRead) { EXPECT_EQ(Respelled(kEveryRow), kEveryRow); }

TEST(PatchTest, JenasOtherRowsAreRead) {
  EXPECT_EQ(Respelled("TB .\nZ .\nTC .\nZ\n"), "TX .\nTC .\n");
  EXPECT_FALSE(ParsePatch("Z <urn:a> .").ok());
}

TEST(PatchTest, BracketsGoAroundBlankNodesOnly) {
  EXPECT_EQ(WithBracketedBlanks(R"(A _:a <urn:_:p> "\" _:b \\" _:g .)"),
            R"(A <_:a> <urn:_:p> "\" _:b \\" <_:g> .)");
  const std::string bracketed = WithBracketedBlanks(kEveryRow);
  EXPECT_EQ(bracketed.find(" _:"), std::string::npos);
  EXPECT_EQ(Respelled(bracketed), kEveryRow);
  EXPECT_EQ(Respelled(WithBracketedBlanks("A _:a._.b <urn:p> _:c .\n")),
            "A _:a._.b <urn:p> _:c .\n");
}

TEST(PatchTest, InputMayBeCutAnywhere) {
  std::vector<PatchRow> rows;
  PatchReader reader([&rows](PatchRow&& row) {
    rows.push_back(std::move(row));
    return OkStatus();
  });
  for (const char& c : kEveryRow) ASSERT_TRUE(reader.Feed({&c, 1}).ok());
  ASSERT_TRUE(reader.Finish().ok());
  EXPECT_EQ(rows.size(), 10u);
  EXPECT_TRUE(rows == *ParsePatch(kEveryRow));
}

TEST(PatchTest, BlankNodesKeepTheirLabels) {
  const auto rows = ParsePatch("A <_:anon1> <urn:p> <<( _:anon1 <urn:p> <_:d7.x> )>> <_:g> .");
  ASSERT_TRUE(rows.ok());
  const Quad& quad = rows->at(0).quad;
  EXPECT_EQ(quad.subject, Term::Blank("anon1"));
  EXPECT_EQ(quad.object.Parts().subject, Term::Blank("anon1"));
  EXPECT_EQ(quad.object.Parts().object, Term::Blank("d7.x"));
  EXPECT_EQ(quad.graph, Term::Blank("g"));
}

TEST(PatchTest, StoredLabelsWithTwoDotsSurviveTheRoundTrip) {
  const Quad quad = {Term::Blank("a..b"), Term::Iri("urn:p"), Term::Blank("a._.b"), {}};
  std::string text;
  AppendPatchChange(&text, /*added=*/false, quad);
  EXPECT_EQ(text, "D _:a._.b <urn:p> _:a.__.b .\n");
  EXPECT_EQ(ParsePatch(text)->at(0).quad, quad);
}

TEST(PatchTest, ReadsWhatJenaAndRdflibWrite) {
  EXPECT_EQ(
      Respelled("H prev <urn:x>\r\nTX\nPA ex: \"urn:ex:\" .\nPA  <urn:e> .\nPD ex.\nTC. # end"),
      "H prev <urn:x> .\nTX .\nPA \"ex\" <urn:ex:> .\nPA \"\" <urn:e> .\nPD \"ex\" .\nTC .\n");
  EXPECT_EQ(Respelled("A <_:-1:f> <urn:p> <urn:o> ."), "A _:anonx2d313a66 <urn:p> <urn:o> .\n");
  const std::pair<std::string_view, std::string_view> literals[] = {
      {"-12", kXsdInteger}, {".5", kXsdDecimal},   {"1.e3", kXsdDouble},
      {"1E-3", kXsdDouble}, {"true", kXsdBoolean},
  };
  for (const auto& [lexical, datatype] : literals) {
    const auto rows = ParsePatch(StrCat("A <urn:s> <urn:p> ", lexical, "."));
    ASSERT_TRUE(rows.ok()) << lexical;
    EXPECT_EQ(rows->at(0).quad.object, Term::Literal(lexical, datatype));
  }
}

TEST(PatchTest, ErrorsNameLineAndColumn) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"TX .\n<urn:s> <urn:p> 1 .", "line 2, column 1: found '<', expected a row that begins with"},
      {"ADD <urn:s> <urn:p> 1 .", "line 1, column 1: found 'ADD', expected a row"},
      {"A <urn:s> <urn:p> <urn:o>", "line 1, column 26: found end of line, expected '.'"},
      {"A \"é\" <urn:p> 1 .", "line 1, column 3: found '\"', expected an IRI or a blank node"},
      {"A <urn:s> <urn:p> yes .", "line 1, column 19: found 'y', expected an IRI, a blank node"},
      {"A <_:> <urn:p> 1 .", "line 1, column 6: found '>', expected a blank node label"},
      {"A <s> <urn:p> 1 .", "line 1, column 3: found '<s>', expected an absolute IRI"},
      {"TX .\n TX .", "line 2, column 2: found TX inside a transaction"},
      {"TC .", "line 1, column 1: found TC outside a transaction"},
      {"TX .\nA <urn:s> <urn:p> 1 .\n", "line 3, column 1: found end of input, expected TC or TA"},
      {"PA \"a\" \"b c\" .", "line 1, column 8: found 'b c', expected an absolute IRI"},
      {"H id", "line 1, column 5: found end of line, expected a space and the value"},
      {"TX . TC .", "line 1, column 6: found 'T', expected the end of the line"},
  };
  for (const auto& [text, error] : cases) {
    EXPECT_EQ(Respelled(text).substr(0, error.size()), error) << text;
  }
}

TEST(PatchTest, HandlersErrorEndsTheReading) {
  int rows = 0;
  PatchReader reader([&rows](PatchRow&&) { return ResourceExhausted("row ", ++rows); });
  EXPECT_EQ(Message(reader.Feed("TX .\nTC .\n")), "row 1");
  EXPECT_EQ(Message(reader.Finish()), "row 1");
}

}  // namespace
}  // namespace quadraft::rdf
