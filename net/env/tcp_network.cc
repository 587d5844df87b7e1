#include "net/env/tcp_network.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <deque>
#include <system_error>
#include <utility>
#include <vector>

#include "net/env/address.h"
#include "net/env/io_threads.h"
#include "net/env/movable_stream.h"
#include "net/env/tls_transport.h"
#include "net/env/transport.h"

namespace quadraft::net {
namespace {

constexpr int kBacklog = 1024;
constexpr int kAcceptsPerEvent = 64;
// A listener that closes waits so long for the handshakes that have begun.
constexpr int kLastHandshakeMs = 10;
constexpr Duration kAcceptPause = milliseconds(100);  // Out of descriptors: look again then.
constexpr Duration kNextAddressAfter = milliseconds(250);
constexpr int kKeepAliveIdleS = 5;
constexpr int kKeepAliveIntervalS = 2;
constexpr int kKeepAliveProbes = 3;

void SetOption(int fd, int level, int option, int value) {
  setsockopt(fd, level, option, &value, sizeof(value));  // Tuning only: a failure costs speed, not truth.
}

void TuneConnected(int fd, const StreamTuning& tuning) {
  SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveIdleS);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveIntervalS);
  SetOption(fd, IPPROTO_TCP, TCP_KEEPCNT, kKeepAliveProbes);
  if (tuning.user_timeout_ms > 0) SetOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, tuning.user_timeout_ms);
  // What the kernel has not put on the wire stays with us, where urgent frames can still overtake it.
  SetOption(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, 128 << 10);
}

// Closing a listening socket resets the connections in its queue, whose clients may have sent their
// requests. This filter drops further SYNs, so that the queue can be emptied first. Such a client
// sends its SYN again, and is then refused before it has sent anything.
void DropConnectionAttempts(int fd) {
  constexpr uint32_t kFlagsOffset = 13;
  std::array<sock_filter, 5> code = {{BPF_STMT(BPF_LD | BPF_B | BPF_ABS, kFlagsOffset),
                                      BPF_STMT(BPF_ALU | BPF_AND | BPF_K, TH_SYN | TH_ACK),
                                      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, TH_SYN, 0, 1),
                                      BPF_STMT(BPF_RET | BPF_K, 0),
                                      BPF_STMT(BPF_RET | BPF_K, UINT32_MAX)}};
  const sock_fprog program = {code.size(), code.data()};
  // If the kernel refuses the filter, the short moment before the close stays open.
  setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

