// Streams over TCP, with TLS or without: listening and connecting, for core/env Network. Internal to net/env.
//
// Sockets: SO_REUSEADDR, TCP_NODELAY, and keep-alive, so that a machine that vanished breaks a stream on which nothing is sent. Between nodes
// TCP_USER_TIMEOUT, too: then it does within kUserTimeoutMs of the first unacknowledged byte. It also ends a stream whose reader pauses for
// so long, which nodes do not and clients may; of these http::ServerOptions::write_timeout decides.
#ifndef QUADRAFT_NET_ENV_TCP_NETWORK_H_
#define QUADRAFT_NET_ENV_TCP_NETWORK_H_

#include <memory>
#include <string_view>

#include "core/env/network.h"
#include "net/env/event_loop.h"
#include "net/env/tcp_stream.h"
#include "net/tls/context.h"

namespace quadraft::net {

class IoThreads;

inline constexpr int kUserTimeoutMs = 10'000;  // StreamTuning::user_timeout_ms between nodes.
inline constexpr Duration kConnectTimeout = seconds(5);  // With the TLS handshake.
inline constexpr size_t kTlsHandshakesMax = 1024;        // Of one listener at a time; who comes then is closed.

// As Network::Listen, and names are looked up before it returns. `tls`, which outlives the listener, decides whether it is by TLS.
// With `threads`, the handshakes and the accepted streams use the I/O threads under load (movable_stream.h).
StatusOr<std::unique_ptr<Listener>> TcpListen(EventLoop& loop, std::string_view address,
                                              Network::AcceptHandler on_accept,
                                              StreamTuning tuning = {}, const TlsContext* tls = nullptr,
                                              IoThreads* threads = nullptr);

// As Network::Connect, with `tls` as above. Names other than "localhost" are looked up by an Offload worker, each
// time anew, and all their addresses are tried.
void TcpConnect(EventLoop& loop, std::string_view address, Network::ConnectHandler done,
                StreamTuning tuning = {}, const TlsContext* tls = nullptr);

// As Network::StartTls, for a stream that TcpConnect gave.
void TcpStartTls(EventLoop& loop, std::unique_ptr<Stream> plain, Network::ConnectHandler done, StreamTuning tuning, const TlsContext& tls);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_TCP_NETWORK_H_
