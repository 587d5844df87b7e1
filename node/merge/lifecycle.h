// Takes this site's copy of a mergeable graph through its states:
//
//   STARTING -> ACTIVE <-> PAUSED      a restore draws a new name, and pauses the timed rounds
//                  \-> STOPPED         the site is a clone, was set back, or was recovered
//   any state -> LEAVING -> gone, or STARTING under a new name
//
// Each change of the record is conditional, and each step may be repeated. So any node may run
// them, and a crash between two steps loses nothing.
#ifndef QUADRAFT_NODE_MERGE_LIFECYCLE_H_
#define QUADRAFT_NODE_MERGE_LIFECYCLE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "node/merge/site_store.h"

namespace quadraft::node::merging {

class Lifecycle {
 public:
  // This bounds the attempts after conflicting changes of a record.
  static constexpr int kAttemptsMax = 8;
  // A site removes its copy in commits of at most this many quads or bytes.
  static constexpr size_t kQuadsPerRemoval = 50'000, kBytesPerRemoval = 16u << 20;

  explicit Lifecycle(const FeatureContext& context) : context_(context) {}

  // Returns false if the graph exists with equal policies.
  Task<StatusOr<bool>> Create(MergeableName name, merge::Policies policies);
  // Stores what `change` makes of the graph's present record.
  using Change = std::function<Status(GraphRecord&)>;
  Task<StatusOr<GraphPtr>> Modify(MergeableName name, Change change);
  // Does nothing unless the site still has the name that it has in `graph`.
  Task<Status> Stop(GraphPtr graph, std::string reason);

  // Returns true if the graph waits for Settle, which finishes a creation, renames a restored site,
  // and records a recovery.
  static bool IsUnsettled(const MergeableGraph& graph);
  Task<Status> Settle(MergeableName name);

  // The first closes a graph to writes and rounds. The second undoes that, unless the removal has
  // begun.
  static Status BeginLeaving(GraphRecord& record);
  Task<Status> Reopen(MergeableName name);
  // Both remove the site's copy and delete nothing elsewhere. They return Aborted, and remove
  // nothing, if the graph has changed after `unchanged_since`. Leave returns the number of quads.
  Task<StatusOr<uint64_t>> Leave(MergeableName name, std::optional<Timestamp> unchanged_since);
  Task<Status> StartAnew(MergeableName name, std::optional<Timestamp> unchanged_since);
  // Lets Leave remove a graph whose record cannot be read.
  Task<Status> AbandonIfDamaged(MergeableName name);

 private:
  Task<Status> Replace(GraphPtr old, GraphRecord record);
  Task<Status> Activate(GraphPtr graph);
  Task<Status> Rename(GraphPtr graph);
  // Returns the graph in the state LEAVING, once no write to it can commit any more.
  Task<StatusOr<GraphPtr>> Close(MergeableName name, std::optional<Timestamp> unchanged_since);
  Task<StatusOr<uint64_t>> Purge(GraphPtr graph);
  // Returns a commit that fails if the site begins to use the graph under another name.
  Task<StatusOr<OptimisticCommit>> RemovalOf(GraphPtr graph);
  // Deletes the quads of `from`, which may be a family, or those that `only` accepts. Returns the
  // number of users' quads among them.
  Task<StatusOr<uint64_t>> DeleteAll(GraphPtr graph, rdf::Term from,
                                     std::function<bool(const rdf::Quad&)> only);

  const FeatureContext& context_;
};

// Returns an error with the HTTP status 409 unless the two sites have equal policies.
Status CheckSamePolicies(const merge::Definition& here, const merge::Policies& other,
                         std::string_view whose);
// Returns the error for a peer that has this site's name.
Status SameName(merge::SiteName site);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_LIFECYCLE_H_
