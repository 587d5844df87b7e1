// One POST to a server that takes notifications, and whether it is worth another attempt.
//
//   const Posted posted = co_await Post(client, url, headers, body, seconds(10));
//   if (absl::IsUnavailable(posted.status))
//     co_await Sleep(executor, std::max(pause, posted.retry_after));
#ifndef QUADRAFT_NET_HTTP_POST_H_
#define QUADRAFT_NET_HTTP_POST_H_

#include <string>
#include <string_view>

#include "core/base/task.h"
#include "net/http/client.h"
#include "net/http/percent.h"

namespace quadraft::http {

inline constexpr Duration kRetryAfterMax = seconds(3600);

struct Posted {
  // OK: the server answered 2xx. InvalidArgument: it says that the request itself is wrong (4xx
  // except 408, 425 and 429). Unavailable: everything else. No message holds the URL's path.
  Status status;
  Duration retry_after{0};  // What Retry-After asks for in seconds, up to kRetryAfterMax.
  int code = 0;             // The HTTP status of the answer; zero if there was no answer.
  std::string body;         // The body of an answer with 2xx.
};

// `client` is connected to the address of `url`. The body is JSON unless `headers` say otherwise.
Task<Posted> Post(HttpClient& client, Url url, Headers headers, std::string body, Duration timeout);

// Adds a header that an operator has written down. InvalidArgument: it cannot be sent.
Status AddHeader(std::string_view name, std::string_view value, Headers* headers);

}  // namespace quadraft::http

#endif  // QUADRAFT_NET_HTTP_POST_H_
