// core/env Stream over a Transport and an EventLoop. Writes of one loop round leave together, at its end. Internal to net/env.
//
// The Stream that callers own is a handle; the connection behind it is shared with closures under way, so that a handle may
// be destroyed inside its own callbacks.
#ifndef QUADRAFT_NET_ENV_TCP_STREAM_H_
#define QUADRAFT_NET_ENV_TCP_STREAM_H_

#include <memory>
#include <string>

#include "core/env/network.h"
#include "net/env/descriptors.h"
#include "net/env/event_loop.h"
#include "net/env/transport.h"

namespace quadraft::net {

struct StreamTuning {
  size_t drain_bytes = kStreamBufferBytes;  // on_drain: fell to half of it after having been above.
  // Breaks when written bytes are not taken for so long, whatever the reason. 0: never for that alone, as a peer may pause.
  int user_timeout_ms = 0;
  DescriptorShares descriptors;  // What they leave to clients; nodes have no such bounds.
};

// `peer` is for logs.
std::unique_ptr<Stream> MakeTcpStream(EventLoop& loop, std::unique_ptr<Transport> transport,
                                      std::string peer, StreamTuning tuning = {});

// What the other end of such a stream has shown, for as long as it is open; null: it came without TLS.
X509* CertificateOf(const Stream& made_here);

// Destroys such a stream and leaves its connection open. The result is not valid when the connection has ended.
Fd TakeSocket(std::unique_ptr<Stream> made_here);

// Takes the connection out of such a stream, which calls no handler afterwards. Another stream can go on with it, on any
// loop. Returns null, and changes nothing, if bytes are unsent or either direction has begun to end.
std::unique_ptr<Transport> ReleaseTransport(Stream& made_here);

// Has such a stream call `flushed` whenever unsent_bytes() may have fallen, except when on_close is called.
void OnFlushed(Stream& made_here, Closure flushed);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_TCP_STREAM_H_
