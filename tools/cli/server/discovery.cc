#include "tools/cli/server/discovery.h"

#include <algorithm>
#include <utility>

#include "core/raft/configuration.h"
#include "net/env/address.h"
#include "tools/cli/discovery/consul.h"
#include "tools/cli/discovery/ec2.h"
#include "tools/cli/discovery/lookups.h"
#include "tools/cli/discovery/mdns.h"

namespace quadraft::cli {
namespace {

constexpr Duration kEagerFor = seconds(60);
constexpr Duration kAnnouncePause = seconds(2);

// A source is written as KIND:ARGUMENT.
std::pair<std::string_view, std::string_view> KindAndArgument(std::string_view source) {
  const size_t colon = std::min(source.find(':'), source.size());
  return {source.substr(0, colon), source.substr(std::min(colon + 1, source.size()))};
}

class BlockingSource : public DiscoverySource {
 public:
  BlockingSource(Executor& executor, std::string name, DiscoverySelf self)
      : executor_(executor), name_(std::move(name)), self_(std::move(self)) {}

  Task<Found> Find() override {
    const auto found = std::make_shared<Found>(std::vector<std::string>());
    Closure look = [found, name = name_, node = self_.node, address = self_.peer_address] {
      *found = LookUp(name, node, address);
    };
    co_await RunOffloaded(executor_, std::move(look));
    co_return std::move(*found);
  }

 private:
  Executor& executor_;
  const std::string name_;
  const DiscoverySelf self_;
};

MadeSource MakeSource(net::EpollEnv& env, const std::string& name, const DiscoverySelf& self,
                      const DiscoveryServers& servers) {
  const auto [kind, argument] = KindAndArgument(name);
  if (kind == "consul") return MakeConsulSource(env, argument, self, servers);
  if (kind == "ec2") return MakeEc2Source(env, argument, self, servers);
  if (kind == "mdns") return MakeMdnsSource(env, argument, self);
  return std::unique_ptr<DiscoverySource>(
      std::make_unique<BlockingSource>(env.executor(), name, self));
}

Status CheckSource(const std::string& name, const DiscoveryServers& servers) {
  const auto [kind, argument] = KindAndArgument(name);
  const std::string where = StrCat("discover: ", name);
  if (kind == "consul") return Annotate(CheckConsulSource(argument, servers), where);
  if (kind == "ec2") return Annotate(CheckEc2Source(argument, servers), where);
  if (kind == "mdns") return Annotate(CheckMdnsSource(argument), where);
  if (kind == "dns" && raft::CheckAddress(argument).ok()) return OkStatus();
  if ((kind == "srv" || kind == "exec") && !argument.empty()) return OkStatus();
  return InvalidArgument("discover: \"", name,
                         "\" is none of dns:NAME:PORT, srv:NAME, exec:PROGRAM, consul:SERVICE, "
                         "mdns, ec2:TAG=VALUE:PORT");
}

// A node that listens on all interfaces is reached at the host that its peers use.
std::string WithoutWildcard(const std::string& http_address, const std::string& peer_address) {
  const std::string_view scheme = http_address.starts_with(kTlsScheme) ? kTlsScheme : "";
  const StatusOr<net::HostPort> bound = net::ParseHostPort(http_address.substr(scheme.size()));
  if (!bound.ok() || (!bound->host.empty() && bound->host != "0.0.0.0" && bound->host != "::"))
    return http_address;
  return StrCat(scheme, peer_address.substr(0, peer_address.rfind(':')), ":", bound->port);
}

}  // namespace

Status CheckDiscovery(const std::vector<std::string>& sources, const DiscoveryServers& servers) {
  for (const std::string& source : sources) QR_RETURN_IF_ERROR(CheckSource(source, servers));
  return OkStatus();
}

StatusOr<std::vector<std::string>> LookUp(const std::string& source, NodeId node,
                                          const std::string& address) {
  const auto [kind, argument] = KindAndArgument(source);
  if (kind == "dns") return LookUpAddresses(argument);
  if (kind == "srv") return LookUpServices(std::string(argument));
  if (kind == "exec") return LookUpByProgram(std::string(argument), node, address);
  return InvalidArgument(source, " is not a source that can be asked once");
}

Discovery::Discovery(net::EpollEnv& env, std::vector<std::string> sources, DiscoverySelf self,
                     DiscoveryServers servers)
    : env_(env), names_(std::move(sources)), self_(std::move(self)), servers_(std::move(servers)) {
  self_.http_address = WithoutWildcard(self_.http_address, self_.peer_address);
  if (self_.readiness == nullptr) self_.readiness = [] { return http::Response(); };
}

Discovery::Discovery(net::EpollEnv& env, std::vector<std::string> sources, NodeId node,
                     std::string address)
    : Discovery(env, std::move(sources), {node, std::move(address), env.cluster()}, {}) {}

Task<void> Discovery::Run() {
  for (const std::string& name : names_) {
    MadeSource source = MakeSource(env_, name, self_, servers_);
    if (source.ok()) {
      running_.push_back({name, *std::move(source)});
    } else {
      env_.Log(LogLevel::kError, StrCat("discover: ", name, ": ", Message(source.status())));
    }
  }
  // Each source has tasks of its own, so that a slow one holds up no other.
  for (const Running& running : running_) {
    tasks_.Spawn(KeepLooking(running));
    tasks_.Spawn(KeepAnnouncing(running));
  }
  co_return;
}

Task<void> Discovery::Stop() {
  tasks_.DestroyAll();
  for (const Running& running : running_) {
    std::string last;
    const Status withdrawn = co_await running.source->Withdraw();
    Report(running, withdrawn, &last);
  }
}

Task<void> Discovery::KeepLooking(const Running& running) {
  const MonotonicTime eager_until = env_.clock().Now() + kEagerFor;
  std::set<std::string> known;
  for (std::string last_failure; true;) {
    const DiscoverySource::Found found = co_await running.source->Find();
    Report(running, found.status(), &last_failure);
    if (found.ok()) {
      for (const std::string& address : *found) {
        if (!known.contains(address))
          env_.Log(LogLevel::kInfo, StrCat("found ", address, " by ", running.name));
        env_.Greet(address);
      }
      known = std::set<std::string>(found->begin(), found->end());
    }
    co_await Sleep(env_.executor(), running.source->Pause(env_.clock().Now() < eager_until));
  }
}

Task<void> Discovery::KeepAnnouncing(const Running& running) {
  for (std::string last_failure; true;) {
    const Status announced = co_await running.source->Announce();
    Report(running, Annotate(announced, "the node is not registered"), &last_failure);
    co_await Sleep(env_.executor(), kAnnouncePause);
  }
}

void Discovery::Report(const Running& running, const Status& status, std::string* last) {
  const std::string why(status.ok() ? "" : Message(status));
  if (std::exchange(*last, why) != why && !status.ok())
    env_.Log(LogLevel::kWarning, StrCat("discover: ", running.name, ": ", why));
}

}  // namespace quadraft::cli
