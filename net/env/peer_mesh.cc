#include "net/env/peer_mesh.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "net/env/address.h"
#include "net/env/send_queue.h"
#include "net/env/tcp_network.h"
#include "net/tls/certificate.h"

namespace quadraft::net {
namespace {

using proto::EncodeHello;
using proto::FrameReader;
using proto::Hello;
using proto::kFragmentBytesMax;

// Handed to the stream at most: what an urgent frame may have to wait behind, with one fragment and the kernel's share
// (TCP_NOTSENT_LOWAT) about 256 KiB.
constexpr size_t kWriteAheadBytes = 128u << 10;
constexpr StreamTuning kPeerTuning = {.drain_bytes = kWriteAheadBytes / 2, .user_timeout_ms = kUserTimeoutMs};

bool IsUntrustedCertificate(const Status& failure) { return absl::StrContains(failure.message(), "CERTIFICATE_VERIFY_FAILED"); }

}  // namespace

// The way to one peer. kIdle -> kConnecting -> kUp -> kPausing -> (something to send) kConnecting ...
// A connection that is replaced goes from kUp through kClosing to kIdle.
class PeerMesh::Link {
 public:
  Link(PeerMesh& mesh, NodeId peer, std::string address)
      : mesh_(mesh), peer_(peer), address_(std::move(address)), queue_(kPeerQueueBytesMax),
        alive_(std::make_shared<Link*>(this)) {}
  ~Link() {
    *alive_ = nullptr;
    mesh_.loop_.Cancel(timer_);
  }

  void Send(Channel channel, std::string payload) {
    mesh_.stats_.messages_dropped += queue_.Push(channel, std::move(payload));
    if (state_ == State::kIdle) {
      Connect();
    } else if (state_ == State::kUp && !pump_posted_) {
      pump_posted_ = true;  // What this round of the loop sends leaves together.
      mesh_.loop_.Post([alive = alive_] {
        if (*alive == nullptr) return;
        (*alive)->pump_posted_ = false;
        (*alive)->Pump();
      });
    }
  }

  Status Check() const { return failing_ ? failure_ : OkStatus(); }

  // Replaces an outdated connection as soon as the queue is empty, so that no message is cut in two.
  void RenewIfOutdated() {
    if (state_ != State::kUp || renewing_ || mesh_.options_.tls == nullptr) return;
    if (own_secret_id_ == mesh_.options_.tls->own_secret_id() && !mesh_.RestsOnRemovedSecret(*stream_)) return;
    renewing_ = true;
    mesh_.loop_.Cancel(timer_);
    timer_ = mesh_.loop_.RunAfter(kLinkRenewalTimeout, [this] {
      stream_ = nullptr;
      Pause(Unavailable("the connection was ended, because the peer secrets have changed"));
    });
    Pump();
  }

 private:
  enum class State { kIdle, kConnecting, kUp, kClosing, kPausing };

  void Connect() {
    state_ = State::kConnecting;
    if (mesh_.options_.tls != nullptr) own_secret_id_ = mesh_.options_.tls->own_secret_id();
    TcpConnect(
        mesh_.loop_, address_,
        [alive = alive_](StatusOr<std::unique_ptr<Stream>> stream) {
          if (*alive != nullptr) (*alive)->OnConnected(std::move(stream));
        },
        kPeerTuning, plain_ ? nullptr : mesh_.options_.tls);
  }

  void OnConnected(StatusOr<std::unique_ptr<Stream>> stream) {
    if (!stream.ok()) {
      ++mesh_.stats_.connect_failures;
      Pause(stream.status());
      return;
    }
    if (const Status status = mesh_.CheckCertificate(**stream, peer_, address_); !status.ok()) {
      ++mesh_.stats_.connect_failures;
      return Pause(status);
    }
    ++mesh_.stats_.connects;
    state_ = State::kUp;
    up_since_ = mesh_.env_.clock().Now();
    stream_ = *std::move(stream);
    stream_->SetHandlers({.on_data = [this](std::string_view refusal) { OnRefusal(refusal); },
                          .on_close = [this](Status status) { OnClose(std::move(status)); },
                          .on_drain = [this] { Pump(); }});
    stream_->Write(mesh_.HelloTo(peer_));
    if (absl::IsFailedPrecondition(failure_)) {
      // A peer that has refused this node counts as connected only once it lets the connection be.
      timer_ = mesh_.loop_.RunAfter(kReconnectPauseMax, [this] { NoteConnected(); });
    } else {
      NoteConnected();
    }
    Pump();
    RenewIfOutdated();
  }

  void NoteConnected() {
    if (failing_) mesh_.env_.Log(LogLevel::kInfo, StrCat("peer ", peer_, " (", address_, "): connected"));
    failing_ = distrust_logged_ = false;
    failure_ = OkStatus();
  }

