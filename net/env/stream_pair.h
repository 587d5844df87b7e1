// A connection between two event loops of one process. It has no address, so no other process can
// reach it.
#ifndef QUADRAFT_NET_ENV_STREAM_PAIR_H_
#define QUADRAFT_NET_ENV_STREAM_PAIR_H_

#include "core/env/network.h"
#include "net/env/event_loop.h"

namespace quadraft::net {

// Gives `accept` one end on the loop `server`, and `done` the other end or an error on the loop
// `client`. The two may be the same loop. Any thread may call this.
void ConnectLoops(EventLoop& server, Network::AcceptHandler accept, EventLoop& client,
                  Network::ConnectHandler done);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_STREAM_PAIR_H_
