#include "tools/cli/common/json_request.h"

#include <algorithm>
#include <iostream>

#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

Task<int> ExitCodeOfCommand(CommandClient client, bool only_reads, const ClientCommand& command) {
  const StatusOr<int> code = co_await command(client);
  if (code.ok()) co_return *code;
  co_return only_reads ? ComplainOfRead(code.status()) : Complain(code.status());
}

}  // namespace

StatusOr<nlohmann::json> JsonOf(const http::Response& response) {
  QR_RETURN_IF_ERROR(ErrorOf(response));
  nlohmann::json answer = nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  if (!answer.is_structured()) return DataLoss("the node's answer is not JSON");
  return answer;
}

StatusOr<nlohmann::json> JsonObjectOf(const http::Response& response, bool may_be_empty) {
  QR_RETURN_IF_ERROR(ErrorOf(response));
  if (may_be_empty && response.body.empty()) return nlohmann::json::object();
  StatusOr<nlohmann::json> answer = JsonOf(response);
  if (answer.ok() && answer->is_object()) return answer;
  return DataLoss("the node's answer is not a JSON object");
}

Task<StatusOr<http::Response>> Fetch(ClusterClient& client, http::Request request,
                                     Duration timeout) {
  QR_CO_ASSIGN_OR_RETURN(auto response, co_await client.Send(std::move(request), timeout));
  QR_CO_RETURN_IF_ERROR(ErrorOf(response));
  co_return response;
}

Task<StatusOr<std::string>> FetchBody(ClusterClient& client, http::Request request,
                                      Duration timeout) {
  QR_CO_ASSIGN_OR_RETURN(auto response, co_await Fetch(client, std::move(request), timeout));
  co_return std::move(response.body);
}

Task<StatusOr<nlohmann::json>> FetchJson(ClusterClient& client, http::Request request,
                                         Duration timeout) {
  QR_CO_ASSIGN_OR_RETURN(const auto response, co_await client.Send(std::move(request), timeout));
  co_return JsonOf(response);
}

Task<StatusOr<nlohmann::json>> CommandClient::FetchObject(http::Request request, Duration wait,
                                                          bool may_be_empty) {
  QR_CO_ASSIGN_OR_RETURN(const auto response, co_await Fetch(std::move(request), wait));
  co_return JsonObjectOf(response, may_be_empty);
}

Task<StatusOr<nlohmann::json>> CommandClient::Send(std::string method, std::string path,
                                                   std::string query, std::string body,
                                                   Duration wait) {
  http::Request request = RequestTo(std::move(method), std::move(path), std::move(query));
  if (!body.empty()) request.headers.emplace_back("content-type", "application/json");
  request.body = std::move(body);
  return FetchObject(std::move(request), wait, /*may_be_empty=*/true);
}

int RunOnCluster(const ClientCommon& common,
                 const std::function<Task<int>(Env&, std::vector<std::string>)>& flow) {
  const auto endpoints = ParseEndpoints(common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  return RunFlow(common, [&](Env& env) { return flow(env, *endpoints); });
}

int RunCommand(const ClientCommon& common, bool only_reads, const ClientCommand& command) {
  return RunOnCluster(common, [&](Env& env, std::vector<std::string> endpoints) {
    return ExitCodeOfCommand({env, std::move(endpoints), common}, only_reads, command);
  });
}

// A warning is a sentence, and HTTP joins repeated headers with commas.
std::vector<std::string> WarningsOf(const http::Headers& headers) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : headers) {
    if (name != "quadraft-warning") continue;
    for (size_t begin = 0; begin < value.size();) {
      const size_t end = std::min(value.find("., ", begin), value.size() - 1) + 1;
      warnings.push_back(value.substr(begin, end - begin));
      begin = end + 2;
    }
  }
  return warnings;
}

void PrintWarnings(const http::Headers& headers) {
  for (const std::string& warning : WarningsOf(headers))
    std::cerr << "quadraft: " << warning << "\n";
}

}  // namespace quadraft::cli
