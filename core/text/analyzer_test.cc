#include "core/text/analyzer.h"

#include <unicode/brkiter.h>
#include <unicode/uchar.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "core/text/collation.h"
#include "gtest/gtest.h"

namespace quadraft::text {
namespace {

using search::Analyzer;

// It keeps invisible characters, and so shows exactly where words break.
const search::IndexDefinition kOnlyFolding{.analyzer_version = search::kFirstAnalyzerVersion};

std::string Analyzed(std::string_view text, search::IndexDefinition definition = {},
                     std::string_view tag = {}) {
  Words words;
  TextAnalyzer(definition).Analyze(text, tag, &words);
  std::string joined;
  for (size_t i = 0; i < words.size(); ++i) StrAppend(&joined, i == 0 ? "" : "|", words[i]);
  return joined;
}

// Breaks and folds a text with ICU alone. It first replaces the two characters that ICU 72 treats
// unlike the annex by two that it treats as the annex does those.
std::string AnalyzedByIcu(icu::BreakIterator& breaks, const std::string& text) {
  const icu::UnicodeString source = icu::UnicodeString::fromUTF8(text);
  icu::UnicodeString masked = source;
  breaks.setText(masked.findAndReplace("@", "!").findAndReplace(":", u"\u00b7"));
  std::string joined;
  for (int32_t begin = 0, end = 0; (end = breaks.next()) != UBRK_DONE; begin = end) {
    const icu::UnicodeString piece = source.tempSubStringBetween(begin, end);
    if (std::none_of(piece.getBuffer(), piece.getBuffer() + piece.length(), u_isalnum)) continue;
    std::string word;
    if (!joined.empty()) joined.push_back('|');
    AppendFoldedByIcu(piece.toUTF8String(word), {}, &joined);
  }
  return joined;
}

std::unique_ptr<icu::BreakIterator> IcuBreaks() {
  UErrorCode error = U_ZERO_ERROR;
  return std::unique_ptr<icu::BreakIterator>(icu::BreakIterator::createWordInstance("", error));
}

// No rule looks at more than three characters. So this tries each ASCII character between all pairs
// of classes, and all sequences of five classes.
TEST(AnalyzerTest, FastPathForAsciiEqualsIcu) {
  const auto breaks = IcuBreaks();
  const std::string classes = "Q7_:,.'\" ";
  const auto check = [&](const std::string& text) {
    EXPECT_EQ(Analyzed(text, kOnlyFolding), AnalyzedByIcu(*breaks, text)) << text;
  };
  for (int c = 0; c < 128; ++c) {
    for (const char left : classes) {
      for (const char right : classes) check({left, static_cast<char>(c), right});
    }
  }
  for (size_t number = 0; number < 59049 && !HasFailure(); ++number) {
    std::string text;
    for (size_t rest = number; text.size() < 5; rest /= classes.size())
      text.push_back(classes[rest % classes.size()]);
    check(text);
  }
}

TEST(AnalyzerTest, AlphabetsBreakAsInIcu) {
  const auto breaks = IcuBreaks();
  const std::vector<std::string> characters = {
      "a", "É", "ß", "Ж",  "א", "ע", "ب", "क", "\u093f", "٣",      "1",      "_",      "‿", "’",
      ".", ",", "٬", "\"", "·", " ", "-", "—", "\u0301", "\u00ad", "\u200d", "\u00a0", "\n"};
  Random random(1);
  for (int i = 0; i < 20000 && !HasFailure(); ++i) {
    std::string text;
    for (uint64_t n = random.Below(8); n > 0; --n)
      text += characters[random.Below(characters.size())];
    EXPECT_EQ(Analyzed(text, kOnlyFolding), AnalyzedByIcu(*breaks, text)) << text;
  }
}

TEST(AnalyzerTest, BreaksAsLuceneDoesWhereIcuDiffers) {
  EXPECT_EQ(Analyzed("Ann@Example.org, e-mail 3.14 o'Neil a:b"),
            "ann|example.org|e|mail|3.14|o'neil|a:b");
  EXPECT_EQ(Analyzed("東京タワーです 한국어"), "東|京|タワー|で|す|한국어");
  EXPECT_EQ(Analyzed("go👩‍🚀🇫🇮🇸🇪", kOnlyFolding),
            "go|👩‍🚀|🇫🇮|🇸🇪");
  EXPECT_EQ(CountWords("a red-brown fox, __ !"), 4);
}

TEST(AnalyzerTest, ThaiIsBrokenByTheDictionary) {
  EXPECT_EQ(Analyzed("xภาษาไทยง่าย y"), "x|ภาษา|ไทย|ง่าย|y");
}

TEST(AnalyzerTest, FoldsCaseAndComposes) {
  EXPECT_EQ(Analyzed("Straße ΟΔΟΣ οδος İstanbul Cafe\u0301"), "strasse|οδοσ|οδοσ|istanbul|café");
  EXPECT_EQ(Analyzed(" Große  Straße!", {.analyzer = Analyzer::kKeyword}), " große  straße!");
}

TEST(AnalyzerTest, FoldsAccentsButNotVowelSigns) {
  EXPECT_EQ(Analyzed("Crème Łódź Ærø Việt ἀγάπη שָׁלוֹם हिन्दी ガス", {.fold_accents = true}),
            "creme|lodz|aero|viet|αγαπη|שלום|हिन्दी|ガス");
  EXPECT_EQ(Analyzed("Größe é", {.analyzer = Analyzer::kKeyword, .fold_accents = true}),
            "grosse e");
}

TEST(AnalyzerTest, StemsByTheFirstSubtag) {
  const search::IndexDefinition stems{.analyzer = Analyzer::kStems};
  EXPECT_EQ(Analyzed("Running foxes", stems, "en-gb"), "run|fox");
  EXPECT_EQ(Analyzed("Häuser", stems, "de"), "haus");
  EXPECT_EQ(Analyzed("bilene", stems, "nb"), "bil");
  EXPECT_EQ(Analyzed("Running foxes", stems), "running|foxes");
  EXPECT_EQ(Analyzed("Running foxes", stems, "enm"), "running|foxes");
  EXPECT_EQ(Analyzed("Running foxes", {}, "en"), "running|foxes");
}

TEST(CollationTest, OrdersByTheLanguage) {
  const auto before = [](std::string_view tag, std::string_view a, std::string_view b) {
    return CollationKey(tag, a).value() < CollationKey(tag, b).value();
  };
  for (const std::string_view tag : {"sv", "fi", "sv-FI", "SV", "nb", "da"})
    EXPECT_TRUE(before(tag, "zebra", "åsna")) << tag;
  for (const std::string_view tag : {"de", "en-GB", "", "xx", "not a tag"}) {
    EXPECT_TRUE(before(tag, "åsna", "zebra")) << tag;
    EXPECT_TRUE(before(tag, "apple", "Banana")) << tag;
  }
  EXPECT_TRUE(before("de", "Mufti", "Müller"));
  EXPECT_TRUE(before("de-u-co-phonebk", "Müller", "Mufti"));
  EXPECT_TRUE(before("en-u-kn", "a9", "a10"));
  EXPECT_TRUE(before("zh", "中", "做") && before("zh", "啊", "一") && before("zh-TW", "一", "啊"));
  EXPECT_EQ(CollationKey("en", "é"), CollationKey("en", "e\u0301"));
  EXPECT_TRUE(before("en", "ﷺﷺﷺﷺa", "ﷺﷺﷺﷺb"));
}

// With quadratic work, this test does not end.
TEST(CombiningMarksTest, LongRunsAreFoldedAndCollated) {
  constexpr int kPairs = 500'000;
  std::string mixed = "A", below, above, tibetan, folded;
  for (int i = 0; i < kPairs; ++i) {
    mixed += "\u0301\u0316";
    below += "\u0316";
    if (i > 0) above += "\u0301";
    tibetan += "\u0f73";
  }
  AppendFolded(mixed, {}, &folded);
  EXPECT_TRUE(folded == "\u00e1" + below + above);
  EXPECT_EQ(CountWords(mixed), 1U);
  EXPECT_TRUE(CollationKey("en", mixed) < CollationKey("en", tibetan));
}

TEST(CombiningMarksTest, LongTextsAreFoldedLikeShortOnes) {
  const std::string_view word = "\u1e69\u0316e\u0301 \ud55c\u0f73\u0f71\U0001d15e\u0344\u212b ";
  for (const bool accents : {false, true}) {
    std::string text, by_word, at_once;
    for (int i = 0; i < 100; ++i) {
      text += word;
      AppendFolded(word, {.accents = accents}, &by_word);
    }
    AppendFolded(text, {.accents = accents}, &at_once);
    EXPECT_EQ(at_once, by_word);
  }
}

}  // namespace
}  // namespace quadraft::text
