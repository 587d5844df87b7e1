// Logins that an operator's program judges (the setting auth-command).
//
//   StatusOr<auth::Principal> by = co_await command.ByPassword("alice", password);
//
// The program reads one line of JSON on its standard input, and answers by its exit code:
//
//   {"kind":"password","user":"alice","password":"..."}  or  {"kind":"token","token":"..."}
//
//   0  The credential is valid, and the output is {"user": "alice", "groups": ["staff"]}.
//   1  The credential is refused.
//
// Anything else is a failure, which admits nobody. Requests with the same credential share one run.
// The runs have their own bound, so a program that hangs does not delay the cluster's own
// passwords. Logins caches the results and throttles guesses. Use this on the event loop only.
#ifndef QUADRAFT_NODE_AUTH_EXTERNAL_COMMAND_H_
#define QUADRAFT_NODE_AUTH_EXTERNAL_COMMAND_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "core/auth/principal.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "node/auth/logins.h"
#include "node/base/signal.h"

namespace quadraft::node {

// This object must be owned by a shared_ptr, since a run may outlive it.
class CommandLogins : public std::enable_shared_from_this<CommandLogins> {
 public:
  // How many programs may run at once, and how many requests may wait for an answer.
  static constexpr size_t kRunningMax = 4, kWaitingMax = 256;
  // How long a request waits for its turn and its answer together.
  static constexpr Duration kAnswerTimeout = seconds(15);
  // How much of a failed program's standard error goes into the log.
  static constexpr size_t kLoggedErrorBytesMax = 500;

  CommandLogins(Env& env, LoginOptions::RunCommand run);

  // Both return Unauthenticated for a refusal, ResourceExhausted if too many requests are waiting,
  // and Unavailable if the program failed or took too long. The reason for a failure is logged.
  Task<StatusOr<auth::Principal>> ByPassword(std::string user, std::string password);
  Task<StatusOr<auth::Principal>> ByToken(std::string token);

 private:
  struct Question {
    std::string input, proof;
    // The password or the token, which the log must not show.
    std::string credential;
  };
  struct Run;

  Task<StatusOr<auth::Principal>> Ask(Question question);
  std::shared_ptr<Run> Start(const Question& question);
  void Finish(Run& run);

  Env& env_;
  const LoginOptions::RunCommand run_;
  // The programs that are running, by their input.
  std::map<std::string, std::shared_ptr<Run>> running_;
  Signal finished_;
  // Each waiting request holds a copy, so the use count is right even if a request is cancelled.
  const std::shared_ptr<int> waiting_ = std::make_shared<int>();
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_EXTERNAL_COMMAND_H_
