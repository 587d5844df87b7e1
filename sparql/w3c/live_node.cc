// lint: allow determinism: these are real nodes, and each needs a thread for its event loop
#include "sparql/w3c/live_node.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <map>
#include <thread>
#include <utility>

#include "core/rdf/syntax.h"
#include "net/env/epoll_env.h"
#include "net/http/client.h"
#include "net/http/percent.h"
#include "net/http/server.h"
#include "node/node.h"
#include "node/testing/test_shards.h"

namespace quadraft::sparql::w3c {
namespace {

constexpr Duration kCallTimeout = seconds(20);
// Those that the suite's data is for; it names another one, too, which does not exist.
constexpr std::string_view kEndpoints[] = {"http://example.org/sparql", "http://example1.org/sparql", "http://example2.org/sparql"};

constexpr NodeId kAsked{1}, kHolder{2};

StatusOr<std::unique_ptr<net::EpollEnv>> CreateEnv(NodeId id, const std::string& folder) {
  net::EpollOptions options;
  options.node = id;
  options.data_dir = StrCat(folder, "/data", id);
  options.peer_listen = "127.0.0.1:0";
  options.offload_threads = 4;  // However few cores there are: what runs side by side is to be tried.
  options.log_level = LogLevel::kError;
  return net::EpollEnv::Create(std::move(options));
}

// The second founder of the elastic variant. It holds all shards, and runs on a thread of its own.
class ShardHolder {
 public:
  explicit ShardHolder(std::unique_ptr<net::EpollEnv> env) : env_(std::move(env)) {}
  ~ShardHolder() {
    env_->Stop();
    if (loop_.joinable()) loop_.join();
    env_->loop().Shutdown();
  }

  // Tells this node and the one of `asked` each other's address, and starts this one.
  Status Start(net::EpollEnv& asked, node::NodeOptions options) {
    asked.network().SetAddress(kHolder, env_->peer_address());
    env_->network().SetAddress(kAsked, asked.peer_address());
    node_ = std::make_unique<node::Node>(*env_, std::move(options));
    QR_RETURN_IF_ERROR(node_->Start());
    loop_ = std::thread([this] { env_->Run(); });
    return OkStatus();
  }

 private:
  const std::unique_ptr<net::EpollEnv> env_;
  std::unique_ptr<node::Node> node_;
  std::thread loop_;
};

class RealNode : public LiveNode {
 public:
  ~RealNode() override {
    holder_ = nullptr;
    if (env_ != nullptr) env_->loop().Shutdown();  // No worker may touch the node while it is destroyed.
    clients_.clear();
    node_ = nullptr;
    endpoints_ = nullptr;
    env_ = nullptr;
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }

  Status Open() {
    std::string folder = (std::filesystem::temp_directory_path() / "quadraft-w3c-XXXXXX").string();
    if (mkdtemp(folder.data()) == nullptr) return Unavailable("no temporary folder like ", folder);
    folder_ = folder;
    QR_ASSIGN_OR_RETURN(env_, CreateEnv(kAsked, folder));
    endpoints_ = std::make_unique<http::HttpServer>(*env_, http::ServerOptions{});
    QR_RETURN_IF_ERROR(endpoints_->Start("127.0.0.1:0", [this](http::Request request, http::ResponseWriter writer) {
      AnswerAsEndpoint(std::move(request), std::move(writer));
    }));
    if (node::TestIsElastic()) {
      QR_ASSIGN_OR_RETURN(auto env, CreateEnv(kHolder, folder));
      holder_ = std::make_unique<ShardHolder>(std::move(env));
      QR_RETURN_IF_ERROR(holder_->Start(*env_, OptionsOf(kHolder)));
    }
    node_ = std::make_unique<node::Node>(*env_, OptionsOf(kAsked));
    QR_RETURN_IF_ERROR(node_->Start());
    QR_RETURN_IF_ERROR(Clear());  // The update waits for the first leaders.
    for (const node::Shards::Part& part : node_->shards().all()) {
      if (part.shard->is_local() == node::TestIsElastic()) return Internal("shard ", part.id, " lies on the wrong node");
    }
    return OkStatus();
  }

  std::string address() const override { return node_->http_address(); }