  void OnRefusal(std::string_view bytes) {
    if (bytes.starts_with(proto::kRefusedOtherCluster)) refusal_ = FailedPrecondition("it belongs to another cluster");
    if (bytes.starts_with(proto::kRefusedOtherNode)) refusal_ = FailedPrecondition("the node at that address has another number");
  }

  void Pump() {
    if (state_ != State::kUp) return;
    while (stream_->unsent_bytes() < kWriteAheadBytes) {
      std::string batch;
      while (batch.size() < kFragmentBytesMax && queue_.PopFragment(&batch)) {
        ++mesh_.stats_.frames_sent;
      }
      if (batch.empty() && renewing_) {
        state_ = State::kClosing;
        stream_->CloseWhenSent();
      }
      if (batch.empty()) return;
      mesh_.stats_.traffic[peer_].sent_bytes += batch.size();
      stream_->Write(std::move(batch));
    }
  }

  void OnClose(Status status) {
    if (mesh_.env_.clock().Now() - up_since_ > kReconnectPauseMax) pause_ = kReconnectPauseMin;
    // Later: we stand inside the stream's callback.
    mesh_.loop_.Post([stream = std::shared_ptr<Stream>(std::move(stream_))] {});
    if (state_ != State::kClosing || !refusal_.ok()) return Pause(status.ok() ? Unavailable("the peer ended the connection") : status);
    mesh_.loop_.Cancel(timer_);
    renewing_ = false;
    state_ = State::kIdle;
    if (queue_.bytes() > 0) Connect();
  }

  void Pause(const Status& why) {
    mesh_.loop_.Cancel(timer_);
    renewing_ = false;
    const bool newly_refused = !refusal_.ok() && refusal_ != failure_;
    // An outage that begins with a closed connection shows this cause only at the next attempt.
    const bool newly_untrusted = IsUntrustedCertificate(why) && !std::exchange(distrust_logged_, true);
    failure_ = refusal_.ok() ? Unavailable(why.message()) : std::exchange(refusal_, OkStatus());
    if (!failing_ || newly_refused || newly_untrusted) {  // Once per outage.
      mesh_.env_.Log(LogLevel::kWarning, StrCat("peer ", peer_, " (", address_, "): ", Message(failure_)));
    }
    failing_ = true;
    if (mesh_.options_.tls != nullptr && mesh_.options_.tls->plain_too()) plain_ = !plain_;
    state_ = State::kPausing;
    mesh_.stats_.messages_dropped += queue_.Clear();
    const int64_t jitter = mesh_.env_.random("net/reconnect").Between(0, pause_.count() / 2);
    timer_ = mesh_.loop_.RunAfter(pause_ + Duration(jitter), [this] {
      timer_ = TimerId();
      state_ = State::kIdle;
      if (queue_.bytes() > 0) Connect();
    });
    pause_ = std::min<Duration>(2 * pause_, kReconnectPauseMax);
  }

  PeerMesh& mesh_;
  const NodeId peer_;
  const std::string address_;
  SendQueue queue_;
  State state_ = State::kIdle;
  std::unique_ptr<Stream> stream_;
  MonotonicTime up_since_;
  Duration pause_ = kReconnectPauseMin;
  bool failing_ = false;
  // Whether the log has said during this outage that the peer's certificate is not trusted.
  bool distrust_logged_ = false;
  // `failure_` says why the last connection failed, and `refusal_` what the peer has sent on this one.
  Status failure_, refusal_;
  bool plain_ = false;  // The next try is without TLS: the last one with it failed, and it may be.
  bool pump_posted_ = false;
  // The peer secret that this node used when it began to connect.
  std::string own_secret_id_;
  // If this is true, the connection ends once the queue is empty, or else when `timer_` fires.
  bool renewing_ = false;
  TimerId timer_;
  std::shared_ptr<Link*> alive_;
};

// A connection that a peer opened to us.
class PeerMesh::Inbound : public FrameReader {
 public:
  Inbound(PeerMesh& mesh, uint64_t id, std::unique_ptr<Stream> stream)
      : mesh_(mesh), id_(id), stream_(std::move(stream)) {
    timer_ = mesh_.loop_.RunAfter(kHelloTimeout, [this] {
      timer_ = TimerId();
      End();
    });
    stream_->SetHandlers({.on_data = [this](std::string_view bytes) { OnData(bytes); },
                          .on_close = [this](Status) { End(); },
                          .on_drain = [] {}});
  }
  ~Inbound() override { mesh_.loop_.Cancel(timer_); }

  NodeId from() const { return from_; }
  const Stream& stream() const { return *stream_; }
  const std::string& cluster_id() const { return cluster_id_; }
  void End() {
    ended_ = true;
    mesh_.RemoveInbound(id_);
  }

