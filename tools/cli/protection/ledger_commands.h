// The parts of `quadraft ledger` (docs/ledger.md). ledger_commands.cc has the command line and the
// requests to one cluster, ledger_verify.cc works offline, and ledger_cosign.cc talks to two.
#ifndef QUADRAFT_TOOLS_CLI_PROTECTION_LEDGER_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_PROTECTION_LEDGER_COMMANDS_H_

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/ledger/proof.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {

struct LedgerOptions {
  ClientCommon common;
  // For `verify`, the name is that of a file.
  std::string verb = "list", name, quad;
  std::vector<std::string> prefixes, cosigner_keys;
  bool default_graph = false, all_graphs = false, introduce = false, yes = false;
  std::string at, origin, cosigner, since, key, peer, peer_token_file;
  std::optional<uint64_t> leaf;
  uint64_t from = 0;
  std::string output = "table";
};

// Sends requests to one cluster, and returns the bodies of its successful answers.
class LedgerClient : public CommandClient {
 public:
  using CommandClient::CommandClient;

  Task<StatusOr<http::Response>> Send(std::string method, std::string path, std::string query,
                                      std::string type, std::string body);
  Task<StatusOr<std::string>> Get(std::string path, std::string query);
  Task<StatusOr<nlohmann::json>> GetJson(std::string path);
};

// Reads a proof, an extension or a checkpoint. "-" is standard input.
StatusOr<std::string> ReadLedgerFile(const std::string& path);
StatusOr<ledger::Note> ReadNoteOfFile(const std::string& path);

// Both print what they have found or done.
Status VerifyLedgerFile(const LedgerOptions& options);
Task<Status> CosignLedger(Env& env, LedgerClient& own, const LedgerOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PROTECTION_LEDGER_COMMANDS_H_
