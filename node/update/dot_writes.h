// The step of an update that keeps mergeable graphs (docs/adr/0045-mergeable-graphs.md). It follows
// the evaluation, and does one of three things:
//
// - It turns an update's writes to mergeable graphs into writes of their dots and shown quads.
// - It joins the dots that a round has brought with the present ones.
// - It makes DROP ALL and DROP NAMED spare the mergeable graphs.
//
// The first two read dots, and add those reads to the result. The usual validation then covers
// them.
#ifndef QUADRAFT_NODE_UPDATE_DOT_WRITES_H_
#define QUADRAFT_NODE_UPDATE_DOT_WRITES_H_

#include <memory>
#include <string_view>

#include "core/base/task.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

class Changes;
class MergeableGraphs;

// Returns true if a write set has a quad of a graph whose name is that of a mergeable one.
bool WritesMergeableGraph(const txn::WriteSet& writes);
// Returns true if plain data of the change may be such a quad.
bool DataNamesMergeableGraph(const Change& change);

class DotWrites {
 public:
  struct Source {
    // The leader of an update's only shard reads its own replica. Other updates leave this null,
    // and read at `at`.
    Shard* shard = nullptr;
    Timestamp at;
    // This is null if the user may do everything.
    std::shared_ptr<const auth::Rights> rights;
  };

  // The references must outlive this object.
  DotWrites(Env& env, Shards& shards, Changes* changes);
  ~DotWrites();

  MergeableGraphs& graphs() { return *graphs_; }
  bool HasGraphs();

  // Returns true if `done` must pass through Complete.
  bool Concerns(const Change& change, const Evaluated& done) const;
  // Call this after the attempt has begun. InvalidArgument means that the update mixes mergeable
  // and other graphs, breaks a policy, or inserts into a graph that was not created. Unavailable
  // means that a retry may succeed.
  Task<StatusOr<Evaluated>> Complete(ChangePtr change, Evaluated done, Source source,
                                     MonotonicTime deadline);
  // Returns false if a mergeable graph was created that `done` would empty.
  bool SparesAll(const Evaluated& done);

 private:
  struct Job;

  Evaluated Spare(Evaluated done);
  Task<Status> Run(std::shared_ptr<Job> job, Shard* shard);

  Env& env_;
  Shards& shards_;
  Changes* const changes_;
  const std::unique_ptr<MergeableGraphs> graphs_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_DOT_WRITES_H_
