#include "sparql/w3c/clusters.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "net/env/epoll_env.h"
#include "net/http/client.h"
#include "sparql/w3c/simulated_nodes.h"

namespace quadraft::sparql::w3c {
namespace {

constexpr int kTries = 200;
constexpr Duration kTimeout = seconds(20);

bool IsUpdate(const http::Request& request) {
  const bool reads = request.method == "GET" ||
                     http::Find(request.headers, "content-type") == "application/sparql-query";
  return !reads && request.path != "/sessions";
}

// Nothing was done, or nobody knows: in a session the same request may be sent again.
bool IsOpen(const StatusOr<http::Response>& response) {
  if (!response.ok()) return true;
  const int status = response->status;
  return status == 409 || status == 429 || status == 503 || status == 504 || status == 500;
}

class Processes : public Cluster {
 public:
  explicit Processes(std::vector<std::string> addresses) : addresses_(std::move(addresses)) {}
  Status Open() {
    net::EpollOptions options;
    options.log_level = LogLevel::kError;
    QR_ASSIGN_OR_RETURN(env_, net::EpollEnv::Create(std::move(options)));
    for (const std::string& address : addresses_)
      clients_.push_back(std::make_unique<http::HttpClient>(*env_, address, http::ClientOptions{}));
    return OkStatus();
  }

 protected:
  StatusOr<http::Response> Send(const http::Request& request) override {
    std::optional<StatusOr<http::Response>> answer;
    clients_[++calls_ % clients_.size()]->Send(
        request, {.timeout = kTimeout},
        [&answer](StatusOr<http::Response> response) { answer = std::move(response); });
    while (!answer) env_->RunOnce(milliseconds(100));
    return *std::move(answer);
  }
  void Pause() override { env_->RunOnce(milliseconds(50)); }

 private:
  const std::vector<std::string> addresses_;
  std::unique_ptr<net::EpollEnv> env_;
  std::vector<std::unique_ptr<http::HttpClient>> clients_;
  uint64_t calls_ = 0;
};

}  // namespace

std::vector<StatusOr<http::Response>> Cluster::CallAll(std::vector<http::Request> requests) {
  std::vector<StatusOr<http::Response>> answers;
  for (http::Request& request : requests) {
    if (uses_sessions_ && IsUpdate(request)) InSession(&request);
    answers.push_back(Persist(std::move(request)));
  }
  return answers;
}

StatusOr<http::Response> Cluster::Persist(http::Request request) {
  if (!authorization_.empty() && http::Find(request.headers, "authorization").empty())
    request.headers.emplace_back("authorization", authorization_);
  StatusOr<http::Response> answer = Internal("not sent");
  for (int i = 0; i < kTries; ++i) {
    answer = Send(request);
    if (!retries_ || !IsOpen(answer)) return answer;
    Pause();
  }
  return answer;
}

void Cluster::InSession(http::Request* request) {
  if (session_.empty() || session_owner_ != authorization_) {
    const auto opened = Persist({.method = "POST", .path = "/sessions"});
    if (opened.ok() && opened->status == 201)
      session_ = nlohmann::json::parse(opened->body)["session"].get<std::string>();
    session_owner_ = authorization_;
    sequence_ = 0;
  }
  request->headers.emplace_back("quadraft-session", session_);
  request->headers.emplace_back("quadraft-sequence", StrCat(++sequence_));
  request->headers.emplace_back("quadraft-acknowledged", StrCat(sequence_ - 1));
}

std::unique_ptr<LiveNode> SimulatedCluster(uint64_t seed, uint32_t shards) {
  return std::make_unique<SimulatedNodes>(
      SimulatedNodes::Options{.seed = seed, .shards = shards, .faults = true});
}

StatusOr<std::unique_ptr<LiveNode>> ClusterAt(std::vector<std::string> addresses) {
  auto cluster = std::make_unique<Processes>(std::move(addresses));
  QR_RETURN_IF_ERROR(cluster->Open());
  return std::unique_ptr<LiveNode>(std::move(cluster));
}

}  // namespace quadraft::sparql::w3c
