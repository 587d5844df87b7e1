// The paths with which operators run a cluster: members, shards, settings, upgrades, drains,
// backups.
#include <utility>

#include "node/auth/access.h"
#include "node/backup/backups.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/draining.h"
#include "node/cluster/members.h"
#include "node/cluster/strict_profile.h"
#include "node/cluster/upgrade.h"
#include "node/http/dry_runs.h"
#include "node/http/handlers.h"
#include "node/http/reserved_graphs.h"
#include "node/http/settings_page.h"
#include "node/http/shards_page.h"
#include "node/keys/keys.h"
#include "node/placement/controller.h"
#include "node/placement/replicas_setting.h"
#include "node/shard/storage.h"
#include "node/txn/schema_guard.h"

namespace quadraft::node {
namespace {

Status CheckSettingFits(const Front& node, std::string_view name, const txn::RecordChange& change) {
  if (name == "entailment" && change.value && node.system.formats() < kFormatsWithApplications) {
    return FailedPrecondition(
        "older programs would answer without inference; run `quadraft upgrade finalize` first");
  }
  if (name == "enforce-shapes" && change.value == EncodeSettingValue({"false"}) &&
      EnforcesShapes(node.records())) {
    return FailedPrecondition(
        "nothing was done: this cluster has stored shapes, so that graph cannot become an ordinary "
        "one again; DROP it to end the validation");
  }
  return name == "replicas" ? CheckReplicasChange(node.shards, change) : OkStatus();
}

HttpAnswer ChangeSetting(const Call& call, std::optional<std::string_view> value) {
  const Front& node = call.Get<Front>();
  const std::string& name = call.segment();
  if (name == "auth" && value && value->starts_with("required") && !node.access.HasAdmin())
    co_return FailedPrecondition(kNoAdmin);
  QR_CO_ASSIGN_OR_RETURN(const txn::RecordChange change, SettingChange(name, value));
  QR_CO_RETURN_IF_ERROR(CheckSettingFits(node, name, change));
  QR_CO_RETURN_IF_ERROR(co_await CheckProfileAllows(node.settings, change));
  QR_CO_RETURN_IF_ERROR(co_await call.Get<Keys>().CheckSetting(change));
  if (call.dry_run())
    co_return JsonTextResponse(DryRunOfSetting(change, node.settings, node.shards).Json());
  std::vector<txn::RecordChange> changes(1, change);
  QR_CO_RETURN_IF_ERROR(co_await node.metadata.Change(std::move(changes), call.Deadline()));
  // Other nodes may serve requests without a login under the old value until their leases end.
  const bool changes_answers = (name == "auth" && node.access.required()) || name == "entailment" ||
                               name == "union-default-graph" || name == "union-in-updates";
  if (changes_answers) co_await node.shards.OutlastOpenAccessLease();
  co_return co_await ListSettings(call);
}

}  // namespace

HttpAnswer ListMembers(const Call& call) {
  co_return JsonTextResponse(call.Get<Front>().members.Json());
}

HttpAnswer ChangeMembers(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(MembersRequest asked, DecodeMembersRequest(call.request.query));
  QR_CO_RETURN_IF_ERROR(co_await call.Get<Front>().members.Run(std::move(asked), call.Deadline()));
  co_return co_await ListMembers(call);
}

Task<std::string> AllShardsJson(const Front& node) {
  if (node.shards.coverage() != Shards::Coverage::kWholeDataset)
    co_return co_await node.placement.ShardsJson();
  co_return ShardsJson(node.shards, node.replicas);
}

HttpAnswer ListShards(const Call& call) {
  const Front& node = call.Get<Front>();
  if (call.Has("subject"))
    co_return JsonTextResponse(ShardOfJson(node.shards, call.Text("subject")));
  co_return JsonTextResponse(co_await AllShardsJson(node));
}

HttpAnswer ShowPartitioner(const Call& call) {
  const Shards& shards = call.Get<Front>().shards;
  if (shards.awaits_directory())
    co_return Unavailable("this node does not know the partitioner yet; retry");
  // A plan may have IRIs from any graph.
  if (!shards.partitioner().is_hash())
    QR_CO_RETURN_IF_ERROR(call.node.access.CheckReadsAll(call.by()));
  co_return JsonTextResponse(EncodePartitionPlan(shards.partitioner().plan()));
}

HttpAnswer ListSettings(const Call& call) {
  co_return JsonTextResponse(SettingsJson(call.Get<Front>().settings.InForce()));
}

HttpAnswer PutSetting(const Call& call) { return ChangeSetting(call, call.request.body); }

HttpAnswer RemoveSetting(const Call& call) { return ChangeSetting(call, std::nullopt); }

HttpAnswer ReloadSettings(const Call& call) {
  const auto& reload = call.Get<Front>().reload;
  if (!reload) co_return FailedPrecondition("this node was not started by `quadraft start`");
  co_return JsonTextResponse(reload());
}

HttpAnswer ReportUpgrade(const Call& call) {
  co_return JsonTextResponse(co_await call.Get<Front>().upgrade.Report());
}

HttpAnswer FinalizeUpgrade(const Call& call) {
  const Front& node = call.Get<Front>();
  if (!node.storage.is_witness() && node.replicas.formats() < kFormatsWithApplications) {
    QR_CO_RETURN_IF_ERROR(co_await CheckNoReservedGraph(node.snapshots, node.queries,
                                                        call.Now() + kReservedGraphsTimeout,
                                                        node.settings.Switch("enforce-shapes")));
  }
  if (call.dry_run()) {
    QR_CO_RETURN_IF_ERROR(co_await node.upgrade.CheckFinalize());
    co_return JsonTextResponse(DryRunOfUpgrade(node.replicas.formats()).Json());
  }
  QR_CO_RETURN_IF_ERROR(co_await node.upgrade.Finalize(call.Deadline()));
  co_return co_await ReportUpgrade(call);
}

HttpAnswer StreamBackup(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const auto asked, DecodeBackupRequest(call.request.query));
  QR_CO_RETURN_IF_ERROR(call.node.access.CheckReadsAll(call.by()));
  Backups& backups = call.Get<Front>().backups;
  const std::string_view path = call.request.path;
  const std::string accept = AcceptOf(call.request);
  const std::string codings(http::Find(call.request.headers, "accept-encoding"));
  call.node.tasks.Spawn(
      path == "/backup/log"     ? backups.SendLog(asked.from, accept, call.TakeWriter())
      : path == "/backup/times" ? backups.SendTimes(accept, call.TakeWriter())
      : path == "/backup/ranges"
          ? backups.SendRanges(asked, accept, call.TakeWriter(), codings)
          : backups.SendState(asked.base, asked.cluster, accept, call.TakeWriter(), codings));
  co_return Streamed();
}

HttpAnswer NoteBackup(const Call& call) {
  const Front& node = call.Get<Front>();
  const int64_t unix_s = node.WallNow().unix_us / 1'000'000;
  std::vector<txn::RecordChange> changes;
  changes.push_back({std::string(kLastBackupRecord), StrCat(unix_s)});
  QR_CO_RETURN_IF_ERROR(co_await node.metadata.Change(std::move(changes), call.Deadline()));
  co_return JsonResponse({{"last_backup", unix_s}});
}

HttpAnswer ShowDrain(const Call& call) {
  co_return JsonTextResponse(call.Get<Front>().drain.Json());
}

HttpAnswer BeginDrain(const Call& call) {
  call.Get<Front>().drain.Begin();
  return ShowDrain(call);
}

HttpAnswer EndDrain(const Call& call) {
  call.Get<Front>().drain.End();
  return ShowDrain(call);
}

}  // namespace quadraft::node
