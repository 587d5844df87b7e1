#include "node/placement/repartition_commands.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/placement/partitioner_records.h"
#include "core/placement/placer.h"
#include "core/placement/repartitions.h"
#include "node/base/dry_run.h"
#include "node/base/json_text.h"
#include "node/base/service.h"

namespace quadraft::node {
namespace {

// Returns the voters of each of `shards` even shards, on the nodes that are live now.
StatusOr<std::vector<std::vector<NodeId>>> PlaceTargets(placement::Directory directory,
                                                        const placement::Observations& seen,
                                                        const placement::Policy& policy,
                                                        uint64_t shards) {
  std::erase_if(directory.nodes, [&](const auto& entry) { return !seen.IsLive(entry.first); });
  if (const size_t holders = placement::CountHolders(directory); holders < policy.replicas) {
    return FailedPrecondition("the new shards need ", policy.replicas, " live nodes, and ", holders,
                              " can take one: `quadraft node list` shows which are silent");
  }
  const uint64_t most = std::min<uint64_t>(placement::ShardsMaxIn(directory, policy),
                                           RepartitionCommands::kShardsMax);
  if (shards > most)
    return InvalidArgument("a change can make at most ", most, " shards here, and not ", shards);
  directory.shards.clear();
  for (uint64_t i = 0; i < shards; ++i)
    directory.shards.push_back({.id = ShardId(i + 1), .buckets = EvenBucketRange(i, shards)});
  placement::PlaceInitially(policy, &directory);
  std::vector<std::vector<NodeId>> voters;
  voters.reserve(shards);
  for (placement::ShardRow& row : directory.shards) voters.push_back(std::move(row.voters));
  return voters;
}

Json RunningRepartitionJson(const placement::Repartition& change,
                            const Repartitioner::Progress& progress) {
  Json out = {{"id", change.id},
              {"shards", change.targets.size()},
              {"started", static_cast<uint64_t>(change.begun_unix_s)},
              {"stage", change.cancelled ? "cancelling" : progress.stage},
              {"share", RawJson(absl::StrFormat("%.2f", progress.share))},
              {"abandoned_attempts", progress.abandoned_attempts}};
  if (!progress.error.empty()) out["waits_for"] = progress.error;
  return out;
}

Json EndedRepartitionJson(const placement::EndedRepartition& last) {
  Json out = {{"id", last.id},
              {"started", static_cast<uint64_t>(last.begun_unix_s)},
              {"ended", static_cast<uint64_t>(last.ended_unix_s)},
              {"outcome", last.done            ? "done"
                          : last.error.empty() ? "cancelled"
                                               : "failed"}};
  if (!last.error.empty()) out["error"] = last.error;
  return out;
}

}  // namespace

bool RepartitionCommands::Handles(const proto::PlacementCommand& command) {
  return command.kind() >= proto::PlacementCommand::REPARTITION &&
         command.kind() <= proto::PlacementCommand::CANCEL_REPARTITION;
}

Task<StatusOr<std::string>> RepartitionCommands::Run(proto::PlacementCommand command) {
  if (command.kind() == proto::PlacementCommand::CANCEL_REPARTITION) {
    auto cancel = [&command](placement::Directory& directory) {
      return placement::CancelRepartition(command.why(), &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(cancel));
  } else if (command.kind() != proto::PlacementCommand::REPARTITION_STATUS) {
    co_return co_await Begin(std::move(command));
  }
  co_return StatusJson();
}

StatusOr<uint64_t> RepartitionCommands::AddChange(uint64_t shards,
                                                  placement::Directory* directory) const {
  if (!context_.shards.CheckServesData().ok())
    return FailedPrecondition("a backup is being restored: retry when that has ended");
  const placement::Observations seen = reports_.Observe();
  if (shards == 0) shards = std::min<uint64_t>(directory->shards.size(), kShardsMax);
  QR_ASSIGN_OR_RETURN(const auto voters, PlaceTargets(*directory, seen, reports_.policy(), shards));
  QR_RETURN_IF_ERROR(placement::BeginRepartition(voters, context_.UnixSeconds(), directory));
  uint64_t bytes = 0;
  for (const auto& [id, shard] : seen.shards) bytes += shard.bytes;
  std::map<NodeId, uint64_t> needed;
  for (const std::vector<NodeId>& nodes : voters) {
    for (const NodeId node : nodes) needed[node] += bytes / shards + 1;
  }
  for (const auto& [node, need] : needed) {
    const placement::NodeState state = seen.Of(node);
    if (state.disk_total_bytes == 0 || state.disk_free_bytes >= need) continue;
    return FailedPrecondition("node ", node, " needs about ", need, " bytes for its new shards, ",
                              "and has room for ", state.disk_free_bytes,
                              ": enlarge its disk, or add nodes");
  }
  return bytes * reports_.policy().replicas;
}

Task<StatusOr<std::string>> RepartitionCommands::Begin(proto::PlacementCommand command) {
  QR_CO_RETURN_IF_ERROR(
      CheckApplicationFormats(context_.replicas.formats(), "changes of the partitioner"));
  QR_CO_ASSIGN_OR_RETURN(const Partitioner partitioner, Partitioner::Parse(command.plan()));
  co_await reporter_.Refresh();
  if (!context_.leads() || !reports_.Complete())
    co_return Unavailable("the nodes have not reported to the new leader yet");
  const std::string_view name = partitioner.plan().name();
  if (command.kind() == proto::PlacementCommand::CHECK_REPARTITION) {
    placement::Directory after = context_.shards.directory();
    QR_CO_ASSIGN_OR_RETURN(const uint64_t bytes, AddChange(command.shards(), &after));
    DryRunReport run;
    run.effects = {
        StrCat("The cluster would copy its data into new shards under the partitioner ", name,
               ", and then delete the present ones. Their number would go from ",
               after.shards.size(), " to ", after.Targets().size(), "."),
        StrCat("The copy would take about ", (bytes >> 20) + 1, " MiB more on all disks together."),
        "All requests would wait for a moment while the new shards take over."};
    if (const uint64_t lost =
            placement::MakePlan(context_.shards.directory(), reports_.Observe(), reports_.policy())
                .shards_without_majority;
        lost > 0)
      run.warnings.push_back(
          StrCat("The change would wait, because ", lost, " of the shards have no majority."));
    if (partitioner.PlacesLike(context_.shards.partitioner()))
      run.warnings.emplace_back("The cluster has this partitioner already.");
    co_return run.Json();
  }
  std::vector<txn::RecordChange> plan;
  auto begin = [&](placement::Directory& directory) -> Status {
    QR_RETURN_IF_ERROR(AddChange(command.shards(), &directory).status());
    const uint64_t generation = directory.Targets().front().group.value();
    plan = placement::RecordsOfPartitioner(partitioner.WithGeneration(generation));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await context_.Edit(begin, &plan));
  context_.Log(StrCat("a change of the partitioner to ", name, " begins"));
  co_return StatusJson();
}

std::string RepartitionCommands::StatusJson() const {
  const placement::Directory& directory = context_.shards.directory();
  Json out = {{"by", context_.shards.partitioner().plan().name()},
              {"shards", directory.shards.size()}};
  if (directory.repartition)
    out["running"] = RunningRepartitionJson(*directory.repartition, driver_.progress());
  if (directory.last_repartition) out["last"] = EndedRepartitionJson(*directory.last_repartition);
  return JsonText(out);
}

}  // namespace quadraft::node
