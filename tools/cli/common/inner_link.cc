#include "tools/cli/common/inner_link.h"

#include <string>
#include <utility>

#include "net/env/epoll_env.h"
#include "net/env/stream_pair.h"

namespace quadraft::cli {
namespace {

// After Admit, the interim server has so long to finish the requests that it is reading.
constexpr Duration kInterimGrace = seconds(10);

// Owns the node's handler for new connections, so that none is accepted after it has gone.
class InnerListener : public Listener {
 public:
  InnerListener(std::shared_ptr<Network::AcceptHandler> accept, std::string address,
                std::unique_ptr<Listener> port)
      : accept_(std::move(accept)), address_(std::move(address)), port_(std::move(port)) {}
  std::string address() const override { return port_ != nullptr ? port_->address() : address_; }

 private:
  const std::shared_ptr<Network::AcceptHandler> accept_;
  const std::string address_;
  const std::unique_ptr<Listener> port_;
};

}  // namespace

// Passes every call on to another Env and its network.
class InnerLink::ForwardingEnv : public Env, public Network {
 public:
  explicit ForwardingEnv(net::EpollEnv& env) : env_(env) {}

  Clock& clock() override { return env_.clock(); }
  Executor& executor() override { return env_.executor(); }
  Network& network() override { return *this; }
  Disk& disk() override { return env_.disk(); }
  Random& random(std::string_view name) override { return env_.random(name); }
  std::string Secret(size_t bytes) override { return env_.Secret(bytes); }
  void Log(LogLevel level, std::string_view line) override { env_.Log(level, line); }

  void SetAddress(NodeId node, std::string_view address) override {
    env_.network().SetAddress(node, address);
  }
  void Send(NodeId to, Channel channel, std::string payload) override {
    env_.network().Send(to, channel, std::move(payload));
  }
  void OnMessage(Channel channel, MessageHandler handler) override {
    env_.network().OnMessage(channel, std::move(handler));
  }
  StatusOr<std::unique_ptr<Listener>> Listen(std::string_view address,
                                             AcceptHandler on_accept) override {
    return env_.network().Listen(address, std::move(on_accept));
  }
  void Connect(std::string_view address, ConnectHandler done) override {
    env_.network().Connect(address, std::move(done));
  }
  bool StartTls(std::unique_ptr<Stream> plain, ConnectHandler done) override {
    return env_.network().StartTls(std::move(plain), std::move(done));
  }
  size_t accepted_streams_max() const override { return env_.network().accepted_streams_max(); }
  void SetClusterId(std::string_view id) override { env_.network().SetClusterId(id); }
  Status CheckPeer(NodeId peer) const override { return env_.network().CheckPeer(peer); }

  net::EventLoop& loop() const { return env_.loop(); }

 private:
  net::EpollEnv& env_;
};

class InnerLink::ServerSide : public ForwardingEnv {
 public:
  ServerSide(net::EpollEnv& env, Disk* disk)
      : ForwardingEnv(env), disk_(disk != nullptr ? *disk : env.disk()) {}

  Disk& disk() override { return disk_; }

  // A node listens only for HTTP through its Env.
  StatusOr<std::unique_ptr<Listener>> Listen(std::string_view address,
                                             AcceptHandler on_accept) override {
    const auto accept = std::make_shared<AcceptHandler>(std::move(on_accept));
    accept_ = accept;
    std::unique_ptr<Listener> port;
    if (port_receiver_ != nullptr) {
      AcceptHandler route = [this](std::unique_ptr<Stream> stream) {
        port_receiver_->Accept(std::move(stream));
      };
      QR_ASSIGN_OR_RETURN(port, ForwardingEnv::Listen(address, std::move(route)));
    }
    return std::make_unique<InnerListener>(accept, std::string(address), std::move(port));
  }

  void Accept(std::unique_ptr<Stream> stream) {
    if (const auto accept = accept_.lock()) (*accept)(std::move(stream));
  }

  void RoutePortTo(ServerSide* receiver) { port_receiver_ = receiver; }

 private:
  Disk& disk_;
  std::weak_ptr<AcceptHandler> accept_;
  // If this is null, Listen opens no port.
  ServerSide* port_receiver_ = nullptr;
};

class InnerLink::ClientSide : public ForwardingEnv {
 public:
  ClientSide(net::EpollEnv& env, ServerSide& node) : ForwardingEnv(env), node_(node) {}

  void Connect(std::string_view /*address*/, ConnectHandler done) override {
    AcceptHandler accept = [&node = node_](std::unique_ptr<Stream> stream) {
      node.Accept(std::move(stream));
    };
    net::ConnectLoops(node_.loop(), std::move(accept), loop(), std::move(done));
  }

 private:
  ServerSide& node_;
};

InnerLink::InnerLink(net::EpollEnv& env, Disk* disk)
    : node_side_(std::make_unique<ServerSide>(env, disk)),
      interim_side_(std::make_unique<ServerSide>(env, disk)),
      interim_(*interim_side_, {}) {}

InnerLink::~InnerLink() = default;

Env& InnerLink::node_env() { return *node_side_; }

Status InnerLink::OpenPort(http::HttpServer::Handler interim) {
  node_side_->RoutePortTo(interim_side_.get());
  return interim_.Start(kInnerEndpoint, std::move(interim));
}

void InnerLink::Admit() {
  node_side_->RoutePortTo(node_side_.get());
  interim_.Stop(kInterimGrace, [] {});
}

std::unique_ptr<Env> InnerLink::ClientEnv(net::EpollEnv& env) {
  return std::make_unique<ClientSide>(env, *node_side_);
}

}  // namespace quadraft::cli
