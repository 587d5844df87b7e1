#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/rdf/skipping_reader.h"
#include "core/rdf/testing.h"

namespace quadraft::rdf {
namespace {

class TurtleSkippingTest : public testing::Test {
 protected:
  static constexpr std::string_view kPrologue = "@prefix : <a:> .\n";

  struct Skipped {
    std::string error, quads;
    std::vector<std::string> bad;
    friend bool operator==(const Skipped&, const Skipped&) = default;
  };

  static Skipped InPieces(std::string_view text, Syntax syntax, size_t piece) {
    Skipped result;
    const auto reader =
        NewSkippingReader(syntax, {}, [&](const std::string& what) { result.bad.push_back(what); });
    reader->OnQuad([&](Quad&& quad) {
      AppendNQuad(&result.quads, quad);
      return OkStatus();
    });
    Status status;
    for (size_t at = 0; status.ok() && at < text.size(); at += piece)
      status = reader->Feed(text.substr(at, piece));
    result.error = Message(status.ok() ? reader->Finish() : status);
    return result;
  }

  // Also checks that the result does not depend on how the text is cut.
  static Skipped Read(std::string_view body, Syntax syntax = Syntax::kTriG) {
    const std::string text = StrCat(kPrologue, body);
    Skipped whole = InPieces(text, syntax, text.size());
    for (const size_t piece : {1, 7}) EXPECT_TRUE(InPieces(text, syntax, piece) == whole) << body;
    return whole;
  }

