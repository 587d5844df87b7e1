// What `quadraft saga` and `quadraft trigger` share.
#ifndef QUADRAFT_TOOLS_CLI_APPLICATIONS_SAGA_CLIENT_H_
#define QUADRAFT_TOOLS_CLI_APPLICATIONS_SAGA_CLIENT_H_

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {

// These are the released names of what all commands now share.
using SagaClient = CommandClient;
using SagaCommand = ClientCommand;
inline int RunSagaCommand(const ClientCommon& common, bool only_reads, const SagaCommand& command) {
  return RunCommand(common, only_reads, command);
}
inline std::string SagaField(const nlohmann::json& object, const char* name) {
  return ValueAt(object, name);
}
inline nlohmann::json SagaArray(const nlohmann::json& object, const char* name) {
  return ArrayAt(object, name);
}

void PrintTriggers(const nlohmann::json& page);
void AddTriggerCommand(CLI::App* app, const AddCommonOptions& common, std::function<int()>* runner);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_APPLICATIONS_SAGA_CLIENT_H_
