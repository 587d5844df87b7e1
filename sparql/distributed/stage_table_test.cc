// Follows rows from a batch through their pages into a table.
#include "sparql/distributed/stage_table.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "sparql/fragment/row_encoder.h"
#include "sparql/testing/memory_view.h"
#include "store/read/forwarding_view.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

class CountingDictionary : public store::ForwardingView {
 public:
  using ForwardingView::ForwardingView;

  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    ++searches;
    return base()->Find(term);
  }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    QR_RETURN_IF_ERROR(base()->LookupAll(ids, out));
    texts += out->terms.size();
    return OkStatus();
  }

  mutable size_t searches = 0, texts = 0;
};

rdf::Term NumberedIri(size_t number, size_t padding = 0) {
  return rdf::Term::Iri(StrCat("http://example.org/", number, std::string(padding, 'x')));
}

std::shared_ptr<CountingDictionary> DictionaryOfIris(size_t count, size_t padding = 0) {
  std::vector<rdf::Quad> quads(count);
  for (size_t i = 0; i < count; ++i)
    quads[i] = {NumberedIri(i, padding), rdf::Term::Iri("p:p"), rdf::Term::Iri("p:o"), {}};
  return std::make_shared<CountingDictionary>(MemoryView::Dense(std::move(quads)));
}

// The sender's dictionary has the first 600 IRIs, and the receiver's has the first 300.
class StageTableTest : public ::testing::Test {
 protected:
  static constexpr size_t kRows = 5000, kColumns = 3, kPageBytes = 4000;

  void SetUp() override {
    sent_.Reset(kColumns);
    sent_.rows = kRows;
    for (size_t row = 0; row < kRows; ++row) {
      sent_.columns[0].push_back(sender_.IdOf(NumberedIri(row * 7919 % 700)).value());
      sent_.columns[1].push_back(sender_.IdOf(NumberedIri(row / 5)).value());
      sent_.columns[2].push_back(
          row % 1000 == 999 ? kNoTerm : sender_.IdOf(rdf::Term::Literal(StrCat(row % 7))).value());
    }
  }

  Status Move() {
    RowEncoder encoder(&sender_, &sent_, kColumns);
    for (size_t row = 0; row < kRows;) {
      RowPageWriter page(kColumns);
      while (row < kRows && !page.IsFull(kPageBytes))
        QR_RETURN_IF_ERROR(encoder.AddRow(row++, &page));
      QR_RETURN_IF_ERROR(table_.AddPage(page.Finish(), &terms_));
    }
    return table_.Finish();
  }

  std::vector<TermId> Received(size_t column) const {
    std::vector<TermId> ids;
    Batch batch;
    for (size_t number = 0; number < table_.batch_count(); ++number) {
      EXPECT_TRUE(table_.ReadBatch(number, &batch).ok());
      ids.insert(ids.end(), batch.columns[column].begin(), batch.columns[column].end());
    }
    return ids;
  }

  void ExpectSentTerms() {
    store::EncodedTerms found;
    for (size_t column = 0; column < kColumns; ++column) {
      ASSERT_TRUE(terms_.LookupAll(Received(column), &found).ok());
      ASSERT_EQ(found.terms.size(), kRows);
      for (size_t row = 0; const TermId id : sent_.columns[column])
        ASSERT_EQ(found.terms[row++],
                  id == kNoTerm ? "" : rdf::EncodeTerm(sender_.Lookup(id).value()));
    }
  }

  const std::shared_ptr<CountingDictionary> from_ = DictionaryOfIris(600),
                                            to_ = DictionaryOfIris(300);
  ExecContext sender_{from_, QueryLimits()}, receiver_{nullptr, QueryLimits()};
  Batch sent_;
  PageStore texts_{&receiver_, SIZE_MAX};
  GatheredTerms terms_{to_.get(), &receiver_, &texts_};
  StageTable table_{&receiver_, kColumns, "", ""};
};

TEST_F(StageTableTest, ReadsEachTextOncePerColumnAndSearchesForItOnce) {
  ASSERT_TRUE(Move().ok());
  // The second column's first term is in the page already.
  EXPECT_EQ(from_->texts, 600u + 599u);
  EXPECT_EQ(to_->searches, 1000u);
  ExpectSentTerms();
  EXPECT_TRUE(table_.IsAlwaysBound(0));
  EXPECT_FALSE(table_.IsAlwaysBound(2));
  EXPECT_NEAR(table_.DistinctValues(1), 1000, 150);
  EXPECT_EQ(table_.DistinctValues(2), 8);
}

TEST_F(StageTableTest, DoesNotSearchForCarriedTerms) {
  table_.Carry(1);
  ASSERT_TRUE(Move().ok());
  EXPECT_EQ(to_->searches, 700u);
  EXPECT_FALSE(store::IsGatheredId(Received(0).front()));
  EXPECT_TRUE(store::IsGatheredId(Received(1).front()));
  ExpectSentTerms();
}

TEST(RowEncoderTest, ReadsFewLongTextsAhead) {
  constexpr size_t kTerms = 400, kPadding = 20'000;
  const auto dictionary = DictionaryOfIris(kTerms, kPadding);
  QueryLimits limits;
  limits.memory_bytes_max = 1u << 20;
  ExecContext context(dictionary, limits);
  Batch batch;
  batch.Reset(1);
  for (; batch.rows < kTerms; ++batch.rows)
    batch.columns[0].push_back(context.IdOf(NumberedIri(batch.rows, kPadding)).value());
  RowEncoder encoder(&context, &batch, 1);
  for (size_t row = 0; row < kTerms; ++row) {
    ASSERT_TRUE(encoder.Encode(0, row).ok());
    ASSERT_EQ(encoder.encoded(), rdf::EncodeTerm(NumberedIri(row, kPadding)));
    ASSERT_LE(dictionary->texts, row + 40);
  }
}

// Nodes of older versions read and write these bytes.
TEST(RowPageTest, KeepsItsFormat) {
  const TermId first = store::MakeTermId(store::IdTag::kIri, 1), second = first.Next();
  RowPageWriter writer(1);
  for (const TermId id : {first, second, second, kNoTerm, first}) {
    if (!writer.TryAdd(0, id)) writer.AddTerm(0, id == first ? "abcdefghijk" : "abcdefghiX");
    writer.EndRow();
  }
  const std::string bytes = writer.Finish();
  EXPECT_EQ(bytes, std::string("\5\2\0\13abcdefghijk\2\11\1X\3\0\4", 22));
  EXPECT_EQ(RowPage::Decode(bytes, 1).value().encoded_term(1), "abcdefghiX");
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(RowPage::Decode(bytes.substr(0, size), 1).ok()) << size;
  EXPECT_FALSE(RowPage::Decode(bytes + '\3', 1).ok());
  // The first cell can neither repeat a term nor share bytes with one.
  EXPECT_FALSE(RowPage::Decode("\1\3", 1).ok());
  EXPECT_FALSE(RowPage::Decode("\1\2\1\1X", 1).ok());
}

TEST(RowPageTest, AcceptsOnlyInlineStringsThatHaveATerm) {
  for (uint64_t size = 0; size < 16; ++size) {
    for (int bit = 0; bit <= 56; ++bit) {
      const TermId id =
          store::MakeTermId(store::IdTag::kString, size << 56 | uint64_t{1} << bit >> 1);
      RowPageWriter writer(1);
      writer.TryAdd(0, id);
      writer.EndRow();
      EXPECT_EQ(RowPage::Decode(writer.Finish(), 1).ok(), store::InlineTerm(id).has_value());
    }
  }
}

}  // namespace
}  // namespace quadraft::sparql
