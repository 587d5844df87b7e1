// A client's stream whose socket moves between the node's loop and the I/O threads with the load.
// Its owner uses it on the loop like any other Stream, and cannot tell where the socket is.
//
//   auto stream = MakeMovableStream(threads, std::move(transport), peer, tuning);
//
// A connection moves when bytes arrive and none are unsent, which for HTTP is at the start of a
// request. So a node with little load serves its clients without any hop, and an idle connection
// costs nothing when the load changes. Internal to net/env.
#ifndef QUADRAFT_NET_ENV_MOVABLE_STREAM_H_
#define QUADRAFT_NET_ENV_MOVABLE_STREAM_H_

#include <memory>
#include <string>

#include "core/env/network.h"
#include "net/env/io_threads.h"
#include "net/env/tcp_stream.h"
#include "net/env/transport.h"

namespace quadraft::net {

// The result is a PreparingStream, which prepares what an I/O thread reads. The functions of
// tcp_stream.h do not accept it.
std::unique_ptr<Stream> MakeMovableStream(IoThreads& threads, std::unique_ptr<Transport> transport,
                                          std::string peer, StreamTuning tuning);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_MOVABLE_STREAM_H_
