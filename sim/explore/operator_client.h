// A process that sends one HTTP request at a time on behalf of a run's phases, such as the request
// for a backup.
//
//   OperatorClient client(&world);
//   QR_RETURN_IF_ERROR(client.Send(clock, address, {.method = "GET", .path = "/backup"}, timeout));
//   if (client.succeeded()) ... client.answer() ...
#ifndef QUADRAFT_SIM_EXPLORE_OPERATOR_CLIENT_H_
#define QUADRAFT_SIM_EXPLORE_OPERATOR_CLIENT_H_

#include <optional>
#include <string>

#include "core/http/message.h"
#include "sim/explore/scenario.h"
#include "sim/world/world.h"

namespace quadraft::sim {

class OperatorClient {
 public:
  // Adds a process to `world`, which outlives this object and has no other such client.
  explicit OperatorClient(World* world);
  OperatorClient(const OperatorClient&) = delete;
  OperatorClient& operator=(const OperatorClient&) = delete;
  ~OperatorClient();

  // Lets time pass until the request is answered or has failed. The result is that of `clock`.
  Status Send(RunClock& clock, std::string address, http::Request request, Duration timeout);

  // Whether the last request was answered with 200.
  bool succeeded() const { return response_->ok() && (*response_)->status == 200; }
  // The status of the last answer, or zero if none came.
  int status() const { return response_->ok() ? (*response_)->status : 0; }
  // The body of the last answer, or the reason why none came.
  std::string answer() const;

 private:
  std::unique_ptr<Program> Begin(Env& env);

  Process& process_;
  std::string address_;
  http::Request request_;
  Duration timeout_{0};
  std::optional<StatusOr<http::Response>> response_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_OPERATOR_CLIENT_H_
