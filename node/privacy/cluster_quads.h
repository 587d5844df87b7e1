// The quads of a running cluster as the source of a selection (core/privacy/selection.h).
//
// No index leads to a term inside a triple term, so for AddNested each shard examines all of its
// triple terms (store/state/nesting_filter.h). This object keeps what they have found, and MoveTo
// brings that up to a later timestamp by reading only the changes. An erasure that meets a conflict
// therefore does not search again.
#ifndef QUADRAFT_NODE_PRIVACY_CLUSTER_QUADS_H_
#define QUADRAFT_NODE_PRIVACY_CLUSTER_QUADS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/privacy/selection.h"
#include "node/feature/term_holder.h"
#include "node/privacy/privacy_store.h"

namespace quadraft::node {

class ClusterQuads : public privacy::QuadSource {
 public:
  // One selection holds at most this many quads, including those of shared blank nodes.
  static constexpr size_t kQuadsMax = 250'000;

  // The reads return Cancelled once `given_up` returns true. It may be null.
  // The last two arguments limit the selection to one mergeable graph, or to one dataset.
  ClusterQuads(const FeatureContext& context, std::function<bool()> given_up,
               std::string_view only_in = {}, const privacy::DatasetLimit& limit = std::nullopt);

  const HiddenQuads& copies() const { return *copies_; }
  // AddNested then keeps no quad of this graph, which the caller drops as a whole.
  void Skip(std::optional<rdf::Term> graph) { skipped_ = std::move(graph); }

  // Later reads see the dataset at `at`. This must come before the first read.
  Task<Status> MoveTo(Timestamp at);

  Task<Status> AddMatches(std::vector<txn::ReadPattern> patterns,
                          privacy::Selection* selection) override;
  Task<Status> AddNested(privacy::Selection* selection) override;

  // Reads the whole dataset, and returns the erased terms that its quads name.
  Task<StatusOr<privacy::TermSet>> FindErased(const privacy::ErasedTerms& erased);

  // Returns the quads that nest a term for which AddNested has searched.
  std::vector<rdf::Quad> Nested() const;

 private:
  Task<Status> Visit(ChangesRequest request, std::function<Status(Toggle&)> visit);
  // Applies the request's toggles to `nested_`.
  Task<Status> FollowNested(ChangesRequest request);

  const FeatureContext& context_;
  const std::function<bool()> given_up_;
  std::unique_ptr<HiddenQuads> copies_;
  std::optional<rdf::Term> skipped_;
  Timestamp at_;
  privacy::TermSet searched_;
  // These are stored quads, among which there may be dots.
  std::set<rdf::Quad> nested_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_CLUSTER_QUADS_H_
