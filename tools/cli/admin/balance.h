// quadraft cluster, which makes a cluster elastic, and quadraft balance, which steers its moves.
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_BALANCE_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_BALANCE_H_

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct GrowOptions {
  ClientCommon common;
  std::string verb;
  uint32_t replicas = 3;
  bool yes = false;
  std::string output = "table";
};
void AddCluster(CLI::App* app, const AddCommonOptions& common, GrowOptions* options);
int RunCluster(const GrowOptions& options);

struct BalanceOptions {
  ClientCommon common;
  std::string verb = "status";
  // The kinds of moves to pause or resume, or the id of the move to cancel.
  std::vector<std::string> words;
  std::string output = "table";
};
void AddBalance(CLI::App* app, const AddCommonOptions& common, BalanceOptions* options);
int RunBalance(const BalanceOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_BALANCE_H_