  static std::string QuadsOf(std::string_view body) {
    const Parsed parsed = Parse(StrCat(kPrologue, body), Syntax::kTriG, {});
    EXPECT_TRUE(parsed.status.ok()) << ToString(parsed.status);
    return Write(parsed.quads);
  }
};

TEST_F(TurtleSkippingTest, ReadsAValidDocumentAsTheStrictReaderDoes) {
  constexpr std::string_view kBody =
      "(1 2) :p [ :q 'x'@base, 1.5 ] . :s :p :o ~ :r {| :q 1 |} . << :s :p :o >> .\n"
      "PREFIX b: <b:> GRAPH b:g { :s :p '''a . }''' } { :s :p 2. }";
  EXPECT_TRUE(Read(kBody) == Skipped{.quads = QuadsOf(kBody)});
}

TEST_F(TurtleSkippingTest, LeavesOutExactlyTheBadStatement) {
  const std::string expected = QuadsOf(":a :p 1 . :b :p 2 .");
  const std::string in_graph = QuadsOf(":g { :a :p 1 . :b :p 2 } :c :p 3 .");
  for (const char* bad : {
           ":s :p 0 ; :q 'x'@classicalzh ; :r 'a. :s :p 0 . ' .",
           ":s :p 'x'@classicalzh.",
           ":s :p <http://localhost/a b. {c}#d> ; :q 0 .",
           ":s :p <http://localhost/open .",
           ":s :p 'open .",
           ":s :p \"first line\nbase of the second\" .",
           ":s :p 'bad \\x \\' . escape' .",
           ":s :p '''\\x\n:s :p 0 .\n''' .",
           ":s :p '\x96' .",
           ":s :p www.example.org ; :q 0 .",
           ":s :p ( [ :q 0 ] undeclared:o ) .",
           ":s :p :o {| :q |} .",
           ":s :p .",
           ":o'neil :p 0 .",
       }) {
    for (const Syntax syntax : {Syntax::kTurtle, Syntax::kTriG}) {
      const Skipped result = Read(StrCat(":a :p 1 .\n", bad, "\n:b :p 2 ."), syntax);
      EXPECT_EQ(result.error, "") << bad;
      EXPECT_EQ(result.quads, expected) << bad;
      EXPECT_FALSE(result.bad.empty()) << bad;
    }
    EXPECT_EQ(Read(StrCat(":g { :a :p 1 .\n", bad, "\n:b :p 2 } :c :p 3 .")).quads, in_graph)
        << bad;
  }
}

TEST_F(TurtleSkippingTest, SaysWhatWasWrongAndWhereItWentOn) {
  EXPECT_EQ(Read(":s :p 'x'@classicalzh ;\n  :q 1 .\n:s :p").bad,
            (std::vector<std::string>{
                "line 2, column 19: found 'l', expected a language tag whose first subtag has at "
                "most eight letters (BCP 47) (left out up to line 3, column 8)",
                "line 4, column 6: found end of input, expected an object (left out up to line 4, "
                "column 6)"}));
}

TEST_F(TurtleSkippingTest, KeepsGraphsAndDirectivesApart) {
  EXPECT_EQ(Read(":g { :a :p 1 . :s :p } :b :p 2 .").quads, QuadsOf(":g { :a :p 1 } :b :p 2 ."));
  EXPECT_EQ(Read("<a b> { :s :p 0 . :s :p 0 . } :b :p 2 .").quads, QuadsOf(":b :p 2 ."));
  EXPECT_EQ(Read(":s :p :o\n@prefix : <b:> . :b :p 2 .").quads, QuadsOf("<b:b> <b:p> 2 ."));
  EXPECT_TRUE(Read(":b :p # \x96\n 2 .") == Skipped{.quads = QuadsOf(":b :p 2 .")});
}

TEST_F(TurtleSkippingTest, StopsWhereLaterQuadsCouldBeWrong) {
  for (const char* bad :
       {"@prefix : <b c> .", "BASE 1", "@prefx : <b:> .", "GRAPH :g :s :p 0 .", ":g { :s :p 0 :h {",
        ":g { :s :p 'open }", "<a b> {", "}", ":s :p '''open ."}) {
    const Skipped result = Read(StrCat(bad, "\n:b :p 2 ."));
    EXPECT_NE(result.error.find("cannot be skipped"), std::string::npos) << bad << result.error;
    EXPECT_EQ(result.quads, "") << bad;
  }
}

TEST_F(TurtleSkippingTest, ReportsAnErrorExactlyIfTheStrictReaderFindsOne) {
  constexpr std::string_view kBody =
      ":s :p [ :q 'x'@en, (1.5 <a:o>) ] . BASE <b:> :g { :s :p \"\"\"y\"\"\" {| :q 1 |} } _:b a :c "
      ".";
  for (size_t at = 0; at < kBody.size(); ++at) {
    for (const char slip : std::string_view(" \n.\"'<>{}[)\\@#")) {
      std::string body(kBody);
      body[at] = slip;
      const Skipped result = Read(body);
      const Parsed strict = Parse(StrCat(kPrologue, body), Syntax::kTriG, {});
      ASSERT_EQ(result.bad.empty() && result.error.empty(), strict.status.ok()) << body;
      if (strict.status.ok()) {
        ASSERT_EQ(result.quads, Write(strict.quads)) << body;
      }
    }
  }
}

TEST_F(TurtleSkippingTest, HandsOutAHugeStatementBeforeItsEndAndSaysSo) {
  std::string text = StrCat("<a:", std::string(1 << 20, 's'), "> <a:p> 0");
  for (int i = 0; i < 70; ++i) text += ", 1";
  const Skipped result = InPieces(text + ", bad .", Syntax::kTurtle, text.size());
  EXPECT_EQ(std::ranges::count(result.quads, '\n'), 64);
  EXPECT_TRUE(result.bad.at(0).ends_with("except for its first 64 triples)")) << result.bad[0];
}

TEST_F(TurtleSkippingTest, ErrorOfTheHandlerEndsTheReading) {
  const auto reader =
      NewSkippingReader(Syntax::kTurtle, {}, [](const std::string& what) { FAIL() << what; });
  reader->OnQuad([](Quad&&) { return InvalidArgument("refused"); });
  EXPECT_EQ(Message(reader->Feed("<a:s> <a:p> 1 . <a:s> <a:p> 2 . ")), "refused");
}

}  // namespace
}  // namespace quadraft::rdf
