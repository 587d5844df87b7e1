#include "net/env/stream_pair.h"

#include <sys/socket.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "net/env/tcp_stream.h"

namespace quadraft::net {
namespace {

std::unique_ptr<Stream> StreamOfSocket(EventLoop& loop, Fd socket) {
  return MakeTcpStream(loop, MakeTcpTransport(std::move(socket)), "this process");
}

}  // namespace

void ConnectLoops(EventLoop& server, Network::AcceptHandler accept, EventLoop& client,
                  Network::ConnectHandler done) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) {
    const Status failure = Unavailable("socketpair: ", std::generic_category().message(errno));
    return client.Post([failure, done = std::move(done)]() mutable { done(failure); });
  }
  server.Post([&server, end = Fd(ends[0]), accept = std::move(accept)]() mutable {
    accept(StreamOfSocket(server, std::move(end)));
  });
  client.Post([&client, end = Fd(ends[1]), done = std::move(done)]() mutable {
    done(StreamOfSocket(client, std::move(end)));
  });
}

}  // namespace quadraft::net
