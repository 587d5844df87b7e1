#include <sstream>

#include "core/base/strings.h"
#include "gtest/gtest.h"
#include "tools/cli/common/quote.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/turtle_output.h"

namespace quadraft::cli {
namespace {

std::string Quote(const std::string& message, const std::string& text) {
  std::istringstream lines(text);
  return QuoteOf(message, lines);
}

TEST(QuoteTest, TheMarkStandsBelowTheCharacter) {
  EXPECT_EQ(Quote("line 2, column 3: found 'c'", "x\r\nabc\r\n"), "\n  abc\n    ^");
  EXPECT_EQ(Quote("line 1, column 3: found 'c'",
                  "\xEF\xBB\xBF\t\xC3\xA9"
                  "c"),
            "\n  \t\xC3\xA9"
            "c\n  \t ^");
  EXPECT_EQ(Quote("line 1, column 4: found the end", "abc"), "\n  abc\n     ^");
  EXPECT_EQ(Quote("line 3, column 1: found", "abc"), "");
  EXPECT_EQ(Quote("no such graph", "abc"), "");
}

TEST(QuoteTest, LongLinesAreCutAroundIt) {
  std::string line(2000, 'a');
  line[999] = 'c';
  const std::string shown = line.substr(919, 160), mark(80, ' ');
  EXPECT_EQ(Quote("line 1, column 1000: found 'c'", line),
            StrCat("\n  ", shown, "\n  ", mark, "^"));
}

TEST(QuoteTest, EscapesControlsAndKeepsTheMarkBelowItsCharacter) {
  EXPECT_EQ(Quote("line 1, column 3: found 'c'", "\x1b[c\r!"), "\n  \\u001B[c\\u000D!\n         ^");
  EXPECT_EQ(Quote("line 1, column 2: found byte 0x96", "a\x96z"), "\n  a\\x96z\n   ^");
}

// U+202E, the right-to-left override, is put together so that this file does not contain it.
std::string Override() { return {'\xE2', '\x80', '\xAE'}; }

TEST(PrintableTest, EscapesControlsAndKeepsOtherText) {
  EXPECT_EQ(Printable(std::string("\0\x1b\x7f\t\n", 5)), R"(\u0000\u001B\u007F\u0009\u000A)");
  EXPECT_EQ(Printable("\xC2\x9B" + Override() + "\xD8\x9C"), R"(\u009B\u202E\u061C)");
  EXPECT_EQ(Printable("\x9Bx\xC0\x9B\xE2\x80"), R"(\x9Bx\xC0\x9B\xE2\x80)");
  EXPECT_EQ(Printable("é שלום 👩‍🔬 \\u0041"), "é שלום 👩‍🔬 \\u0041");
  EXPECT_EQ(Printable("a\tb\nc\r\nd\re", TextLayout::kLines), "a\tb\nc\r\nd\\u000De");
}

TEST(PrintableFilterTest, GivesTheSameTextWhereverTheWritesAreSplit) {
  const std::string text = "é\r\n👩" + Override() + "\xC2\x9B\rx\x1b\xE2\x80";
  for (size_t split = 0; split <= text.size(); ++split) {
    std::ostringstream out;
    {
      const PrintableFilter filter(out);
      out << text.substr(0, split) << std::flush;
      for (const char c : text.substr(split)) out.put(c);
    }
    out << "\x1b";  // The filter has given the stream back.
    EXPECT_EQ(out.str(), "é\r\n👩\\u202E\\u009B\\u000Dx\\u001B\\xE2\\x80\x1b") << split;
  }
}

TEST(PrintableTest, TablesAlignEscapedCells) {
  std::ostringstream out;
  PrintTable(out, {{"A", "B"}, {"x\ny", Override()}});
  EXPECT_EQ(out.str(), "A         B\nx\\u000Ay  \\u202E\n");
}

TEST(TurtleOutputTest, TakesTheQuerysPrefixes) {
  const rdf::Prefixes prefixes = PrefixesOf(
      "\xEF\xBB\xBF# prefix no: <http://no/>\nBASE <http://b/> prefix ex:<http://example/>\nPREFIX "
      ": <http://e/> PREFIX r: <rel>\nCONSTRUCT { }");
  EXPECT_EQ(prefixes, (rdf::Prefixes{{"ex", "http://example/"}, {"", "http://e/"}}));
  EXPECT_TRUE(PrefixesOf("").empty() && PrefixesOf("PREFIX").empty() &&
              PrefixesOf("PREFIX a: <").empty());
  std::ostringstream out;
  TurtleOutput output(prefixes, out);
  EXPECT_TRUE(
      output
          .Feed("<http://e/a> <http://example/p> <http://e/b> .\n<http://e/a> <http://example/p> ")
          .ok());
  EXPECT_TRUE(output.Feed("1 .\n").ok() && output.Finish().ok());
  EXPECT_EQ(out.str(),
            "@prefix : <http://e/> .\n@prefix ex: <http://example/> .\n\n:a ex:p :b, 1 .\n");
}

}  // namespace
}  // namespace quadraft::cli
