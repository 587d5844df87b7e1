// Tells a node that hangs from one that is working on a slow request, by asking its /livez on a
// second connection. A paused process still accepts connections, so only time can tell.
//
//   const SilenceWatch watch(env, endpoint, [&] { connection.reset(); });
#ifndef QUADRAFT_TOOLS_CLI_COMMON_SILENCE_WATCH_H_
#define QUADRAFT_TOOLS_CLI_COMMON_SILENCE_WATCH_H_

#include <string>
#include <utility>

#include "core/env/env.h"
#include "core/env/executor.h"
#include "net/http/client.h"

namespace quadraft::cli {

class SilenceWatch {
 public:
  // A request that ends within the first of these times costs no probe.
  static constexpr Duration kPatience = seconds(2), kProbeTimeout = seconds(4);

  // Calls `on_silence` at most once. That function may destroy the watch.
  SilenceWatch(Env& env, std::string endpoint, Closure on_silence)
      : executor_(env.executor()),
        on_silence_(std::move(on_silence)),
        probe_(env, std::move(endpoint), {}),
        timer_(executor_.RunAfter(kPatience, [this] { Probe(); })) {}
  SilenceWatch(const SilenceWatch&) = delete;
  SilenceWatch& operator=(const SilenceWatch&) = delete;
  ~SilenceWatch() {
    executor_.Cancel(timer_);
    // A probe under way fails when `probe_` is destroyed, which says nothing about the node.
    on_silence_ = nullptr;
  }

 private:
  void Probe() {
    probe_.Send({.method = "GET", .path = "/livez"}, {.timeout = kProbeTimeout},
                [this](const StatusOr<http::Response>& answer) {
                  // A node that is stopping refuses the probe, but still finishes its requests.
                  if (absl::IsDeadlineExceeded(answer.status()) && on_silence_ != nullptr)
                    std::exchange(on_silence_, nullptr)();
                });
  }

  Executor& executor_;
  Closure on_silence_;
  http::HttpClient probe_;
  const TimerId timer_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_SILENCE_WATCH_H_
