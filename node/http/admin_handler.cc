#include "node/http/admin_handler.h"

#include <utility>

#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/base/service.h"
#include "node/http/dry_runs.h"
#include "node/http/parameters.h"
#include "node/http/reserved_graphs.h"
#include "node/http/settings_page.h"
#include "node/http/shards_page.h"
#include "node/placement/replicas_setting.h"
#include "node/txn/schema_guard.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kSettingPrefix = "/settings/";

}  // namespace

void AdminHandler::MembersPage(http::Request request, http::ResponseWriter writer) {
  if (request.method == "GET" || request.method == "HEAD") {
    return RespondJson(writer, parts_.members.Json());
  }
  const std::string accept = AcceptOf(request);
  auto decoded = DecodeMembersRequest(request.query);
  if (!decoded.ok()) return RespondError(writer, decoded.status(), accept);
  parts_.tasks.Spawn(ChangeMembers(*std::move(decoded), accept, std::move(writer)));
}

Task<void> AdminHandler::ChangeMembers(MembersRequest request, std::string accept,
                                       http::ResponseWriter writer) {
  const MonotonicTime deadline = parts_.env.clock().Now() + parts_.leader_timeout;
  const Status done = co_await parts_.members.Run(std::move(request), deadline);
  if (!done.ok()) {
    RespondError(writer, done, accept);
    co_return;
  }
  RespondJson(writer, parts_.members.Json());
}

void AdminHandler::ShardsPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  const auto fields = sparql::DecodeForm(request.query);
  if (!fields.ok()) return RespondError(writer, fields.status(), accept);
  StatusOr<std::string> body = std::string();
  if (fields->empty()) return parts_.tasks.Spawn(ListShards(std::move(writer)));
  if (fields->size() == 1 && fields->front().first == "subject") {
    body = ShardOfJson(parts_.shards, fields->front().second);
  } else {
    body = InvalidArgument("/shards takes one parameter: subject=IRI");
  }
  if (!body.ok()) return RespondError(writer, body.status(), accept);
  RespondJson(writer, *body);
}

void AdminHandler::PartitionerPage(http::Request request, http::ResponseWriter writer) {
  if (parts_.shards.awaits_directory())
    return RespondError(writer, Unavailable("this node does not know the partitioner yet; retry"),
                        AcceptOf(request));
  // A plan may have IRIs from any graph.
  if (const Status allowed = parts_.access.CheckReadsAll(request.by);
      !allowed.ok() && !parts_.shards.partitioner().is_hash())
    return RespondError(writer, allowed, AcceptOf(request));
  RespondJson(writer, EncodePartitionPlan(parts_.shards.partitioner().plan()));
}

Task<std::string> AdminHandler::AllShardsJson() {
  if (parts_.placement != nullptr && parts_.shards.coverage() != Shards::Coverage::kWholeDataset)
    co_return co_await parts_.placement->ShardsJson();
  co_return ShardsJson(parts_.shards, parts_.replicas);
}

Task<void> AdminHandler::ListShards(http::ResponseWriter writer) {
  std::string json = co_await AllShardsJson();
  RespondJson(writer, std::move(json));
}

void AdminHandler::SettingsPage(http::Request request, http::ResponseWriter writer) {
  if (request.path == "/settings")
    return RespondJson(writer, SettingsJson(parts_.settings.InForce()));
  const std::string accept = AcceptOf(request);
  const std::string_view name = std::string_view(request.path).substr(kSettingPrefix.size());
  const StatusOr<bool> dry_run = AsksForDryRun(request);
  if (!dry_run.ok()) return RespondError(writer, dry_run.status(), accept);
  if (name == "auth" && request.method == "PUT" && request.body.starts_with("required") &&
      !parts_.access.HasAdmin()) {
    return RespondError(writer, FailedPrecondition(kNoAdmin), accept);
  }
  auto change = SettingChange(
      name, request.method == "PUT" ? std::optional<std::string_view>(request.body) : std::nullopt);
  if (!change.ok()) return RespondError(writer, change.status(), accept);
  if (name == "entailment" && change->value &&
      parts_.shards.system().formats() < kFormatsWithApplications) {
    const Status refusal = FailedPrecondition(
        "older programs would answer without inference; run `quadraft upgrade finalize` first");
    return RespondError(writer, refusal, accept);
  }
  if (name == "enforce-shapes" && change->value == EncodeSettingValue({"false"}) &&
      EnforcesShapes(parts_.shards.system().state().records())) {
    const Status refusal = FailedPrecondition(
        "nothing was done: this cluster has stored shapes, so that graph cannot become an ordinary "
        "one again; DROP it to end the validation");
    return RespondError(writer, refusal, accept);
  }
  if (name == "replicas") {
    if (const Status allowed = CheckReplicasChange(parts_.shards, *change); !allowed.ok())
      return RespondError(writer, allowed, accept);
  }
  parts_.tasks.Spawn(ChangeSetting(*std::move(change), *dry_run, accept, std::move(writer)));
}

