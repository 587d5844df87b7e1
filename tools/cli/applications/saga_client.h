// What `quadraft saga` and `quadraft trigger` share: their requests, and the table of triggers.
#ifndef QUADRAFT_TOOLS_CLI_APPLICATIONS_SAGA_CLIENT_H_
#define QUADRAFT_TOOLS_CLI_APPLICATIONS_SAGA_CLIENT_H_

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

class SagaClient {
 public:
  SagaClient(Env& env, std::vector<std::string> endpoints, const ClientCommon& common)
      : client_(env, std::move(endpoints)), timeout_(seconds(common.timeout_s)) {}

  // Returns the JSON of a successful answer, or an empty object if the answer has no body. The node
  // may take `wait` longer than the command's timeout.
  Task<StatusOr<nlohmann::json>> Send(std::string method, std::string path, std::string query,
                                      std::string body = {}, Duration wait = {});

 private:
  ClusterClient client_;
  const Duration timeout_;
};

// Runs `command` with a client. It returns the command's exit code, or that of its error.
using SagaCommand = std::function<Task<StatusOr<int>>(SagaClient&)>;
int RunSagaCommand(const ClientCommon& common, bool only_reads, const SagaCommand& command);

// Returns a member of an answer as text, or "-" if it is missing.
std::string SagaField(const nlohmann::json& object, const char* name);
// Returns an array of an answer, which is empty if it is missing.
nlohmann::json SagaArray(const nlohmann::json& object, const char* name);
void PrintTriggers(const nlohmann::json& page);
void AddTriggerCommand(CLI::App* app, const AddCommonOptions& common, std::function<int()>* runner);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_APPLICATIONS_SAGA_CLIENT_H_