Fd NewSocket(int family) {
  return Fd(socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

// Runs a server's handshake on `thread`, and calls `done` on the node's loop. The context's counters belong to that loop,
// so the handshake counts by itself.
void ShakeHandsOn(IoThread& thread, Fd socket, const TlsContext& tls, TlsHandshakeDone done) {
  auto counts = std::make_shared<TlsHandshakes>();
  TlsHandshakeDone reply = [&thread, &tls, counts, done = std::move(done)](StatusOr<std::unique_ptr<Transport>> transport) mutable {
    thread.Reply([&tls, counted = *counts, done = std::move(done), transport = std::move(transport)]() mutable {
      tls.handshakes() += counted;
      done(std::move(transport));
    });
  };
  thread.Send([&thread, socket = std::move(socket), ssl = tls.Accept(), plain_too = tls.plain_too(), counts,
               revocations = tls.revocations(), reply = std::move(reply)]() mutable {
    ShakeHands(thread.loop(), std::move(socket), std::move(ssl), plain_too, *counts, std::move(revocations), std::move(reply));
  });
}

class Acceptor : public std::enable_shared_from_this<Acceptor> {
 public:
  Acceptor(EventLoop& loop, Fd socket, Network::AcceptHandler on_accept, StreamTuning tuning, const TlsContext* tls, IoThreads* threads)
      : loop_(loop), socket_(std::move(socket)), on_accept_(std::move(on_accept)), tuning_(tuning), tls_(tls), threads_(threads) {}

  void Start() {
    watch_ = loop_.WatchFd(socket_.get(), EPOLLIN, [weak = weak_from_this()](uint32_t) {
      if (auto self = weak.lock()) self->Accept();
    });
  }
  void Stop() {
    if (watch_ != nullptr) DropConnectionAttempts(socket_.get());
    // A client that the system has greeted may have sent its request, and the end of its
    // handshake may still be under way.
    pollfd ready = {.fd = socket_.get(), .events = POLLIN};
    for (int taken = 0; watch_ != nullptr && taken <= kBacklog; taken += kAcceptsPerEvent) {
      if (poll(&ready, 1, kLastHandshakeMs) == 0) break;
      Accept();
    }
    watch_ = nullptr;
    socket_.Reset();
  }

 private:
  void Accept() {
    for (int i = 0; i < kAcceptsPerEvent && watch_ != nullptr; ++i) {
      SocketAddress peer;
      peer.length = sizeof(peer.storage);
      Fd fd(accept4(socket_.get(), peer.get(), &peer.length, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (fd.valid()) {
        const int number = fd.get();
        if (number >= tuning_.descriptors.streams_below) continue;  // Closes it.
        TuneConnected(fd.get(), tuning_);
        Admit(std::move(fd), peer.ToString());
        if (number >= tuning_.descriptors.crowded_from) return;  // Whoever gave way to it is closed before the next one comes.
      } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
        watch_->SetEvents(0);
        loop_.RunAfter(kAcceptPause, [weak = weak_from_this()] {
          auto self = weak.lock();
          if (self != nullptr && self->watch_ != nullptr) self->watch_->SetEvents(EPOLLIN);
        });
        return;
      } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
        return;
      }  // Else a connection that broke before we took it: the next one.
    }
  }

  void Admit(Fd fd, std::string peer) {
    if (threads_ != nullptr) threads_->NoteArrival();
    if (tls_ == nullptr) return HandOver(MakeTcpTransport(std::move(fd)), std::move(peer));
    if (handshakes_ == kTlsHandshakesMax) return;
    ++handshakes_;
    TlsHandshakeDone done = [weak = weak_from_this(), peer = std::move(peer)](StatusOr<std::unique_ptr<Transport>> transport) {
      const auto self = weak.lock();
      if (self == nullptr) return;
      --self->handshakes_;
      if (!transport.ok() || self->watch_ == nullptr) return;
      self->HandOver(*std::move(transport), peer);
    };
    if (threads_ != nullptr && threads_->loaded()) return ShakeHandsOn(threads_->Next(), std::move(fd), *tls_, std::move(done));
    ShakeHands(loop_, std::move(fd), tls_->Accept(), tls_->plain_too(), tls_->handshakes(), tls_->revocations(), std::move(done));
  }

  void HandOver(std::unique_ptr<Transport> transport, std::string peer) {
    if (threads_ != nullptr) return on_accept_(MakeMovableStream(*threads_, std::move(transport), std::move(peer), tuning_));
    on_accept_(MakeTcpStream(loop_, std::move(transport), std::move(peer), tuning_));
  }

  EventLoop& loop_;
  Fd socket_;
  Network::AcceptHandler on_accept_;
  const StreamTuning tuning_;
  const TlsContext* const tls_;
  IoThreads* const threads_;
  size_t handshakes_ = 0;  // Under way.
  std::unique_ptr<EventLoop::Watch> watch_;
};

class TcpListener : public Listener {
 public:
  TcpListener(std::shared_ptr<Acceptor> acceptor, std::string address)
      : acceptor_(std::move(acceptor)), address_(std::move(address)) {}
  ~TcpListener() override { acceptor_->Stop(); }
  std::string address() const override { return address_; }

 private:
  std::shared_ptr<Acceptor> acceptor_;
  std::string address_;
};

// Tries the addresses of one name, each a moment after the one before or when that was refused (RFC 8305, section 5); the first that answers is
// taken. Kept alive by its timer until it has answered.
class Connector : public std::enable_shared_from_this<Connector> {
 public:
  Connector(EventLoop& loop, std::string name, Network::ConnectHandler done, StreamTuning tuning, const TlsContext* tls, std::string host)
      : loop_(loop), name_(std::move(name)), done_(std::move(done)), tuning_(tuning), tls_(tls), host_(std::move(host)) {}

  void Start(std::vector<SocketAddress> addresses) {
    addresses_ = std::move(addresses);
    timer_ = loop_.RunAfter(kConnectTimeout, [self = shared_from_this()] {
      self->Fail(Unavailable("connecting to ", self->name_, " timed out"));
    });
    TryNext();
  }

  void Fail(Status status) {
    const auto keep = shared_from_this();
    if (std::exchange(answered_, true)) return;
    EndAttempts();
    loop_.Cancel(timer_);
    done_(std::move(status));
  }

 private:
  struct Attempt {
    Fd fd;
    std::unique_ptr<EventLoop::Watch> watch;  // Destroyed before fd.
  };

  void TryNext() {
    if (answered_ || next_ == addresses_.size()) return;
    const SocketAddress& address = addresses_[next_++];
    loop_.Cancel(next_timer_);
    if (next_ < addresses_.size()) {
      next_timer_ = loop_.RunAfter(kNextAddressAfter, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->TryNext();
      });
    }
    const size_t number = attempts_.size();
    Attempt& attempt = attempts_.emplace_back();
    ++under_way_;
    attempt.fd = NewSocket(address.family());
    int error = 0;
    if (!attempt.fd.valid()) {
      error = errno;
    } else if (attempt.fd.get() >= tuning_.descriptors.streams_below) {
      error = EMFILE;
    } else {
      TuneConnected(attempt.fd.get(), tuning_);
      if (connect(attempt.fd.get(), address.get(), address.length) != 0 && errno != EINPROGRESS) error = errno;
    }
    if (error != 0) {
      return loop_.Post([self = shared_from_this(), number, error] { self->Refuse(number, error); });
    }
    attempt.watch = loop_.WatchFd(attempt.fd.get(), EPOLLOUT, [weak = weak_from_this(), number](uint32_t) {
      if (const auto self = weak.lock()) self->OnReady(number);
    });
  }

  void Refuse(size_t number, int error) {
    if (answered_ || connected_) return;
    if (error_ == 0) error_ = error;  // That of the best address says most.
    attempts_[number].watch = nullptr;
    attempts_[number].fd.Reset();
    --under_way_;
    TryNext();
    if (under_way_ == 0) Fail(Unavailable("cannot connect to ", name_, ": ", std::generic_category().message(error_)));
  }

  void OnReady(size_t number) {
    const auto keep = shared_from_this();
    int error = 0;
    socklen_t length = sizeof(error);
    getsockopt(attempts_[number].fd.get(), SOL_SOCKET, SO_ERROR, &error, &length);
    if (error != 0) return Refuse(number, error);
    connected_ = true;
    attempts_[number].watch = nullptr;
    Fd fd = std::move(attempts_[number].fd);
    EndAttempts();
    if (tls_ == nullptr) return Finish(MakeTcpTransport(std::move(fd)));
    ShakeHands(loop_, std::move(fd), tls_->Connect(host_), /*plain_too=*/false, tls_->handshakes(), tls_->revocations(), [self = keep](StatusOr<std::unique_ptr<Transport>> transport) {
      if (!transport.ok()) return self->Fail(Unavailable("cannot connect to ", self->name_, ": ", transport.status().message()));
      self->Finish(*std::move(transport));
    });
  }

  void EndAttempts() {
    loop_.Cancel(next_timer_);
    attempts_.clear();
  }

  void Finish(std::unique_ptr<Transport> transport) {
    if (std::exchange(answered_, true)) return;
    loop_.Cancel(timer_);
    done_(MakeTcpStream(loop_, std::move(transport), name_, tuning_));
  }

  EventLoop& loop_;
  const std::string name_;
  Network::ConnectHandler done_;
  const StreamTuning tuning_;
  const TlsContext* const tls_;
  const std::string host_;
  std::vector<SocketAddress> addresses_;
  size_t next_ = 0;               // Of addresses_.
  std::deque<Attempt> attempts_;  // By the address's number.
  size_t under_way_ = 0;
  int error_ = 0;
  TimerId timer_, next_timer_;
  bool connected_ = false;
  bool answered_ = false;
};

}  // namespace

