#include "core/text/text_search.h"

#include <cmath>
#include <string>
#include <vector>

#include "core/text/testing/run_search.h"
#include "gtest/gtest.h"

namespace quadraft::text {
namespace {

using search::Analyzer;

std::string Repeated(std::string_view piece, size_t count) {
  std::string text;
  for (size_t i = 0; i < count; ++i) text += piece;
  return text;
}

class TextSearchTest : public testing::Test {
 protected:
  void Add(const std::vector<std::string>& texts, std::string_view tag = {}) {
    for (const std::string& text : texts) corpus_.Add(rdf::Term::Literal(text, {}, tag));
  }
  StatusOr<std::vector<Row>> Rows(const TextRequest& request, std::optional<uint64_t> limit = {}) {
    return RunSearch(*NewTextIndexer(definition_), {&corpus_, 1}, request, limit);
  }
  // Returns the sorted texts with `;` between them, or the error.
  std::string Found(const TextRequest& request) {
    StatusOr<std::vector<Row>> rows = Rows(request);
    if (!rows.ok()) return ToString(rows.status());
    std::ranges::sort(*rows, {}, &Row::text);
    std::string texts;
    for (const Row& row : *rows) StrAppend(&texts, texts.empty() ? "" : ";", row.text);
    return texts;
  }
  std::string Lucene(const std::string& query) { return Found({.query = query}); }
  std::string Virtuoso(const std::string& query) { return Found({TextSyntax::kVirtuoso, query}); }
  void ExpectRefused(const TextRequest& request, absl::StatusCode code, const std::string& part) {
    const Status status = Rows(request).status();
    EXPECT_EQ(status.code(), code) << request.query << ": " << status;
    EXPECT_NE(Message(status).find(part), std::string::npos) << request.query << ": " << status;
  }

