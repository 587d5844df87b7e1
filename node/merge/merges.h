// The service of mergeable graphs (docs/merging.md). It owns the other classes of this room, and
// carries out the commands of operators. The caller has checked their rights.
#ifndef QUADRAFT_NODE_MERGE_MERGES_H_
#define QUADRAFT_NODE_MERGE_MERGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/auth/access.h"
#include "node/merge/mergeable_copies.h"
#include "node/merge/pages.h"
#include "node/privacy/pages.h"

namespace quadraft::node::merging {

class Merges : public TermHolder {
 public:
  // A leave repeats its last push this often if the graph keeps changing.
  static constexpr int kLeaveAttemptsMax = 3;

  explicit Merges(const FeatureContext& context) : context_(context) {}

  Lifecycle& lifecycle() { return lifecycle_; }
  Site& site() { return site_; }

  Task<StatusOr<GraphFacts>> Describe(GraphPtr graph, bool with_digest);
  // Creates the graph with the peer's policies if it is missing, and adds or changes the peer.
  Task<Status> Join(MergeableName name, proto::MergePeer peer);
  // An empty IRI or URL stands for all. A graph that a restore has paused resumes.
  Task<StatusOr<std::vector<RoundReport>>> Sync(MergeableName name, std::string url);
  Task<Status> ForgetPeer(MergeableName name, std::string url);
  Task<Status> ForgetVisitor(MergeableName name, merge::SiteName visitor);
  // Returns the visitors, and the peers that this site pushes to, which lack some of its erasures.
  Task<StatusOr<std::vector<UnconfirmedSite>>> UnconfirmedSites();
  // Returns the number of removed quads. Without `force`, a peer must first have all of them.
  Task<StatusOr<uint64_t>> Leave(MergeableName name, bool force);
  // For these two, an empty URL stands for the first peer. `at` gets this site's timestamp.
  Task<StatusOr<std::string>> Differences(MergeableName name, std::string url, Timestamp* at);
  Task<StatusOr<std::vector<RoundReport>>> Rejoin(MergeableName name, std::string url,
                                                  std::optional<Timestamp> unchanged_since);
  Task<StatusOr<Conflicts>> ConflictsOf(GraphPtr graph, size_t listed_max, MonotonicTime deadline);
  // Returns the content of urn:quadraft:conflicts for the graphs that `by` may read.
  Task<StatusOr<std::vector<rdf::Quad>>> ConflictTriples(PrincipalPtr by, MonotonicTime deadline);

  void OnRecordsChanged() override { peers_.ForgetFormerPeers(); }
  Holder holder() const override { return Holder::kMergeableGraphs; }
  std::unique_ptr<HiddenQuads> Hidden(std::string_view only_in,
                                      const privacy::DatasetLimit& limit) override {
    return std::make_unique<MergeableCopies>(GraphsOf(context_).All(), only_in, limit);
  }
  Task<Status> AddToErasure(ErasureAttempt& attempt) override {
    return ShareErasure(GraphsOf(context_), attempt);
  }
  void ForgetErased() override;
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;

 private:
  // Returns this site's timestamp at which a peer has all of its writes, or at which it has no
  // dots.
  Task<StatusOr<Timestamp>> HandOver(GraphPtr graph);
  Task<Status> CheckIsAnotherSite(GraphPtr graph, Endpoint& other);

  const FeatureContext& context_;
  Lifecycle lifecycle_{context_};
  Surveys surveys_{context_};
  Meetings meetings_{context_};
  Site site_{context_, lifecycle_, surveys_, meetings_};
  Peers peers_{context_, site_, lifecycle_, meetings_};
};

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_MERGES_H_
