#include "sparql/exec/context.h"

#include <memory>
#include <optional>

#include "gtest/gtest.h"
#include "sparql/testing/counting_view.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

// All views of a node share its dictionary, so a writer can make a term known during a query.
class LearningView : public CountingView {
 public:
  LearningView() : CountingView(MemoryView::Of({})) {}
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override { return learned; }

  std::optional<TermId> learned;
};

TEST(ExecContextTest, TermKeepsItsIdWhenTheDictionaryLearnsIt) {
  const auto view = std::make_shared<LearningView>();
  ExecContext context(view, {});
  const rdf::Term term = rdf::Term::Iri("http://example/new");
  const TermId first = *context.IdOf(term);
  const TermId stored = store::MakeTermId(store::IdTag::kIri, 7);
  view->learned = stored;
  EXPECT_EQ(*context.IdOf(term), first);
  EXPECT_EQ(*context.IdOf(rdf::Term::Iri("http://example/other")), stored);
}

}  // namespace
}  // namespace quadraft::sparql
