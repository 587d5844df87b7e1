// Reads and writes what a site keeps for one mergeable graph in internal graphs, besides the dots:
//
//   merge/GRAPH            the version vector with its revision, the newest tags, and the meetings
//   merge/GRAPH/head@...   the last tag, in a graph whose name has that tag's timestamp
//
// Every subject there begins with the site's name, so a site with a new name starts afresh.
#ifndef QUADRAFT_NODE_MERGE_SITE_STORE_H_
#define QUADRAFT_NODE_MERGE_SITE_STORE_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/merge/version_vector.h"
#include "node/feature/internal_quads.h"
#include "node/merge/context.h"

namespace quadraft::node::merging {

struct SiteState {
  // Every transaction of a round raises this by one.
  uint64_t revision = 0;
  merge::VersionVector vector;
  // The last tag that the site has logged, with its timestamp. It is zero before the first.
  merge::Seen head;
  // These are the stored quads, which a commit has to replace.
  std::vector<rdf::Quad> vector_quads, head_quads;
};

class SiteStore : public InternalQuads {
 public:
  static constexpr Duration kCommitTimeout = seconds(120);

  SiteStore(const FeatureContext& context, GraphPtr graph)
      : InternalQuads(context, kCommitTimeout), context_(context), graph_(std::move(graph)) {}

  const FeatureContext& context() const { return context_; }
  const GraphPtr& graph() const { return graph_; }
  const rdf::Term& dot_family() const { return graph_->definition.dot_family; }
  // VisitShared, ReadFew and ReadDots return dots in this family, so that their hashes and messages
  // do not depend on the dataset.
  const rdf::Term& shared_family() const { return graph_->shared.dot_family; }
  rdf::Term StateGraph() const;
  rdf::Term HeadFamily() const;
  // Returns a subject or a predicate that belongs to `site`.
  static rdf::Term NameAt(merge::SiteName site, std::string_view name);

  // Returns an empty commit that gets NotFound once the dataset has been dropped.
  OptimisticCommit NewCommit(Origin origin = Origin::kCluster) const;

  using Visitor = BatchVisitor;
  // These two do what VisitBatches and ReadDotsAt do.
  Task<StatusOr<bool>> VisitShared(ChangesRequest request, Visitor visit) const;
  Task<StatusOr<std::vector<rdf::Quad>>> ReadDots(std::span<const txn::ReadPattern> patterns,
                                                  Timestamp at, size_t dots_max) const;
  // Returns the request for all quads of `graph`, which may be a family, at `at`.
  static ChangesRequest AllOf(const rdf::Term& graph, Timestamp at);
  // Returns the request for the dots that differ between two timestamps.
  ChangesRequest ChangedDots(Timestamp since, Timestamp until) const;
  // Returns at most `toggles_max` toggles, or nullopt if there are more or their history is gone.
  Task<StatusOr<std::optional<std::vector<Toggle>>>> ReadFew(ChangesRequest request,
                                                             size_t toggles_max) const;

  Task<StatusOr<SiteState>> ReadState(Timestamp at) const;
  // Returns a commit that replaces `state`, as read at `at`, by the next revision with `vector`.
  OptimisticCommit Replacing(const SiteState& state, Timestamp at,
                             const merge::VersionVector& vector) const;
  rdf::Quad VectorQuad(merge::SiteName site, uint64_t revision,
                       const merge::VersionVector& vector) const;
  // Logs a tag after the one of `state`, as read at `at`, and returns the timestamp of the commit.
  Task<StatusOr<Timestamp>> LogTag(const SiteState& state, Timestamp at) const;
  // Returns false if this site has not logged the tag.
  Task<StatusOr<bool>> KnowsTag(merge::Tag tag, Timestamp at) const;

 private:
  void RemoveDatasetFrom(rdf::Term* graph) const;
  txn::ReadPattern PatternOf(std::string_view name, rdf::Term graph) const;

  const FeatureContext& context_;
  const GraphPtr graph_;
};

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_SITE_STORE_H_
