// Hands a long answer to its reader piece by piece, so that it need not fit in memory.
//
//   DownloadReader reader{.take = [](std::string_view piece) { std::cout << piece; }};
//   const Status status = co_await Download(env, endpoints, request, timeout, &reader);
#ifndef QUADRAFT_TOOLS_CLI_COMMON_DOWNLOAD_H_
#define QUADRAFT_TOOLS_CLI_COMMON_DOWNLOAD_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"

namespace quadraft::cli {

struct DownloadReader {
  // This gets the body of an answer with the status 200.
  std::function<void(std::string_view piece)> take;
  // Download sets these when such an answer begins. If it then fails, the body is incomplete.
  bool begun = false;
  std::string timestamp = {};
  // A download that may take hours ends once its node has hung for so long.
  std::optional<Duration> silence_max = {};
};

// Sends a request that changes nothing to one endpoint after the other, until one of them begins
// its answer or refuses the request with another status than 503.
Task<Status> Download(Env& env, std::vector<std::string> endpoints, http::Request request,
                      Duration timeout, DownloadReader* reader);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_DOWNLOAD_H_