  std::vector<StatusOr<http::Response>> CallAll(std::vector<http::Request> requests) override {
    std::vector<StatusOr<http::Response>> answers(requests.size(), Internal("no answer"));
    std::vector<std::unique_ptr<http::HttpClient>> clients;
    size_t left = requests.size();
    for (size_t i = 0; i < requests.size(); ++i) {
      clients.push_back(std::make_unique<http::HttpClient>(*env_, address(), http::ClientOptions{}));
      clients.back()->Send(std::move(requests[i]), {.timeout = kCallTimeout}, [&answers, &left, i](StatusOr<http::Response> response) {
        answers[i] = std::move(response);
        --left;
      });
    }
    while (left > 0) env_->RunOnce(milliseconds(100));
    return answers;
  }

 private:
  node::NodeOptions OptionsOf(NodeId id) const {
    node::NodeOptions node;
    node.id = id;
    node.voters = {kAsked};
    node.http_address = "127.0.0.1:0";
    node.shards = node::TestShards();
    node.kv = store::KvOptions::Small();
    for (size_t i = 0; i < std::size(kEndpoints); ++i) {
      node.remote.service_allow.push_back(StrCat(kEndpoints[i], "=http://", endpoints_->address(), "/", i));
    }
    if (node::TestIsElastic()) {
      node.voters.push_back(kHolder);
      node.placement.replicas = 1;
      if (id == kAsked) node.placement.locality.weight = 0;
    }
    return node;
  }

  // "/1" is the endpoint 1: its default graph is a named one of the node. Each request has a connection of its own, since one may
  // lead to the next.
  void AnswerAsEndpoint(http::Request request, http::ResponseWriter writer) {
    request.query = StrCat("default-graph-uri=", http::PercentEncode(StrCat("urn:endpoint:", request.path.substr(1))));
    request.path = "/sparql";
    const uint64_t number = ++last_client_;
    auto& client = clients_[number] = std::make_unique<http::HttpClient>(*env_, address(), http::ClientOptions{});
    auto answer = std::make_shared<http::ResponseWriter>(std::move(writer));
    client->Send(std::move(request), {.timeout = kCallTimeout}, [this, number, answer](StatusOr<http::Response> response) {
      if (response.ok()) {
        answer->Respond(*std::move(response)).IgnoreError();
      } else {
        answer->Abort(Message(response.status()));
      }
      env_->executor().Post([this, number] { clients_.erase(number); });
    });
  }

  std::filesystem::path folder_;
  std::unique_ptr<net::EpollEnv> env_;
  std::unique_ptr<http::HttpServer> endpoints_;
  std::unique_ptr<node::Node> node_;
  std::unique_ptr<ShardHolder> holder_;  // Null unless the variant is elastic.
  std::map<uint64_t, std::unique_ptr<http::HttpClient>> clients_;
  uint64_t last_client_ = 0;
};

Status CheckDone(const StatusOr<http::Response>& response) {
  if (!response.ok()) return response.status();
  return response->status / 100 == 2 ? OkStatus() : Internal("HTTP ", response->status, ": ", response->body);
}

}  // namespace

StatusOr<std::unique_ptr<LiveNode>> LiveNode::Start() {
  auto node = std::make_unique<RealNode>();
  QR_RETURN_IF_ERROR(node->Open());
  return std::unique_ptr<LiveNode>(std::move(node));
}

StatusOr<http::Response> LiveNode::Call(http::Request request) {
  std::vector<http::Request> requests;
  requests.push_back(std::move(request));
  return std::move(CallAll(std::move(requests)).front());
}

Status LiveNode::Clear() {
  return CheckDone(Call({.method = "POST", .path = "/sparql", .headers = {{"content-type", "application/sparql-update"}}, .body = "DROP ALL"}));
}

Status LiveNode::Add(const std::vector<rdf::Quad>& quads) {
  std::string body;
  for (const rdf::Quad& quad : quads) rdf::AppendNQuad(&body, quad);
  return CheckDone(Call({.method = "POST", .path = "/store", .headers = {{"content-type", "application/n-quads"}}, .body = std::move(body)}));
}

StatusOr<rdf::Term> LiveNode::GraphOfEndpoint(const std::string& endpoint) {
  const auto* found = std::find(std::begin(kEndpoints), std::end(kEndpoints), endpoint);
  if (found == std::end(kEndpoints)) return NotFound("no graph stands for the endpoint ", endpoint);
  return rdf::Term::Iri(StrCat("urn:endpoint:", found - std::begin(kEndpoints)));
}

}  // namespace quadraft::sparql::w3c
