#include "net/env/tls_transport.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <string>
#include <utility>

#include "net/tls/context.h"
#include "net/tls/policy.h"
#include "openssl/err.h"

namespace quadraft::net {
namespace {

constexpr size_t kRecordBytesMax = SSL3_RT_MAX_PLAIN_LENGTH;
static_assert(kReadBytesMin >= kRecordBytesMax);

constexpr int kFirstBytes = 3;     // They tell TLS from messages.
constexpr int kRestReadsMax = 16;  // At a time, of who was refused.
constexpr std::string_view kSpeakTls =
    "HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: 35\r\nconnection: close\r\n\r\n"
    "This port speaks TLS: use https://\n";

class TlsTransport : public Transport {
 public:
  TlsTransport(Fd socket, bssl::UniquePtr<SSL> ssl, std::shared_ptr<Revocations> revocations)
      : socket_(std::move(socket)), ssl_(std::move(ssl)), certificate_(SSL_get_peer_certificate(ssl_.get())) {
    if (revocations != nullptr) watched_.emplace(std::move(revocations), ssl_.get(), [this] { Revoke(); });
  }
  ~TlsTransport() override {
    if (!reset_ && !revoked_ && why_.empty()) SSL_shutdown(ssl_.get());
    ERR_clear_error();
  }

  // One record, whole: `size` has room for it, and BoringSSL takes no byte of the next one from the socket.
  Result Read(char* buffer, size_t size, size_t* count, int* error) override {
    if (revoked_) {
      *error = EPROTO;
      return Result::kBroken;
    }
    ERR_clear_error();
    const int n = SSL_read(ssl_.get(), buffer, static_cast<int>(size));
    if (n <= 0) return Failed(n, error);
    *count = static_cast<size_t>(n);
    return Result::kBytes;
  }

  Result Write(const Piece* pieces, int piece_count, size_t* count, int* error) override {
    // A record that the socket did not take whole is to be written again as it was.
    for (int i = 0; i < piece_count && !retry_; ++i) record_.append(pieces[i].data, std::min(pieces[i].size, kRecordBytesMax - record_.size()));
    ERR_clear_error();
    const int n = SSL_write(ssl_.get(), record_.data(), static_cast<int>(record_.size()));
    retry_ = n <= 0;
    if (retry_) return Failed(n, error);
    *count = record_.size();
    record_.clear();
    return Result::kBytes;
  }

  bool EndWriting() override {
    ERR_clear_error();
    const int n = SSL_shutdown(ssl_.get());
    if (n < 0 && SSL_get_error(ssl_.get(), n) == SSL_ERROR_WANT_WRITE) return false;
    shutdown(socket_.get(), SHUT_WR);
    return true;
  }
  void ResetOnClose(bool reset) override {
    reset_ = reset;
    SetResetOnClose(socket_.get(), reset);
  }
  int fd() const override { return socket_.get(); }
  std::string Explain(int error) const override {
    if (revoked_) return "TLS: the other end's certificate has been revoked";
    return why_.empty() ? Transport::Explain(error) : why_;
  }
  X509* certificate() const override { return certificate_.get(); }

 private:
  // The loop wakes those who wait for bytes. What came before is not read any more. The connection may be on another thread.
  void Revoke() {
    revoked_ = true;
    shutdown(socket_.get(), SHUT_RDWR);
  }

  Result Failed(int result, int* error) {
    const int saved = errno;
    switch (SSL_get_error(ssl_.get(), result)) {
      case SSL_ERROR_WANT_READ:
      case SSL_ERROR_WANT_WRITE:
        return Result::kWouldBlock;
      case SSL_ERROR_ZERO_RETURN:
        return Result::kEnd;
      case SSL_ERROR_SYSCALL:
        *error = result < 0 && saved != 0 ? saved : ECONNRESET;  // An end that TLS did not announce may be anybody's.
        return Result::kBroken;
      default:
        *error = EPROTO;
        why_ = StrCat("TLS: ", ExplainTls(ssl_.get()));
        return Result::kBroken;
    }
  }

  Fd socket_;
  bssl::UniquePtr<SSL> ssl_;  // Destroyed before socket_.
  const bssl::UniquePtr<X509> certificate_;
  std::string record_;
  bool retry_ = false;
  bool reset_ = false;
  std::atomic<bool> revoked_ = false;
  std::string why_;  // Of what broke it, if TLS knows.
  std::optional<Revocations::Connection> watched_;  // Destroyed before ssl_.
};

// Kept alive by its timer until it has answered.
class Handshake : public std::enable_shared_from_this<Handshake> {
 public:
  Handshake(EventLoop& loop, Fd socket, bssl::UniquePtr<SSL> ssl, bool plain_too, TlsHandshakes& counts, std::shared_ptr<Revocations> revocations, TlsHandshakeDone done)
      : loop_(loop), socket_(std::move(socket)), ssl_(std::move(ssl)), plain_too_(plain_too), counts_(counts), revocations_(std::move(revocations)), done_(std::move(done)) {}

