#include "tools/cli/common/dry_run.h"

#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// Returns the body of one node's answer, or Unavailable if another node should be asked.
Task<StatusOr<std::string>> AskForDryRun(ClusterClient& client, http::Request request,
                                         Duration timeout) {
  http::Request describe = RequestTo("GET", "/openapi.json");
  QR_CO_ASSIGN_OR_RETURN(const http::Response api,
                         co_await client.Send(std::move(describe), timeout));
  if (api.status != 404) QR_CO_RETURN_IF_ERROR(ErrorOf(api));
  if (api.body.find("schemas/DryRun") == std::string::npos)
    co_return Unavailable("the node's program is too old for this dry run, so nothing was asked");
  StrAppend(&request.query, request.query.empty() ? "" : "&", "dry-run=true");
  QR_CO_ASSIGN_OR_RETURN(http::Response response,
                         co_await client.Send(std::move(request), timeout));
  QR_CO_RETURN_IF_ERROR(ErrorOf(response));
  co_return std::move(response.body);
}

Task<StatusOr<std::string>> AskAnyForDryRun(Env& env, const ClientCommon& common,
                                            http::Request request) {
  QR_CO_ASSIGN_OR_RETURN(const std::vector<std::string> endpoints, ParseEndpoints(common.endpoint));
  EndpointFailures failures;
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, std::vector<std::string>(1, endpoint));
    client.AskAsOneOf(endpoints.size());
    StatusOr<std::string> body = co_await AskForDryRun(client, request, seconds(common.timeout_s));
    if (!absl::IsUnavailable(body.status())) co_return body;
    failures.Add(endpoint, body.status());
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
  const StatusOr<std::string> body = co_await AskAnyForDryRun(env, common, std::move(request));
  if (!body.ok()) co_return ComplainOfRead(body.status());
  const auto run = nlohmann::json::parse(*body, nullptr, /*allow_exceptions=*/false);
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
