#include "net/http/server.h"

#include <algorithm>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "net/http/connection.h"

namespace quadraft::http {
namespace server_internal {
namespace {

constexpr Duration kLastRequests = milliseconds(500);  // How long a server that stops takes requests on idle connections.
constexpr size_t kRefusalsMax = 64;  // Connections that are being told that they are too many.

}  // namespace

// The server proper. Shared with posted closures, so that one that comes late finds nothing to do.
class Core : public ConnectionHost, public std::enable_shared_from_this<Core> {
 public:
  Core(Env& env, ServerOptions options) : env_(env), options_(options) {}

  Status Start(std::string_view address, HttpServer::Handler handler) {
    QR_CHECK(listener_ == nullptr) << "started twice";
    handler_ = std::move(handler);
    auto listener = env_.network().Listen(
        address, [weak = weak_from_this()](std::unique_ptr<Stream> stream) {
          if (auto self = weak.lock()) self->Accept(std::move(stream));
        });
    if (!listener.ok()) return listener.status();
    listener_ = *std::move(listener);
    address_ = listener_->address();
    return OkStatus();
  }

  void Stop(Duration grace, absl::AnyInvocable<void()> done) {
    QR_CHECK(!stopping_) << "stopped twice";
    listener_ = nullptr;  // Those that the system has greeted already are taken first.
    stopping_ = true;
    on_stopped_ = std::move(done);
    // A request may be on its way on a connection that is idle. It is answered, and its client told that it was the last.
    env_.executor().RunAfter(std::min(grace, kLastRequests), [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      for (auto& [id, client] : self->connections_) client.connection->StopWhenIdle();
    });
    grace_timer_ = env_.executor().RunAfter(grace, [weak = weak_from_this()] {
      if (auto self = weak.lock()) self->BreakAll();
    });
    env_.executor().Post([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->CheckStopped();
    });
  }

  void OnBrokenBody(absl::AnyInvocable<void(const Request&)> broken) { on_broken_body_ = std::move(broken); }
  void NoteBrokenBody(const Request& request) override {
    if (on_broken_body_) on_broken_body_(request);
  }

  void BreakAll() {
    while (!connections_.empty()) connections_.erase(connections_.begin());
    by_use_.clear();
    refused_.clear();
    stats_.connections_open = 0;
    CheckStopped();
  }

  void Shutdown() {
    stopping_ = true;
    listener_ = nullptr;
    on_stopped_ = nullptr;
    env_.executor().Cancel(grace_timer_);
    BreakAll();
  }

  const std::string& address() const { return address_; }

  Env& env() override { return env_; }
  const ServerOptions& options() const override { return options_; }
  ServerStats& stats() override { return stats_; }
  bool stopping() const override { return stopping_; }
  bool secure() const override { return address_.starts_with(kTlsScheme); }
  void Handle(Request request, ResponseWriter writer) override {
    handler_(std::move(request), std::move(writer));
  }
  bool ReserveBodyBytes(size_t bytes) override {
    if (body_bytes_ + bytes > options_.bodies_bytes_max) return false;
    body_bytes_ += bytes;
    return true;
  }
  void ReleaseBodyBytes(size_t bytes) override { body_bytes_ -= bytes; }
  void NoteUse(uint64_t connection_id) override {
    const auto found = connections_.find(connection_id);
    if (found != connections_.end()) by_use_.splice(by_use_.end(), by_use_, found->second.place);
  }
  void Remove(uint64_t connection_id) override {
    // Later: the connection (and perhaps its stream) is at work further up the stack.
    env_.executor().Post([weak = weak_from_this(), connection_id] {
      auto self = weak.lock();
      if (self == nullptr) return;
      const auto found = self->connections_.find(connection_id);
      if (found == self->connections_.end()) return;
      self->by_use_.erase(found->second.place);
      self->refused_.erase(connection_id);
      self->connections_.erase(found);
      self->stats_.connections_open = self->connections_.size();
      self->CheckStopped();
    });
  }

 private:
  void Accept(std::unique_ptr<Stream> stream) {
    if (stopping_) return;
    ++stats_.connections_accepted;
    const size_t most = std::min(options_.connections_max, env_.network().accepted_streams_max());
    const bool refuse = connections_.size() >= most && !MakeRoom();
    if (refuse) ++stats_.connections_refused;
    // Beyond there is not even room to say so.
    if (refuse && refused_.size() >= kRefusalsMax) return;
    const uint64_t id = ++last_id_;
    Client& client = connections_[id];
    client.connection = std::make_unique<Connection>(*this, id, std::move(stream));
    client.place = by_use_.insert(by_use_.end(), client.connection.get());
    stats_.connections_open = connections_.size();
    if (refuse) {
      refused_.insert(id);
      client.connection->Refuse(503, "too many connections at once; try again, or use another node");
    } else {
      client.connection->Start();
    }
  }

  // Ends the connection that has been idle for longest, as idle_timeout would have done later. False: all are at work.
  bool MakeRoom() {
    for (Connection* const connection : by_use_) {
      if (!connection->GiveWay()) continue;
      ++stats_.connections_displaced;
      return true;
    }
    return false;
  }

  void CheckStopped() {
    if (!stopping_ || !connections_.empty() || !on_stopped_) return;
    env_.executor().Cancel(grace_timer_);
    std::exchange(on_stopped_, nullptr)();
  }

  Env& env_;
  const ServerOptions options_;
  HttpServer::Handler handler_;
  absl::AnyInvocable<void(const Request&)> on_broken_body_;
  std::unique_ptr<Listener> listener_;
  std::string address_;
  struct Client {
    std::unique_ptr<Connection> connection;
    std::list<Connection*>::iterator place;  // In by_use_.
  };
  std::map<uint64_t, Client> connections_;
  std::list<Connection*> by_use_;  // Those that became idle last are at the end.
  std::set<uint64_t> refused_;  // Of connections_: being told so.
  uint64_t last_id_ = 0;
  size_t body_bytes_ = 0;
  bool stopping_ = false;
  TimerId grace_timer_;
  absl::AnyInvocable<void()> on_stopped_;
  ServerStats stats_;
};

}  // namespace server_internal

HttpServer::HttpServer(Env& env, ServerOptions options)
    : core_(std::make_shared<server_internal::Core>(env, options)) {}

HttpServer::~HttpServer() { core_->Shutdown(); }

Status HttpServer::Start(std::string_view address, Handler handler) {
  return core_->Start(address, std::move(handler));
}

std::string HttpServer::address() const { return core_->address(); }

void HttpServer::Stop(Duration grace, absl::AnyInvocable<void()> done) {
  core_->Stop(grace, std::move(done));
}

void HttpServer::OnBrokenBody(absl::AnyInvocable<void(const Request&)> broken) { core_->OnBrokenBody(std::move(broken)); }

const ServerStats& HttpServer::stats() const { return core_->stats(); }

}  // namespace quadraft::http