  search::IndexDefinition definition_;
  search::MemoryCorpus corpus_;
};

constexpr auto kMalformed = absl::StatusCode::kInvalidArgument;
constexpr auto kUnsupported = absl::StatusCode::kUnimplemented;

TEST_F(TextSearchTest, LuceneOperatorsHaveNoPrecedence) {
  Add({"a", "b", "b c", "a b c", "and"});
  EXPECT_EQ(Lucene("a OR b AND c"), "a b c;b c");
  EXPECT_EQ(Lucene("a || (b && c)"), "a;a b c;b c");
  EXPECT_EQ(Lucene("b NOT a"), "b;b c");
  EXPECT_EQ(Lucene("b AND !a"), "b;b c");
  EXPECT_EQ(Lucene("NOT a"), "");
  EXPECT_EQ(Lucene("+b +(-a)"), "");
  EXPECT_EQ(Lucene("a+c"), "a;a b c;b c");
  EXPECT_EQ(Lucene("c - a"), "a;a b c;b c");
  EXPECT_EQ(Lucene("+c +... and"), "a b c;b c");
  EXPECT_EQ(Lucene("and"), "and");
  EXPECT_EQ(Lucene("\"\""), "");
}

TEST_F(TextSearchTest, PatternsCountCharactersNotBytes) {
  Add({"Käse", "kase", "kse", "ksäe"});
  EXPECT_EQ(Lucene("K?SE"), "Käse;kase");
  EXPECT_EQ(Lucene("*Ä*"), "Käse;ksäe");
  EXPECT_EQ(Lucene("käse~1"), "Käse;kase;kse;ksäe");
  EXPECT_EQ(Lucene("käse~0"), "Käse");
  EXPECT_EQ(Lucene("k\\u00e4se"), "Käse");
  definition_.fold_accents = true;
  EXPECT_EQ(Lucene("kä*"), "Käse;kase");
}

TEST_F(TextSearchTest, CommonSpellingsMatchUnderEveryAnalyzerOfWords) {
  struct Case {
    std::string text, tag, query;
  };
  const Case cases[] = {{"Côte d'Ivoire", "fr", "ivoire"},
                        {"Côte d’Ivoire", "", "\"côte d'ivoire\""},
                        {"Côte d’Ivoire", "en", "d'ivo*"},
                        {"dell'arte", "it", "arte"},
                        {"King’s Cross", "en", "king's"},
                        {"King's Cross", "en", "king"},
                        {"東京都", "ja", "東京*"},
                        {"東京都庁", "ja", "*京都*"},
                        {"E-Learning", "en", "e-learn*"},
                        {"E-Learning", "en", "e-learning*"},
                        {"ＮＨＫ", "", "nhk"},
                        {"ｶﾞｽ", "ja", "ガス"},
                        {"CO₂", "", "co2"},
                        {"١٢٣", "ar", "123"},
                        {"Hawaiʻi", "", "hawai'i"},
                        {"H2O", "", "H₂O"},
                        {"Bundes\u00adtag", "de", "bundestag"},
                        {"Cairo\u200e", "", "cairo"},
                        {"کتاب", "fa", "كتاب"},
                        {"الأُرْدُنّ", "ar", "الاردن"},
                        {"کاناده\u200cای", "fa", "کاناده"},
                        {"ışık", "tr", "IŞIK"},
                        {"İstanbul", "tr", "Istanbul"},
                        {"Орёл", "ru", "орел"}};
  for (const Case& one : cases) {
    for (const int variant : {0, 1, 2, 3}) {
      definition_ = {.analyzer = variant < 2 ? Analyzer::kWords : Analyzer::kStems,
                     .fold_accents = variant % 2 == 1};
      search::MemoryCorpus corpus;
      for (const char* const text : {one.text.c_str(), "京東 learning e d'Alembert's co"})
        corpus.Add(rdf::Term::Literal(text, {}, one.tag));
      const auto rows =
          RunSearch(*NewTextIndexer(definition_), {&corpus, 1}, {.query = one.query}, {});
      ASSERT_EQ(rows.value().size(), 1U) << one.query << " in variant " << variant;
      EXPECT_EQ(rows->front().text, one.text);
    }
  }
}

TEST_F(TextSearchTest, FoldingAccentsKeepsWhatStemsFind) {
  Add({"información"}, "es");
  Add({"новый"}, "ru");
  Add({"Ilhas"}, "pt");
  Add({"البرتغالية"}, "ar");
  Add({"İstanbul'da", "kitapları"}, "tr");
  for (const bool folds : {false, true}) {
    definition_ = {.analyzer = Analyzer::kStems, .fold_accents = folds};
    EXPECT_EQ(Lucene("informaciones"), "información");
    EXPECT_EQ(Lucene("informacion"), folds ? "información" : "");
    EXPECT_EQ(Lucene("новая"), "новый");
    EXPECT_EQ(Lucene("ilha برتغال"), "Ilhas;البرتغالية");
    EXPECT_EQ(Lucene("istanbul"), "İstanbul'da");
    EXPECT_EQ(Lucene("KİTAPLAR"), "kitapları");
  }
}

TEST_F(TextSearchTest, StemsFindAllThatWordsFind) {
  Add({"running", "runs"}, "en");
  definition_.analyzer = Analyzer::kStems;
  EXPECT_EQ(Lucene("runni*"), "running");
  EXPECT_EQ(Lucene("runing~1"), "running");
  EXPECT_EQ(Lucene("running"), "running;runs");
}

TEST_F(TextSearchTest, AnIndexOfAnEarlierReleaseKeepsItsWords) {
  Add({"Côte d'Ivoire", "CO₂", "E-Learning"});
  definition_.analyzer_version = search::kFirstAnalyzerVersion;
  EXPECT_EQ(search::EncodeDefinition(definition_)[0], 1);
  definition_ = search::DecodeDefinition(search::EncodeDefinition(definition_)).value();
  EXPECT_EQ(Lucene("ivoire co2 e-learn*"), "");
  EXPECT_EQ(Lucene("d'ivoire co"), "CO₂;Côte d'Ivoire");
}

TEST_F(TextSearchTest, KeywordsServeSkosmos) {
  definition_.analyzer = Analyzer::kKeyword;
  Add({"Bass", "Black sea bass", "3D (fish): a/b?", "a*b", "aab"}, "en");
  Add({"Bream"}, "en-gb");
  Add({"Barsch"}, "de");
  Add({"B12"});
  EXPECT_EQ(Found({.query = "B*", .language = "en*"}), "Bass;Black sea bass;Bream");
  EXPECT_EQ(Found({.query = "b*", .language = "en-GB"}), "Bream");
  EXPECT_EQ(Found({.query = "b*", .language = "none"}), "B12");
  EXPECT_EQ(Found({.query = "b??", .language = "*"}), "");
  EXPECT_EQ(Lucene("bass*"), "Bass");
  EXPECT_EQ(Lucene("*sea\\ bass"), "Black sea bass");
  EXPECT_EQ(Lucene("\"black SEA bass\""), "Black sea bass");
  EXPECT_EQ(Lucene("3d\\ \\(fish\\)\\:\\ a\\/b\\?"), "3D (fish): a/b?");
  EXPECT_EQ(Lucene("a\\*b*"), "a*b");
}

TEST_F(TextSearchTest, KeywordsMayContainTheSeparatorOfKeys) {
  definition_.analyzer = Analyzer::kKeyword;
  const std::string with_zero("a\0en", 4);
  Add({with_zero});
  Add({"a"}, "en");
  EXPECT_EQ(Lucene("a"), "a");
  EXPECT_EQ(Lucene(with_zero), with_zero);
}

TEST_F(TextSearchTest, OnlyStringsAndCodesAreSearched) {
  corpus_.Add(rdf::Term::Literal("12", rdf::kXsdInteger));
  corpus_.Add(rdf::Term::Iri("12"));
  corpus_.Add(rdf::Term::Literal("12 a", rdf::kXsdString));
  corpus_.Add(rdf::Term::Literal("12 b", {}, "ar--rtl"));
  corpus_.Add(rdf::Term::Literal("12 c", "urn:notation"));
  corpus_.Add(rdf::Term::Literal("[12]", "urn:quadraft:vector"));
  EXPECT_EQ(Lucene("12"), "12 a;12 b;12 c");
  EXPECT_EQ(Found({.query = "12", .language = "ar"}), "12 b");
}

TEST_F(TextSearchTest, VirtuosoHasPrecedenceAndStarsInPhrases) {
  Add({"red fox", "fox red dog", "red foxes dog", "cat"});
  EXPECT_EQ(Virtuoso("'red fox' AND dog"), "");
  EXPECT_EQ(Virtuoso("\"red fo*\" and dog"), "red foxes dog");
  EXPECT_EQ(Virtuoso("cat OR red AND NOT dog"), "cat;red fox");
  EXPECT_EQ(Virtuoso("(cat | red) &! 'foxe*'"), "cat;fox red dog;red fox");
  for (const char* query : {"", "red fox", "NOT red", "red AND", "(red", "red)", "'red"})
    ExpectRefused({TextSyntax::kVirtuoso, query}, kMalformed, "at position");
  ExpectRefused({TextSyntax::kVirtuoso, "red NEAR fox"}, kUnsupported, "NEAR at position 5");
}

TEST_F(TextSearchTest, BlazegraphHasOnlyWordsAndStars) {
  Add({"red fox", "red e-mail", "foxes"});
  EXPECT_EQ(Found({TextSyntax::kAnyWord, "-mail (fox:"}), "red e-mail;red fox");
  EXPECT_EQ(Found({TextSyntax::kAllWords, "red fo*"}), "red fox");
  EXPECT_EQ(Found({TextSyntax::kAllWords, "e-ma* RED"}), "red e-mail");
  EXPECT_EQ(Found({TextSyntax::kAnyWord, "*xes"}), "foxes");
  EXPECT_EQ(Found({TextSyntax::kAllWords, ""}), "");
}

TEST_F(TextSearchTest, ErrorsNameThePosition) {
  const std::vector<std::pair<std::string, int>> malformed = {
      {"", 1},      {"ä AND", 6}, {"OR a", 1},       {"a (b", 3},     {"a)", 2},  {"a \"b", 3},
      {"a\\", 2},   {"a^", 2},    {"a^9999999", 2},  {"a~1.5", 2},    {"a~x", 2}, {"()", 2},
      {"a +-b", 4}, {"a ]", 3},   {"a\\ud800 b", 2}, {"a \xff b", 3}, {"(a)~", 4}};
  for (const auto& [query, position] : malformed)
    ExpectRefused({.query = query}, kMalformed, StrCat("at position ", position, ":"));
  ExpectRefused({.query = "a title:b"}, kUnsupported, "a field at position 3");
  ExpectRefused({.query = "[a TO b]"}, kUnsupported, "a range at position 1");
  ExpectRefused({.query = "a /b+/"}, kUnsupported, "a regular expression at position 3");
  ExpectRefused({.query = "a", .language = "e*n"}, kMalformed, "lang: is malformed at position 2");
  ExpectRefused({.query = "a", .highlight = "m:1 | q:2"}, kMalformed, "position 7");
  ExpectRefused({.query = "a", .highlight = "z:0"}, kMalformed, "whole number");
}

TEST_F(TextSearchTest, QueriesAreBounded) {
  Add({"a"});
  EXPECT_EQ(Lucene(Repeated("a ", 1024)), "a");
  EXPECT_EQ(Lucene(Repeated("(", 32) + "a" + Repeated(")^1000000", 32)), "a");
  ExpectRefused({.query = Repeated("a ", 1025)}, kMalformed, "1025 terms");
  ExpectRefused({.query = Repeated("a", 65537)}, kMalformed, "65537 bytes");
  ExpectRefused({.query = Repeated("a*", 2049)}, kMalformed, "bytes in a wildcard");
  for (const TextSyntax syntax : {TextSyntax::kLucene, TextSyntax::kVirtuoso})
    ExpectRefused({syntax, Repeated("(", 60000)}, kMalformed, "32 deep");
  std::string patterns;
  for (int i = 0; i < 129; ++i) StrAppend(&patterns, i, "* ");
  ExpectRefused({.query = patterns}, kMalformed, "129 wildcard");
}

TEST_F(TextSearchTest, OnlySeveralScoredTermsNeedStatistics) {
  const auto indexer = NewTextIndexer({});
  const auto count = [&](const std::string& query) {
    return (*NewTextSearch(*indexer, {.query = query}))->statistic_count();
  };
  for (const char* query : {"a", "a^2 A", "a -b", "a* b~1"}) EXPECT_EQ(count(query), 0) << query;
  EXPECT_EQ(count("a b*"), 2);
  EXPECT_EQ(count("\"a b\" a"), 3);
  EXPECT_FALSE((*NewTextSearch(*indexer, {.query = "a b"}))->Find(corpus_, {}, 1).ok());
}

TEST_F(TextSearchTest, CountsBeyondThePayloadGiveExactScores) {
  definition_.mean_length = 1000;
  for (const auto& [f, length] :
       std::vector<std::pair<size_t, size_t>>{{4095, 70000}, {4096, 5000}, {2, (1 << 20) + 1}}) {
    corpus_ = {};
    Add({Repeated("a ", f) + Repeated("b ", length - f)});
    const double expected = f / (f + 1.2 * (0.25 + 0.75 * length / 1000));
    EXPECT_EQ(Rows({.query = "a"}).value().at(0).score, static_cast<float>(expected));
    EXPECT_EQ(corpus_.literals_read(), f == 4095 ? 0 : 1);
  }
}

TEST_F(TextSearchTest, ReadsOnlyTheBestTextsThatAPhraseNeeds) {
  for (size_t i = 0; i < 200; ++i) Add({"red fox" + Repeated(" x", i)}, i % 2 == 0 ? "en" : "de");
  EXPECT_EQ(Rows({.query = "red fo*", .language = "de"}, 3)->size(), 3);
  EXPECT_EQ(corpus_.literals_read(), 0);
  EXPECT_EQ(Rows({.query = "\"red fox\""}, 3)->size(), 3);
  EXPECT_EQ(corpus_.literals_read(), 3);
}

TEST_F(TextSearchTest, HighlightsAsJenaDoes) {
  Add({"The Red fox saw a red hen, and ran from the big old dog."});
  const auto marked = [&](const std::string& query, const std::string& options) {
    return Found({.query = query, .highlight = options});
  };
  EXPECT_EQ(marked("red fox -(+hen +cat)", ""),
            "The ↦Red fox↤ saw a ↦red↤ hen, and ran from the big old dog.");
  EXPECT_EQ(marked("\"red fox\" d?g", "s:<b> | e:</b> | jh:n"),
            "The <b>Red</b> <b>fox</b> saw a red hen, and ran from the big old <b>dog</b>.");
  EXPECT_EQ(marked("fox dog^2", "z:15|m:2|f:…"), " big old ↦dog↤.…The Red ↦fox↤");
  EXPECT_EQ(marked("fox hen", "z:15|m:2"), "The Red ↦fox↤ saw a red ↦hen↤");
  EXPECT_EQ(marked("fox hen", "z:15|m:2|jf:n"), "The Red ↦fox↤∣ saw a red ↦hen↤");
}

TEST_F(TextSearchTest, HighlightingIsBounded) {
  Add({Repeated("a,", 70000)});
  const std::string marked = Found({.query = "a", .highlight = "s:<|e:>|z:2147483647"});
  EXPECT_TRUE(marked == Repeated("<a>,", 65536) + Repeated("a,", 70000 - 65536));
  ExpectRefused({.query = "a", .highlight = "s:" + Repeated("<", 257)}, kMalformed, "256 bytes");
}

// A corpus that has neither time nor memory beyond the given amounts.
class LimitedCorpus final : public search::Corpus {
 public:
  LimitedCorpus(search::Corpus& inner, size_t work_max, size_t bytes_max)
      : inner_(inner), work_max_(work_max), bytes_max_(bytes_max) {}
  StatusOr<search::Companions> CompanionsOf(const search::Indexer& indexer,
                                            search::PostingTest needed) override {
    return inner_.CompanionsOf(indexer, needed);
  }
  StatusOr<uint64_t> CountAll() override { return inner_.CountAll(); }
  Status CountQuads(std::span<const TermId> ids, std::vector<uint32_t>* counts) override {
    return inner_.CountQuads(ids, counts);
  }
  StatusOr<std::vector<TermId>> AllLiterals() override { return inner_.AllLiterals(); }
  Status ReadLiterals(std::span<const TermId> ids, LiteralVisitor visit) override {
    return inner_.ReadLiterals(ids, visit);
  }
  Status CountWork(size_t work) override {
    return (work_ += work) > work_max_ ? Cancelled("too late") : OkStatus();
  }
  Status Hold(size_t bytes) override {
    return bytes > bytes_max_ ? ResourceExhausted("too large") : OkStatus();
  }
  size_t work() const { return work_; }