 protected:
  Status OnHello(const Hello& hello) override {
    mesh_.loop_.Cancel(timer_);
    const MeshOptions& options = mesh_.options_;
    if (hello.cluster != options.cluster) {
      refusal_ = proto::kRefusedOtherCluster;
      return Refuse(StrCat("it belongs to cluster '", hello.cluster, "', but this node belongs to '", options.cluster, "'"));
    }
    // This comes before Meet, or the stranger would take the place of our own node of that number.
    if (mesh_.IsOtherCluster(hello.cluster_id)) {
      refusal_ = proto::kRefusedOtherCluster;
      return Refuse(StrCat("node ", hello.from, " belongs to another cluster of the same name"));
    }
    cluster_id_ = hello.cluster_id;
    const bool greets = hello.to == NodeId{};  // It does not know who we are: see Greet.
    if (greets && hello.from == options.self) {
      End();
      return OkStatus();
    }
    if (hello.to != options.self && !greets) {
      refusal_ = proto::kRefusedOtherNode;
      return Refuse(StrCat("it wants node ", hello.to, ", but this is node ", options.self));
    }
    // Where the node is known to be, not where this one says: else a certificate for one host would do for all.
    const auto known = options.peers.find(hello.from);
    const Status speaks = mesh_.CheckCertificate(*stream_, hello.from, known == options.peers.end() ? hello.address : known->second);
    if (!speaks.ok()) return Refuse(StrCat("it claims to be node ", hello.from, ", but ", speaks.message()));
    if (hello.from == options.self || hello.from == NodeId{} || !mesh_.Meet(hello)) {
      return Refuse(StrCat("it claims to be node ", hello.from, ", which we do not know"));
    }
    if (greets) {  // It was told of, and says no more.
      End();
      return OkStatus();
    }
    for (auto& [id, other] : mesh_.inbound_) {  // The peer has connected anew: the old one is dead.
      if (other.get() != this && other->from() == hello.from) other->End();
    }
    from_ = hello.from;
    return OkStatus();
  }

  void OnMessage(Channel channel, std::string_view payload) override {
    if (!ended_) mesh_.Deliver(from_, channel, payload);
  }

 private:
  Status Refuse(std::string why) {
    ++mesh_.stats_.refused_hellos;
    return FailedPrecondition(why);
  }

  void OnData(std::string_view bytes) {
    if (ended_) return;
    if (from_ != NodeId{}) mesh_.stats_.traffic[from_].received_bytes += bytes.size();
    const Status status = Feed(bytes);
    if (status.ok()) return;
    if (absl::IsDataLoss(status)) ++mesh_.stats_.bad_frames;
    mesh_.env_.Log(LogLevel::kWarning, StrCat("closed a peer connection from ", stream_->peer(),
                                              ": ", Message(status)));
    if (refusal_ == 0) return End();
    // Closing with unread data would reset the connection, and the peer might miss the refusal.
    ended_ = true;
    stream_->Write(std::string(1, refusal_));
    stream_->CloseWhenSent();
    timer_ = mesh_.loop_.RunAfter(kHelloTimeout, [this] { End(); });
  }

