#include "tools/cli/common/dry_run.h"

#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// Returns the first endpoint that answers, provided that its program knows dry runs.
Task<StatusOr<std::string>> FindNodeWithDryRuns(Env& env, const ClientCommon& common) {
  QR_CO_ASSIGN_OR_RETURN(const std::vector<std::string> endpoints, ParseEndpoints(common.endpoint));
  EndpointFailures failures;
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, std::vector<std::string>(1, endpoint));
    http::Request request = RequestTo("GET", "/openapi.json");
    const auto api = co_await client.Send(std::move(request), seconds(common.timeout_s));
    const Status failure = api.ok() ? ErrorOf(*api) : api.status();
    if (failure.ok() && api->body.find("schemas/DryRun") != std::string::npos) co_return endpoint;
    const bool is_old = failure.ok() || (api.ok() && api->status == 404);
    failures.Add(endpoint, is_old ? FailedPrecondition("the node's program is too old for this dry "
                                                       "run, so nothing was asked")
                                  : failure);
  }
  co_return failures.Summary();
}

void PrintSentences(const nlohmann::json& run, const char* key, std::string_view lead) {
  if (!run.contains(key)) return;
  for (const nlohmann::json& sentence : run[key]) {
    if (sentence.is_string()) std::cout << lead << sentence.get<std::string>() << "\n";
  }
}

}  // namespace

Task<int> ShowDryRun(Env& env, const ClientCommon& common, http::Request request,
                     std::string output) {
  const StatusOr<std::string> endpoint = co_await FindNodeWithDryRuns(env, common);
  if (!endpoint.ok()) co_return ComplainOfRead(endpoint.status());
  ClusterClient client(env, std::vector<std::string>(1, *endpoint));
  StrAppend(&request.query, request.query.empty() ? "" : "&", "dry-run=true");
  const auto response = co_await client.Send(std::move(request), seconds(common.timeout_s));
  const Status failure = response.ok() ? ErrorOf(*response) : response.status();
  if (!failure.ok()) co_return ComplainOfRead(failure);
  const auto run = nlohmann::json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!run.contains("dry_run")) co_return Complain(DataLoss("the answer is not a dry run"));
  if (output == "json") {
    std::cout << run.dump(2) << "\n";
    co_return 0;
  }
  PrintSentences(run, "effects", "");
  PrintSentences(run, "warnings", "Warning: ");
  std::cout << "This was a dry run, so nothing was changed.\n";
  co_return 0;
}

}  // namespace quadraft::cli
