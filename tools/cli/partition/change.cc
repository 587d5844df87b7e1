#include "tools/cli/partition/change.h"

#include <algorithm>
#include <functional>
#include <iostream>
#include <string>
#include <utility>

#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr const char* kChangePath = "/partitioner/change";

using PartitionFlow = std::function<Task<Status>(PlacementClient&)>;

Task<int> RunWithClient(Env& env, const ClientCommon& common, const PartitionFlow& flow) {
  StatusOr<std::vector<std::string>> endpoints = ParseEndpoints(common.endpoint);
  if (!endpoints.ok()) co_return Complain(endpoints.status());
  PlacementClient client(env, *std::move(endpoints), common);
  const Status status = co_await flow(client);
  co_return status.ok() ? 0 : Complain(status);
}

int RunPartitionFlow(const PartitionOptions& options, const PartitionFlow& flow) {
  return RunFlow(options.common,
                 [&](Env& env) { return RunWithClient(env, options.common, flow); });
}

std::string RunningChangeText(const json& change) {
  std::string text =
      StrCat("Change ", NumberAt(change, "id"), " into ",
             Quantity(NumberAt(change, "shards"), "new shard"), ": ", StageText(change));
  if (const uint64_t abandoned = NumberAt(change, "abandoned_attempts"); abandoned > 0)
    StrAppend(&text, " (after ", Quantity(abandoned, "abandoned attempt"), " to switch)");
  return text + "\n";
}

std::string EndedChangeText(const json& last) {
  const std::string outcome = TextAt(last, "outcome");
  const std::string name = StrCat("change ", NumberAt(last, "id"));
  if (outcome == "failed") return StrCat(name, " has failed, because ", TextAt(last, "error"));
  if (outcome == "cancelled") return name + " was cancelled";
  return StrCat(name, " has taken ", NumberAt(last, "ended") - NumberAt(last, "started"), " s");
}

void PrintChange(const PartitionOptions& options, const json& status) {
  if (PrintsJson(options.output, status)) return;
  std::cout << "The cluster has " << Quantity(NumberAt(status, "shards"), "shard")
            << " and the partitioner " << TextAt(status, "by") << ".\n";
  if (status.contains("running")) {
    std::cout << RunningChangeText(status["running"]);
  } else if (status.contains("last")) {
    std::cout << "No change is under way, and " << EndedChangeText(status["last"]) << ".\n";
  }
}

Task<StatusOr<PlacementClient::Progress>> LookAtChange(PlacementClient& client, uint64_t id,
                                                       json* status) {
  QR_CO_ASSIGN_OR_RETURN(*status, co_await client.Get(kChangePath));
  const json running = status->value("running", json::object());
  if (NumberAt(running, "id") != id) co_return PlacementClient::Progress{.done = true};
  co_return PlacementClient::Progress{.text = RunningChangeText(running),
                                      .share = RealAt(running, "share")};
}

// Sends the request, and waits for the end of the change that the answer names.
Task<Status> SendAndAwait(PlacementClient& client, const PartitionOptions& options,
                          http::Request request) {
  const bool begins = request.method == "POST", waits = request.method != "GET";
  QR_CO_ASSIGN_OR_RETURN(json status, co_await client.Send(std::move(request)));
  if (!status.is_object()) co_return DataLoss("the answer does not describe a change");
  if (waits && !options.wait.no_wait && status.contains("running")) {
    const uint64_t id = NumberAt(status["running"], "id");
    PlacementClient::Look look = [&] { return LookAtChange(client, id, &status); };
    const Status waited = co_await client.Await(std::move(look), seconds(options.wait.wait_s));
    if (absl::IsAborted(waited)) {
      co_return Aborted("not done after ", options.wait.wait_s,
                        " s; the cluster goes on, and `quadraft partition status` shows how");
    }
    QR_CO_RETURN_IF_ERROR(waited);
    const json last = status.value("last", json::object());
    if (NumberAt(last, "id") != id)
      co_return Aborted("change ", id, " has ended, and another one has followed it");
    if (begins && TextAt(last, "outcome") != "done")
      co_return Aborted(EndedChangeText(last), "; the cluster keeps its partitioner and its data");
  }
  PrintChange(options, status);
  co_return OkStatus();
}

Task<Status> AskForPartitioning(PlacementClient& client, PresentPartitioning* present) {
  QR_CO_ASSIGN_OR_RETURN(const json change, co_await client.Get(kChangePath));
  QR_CO_ASSIGN_OR_RETURN(const json balance, co_await client.Get("/balance"));
  QR_CO_ASSIGN_OR_RETURN(const json plan, co_await client.Get("/partitioner"));
  QR_CO_ASSIGN_OR_RETURN(present->partitioner, Partitioner::Parse(plan.dump()));
  present->shards = static_cast<uint32_t>(NumberAt(change, "shards"));
  present->changing = change.contains("running");
  const json& paused = ArrayAt(balance, "paused");
  present->paused = std::find(paused.begin(), paused.end(), json("load")) != paused.end();
  co_return OkStatus();
}

}  // namespace

int ReadPresentPartitioning(const PartitionOptions& options, PresentPartitioning* present) {
  return RunPartitionFlow(
      options, [present](PlacementClient& client) { return AskForPartitioning(client, present); });
}

int ApplyPartitioner(const PartitionOptions& options, const Partitioner& partitioner,
                     uint32_t shards) {
  http::Request request =
      RequestTo("POST", kChangePath, shards == 0 ? "" : StrCat("shards=", shards));
  request.headers.emplace_back("content-type", "application/json");
  request.body = EncodePartitionPlan(partitioner.plan());
  if (options.dry_run) {
    return RunFlow(options.common, [&](Env& env) {
      return ShowDryRun(env, options.common, request, options.output);
    });
  }
  return RunPartitionFlow(
      options, [&](PlacementClient& client) { return SendAndAwait(client, options, request); });
}

int ShowOrCancelChange(const PartitionOptions& options) {
  const http::Request request = RequestTo(options.verb == "cancel" ? "DELETE" : "GET", kChangePath);
  return RunPartitionFlow(
      options, [&](PlacementClient& client) { return SendAndAwait(client, options, request); });
}

}  // namespace quadraft::cli