  PeerMesh& mesh_;
  const uint64_t id_;
  std::unique_ptr<Stream> stream_;
  NodeId from_;
  std::string cluster_id_;
  char refusal_ = 0;
  bool ended_ = false;
  TimerId timer_;
};

PeerMesh::PeerMesh(Env& env, EventLoop& loop, MeshOptions options)
    : env_(env), loop_(loop), options_(std::move(options)),
      alive_(std::make_shared<PeerMesh*>(this)) {
  for (const auto& [id, address] : options_.peers) {
    if (id == options_.self) continue;
    links_[id] = std::make_unique<Link>(*this, id, address);
    if (options_.pin_peers) pinned_.insert(id);
  }
}

PeerMesh::~PeerMesh() {
  listener_ = nullptr;  // First: it hands over those that wait.
  *alive_ = nullptr;
}

Status PeerMesh::Listen(std::string_view address, std::string_view bind) {
  const auto accept = [this](std::unique_ptr<Stream> stream) { Accept(std::move(stream)); };
  QR_ASSIGN_OR_RETURN(listener_, TcpListen(loop_, bind.empty() ? address : bind, accept, kPeerTuning, options_.tls));
  QR_ASSIGN_OR_RETURN(const HostPort parts, ParseHostPort(address));
  if (!parts.host.empty()) own_address_ = parts.port == 0 ? listener_->address() : std::string(address);
  return OkStatus();
}

std::string PeerMesh::address() const { return listener_ == nullptr ? "" : listener_->address(); }

void PeerMesh::SetPeer(NodeId id, std::string_view address) {
  if (id == options_.self || pinned_.contains(id)) return;
  std::string& known = options_.peers[id];
  if (known == address) return;
  known = address;
  links_[id] = std::make_unique<Link>(*this, id, known);
}

Status PeerMesh::CheckCertificate(const Stream& stream, NodeId node, std::string_view address) const {
  X509* const certificate = CertificateOf(stream);
  if (certificate == nullptr) return OkStatus();  // Without TLS, or while a cluster goes over to it.
  // The handshake may have begun before the secret was removed.
  if (RestsOnRemovedSecret(stream)) return Status(absl::StatusCode::kPermissionDenied, "its peer secret is no longer valid");
  if (const std::string missing = MissingUsage(certificate, true, true); !missing.empty()) {
    return Status(absl::StatusCode::kPermissionDenied, Absl(StrCat("its certificate is for a client, not a node: ", missing)));
  }
  const auto parts = ParseHostPort(address);
  return CheckSpeaksFor(certificate, node, parts.ok() ? parts->host : "", options_.strict_certificates);
}

bool PeerMesh::RestsOnRemovedSecret(const Stream& stream) const {
  const X509* const certificate = CertificateOf(stream);
  return certificate != nullptr && options_.tls->IsOfRemovedSecret(*certificate);
}

void PeerMesh::FollowSecrets() {
  for (auto& [peer, link] : links_) link->RenewIfOutdated();
  for (auto& [number, inbound] : inbound_) {
    if (RestsOnRemovedSecret(inbound->stream())) inbound->End();
  }
}

// A node that has moved, or that nobody named so far: it can be answered.
bool PeerMesh::Meet(const Hello& hello) {
  const auto parts = ParseHostPort(hello.address);
  if (!parts.ok() || parts->host.empty() || parts->port == 0) return links_.contains(hello.from);
  if (!links_.contains(hello.from) && links_.size() >= kPeersMax) return false;
  SetPeer(hello.from, hello.address);
  return true;
}

void PeerMesh::Greet(std::string_view address) {
  if (address == own_address_ || own_address_.empty()) return;
  TcpConnect(
      loop_, address,
      [this, alive = alive_](StatusOr<std::unique_ptr<Stream>> connected) {
        if (*alive == nullptr || !connected.ok()) return;
        const std::shared_ptr<Stream> stream = *std::move(connected);
        greetings_.insert(stream);
        stream->SetHandlers({.on_data = [](std::string_view) {},
                             .on_close =
                                 [this, alive, weak = std::weak_ptr<Stream>(stream)](const Status&) {
                                   loop_.Post([this, alive, weak] {
                                     if (*alive != nullptr) greetings_.erase(weak.lock());
                                   });
                                 },
                             .on_drain = [] {}});
        stream->Write(HelloTo(NodeId{}));
        stream->CloseWhenSent();
      },
      kPeerTuning, options_.tls);
}

std::string PeerMesh::HelloTo(NodeId peer) const {
  return EncodeHello({options_.self, peer, options_.cluster, own_address_, cluster_id_});
}

bool PeerMesh::IsOtherCluster(std::string_view id) const { return !id.empty() && !cluster_id_.empty() && id != cluster_id_; }

void PeerMesh::SetClusterId(std::string_view id) {
  cluster_id_ = id;
  for (auto& [number, inbound] : inbound_) {
    if (IsOtherCluster(inbound->cluster_id())) inbound->End();
  }
}

Status PeerMesh::CheckPeer(NodeId peer) const {
  const auto link = links_.find(peer);
  return link == links_.end() ? OkStatus() : link->second->Check();
}

void PeerMesh::Send(NodeId to, Channel channel, std::string payload) {
  const auto link = links_.find(to);
  if (link == links_.end() || payload.size() > kMessageBytesMax) {
    ++stats_.messages_dropped;
    return;
  }
  link->second->Send(channel, std::move(payload));
}

void PeerMesh::OnMessage(Channel channel, Network::MessageHandler handler) {
  handlers_[static_cast<size_t>(channel)] =
      std::make_shared<Network::MessageHandler>(std::move(handler));
}

void PeerMesh::Accept(std::unique_ptr<Stream> stream) {
  if (inbound_.size() >= kInboundConnectionsMax) return;  // Closed by dropping it.
  const uint64_t id = ++last_inbound_;
  inbound_[id] = std::make_unique<Inbound>(*this, id, std::move(stream));
}

void PeerMesh::RemoveInbound(uint64_t id) {
  loop_.Post([alive = alive_, id] {
    if (*alive != nullptr) (*alive)->inbound_.erase(id);
  });
}

void PeerMesh::Deliver(NodeId from, Channel channel, std::string_view payload) {
  ++stats_.messages_received;
  const auto handler = handlers_[static_cast<size_t>(channel)];  // It may replace itself.
  if (handler != nullptr && *handler) (*handler)(from, payload);
}

}  // namespace quadraft::net