  void Start() {
    SSL_set_fd(ssl_.get(), socket_.get());
    if (plain_too_) WaitFor(kFirstBytes);
    timer_ = loop_.RunAfter(kTlsHandshakeTimeout, [self = shared_from_this()] { self->End(Unavailable("the TLS handshake timed out")); });
    watch_ = loop_.WatchFd(socket_.get(), SSL_is_server(ssl_.get()) ? EPOLLIN : EPOLLOUT, [weak = weak_from_this()](uint32_t) {
      if (const auto self = weak.lock()) self->Step();
    });
  }

 private:
  void Step() {
    if (!refused_.ok()) return PassOver();
    if (plain_too_) {
      uint8_t first[kFirstBytes] = {};
      const ssize_t seen = recv(socket_.get(), first, sizeof(first), MSG_PEEK);
      if (seen < 0 && errno == EAGAIN) return;
      if (seen < kFirstBytes) return End(Unavailable("the peer sent neither a TLS handshake nor a valid message"));  // It ended: fewer wake nobody.
      plain_too_ = false;
      WaitFor(1);
      // A record of a handshake, version 3.x (RFC 8446, section 5.1). The third byte of our frames' length is zero.
      if (!(first[0] == 22 && first[1] == 3 && first[2] != 0)) return End(MakeTcpTransport(std::move(socket_)));
    }
    ERR_clear_error();
    const MonotonicTime began = loop_.clock().Now();
    const int result = SSL_do_handshake(ssl_.get());
    counts_.busy_ns += (loop_.clock().Now() - began).count();
    if (result == 1) {
      ++counts_.done;
      if (UsesPostQuantumGroup(ssl_.get())) ++counts_.post_quantum;
      return End(std::make_unique<TlsTransport>(std::move(socket_), std::move(ssl_), std::move(revocations_)));
    }
    switch (SSL_get_error(ssl_.get(), result)) {
      case SSL_ERROR_WANT_READ:
        return watch_->SetEvents(EPOLLIN);
      case SSL_ERROR_WANT_WRITE:
        return watch_->SetEvents(EPOLLOUT);
      case SSL_ERROR_SYSCALL:
        return End(Unavailable("the other end broke off the TLS handshake"));
      default:
        if (ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_HTTP_REQUEST) send(socket_.get(), kSpeakTls.data(), kSpeakTls.size(), MSG_NOSIGNAL);
        return Refuse(Unavailable("no TLS connection: ", ExplainTls(ssl_.get())));
    }
  }

  // The socket is readable once so many bytes are there.
  void WaitFor(int bytes) { setsockopt(socket_.get(), SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes)); }

  // The other end has been told why. To close while it still sends would reset the connection, and what it was told would be lost: it has
  // the rest of the time to end it.
  void Refuse(Status why) {
    if (!SSL_is_server(ssl_.get())) return End(std::move(why));
    refused_ = std::move(why);
    shutdown(socket_.get(), SHUT_WR);
    watch_->SetEvents(EPOLLIN);
  }
  void PassOver() {
    char rest[4096];
    for (int i = 0; i < kRestReadsMax; ++i) {
      const ssize_t count = recv(socket_.get(), rest, sizeof(rest), 0);
      if (count < 0 && errno == EAGAIN) return;
      if (count <= 0) return End(refused_);
    }
  }

  void End(StatusOr<std::unique_ptr<Transport>> result) {
    if (!done_) return;
    if (!result.ok()) ++counts_.failed;
    const auto keep = shared_from_this();
    watch_ = nullptr;
    loop_.Cancel(timer_);
    std::exchange(done_, nullptr)(std::move(result));
  }

  EventLoop& loop_;
  Fd socket_;
  bssl::UniquePtr<SSL> ssl_;                // Destroyed before socket_,
  std::unique_ptr<EventLoop::Watch> watch_;  // and this before both.
  bool plain_too_;
  TlsHandshakes& counts_;
  std::shared_ptr<Revocations> revocations_;
  Status refused_;
  TlsHandshakeDone done_;
  TimerId timer_;
};

}  // namespace

void ShakeHands(EventLoop& loop, Fd socket, bssl::UniquePtr<SSL> ssl, bool plain_too, TlsHandshakes& counts,
                std::shared_ptr<Revocations> revocations, TlsHandshakeDone done) {
  std::make_shared<Handshake>(loop, std::move(socket), std::move(ssl), plain_too, counts, std::move(revocations), std::move(done))->Start();
}

}  // namespace quadraft::net