 private:
  search::Corpus& inner_;
  const size_t work_max_, bytes_max_;
  size_t work_ = 0;
};

TEST_F(TextSearchTest, AScanOfKeysFeelsCancellationAndTheMemoryLimit) {
  for (int i = 0; i < 30000; ++i) Add({StrCat("word", i)});
  const auto indexer = NewTextIndexer({});
  corpus_.Index(*indexer);
  LimitedCorpus hasty(corpus_, 1000, SIZE_MAX), small(corpus_, SIZE_MAX, 100000);
  EXPECT_TRUE(absl::IsCancelled(
      (*NewTextSearch(*indexer, {.query = "*none"}))->Find(hasty, {}, 1).status()));
  EXPECT_LT(hasty.work(), 100000);
  EXPECT_TRUE(absl::IsResourceExhausted(
      (*NewTextSearch(*indexer, {.query = "w*"}))->Find(small, {}, 1).status()));
}

TEST_F(TextSearchTest, ALongTextCountsAgainstTheMemoryLimit) {
  Add({"fox " + Repeated("a ", 50000)});
  const auto indexer = NewTextIndexer({});
  LimitedCorpus small(corpus_, SIZE_MAX, 100000);
  EXPECT_TRUE((*NewTextSearch(*indexer, {.query = "fox"}))->Find(small, {}, 1).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(
      (*NewTextSearch(*indexer, {.query = "\"fox fox\""}))->Find(small, {}, 1).status()));
}

}  // namespace
}  // namespace quadraft::text
