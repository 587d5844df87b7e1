#include "tools/cli/admin/can_stop.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "net/http/percent.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

constexpr Duration kAskAgainAfter = milliseconds(500);
// A request may outlast --wait by this much, because a survey that meets a dead node takes a while.
constexpr Duration kLastAnswerTimeout = seconds(5);

struct StopAnswer {
  bool can_stop = false;
  std::string text;
};

// Asks the endpoints in turn until one of them can tell. Otherwise the text has all their answers.
Task<StopAnswer> AskWhetherNodeCanStop(Env& env, const std::vector<std::string>& endpoints,
                                       uint64_t node, Duration timeout) {
  StopAnswer answer{.text = StrCat("it is not known whether node ", node, " can stop:")};
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, std::vector<std::string>(1, endpoint));
    http::Request request = RequestTo("GET", "/stopz", StrCat("node=", node));
    const StatusOr<http::Response> response = co_await client.Send(std::move(request), timeout);
    std::string text = response.ok() ? response->body : Message(response.status());
    absl::StripTrailingAsciiWhitespace(&text);
    text = Printable(text, TextLayout::kLines);
    const int status = response.ok() ? response->status : 0;
    if (status == 200 || text.starts_with(StrCat("node ", node, " cannot stop"))) {
      answer = {.can_stop = status == 200, .text = std::move(text)};
      break;
    }
    if (status == 404) text = "this node runs an older program; ask one that has been upgraded";
    StrAppend(&answer.text, "\n", http::UrlOf(endpoint), ": ", text);
  }
  co_return answer;
}

Task<int> AwaitCanStop(Env& env, std::vector<std::string> endpoints, const UpkeepOptions& options) {
  const uint64_t node = options.nodes.front();
  const bool waits = !options.wait.no_wait;
  const MonotonicTime deadline = env.clock().Now() + seconds(waits ? options.wait.wait_s : 0);
  StopAnswer answer;
  std::string shown;
  while (true) {
    Duration timeout = seconds(options.common.timeout_s);
    if (waits) timeout = std::min(timeout, deadline - env.clock().Now() + kLastAnswerTimeout);
    answer = co_await AskWhetherNodeCanStop(env, endpoints, node, timeout);
    if (answer.can_stop || env.clock().Now() + kAskAgainAfter > deadline) break;
    if (std::exchange(shown, answer.text) != answer.text)
      std::cerr << "waiting, because " << answer.text << "\n";
    co_await Sleep(env.executor(), kAskAgainAfter);
  }
  if (options.output == "json") {
    const nlohmann::json result = {
        {"node", node}, {"can_stop", answer.can_stop}, {"detail", answer.text}};
    std::cout << result.dump(2) << "\n";
  } else {
    std::cout << answer.text << "\n";
  }
  co_return answer.can_stop ? 0 : 1;
}

}  // namespace

int RunCanStop(std::vector<std::string> endpoints, const UpkeepOptions& options) {
  if (options.nodes.size() != 1)
    return Complain(InvalidArgument("node can-stop takes the number of one node")), 2;
  return RunFlow(options.common,
                 [&](Env& env) { return AwaitCanStop(env, std::move(endpoints), options); });
}

}  // namespace quadraft::cli
