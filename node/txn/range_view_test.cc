#include "node/txn/range_view.h"

#include <memory>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/testing/capable_view.h"

namespace quadraft::node {
namespace {

TEST(RangeViewTest, OffersNoWayToRowsOutsideTheRange) {
  const Partitioner partitioner;
  const BucketRange half{0, kShardBucketCount / 2};
  std::vector<rdf::Quad> quads;
  size_t inside = 0;
  for (int i = 0; i < 100; ++i) {
    const rdf::Term name = rdf::Term::Iri(StrCat("urn:s", i));
    quads.push_back({name, name, name, {}});
    if (half.Contains(partitioner.BucketOf(name, name))) ++inside;
  }
  const RangePart whole{std::make_shared<sparql::CapableView>(quads), {0, kShardBucketCount}};
  const auto view = ViewOfRange({whole}, half, partitioner);
  const store::ReadView& clipped = *view->Parts().at(0);
  EXPECT_EQ(sparql::FeaturesOf(clipped), "sets gathered orders");
  store::ColumnBatch batch;
  EXPECT_EQ(clipped.Scan({})->Next(&batch).value(), inside);
  EXPECT_LT(inside, quads.size());
}

}  // namespace
}  // namespace quadraft::node
