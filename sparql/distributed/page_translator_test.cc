// Follows ids from the dictionary of one node through its pages into a table of another node.
#include "sparql/distributed/page_translator.h"

#include <gtest/gtest.h>

#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "sparql/distributed/page_cursor.h"
#include "sparql/testing/counting_view.h"
#include "sparql/testing/memory_view.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

using Numbers = std::vector<size_t>;

Numbers NumbersBelow(size_t end) {
  Numbers numbers(end);
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

// The sender has all terms in descending order, and the receiver has the first ones, ascending.
class PageTranslatorTest : public testing::Test {
 protected:
  static constexpr uint64_t kSender = 1, kReceiver = 2;

  // The state of one step at the receiver.
  struct Step {
    Step(const SiteDictionary& site, const std::shared_ptr<const store::ReadView>& stored)
        : dictionary(site), view(WithTermsOf(site.version, stored)) {}

    SiteDictionary dictionary;
    std::shared_ptr<const store::ReadView> view;
    ExecContext budget{nullptr, QueryLimits()};
    PageStore pages{&budget, SIZE_MAX};
    GatheredTerms terms{view.get(), &budget, &pages};
  };

  void TearDown() override { SetActiveMutants({}); }

  rdf::Term TermOf(size_t number) const {
    const std::string text = StrCat("http://example.org/", number, std::string(padding_, 'x'));
    return number % 2 == 0 ? rdf::Term::Iri(text) : rdf::Term::Literal(text);
  }
  std::shared_ptr<const MemoryView> ViewOf(const Numbers& numbers) const {
    std::vector<rdf::Quad> quads;
    for (const size_t number : numbers)
      quads.push_back({rdf::Term::Iri("p:s"), rdf::Term::Iri("p:p"), TermOf(number), {}});
    return MemoryView::Dense(std::move(quads));
  }
  void StoreAtSender(size_t count) {
    const Numbers numbers = NumbersBelow(count);
    sender_ = ViewOf({numbers.rbegin(), numbers.rend()});
  }
  // A larger count keeps the ids of the earlier terms, as a growing dictionary does.
  void StoreAtReceiver(size_t count) {
    const auto view = ViewOf(NumbersBelow(count));
    site_.version.next_sequence = store::IdValueOf(view->Find(TermOf(count - 1))->value()) + 1;
    receiver_ = std::make_shared<CountingView>(view);
  }

  std::string PageOf(const Numbers& numbers, uint64_t dictionary = kSender) const {
    RowPageWriter page(1);
    page.SendIdsOf(dictionary, {true});
    for (const size_t number : numbers) {
      EXPECT_TRUE(page.TryAdd(0, sender_->Find(TermOf(number))->value()));
      page.EndRow();
    }
    return page.Finish();
  }

  // Returns the receiver's ids of the terms, and checks their texts.
  std::vector<TermId> Send(const Numbers& numbers, Step* step, std::string_view dataset = "") {
    StageTable table(&step->budget, 1, "", "");
    PageCursor cursor{.source = {.rows = numbers.size()},
                      .translator = std::make_shared<PageTranslator>(step->dictionary, dataset,
                                                                     &step->terms, &table, 1)};
    std::string answer;
    PutLengthPrefixed(&answer, PageOf(numbers));
    EXPECT_EQ(cursor.Take(answer), OkStatus());
    for (; !cursor.ended(); ++requests_) {
      const auto request = DecodePagesRequest(EncodePagesRequest(cursor.request)).value();
      // The sender is busy at first.
      EXPECT_EQ(cursor.Take(RowPageWriter(1).Finish()), OkStatus());
      EXPECT_EQ(cursor.request.ids, request.ids);
      const std::string texts = TextsOfIds(request.ids, *sender_).value();
      texts_ += RowPage::Decode(texts, 1)->rows();
      QR_CHECK(cursor.Take(texts).ok());
    }
    EXPECT_EQ(table.Finish(), OkStatus());
    std::vector<TermId> ids;
    Batch batch;
    for (size_t number = 0; number < table.batch_count(); ++number) {
      EXPECT_EQ(table.ReadBatch(number, &batch), OkStatus());
      ids.insert(ids.end(), batch.columns[0].begin(), batch.columns[0].end());
    }
    EXPECT_EQ(ids.size(), numbers.size());
    for (size_t row = 0; row < ids.size(); ++row)
      EXPECT_EQ(step->terms.Lookup(ids[row]).value(), TermOf(numbers[row]));
    return ids;
  }
  std::vector<TermId> Send(const Numbers& numbers, std::string_view dataset = "") {
    Step step(site_, receiver_);
    return Send(numbers, &step, dataset);
  }

  size_t padding_ = 0, texts_ = 0, requests_ = 0;
  std::shared_ptr<const MemoryView> sender_;
  std::shared_ptr<CountingView> receiver_;
  SiteDictionary site_{{.incarnation = kReceiver}, std::make_shared<TermTranslations>()};
};

TEST_F(PageTranslatorTest, OnlyTheFirstRunReadsTheDictionaries) {
  StoreAtSender(600);
  StoreAtReceiver(300);
  Numbers rows;
  for (size_t row = 0; row < 5000; ++row) rows.push_back(row * 7919 % 600);
  for (int run = 0; run < 2; ++run) {
    const std::vector<TermId> ids = Send(rows);
    for (size_t row = 0; row < rows.size(); ++row)
      ASSERT_EQ(store::IsGatheredId(ids[row]), rows[row] >= 300) << row;
    EXPECT_EQ(requests_, 1u);
    EXPECT_EQ(texts_, 600u);
    EXPECT_EQ(receiver_->finds(), 600u);
  }
}

TEST_F(PageTranslatorTest, LongTextsComeInSeveralAnswersAndOnlyStoredOnesAreCached) {
  padding_ = 20'000;
  StoreAtSender(600);
  StoreAtReceiver(100);
  Send(NumbersBelow(600));
  EXPECT_GT(requests_, 1u);
  Send(NumbersBelow(600));
  EXPECT_EQ(texts_, 600u + 500u);
  EXPECT_LT(site_.translations->bytes(), padding_);
}

TEST_F(PageTranslatorTest, FullCacheEmptiesItself) {
  constexpr size_t kBytesMax = 10'000;
  site_.translations = std::make_shared<TermTranslations>(kBytesMax);
  StoreAtSender(2000);
  StoreAtReceiver(1000);
  for (size_t first = 0; first < 2000; first += 20) {
    Numbers rows(20);
    std::iota(rows.begin(), rows.end(), first);
    Send(rows);
    ASSERT_LT(site_.translations->bytes(), 2 * kBytesMax);
  }
  Send({0, 1999});
  EXPECT_EQ(texts_, 2001u);
}

TEST_F(PageTranslatorTest, ForeignTermIsSoughtAgainOnceTheDictionaryHasGrown) {
  StoreAtSender(10);
  for (const bool planted : {false, true}) {
    if (planted) SetActiveMutants({"absence-cached"});
    site_.translations = std::make_shared<TermTranslations>();
    texts_ = 0;
    StoreAtReceiver(5);
    EXPECT_TRUE(store::IsGatheredId(Send({7}).at(0)));
    StoreAtReceiver(10);
    EXPECT_EQ(store::IsGatheredId(Send({7}).at(0)), planted);
    EXPECT_EQ(texts_, 1u);
  }
}

TEST_F(PageTranslatorTest, ForeignTermIsSoughtAgainForAnotherDataset) {
  StoreAtSender(10);
  StoreAtReceiver(5);
  for (const std::string_view dataset : {"a", "a", "b"}) Send({7}, dataset);
  EXPECT_EQ(receiver_->finds(), 2u);
}

TEST_F(PageTranslatorTest, TermThatIsStoredDuringAStepKeepsItsId) {
  StoreAtSender(10);
  for (const bool planted : {false, true}) {
    if (planted) SetActiveMutants({"foreign-term-two-ids"});
    site_.translations = std::make_shared<TermTranslations>();
    StoreAtReceiver(5);
    const SiteDictionary before = site_;
    StoreAtReceiver(10);
    Step older(before, receiver_);
    const TermId first = Send({7}, &older).at(0);
    EXPECT_TRUE(store::IsGatheredId(first));
    EXPECT_FALSE(store::IsGatheredId(Send({7}).at(0)));
    EXPECT_EQ(Send({7}, &older).at(0) != first, planted);
  }
}

TEST_F(PageTranslatorTest, NothingIsCachedWhileTheDictionaryHidesTerms) {
  StoreAtSender(10);
  StoreAtReceiver(10);
  Send({7});
  site_.version.hides_unused_terms = true;
  Send({7});
  Send({7});
  site_.version.hides_unused_terms = false;
  Send({7});
  Send({7});
  EXPECT_EQ(texts_, 4u);
}

TEST_F(PageTranslatorTest, MalformedAnswersAreRefused) {
  StoreAtSender(10);
  StoreAtReceiver(10);
  const std::string page = PageOf({1, 2});
  EXPECT_TRUE(absl::IsDataLoss(RowPage::Decode(page, 1).status()));
  for (size_t size = 0; size < page.size(); ++size)
    EXPECT_TRUE(absl::IsDataLoss(RowPage::DecodeWithIds(page.substr(0, size), 1).status()));

  Step step(site_, receiver_);
  StageTable table(&step.budget, 1, "", "");
  PageTranslator translator(step.dictionary, "", &step.terms, &table, 1);
  ASSERT_EQ(translator.AddPage(page), OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(translator.AddPage(PageOf({3}, /*dictionary=*/9))));
  std::vector<TermId> ids = translator.Advance().value();
  ids.push_back(ids.front());
  EXPECT_TRUE(absl::IsDataLoss(translator.AddTexts(TextsOfIds(ids, *sender_).value())));
  const TermId made_up = store::MakeGatheredId(store::IdTag::kIri, /*assumed=*/false, 1);
  EXPECT_TRUE(
      absl::IsDataLoss(DecodePagesRequest(EncodePagesRequest({.ids = {made_up}})).status()));
}

}  // namespace
}  // namespace quadraft::sparql