StatusOr<std::unique_ptr<Listener>> TcpListen(EventLoop& loop, std::string_view address,
                                              Network::AcceptHandler on_accept,
                                              StreamTuning tuning, const TlsContext* tls, IoThreads* threads) {
  QR_ASSIGN_OR_RETURN(const HostPort host_port, ParseHostPort(address));
  const auto addresses = ResolveBlocking(host_port);
  if (!addresses.ok()) return InvalidArgument("cannot listen on '", address, "': ", addresses.status().message());
  SocketAddress bound = addresses->front();
  Fd fd = NewSocket(bound.family());
  if (!fd.valid()) return ResourceExhausted("socket: ", std::generic_category().message(errno));
  SetOption(fd.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (bind(fd.get(), bound.get(), bound.length) != 0 || listen(fd.get(), kBacklog) != 0) {
    const int error = errno;
    const std::string text = StrCat("cannot listen on ", address, ": ", std::generic_category().message(error));
    if (error == EADDRINUSE) return AlreadyExists(text);
    return InvalidArgument(text);
  }
  bound.length = sizeof(bound.storage);
  getsockname(fd.get(), bound.get(), &bound.length);
  auto acceptor = std::make_shared<Acceptor>(loop, std::move(fd), std::move(on_accept), tuning, tls, threads);
  acceptor->Start();
  return std::unique_ptr<Listener>(
      std::make_unique<TcpListener>(std::move(acceptor), bound.ToString()));
}

void TcpConnect(EventLoop& loop, std::string_view address, Network::ConnectHandler done,
                StreamTuning tuning, const TlsContext* tls) {
  auto host_port = ParseHostPort(address);
  if (!host_port.ok()) {
    loop.Post([done = std::move(done), status = host_port.status()]() mutable { done(status); });
    return;
  }
  auto connector =
      std::make_shared<Connector>(loop, std::string(address), std::move(done), tuning, tls, host_port->host);
  std::vector<SocketAddress> known = KnownAddresses(*host_port);
  if (!known.empty()) return connector->Start(std::move(known));
  auto resolved = std::make_shared<StatusOr<std::vector<SocketAddress>>>(std::move(known));
  loop.Offload([resolved, host_port = *host_port] { *resolved = ResolveBlocking(host_port); },
               [resolved, connector] {
                 if (resolved->ok()) {
                   connector->Start(**resolved);
                 } else {
                   connector->Fail(resolved->status());
                 }
               });
}

void TcpStartTls(EventLoop& loop, std::unique_ptr<Stream> plain, Network::ConnectHandler done, StreamTuning tuning, const TlsContext& tls) {
  const std::string address = plain->peer();
  const auto host_port = ParseHostPort(address);
  Fd socket = TakeSocket(std::move(plain));
  TlsHandshakeDone finish = [&loop, address, tuning, done = std::move(done)](StatusOr<std::unique_ptr<Transport>> transport) mutable {
    if (!transport.ok()) return done(Unavailable("cannot begin TLS with ", address, ": ", transport.status().message()));
    done(MakeTcpStream(loop, *std::move(transport), address, tuning));
  };
  if (!host_port.ok() || !socket.valid()) {
    return loop.Post([finish = std::move(finish)]() mutable { finish(Unavailable("the connection has ended")); });
  }
  ShakeHands(loop, std::move(socket), tls.Connect(host_port->host), /*plain_too=*/false, tls.handshakes(), tls.revocations(), std::move(finish));
}

}  // namespace quadraft::net