Task<void> AdminHandler::ChangeSetting(txn::RecordChange change, bool dry_run, std::string accept,
                                       http::ResponseWriter writer) {
  for (const SettingCheck& check : setting_checks_) {
    const Status allowed = co_await check(change);
    if (!allowed.ok()) co_return RespondError(writer, allowed, accept);
  }
  if (dry_run)
    co_return RespondJson(writer, DryRunOfSetting(change, parts_.settings, parts_.shards).Json());
  const std::string name = change.name.substr(kSettingRecords.size());
  std::vector<txn::RecordChange> changes;
  changes.push_back(std::move(change));
  const Status done = co_await parts_.metadata.Change(
      std::move(changes), parts_.env.clock().Now() + parts_.leader_timeout);
  if (!done.ok()) {
    RespondError(writer, done, accept);
    co_return;
  }
  // Other nodes may serve requests without a login under the old value until their leases end. A
  // tenth more allows for the drift of this node's clock.
  const bool changes_answers = (name == "auth" && parts_.access.required()) ||
                               name == "entailment" || name == "union-default-graph" ||
                               name == "union-in-updates";
  const std::optional<Duration> lease = parts_.shards.open_access_lease();
  if (changes_answers && lease) co_await Sleep(parts_.env.executor(), *lease * 11 / 10);
  RespondJson(writer, SettingsJson(parts_.settings.InForce()));
}

void AdminHandler::ReloadSettings(http::Request request, http::ResponseWriter writer) {
  StatusOr<std::string> report =
      FailedPrecondition("this node was not started by `quadraft start`");
  if (parts_.reload) report = parts_.reload();
  if (!report.ok())
    return RespondError(writer, report.status(), http::Find(request.headers, "accept"));
  RespondJson(writer, *report);
}

void AdminHandler::UpgradePage(http::Request request, http::ResponseWriter writer) {
  if (request.method != "POST") return parts_.tasks.Spawn(ReportUpgrade(std::move(writer)));
  const StatusOr<bool> dry_run = AsksForDryRun(request);
  if (!dry_run.ok()) return RespondError(writer, dry_run.status(), AcceptOf(request));
  parts_.tasks.Spawn(FinalizeUpgrade(*dry_run, AcceptOf(request), std::move(writer)));
}

Task<void> AdminHandler::FinalizeUpgrade(bool dry_run, std::string accept,
                                         http::ResponseWriter writer) {
  Status done;
  if (parts_.queries != nullptr && !parts_.storage.is_witness() &&
      parts_.replicas.formats() < kFormatsWithApplications) {
    const MonotonicTime deadline = parts_.env.clock().Now() + kReservedGraphsTimeout;
    done = co_await CheckNoReservedGraph(*parts_.snapshots, *parts_.queries, deadline,
                                         parts_.settings.Switch("enforce-shapes"));
  }
  if (done.ok() && dry_run) {
    done = co_await parts_.upgrade.CheckFinalize();
    if (done.ok()) co_return RespondJson(writer, DryRunOfUpgrade(parts_.replicas.formats()).Json());
  }
  if (done.ok())
    done = co_await parts_.upgrade.Finalize(parts_.env.clock().Now() + parts_.leader_timeout);
  if (!done.ok()) {
    RespondError(writer, done, accept);
    co_return;
  }
  co_await ReportUpgrade(std::move(writer));
}

Task<void> AdminHandler::ReportUpgrade(http::ResponseWriter writer) {
  const std::string report = co_await parts_.upgrade.Report();
  RespondJson(writer, report);
}

void AdminHandler::BackupPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  auto asked = DecodeBackupRequest(request.query);
  if (!asked.ok()) return RespondError(writer, asked.status(), accept);
  if (const Status allowed = parts_.access.CheckReadsAll(request.by); !allowed.ok())
    return RespondError(writer, allowed, accept);
  if (request.path == "/backup/log")
    return parts_.tasks.Spawn(parts_.backups.SendLog(asked->from, accept, std::move(writer)));
  if (request.path == "/backup/times")
    return parts_.tasks.Spawn(parts_.backups.SendTimes(accept, std::move(writer)));
  std::string codings(http::Find(request.headers, "accept-encoding"));
  if (request.path == "/backup/ranges") {
    return parts_.tasks.Spawn(parts_.backups.SendRanges(*std::move(asked), accept,
                                                        std::move(writer), std::move(codings)));
  }
  parts_.tasks.Spawn(parts_.backups.SendState(std::move(asked->base), std::move(asked->cluster),
                                              accept, std::move(writer), std::move(codings)));
}

void AdminHandler::DrainPage(http::Request request, http::ResponseWriter writer) {
  if (request.method == "POST") parts_.draining.Begin();
  if (request.method == "DELETE") parts_.draining.End();
  RespondJson(writer, parts_.draining.Json());
}

void AdminHandler::BackupDone(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(NoteBackup(AcceptOf(request), std::move(writer)));
}

Task<void> AdminHandler::NoteBackup(std::string accept, http::ResponseWriter writer) {
  const Clock& clock = parts_.env.clock();
  const std::string unix_s = StrCat(clock.WallNow().unix_us / 1'000'000);
  std::vector<txn::RecordChange> changes;
  changes.push_back({std::string(kLastBackupRecord), unix_s});
  const Status done =
      co_await parts_.metadata.Change(std::move(changes), clock.Now() + parts_.leader_timeout);
  if (!done.ok()) co_return RespondError(writer, done, accept);
  RespondJson(writer, StrCat("{\"last_backup\": ", unix_s, "}"));
}

}  // namespace quadraft::node
