// Builds the key indexes of an elastic cluster, and removes their old builds
// (docs/adr/0067-key-indexes.md). The leader of the system group takes each build through these
// states, and its successor goes on from the record:
//
//   announced --fence--> filling --shard by shard--> ready
//       any state --> retired --fence, delete the entries--> gone
#ifndef QUADRAFT_NODE_INDEXES_KEY_BUILDER_H_
#define QUADRAFT_NODE_INDEXES_KEY_BUILDER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/feature/catalog.h"
#include "node/feature/internal_quads.h"
#include "node/query/key_indexes.h"

namespace quadraft::node {

class KeyBuilder {
 public:
  explicit KeyBuilder(const FeatureContext& context);

  // Returns how far the index with this number is built, from 0 to 1. Returns nullopt in a classic
  // cluster, which has nothing to build because each of its nodes holds all shards.
  std::optional<double> ProgressOf(uint64_t index_number) const;

  // Returns Unavailable if a shard is known to be lost. The build could not end, and would make the
  // updates of other shards fail meanwhile.
  Status CheckCanBuild() const;
  // Adds the changes that stop updates from writing the entries of an index. A drop makes them
  // itself, because the job may be waiting for a lost shard.
  void AddRetirement(uint64_t index_number, RecordChanges* changes) const;

  // Compares the entries with the quads, and has the index built again if they differ. It gives up
  // soon after `wanted` has returned false. Returns FailedPrecondition if no build is ready.
  Task<StatusOr<proto::IndexVerification>> Verify(uint64_t index_number,
                                                  std::function<bool()> wanted);

 private:
  using Record = proto::KeyBuildRecord;
  using EntryVisitor = std::function<Task<Status>(std::vector<rdf::Quad> entries)>;

  // What the records lack: new builds for indexes, and the retirement of builds.
  struct Differences {
    std::vector<Record> missing;
    std::vector<std::string> obsolete;
    // These builds are live, and their indexes need them.
    std::set<std::string> kept;
  };
  Differences FindDifferences() const;
  // Returns the id of the build that needs the next step, or the empty text.
  std::string NextBuild() const;
  bool HasWork() const;
  txn::RecordChange Retiring(const std::string& id) const;

  Task<StatusOr<Duration>> Step(JobRun& run);
  Task<Status> Reconcile();
  Task<Status> Fence(std::vector<txn::ReadPattern> awaited);
  Task<Status> FillNextShard(KeyBuild build, JobRun& run);
  Task<Status> Remove(std::string id, JobRun& run);
  // Passes on the entries that the quads of `request` need, in parts that fit into a commit.
  Task<Status> VisitEntriesOf(const KeyBuild& build, ChangesRequest request, EntryVisitor visit);
  // Does nothing if the build is retired or gone.
  Task<Status> Edit(std::string id, std::function<void(Record*)> edit);

  const FeatureContext& context_;
  const InternalQuads quads_;
  const Catalog<Record> builds_;
  KeyIndexes indexes_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_KEY_BUILDER_H_
