#include "sim/explore/operator_client.h"

#include <memory>
#include <utility>

#include "net/http/client.h"

namespace quadraft::sim {
namespace {

constexpr NodeId kOperatorClientId{2001};

}  // namespace

OperatorClient::OperatorClient(World* world)
    : process_(world->AddProcess(kOperatorClientId, "operator",
                                 [this](Env& env) { return Begin(env); })) {}

OperatorClient::~OperatorClient() { process_.Crash(CrashKind::kKill); }

std::unique_ptr<Program> OperatorClient::Begin(Env& env) {
  auto program =
      std::make_unique<ProgramOf<http::HttpClient>>(env, address_, http::ClientOptions{});
  http::SendOptions options;
  options.timeout = timeout_;
  program->value.Send(
      std::move(request_), std::move(options),
      [this](StatusOr<http::Response> response) { response_ = std::move(response); });
  return program;
}

Status OperatorClient::Send(RunClock& clock, std::string address, http::Request request,
                            Duration timeout) {
  process_.Crash(CrashKind::kKill);
  address_ = std::move(address);
  request_ = std::move(request);
  timeout_ = timeout;
  response_.reset();
  process_.Start();
  return clock.Await(2 * timeout, "a request outlasts its timeout",
                     [this] { return response_.has_value(); });
}

std::string OperatorClient::answer() const {
  return response_->ok() ? (*response_)->body : Message(response_->status());
}

}  // namespace quadraft::sim
