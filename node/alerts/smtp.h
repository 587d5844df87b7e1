// Sends one mail to a server (RFC 5321), with STARTTLS (RFC 3207) and a login by PLAIN or LOGIN
// (RFC 4954). It is built on the streams of Env because Debian's mail libraries link OpenSSL, which
// cannot share a process with BoringSSL. Use it on the event loop only.
//
//   const Status sent =
//       co_await SendMail(env, route, "Subject: hello\r\n\r\nworld\r\n", seconds(30));
#ifndef QUADRAFT_NODE_ALERTS_SMTP_H_
#define QUADRAFT_NODE_ALERTS_SMTP_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::alerts {

struct MailRoute {
  enum Tls : uint8_t { kStartTls, kImplicit, kNone };
  // The server's address, as host:port.
  std::string server;
  // Nothing is sent to a server that does not offer this kind of TLS.
  Tls tls = kStartTls;
  std::string user, password;
  std::string from;
  std::vector<std::string> to;

  std::string domain() const { return from.substr(from.find('@') + 1); }
};

// `message` is ASCII, and each of its lines ends in CRLF. Errors say what the server answered.
//   OK                the server has taken it for at least one recipient. Those that it refused are
//                     logged, and `deferred`, unless it is null, gets those to try again (4xx).
//   InvalidArgument   the server refuses this mail, or all of its recipients, for good (5xx).
//   PermissionDenied  the server refuses the login, the sender or the connection for good (5xx).
//   Unavailable       anything else; another attempt may succeed.
Task<Status> SendMail(Env& env, const MailRoute& route, std::string message, Duration timeout,
                      std::vector<std::string>* deferred = nullptr);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_SMTP_H_
