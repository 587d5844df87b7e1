// Terms that are read in batches: by TermColumn itself, and by ORDER BY with LIMIT.
#include "sparql/exec/term_column.h"

#include <string>

#include "core/env/random.h"
#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/counting_view.h"
#include "sparql/testing/memory_view.h"
#include "sparql/update/overlay_view.h"

namespace quadraft::sparql {
namespace {

using rdf::Term;

std::shared_ptr<const MemoryView> ViewOfObjects(const std::vector<Term>& objects) {
  std::vector<rdf::Quad> quads;
  quads.reserve(objects.size());
  for (const Term& object : objects) {
    quads.push_back({Term::Iri(StrCat("e:s", quads.size())), Term::Iri("e:p"), object, {}});
  }
  return MemoryView::Dense(std::move(quads));
}

TEST(TermColumnTest, ReadsStoredInlineOverlayAndLocalTerms) {
  const Term triple = Term::Triple(Term::Blank("a..b"), Term::Iri("e:p"), Term::Literal("x"));
  const std::vector<Term> terms = {Term::Literal("chat", {}, "fr--ltr"),
                                   Term::Iri("e:overlay"),
                                   Term::Literal("7", rdf::kXsdInteger),
                                   Term::Literal("only this query has it"),
                                   triple,
                                   Term::Literal("of the overlay", "e:type")};
  OverlayTerms overlay(ViewOfObjects({terms[0], triple}));
  ASSERT_TRUE(overlay.Intern(terms[1]).ok() && overlay.Intern(terms[5]).ok());
  // The second bound leaves room for one term at a time.
  for (const size_t memory : {size_t{1} << 30, size_t{4096}}) {
    ExecContext context(std::make_shared<OverlayView>(&overlay), {.memory_bytes_max = memory});
    std::vector<TermId> ids = {kNoTerm};
    for (const Term& term : terms) ids.push_back(*context.IdOf(term));
    TermColumn column(&context, /*columns=*/1000);
    column.Reset(ids);
    rdf::TermView read;
    for (size_t i = 0; i < terms.size(); ++i) {
      ASSERT_TRUE(column.Read(i + 1, &read).ok());
      EXPECT_EQ(read.ToTerm(), terms[i]) << i;
      if (i == 2) column.Drop();
    }
    ASSERT_TRUE(column.ReadPortable(5, &read).ok());
    EXPECT_EQ(read.ToTerm().Parts().subject, Term::Blank("a._.b"));
    EXPECT_EQ(*context.view().BucketOfSubject(ids[2]),
              store::BucketOf(rdf::TermFingerprint(terms[1])));
  }
}

TEST(TermColumnTest, BoundsTheBytesOfABatch) {
  std::vector<Term> texts;
  for (char c = 'a'; c < 'f'; ++c) {
    texts.push_back(Term::Literal(std::string(kTermBatchBytesMax / 2, c)));
  }
  const auto view = std::make_shared<CountingView>(ViewOfObjects(texts));
  ExecContext context(view, {});
  std::vector<TermId> ids;
  ids.reserve(texts.size());
  for (const Term& text : texts) ids.push_back(*context.IdOf(text));
  TermColumn column(&context, 1);
  column.Reset(ids);
  EXPECT_EQ(*column.Load(0), 2u);
  for (size_t row = 0; row < ids.size(); ++row) {
    rdf::TermView read;
    ASSERT_TRUE(column.Read(row, &read).ok());
    EXPECT_TRUE(read.value == texts[row].value);
  }
  EXPECT_EQ(view->count(), ids.size()) << "each term is read once";
}

TEST(TermColumnTest, ReportsAnIdWithoutATerm) {
  ExecContext context(ViewOfObjects({}), {});
  const std::vector<TermId> ids = {store::MakeTermId(store::IdTag::kIri, 5)};
  TermColumn column(&context, 1);
  column.Reset(ids);
  rdf::TermView read;
  EXPECT_TRUE(absl::IsDataLoss(column.Read(0, &read)));
}

// Returns a term of one of the first `kinds` kinds. Many are drawn more than once.
Term RandomSortKey(Random& random, uint64_t kinds) {
  const std::string text = StrCat(random.OneIn(2) ? "\xc3\xa9" : "a", random.Below(400));
  switch (random.Below(kinds)) {
    case 0:
      return Term::Literal(text + " is not inline");
    case 1:
      return Term::Literal(text, {}, random.OneIn(2) ? "de" : "en");
    case 2:
      return Term::Iri("e:" + text);
    case 3:
      return Term::Blank(text);
    case 4:
      return Term::Literal(text);
    case 5:
      return Term::Literal(StrCat(random.OneIn(2) ? "0" : "", random.Below(400)), rdf::kXsdInteger);
    case 6:
      return Term::Literal(text, "e:type");
    default:
      return Term::Triple(Term::Iri("e:s"), Term::Iri("e:p"), Term::Literal(text));
  }
}

std::string AnswerAsTsv(const std::string& text, std::shared_ptr<const store::ReadView> view) {
  const auto query = *StartQuery(*ParseQuery(text, {}), std::move(view), ResultFormat::kTsv, {});
  std::string answer;
  while (!query->done()) answer += *query->NextPiece(1 << 16);
  return answer;
}

TEST(TopTextsTest, ALimitKeepsTheFirstRowsOfTheWholeOrder) {
  for (const uint64_t kinds : {1, 2, 4, 8}) {
    Random random(kinds, "keys");
    std::vector<Term> keys(2500);
    for (Term& key : keys) key = RandomSortKey(random, kinds);
    const auto view = ViewOfObjects(keys);
    for (const char* order : {"?o", "DESC(?o)", "?o DESC(?s)", "DESC(?o) ?s"}) {
      const std::string query = StrCat("SELECT ?s ?o { ?s ?p ?o } ORDER BY ", order);
      const std::string whole = AnswerAsTsv(query, view);
      for (const int limit : {1, 20, 700}) {
        const std::string first = AnswerAsTsv(StrCat(query, " LIMIT ", limit), view);
        EXPECT_EQ(std::count(first.begin(), first.end(), '\n'), limit + 1);
        EXPECT_TRUE(whole.starts_with(first)) << kinds << " " << order << " " << limit;
      }
    }
  }
}

}  // namespace
}  // namespace quadraft::sparql
