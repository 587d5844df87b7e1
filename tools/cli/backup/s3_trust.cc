#include "tools/cli/backup/s3_trust.h"

#include <utility>

#include "net/env/epoll_env.h"
#include "net/env/tcp_network.h"
#include "net/tls/context.h"

namespace quadraft::cli {
namespace {

class S3TrustEnv : public Env, private Network {
 public:
  // `tls` is null on a system without authorities.
  S3TrustEnv(net::EpollEnv& env, std::unique_ptr<net::TlsContext> tls, bool exclusive)
      : env_(env), tls_(std::move(tls)), exclusive_(exclusive) {}

  Clock& clock() override { return env_.clock(); }
  Executor& executor() override { return env_.executor(); }
  Network& network() override { return *this; }
  Disk& disk() override { return env_.disk(); }
  Random& random(std::string_view name) override { return env_.random(name); }
  std::string Secret(size_t bytes) override { return env_.Secret(bytes); }
  void Log(LogLevel level, std::string_view line) override { env_.Log(level, line); }

 private:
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
    if (tls_ == nullptr || !address.starts_with(kTlsScheme))
      return env_.network().Connect(address, std::move(done));
    // The handler keeps the context alive, because a handshake may outlast this object.
    auto connected = [&env = env_, tls = tls_, exclusive = exclusive_,
                      address = std::string(address),
                      done = std::move(done)](StatusOr<std::unique_ptr<Stream>> stream) mutable {
      const bool untrusted =
          Message(stream.status()).find("CERTIFICATE_VERIFY_FAILED") != std::string::npos;
      if (untrusted && !exclusive) return env.network().Connect(address, std::move(done));
      done(std::move(stream));
    };
    net::TcpConnect(env_.loop(), address.substr(kTlsScheme.size()), std::move(connected), {},
                    tls_.get());
  }

  net::EpollEnv& env_;
  const std::shared_ptr<net::TlsContext> tls_;
  const bool exclusive_;
};

}  // namespace

StatusOr<std::unique_ptr<Env>> WithS3Trust(Env& env, const std::string& ca_bundle) {
  auto trusting = WithOwnTls(env, {.authorities = ca_bundle});
  if (!trusting.ok()) return Annotate(trusting.status(), "s3: AWS_CA_BUNDLE");
  return trusting;
}

StatusOr<std::unique_ptr<Env>> WithOwnTls(Env& env, const net::TlsFiles& files) {
  auto* const real = dynamic_cast<net::EpollEnv*>(&env);
  if (real == nullptr) return InvalidArgument("TLS needs a real network");
  auto tls = net::TlsContext::Load(net::TlsUse::kClient, files, real->tls_policy());
  if (!tls.ok() && files != net::TlsFiles()) return tls.status();
  return std::unique_ptr<Env>(std::make_unique<S3TrustEnv>(
      *real, tls.ok() ? *std::move(tls) : nullptr, /*exclusive=*/!files.authorities.empty()));
}

}  // namespace quadraft::cli
