#include "node/update/write_stages.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/internal_graph.h"
#include "node/auth/graph_use.h"
#include "node/auth/readable_graphs.h"
#include "node/query/key_indexes.h"
#include "node/update/dot_writes.h"
#include "node/update/key_stage.h"
#include "node/update/prepared_commit.h"
#include "node/update/shape_checks.h"
#include "node/update/stored_names.h"

namespace quadraft::node {
namespace {

class StoredNamesStage final : public WriteStage {
 public:
  explicit StoredNamesStage(const Mutations::Parts& parts) : parts_(parts) {}

  bool Concerns(const StagedWrite& write) const override {
    return !write.scope.dataset_id().empty();
  }
  Task<StatusOr<Next>> Apply(StagedWrite& write) override {
    const auto done = std::make_shared<Evaluated>(*std::move(write.result));
    Closure rename = [done, scope = write.scope] {
      *done = InStoredNames(scope.dataset_id(), std::move(*done));
    };
    co_await RunOverWriteSets(parts_.env.executor(), done->encoded.size(), std::move(rename));
    write.result = std::move(*done);
    co_return Next::kProceed;
  }
  // The dataset may have been dropped during a long evaluation. The next one then fails.
  StatusOr<bool> StillHolds(const StagedWrite& write) override {
    const Change& change = write.change();
    const std::string& name = change.request->by().dataset();
    if (name.empty() && change.optimistic == nullptr) return true;
    const txn::RecordTable& records = parts_.shards.system().state().records();
    if (name.empty()) return !HasLostItsDataset(change, write.scope, records);
    const auto record = FindDataset(records, name);
    return record && record->id == write.scope.dataset_id();
  }

 private:
  const Mutations::Parts& parts_;
};

class DotsStage final : public WriteStage {
 public:
  explicit DotsStage(DotWrites& dots) : dots_(dots) {}

  bool Concerns(const StagedWrite& write) const override {
    return dots_.Concerns(write.change(), *write.result);
  }
  Task<StatusOr<Next>> Apply(StagedWrite& write) override {
    const PendingUpdate& update = write.update;
    DotWrites::Source source{update.route == UpdateRoute::kCrossShard ? nullptr : &write.shard,
                             write.at, write.scope.rights()};
    QR_CO_ASSIGN_OR_RETURN(write.result,
                           co_await dots_.Complete(**update.change, *std::move(write.result),
                                                   std::move(source), update.deadline));
    co_return Next::kProceed;
  }
  StatusOr<bool> StillHolds(const StagedWrite& write) override {
    return dots_.SparesAll(*write.result);
  }

 private:
  DotWrites& dots_;
};

class UsedGraphsStage final : public WriteStage {
 public:
  bool Concerns(const StagedWrite& write) const override {
    return write.update.request->wants_graphs();
  }
  Task<StatusOr<Next>> Apply(StagedWrite& write) override {
    const Evaluated& done = *write.result;
    proto::MutationResponse& graphs = write.extras.emplace();
    graphs.set_graphs_read(GraphsReadBy(done.effect.reads, write.scope.rights().get()));
    graphs.set_graphs_written(GraphsWrittenBy(done.effect.writes, done.clear));
    write.unfinished.push_back(this);
    co_return Next::kProceed;
  }
  Task<void> Finish(StagedWrite& write, StatusOr<proto::MutationResponse>* response) override {
    if (response->ok() && write.extras->has_graphs_written()) (*response)->MergeFrom(*write.extras);
    co_return;
  }
};

class RoomStage final : public WriteStage {
 public:
  explicit RoomStage(const Mutations::Parts& parts) : parts_(parts) {}

  StatusOr<bool> StillHolds(const StagedWrite& write) override {
    if (write.update.route == UpdateRoute::kOneShard && QR_MUTANT("shard-update-ignores-full-disk"))
      return true;
    if (!write.change().exempt.room)
      QR_RETURN_IF_ERROR(CheckRoomFor(write.result->effect.writes, parts_));
    return true;
  }

 private:
  const Mutations::Parts& parts_;
};

// An erasure rewrites the state of sagas, and must do so on the full disk that it is to free.
bool OnlyReplacesInternalQuads(const txn::WriteSet& writes) {
  const auto is_internal = [](const rdf::Quad& quad) { return rdf::IsInternalGraph(quad.graph); };
  return writes.inserts.size() <= std::max<size_t>(writes.deletes.size(), 1) &&
         std::ranges::all_of(writes.inserts, is_internal);
}

// An abridged update lies in one shard, so any of its quads leads to that shard.
Status CheckRoomOfShards(const std::vector<rdf::Quad>& inserts, const Mutations::Parts& parts) {
  if (parts.disk_guard.AllHaveRoom()) return OkStatus();
  const Shards& shards = parts.shards;
  std::map<size_t, Status> full;
  for (size_t i = 0; i < shards.size(); ++i) {
    const placement::ShardRow& row = shards.directory().shards[i];
    Status room = parts.disk_guard.CheckRoomOf(row.id, row.voters, shards[i].leader());
    if (!room.ok()) full.emplace(i, std::move(room));
  }
  for (size_t i = 0; i < inserts.size() && !full.empty(); ++i) {
    if (i > 0 && shards.partitioner().KeepsTogether(inserts[i], inserts[i - 1])) continue;
    if (const auto found = full.find(shards.map().Of(inserts[i])); found != full.end())
      return found->second;
  }
  const std::shared_ptr<const KeyBuilds> builds = KeyIndexes(shards).InUse();
  return builds == nullptr ? OkStatus()
                           : CheckShardsOfEntries(*builds, inserts, shards.map(), full);
}

}  // namespace

Status CheckRoomFor(const txn::WriteSet& writes, const Mutations::Parts& parts) {
  if (writes.inserts.empty() || !parts.resources.check_room || OnlyReplacesInternalQuads(writes))
    return OkStatus();
  return parts.shards.elastic() ? CheckRoomOfShards(writes.inserts, parts)
                                : parts.resources.check_room();
}

std::vector<std::shared_ptr<WriteStage>> MakeWriteStages(const Mutations::Parts& parts,
                                                         DotWrites& dots,
                                                         std::shared_ptr<WriteStage> shapes) {
  return {std::make_shared<StoredNamesStage>(parts),
          std::make_shared<DotsStage>(dots),
          std::make_shared<UsedGraphsStage>(),
          std::move(shapes),
          NewKeyStage(parts),
          std::make_shared<RoomStage>(parts)};
}

Task<StatusOr<Evaluated>> RehearseStages(UpdateEvaluation& evaluation, ChangePtr change,
                                         const DatasetView& dataset, Evaluated done, bool commits,
                                         MonotonicTime deadline) {
  const std::string_view id = DatasetIdIn(dataset.rights.get());
  const bool renames = !id.empty() && (done.clear || WritesMergeableGraph(done.effect.writes));
  if (renames) done = InStoredNames(id, std::move(done));
  if (evaluation.dots().Concerns(*change, done)) {
    DotWrites::Source source{nullptr, dataset.at, dataset.rights};
    QR_CO_ASSIGN_OR_RETURN(done, co_await evaluation.dots().Complete(change, std::move(done),
                                                                     std::move(source), deadline));
  }
  if (renames) done = PartInDataset(id, done);
  if (commits && evaluation.shapes() != nullptr)
    QR_CO_RETURN_IF_ERROR(co_await evaluation.shapes()->DryRun(
        done, change->request->strict_shapes(), dataset.rights, deadline));
  co_return done;
}

}  // namespace quadraft::node
