// Checks which optional features of a view each wrapper passes on, and which it hides.
#include <memory>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/entailment/entailment.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/capable_view.h"
#include "sparql/update/overlay_view.h"
#include "sparql/update/scan_recorder.h"

namespace quadraft::sparql {
namespace {

class WrappedViewsTest : public testing::Test {
 protected:
  const rdf::Term name_ = rdf::Term::Iri("urn:a");
  const std::shared_ptr<const store::ReadView> base_ =
      std::make_shared<CapableView>(std::vector<rdf::Quad>{{name_, name_, name_, {}}});
};

TEST_F(WrappedViewsTest, ForwardingViewHidesNothing) {
  EXPECT_EQ(FeaturesOf(store::ForwardingView(base_)),
            "sets gathered orders columns column-scan keys threads parts");
}

TEST_F(WrappedViewsTest, NoReadBypassesTheRecorder) {
  EXPECT_EQ(FeaturesOf(ScanRecorder(base_)), "sets gathered orders");
}

TEST_F(WrappedViewsTest, OverlayOffersOnlyScansThatSeeItsChanges) {
  const OverlayTerms terms(base_);
  EXPECT_EQ(FeaturesOf(OverlayView(&terms)), "sets gathered");
}

TEST_F(WrappedViewsTest, EntailedViewIsGatheredUnlessItReplacesTheData) {
  Query query = ParseQuery("ASK { ?s ?p ?o }", {}).value();
  query.entailment = Entailment::kRdfs;
  EXPECT_EQ(FeaturesOf(*Entail(base_, &query, {}).value()), "gathered");
  query.entailment = Entailment::kDatatypes;
  EXPECT_EQ(FeaturesOf(*Entail(base_, &query, {}).value()), "");
}

}  // namespace
}  // namespace quadraft::sparql
