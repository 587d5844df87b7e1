#include "tools/cli/applications/saga_client.h"

#include <utility>

#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

Task<int> SagaFlow(Env& env, const ClientCommon& common, bool only_reads,
                   const SagaCommand& command) {
  auto endpoints = ParseEndpoints(common.endpoint);
  if (!endpoints.ok()) co_return Complain(endpoints.status()), 2;
  SagaClient client(env, *std::move(endpoints), common);
  const StatusOr<int> code = co_await command(client);
  if (code.ok()) co_return *code;
  co_return only_reads ? ComplainOfRead(code.status()) : Complain(code.status());
}

}  // namespace

Task<StatusOr<nlohmann::json>> SagaClient::Send(std::string method, std::string path,
                                                std::string query, std::string body,
                                                Duration wait) {
  http::Request request;
  request.method = std::move(method);
  request.path = std::move(path);
  request.query = std::move(query);
  if (!body.empty()) request.headers.emplace_back("content-type", "application/json");
  request.body = std::move(body);
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client_.Send(std::move(request), timeout_ + wait));
  QR_CO_RETURN_IF_ERROR(ErrorOf(response));
  if (response.body.empty()) co_return nlohmann::json::object();
  nlohmann::json answer = nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  if (!answer.is_object()) co_return DataLoss("the node's answer is not a JSON object");
  co_return answer;
}

int RunSagaCommand(const ClientCommon& common, bool only_reads, const SagaCommand& command) {
  return RunFlow(common, [&](Env& env) { return SagaFlow(env, common, only_reads, command); });
}

std::string SagaField(const nlohmann::json& object, const char* name) {
  if (!object.is_object() || !object.contains(name)) return "-";
  const nlohmann::json& value = object[name];
  return value.is_string() ? value.get<std::string>() : value.dump();
}

nlohmann::json SagaArray(const nlohmann::json& object, const char* name) {
  const bool found = object.is_object() && object.contains(name) && object[name].is_array();
  return found ? object[name] : nlohmann::json::array();
}

}  // namespace quadraft::cli
