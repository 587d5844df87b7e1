// Tells a node that hangs from one that is working on a slow request, by asking its /livez on a
// second connection. A paused process still accepts connections, so only time can tell.
//
//   SilenceWatch watch(env, &connection, /*may_fail_over=*/true);
//   const StatusOr<http::Response> response = co_await watch.Send(request, std::move(options));
#ifndef QUADRAFT_TOOLS_CLI_COMMON_SILENCE_WATCH_H_
#define QUADRAFT_TOOLS_CLI_COMMON_SILENCE_WATCH_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/env/executor.h"
#include "net/http/client.h"

namespace quadraft::cli {

class SilenceWatch {
 public:
  // A node is probed once it has sent nothing for the first of these times.
  static constexpr Duration kPatience = seconds(2), kProbeTimeout = seconds(4);

  // With `may_fail_over`, one unanswered probe ends a request whose streamed body has not begun.
  // Any other request ends only after the node has been silent for `silence_max`.
  SilenceWatch(Env& env, std::unique_ptr<http::HttpClient>* connection, bool may_fail_over,
               std::optional<Duration> silence_max = std::nullopt)
      : env_(env),
        connection_(*connection),
        may_fail_over_(may_fail_over),
        silence_max_(silence_max) {}

  // Returns Unavailable if the node hangs. A write cannot go to another node once it has been sent,
  // so its sender asks this first.
  static Task<Status> CheckNotSilent(Env& env, std::string address) {
    http::HttpClient probe(env, std::move(address), http::ClientOptions());
    auto call = [&probe](auto done) {
      probe.Send({.method = "GET", .path = "/livez"}, {.timeout = kProbeTimeout}, std::move(done));
    };
    const auto answer = co_await Callback<StatusOr<http::Response>>(std::move(call));
    // A node that is stopping refuses the probe, but still finishes its requests.
    co_return absl::IsDeadlineExceeded(answer.status()) ? Silent() : OkStatus();
  }

  // If the node hangs, this resets the connection and returns Unavailable. Call it once.
  Task<StatusOr<http::Response>> Send(http::Request request, http::SendOptions options) {
    if (options.on_head != nullptr) options.on_head = Noting(std::move(options.on_head));
    if (options.on_body != nullptr) options.on_body = Noting(std::move(options.on_body));
    TaskScope probes;
    if (may_fail_over_ || silence_max_) probes.Spawn(Probe());
    auto call = [&](auto done) {
      connection_->Send(std::move(request), std::move(options), std::move(done));
    };
    auto response = co_await Callback<StatusOr<http::Response>>(std::move(call));
    if (connection_ != nullptr) co_return response;
    // Probe is still on the stack, and must end before its scope does.
    co_await Sleep(env_.executor(), Duration(0));
    co_return Silent();
  }

 private:
  static Status Silent() {
    return Unavailable("the node accepts connections, but does not even answer /livez");
  }

  template <typename Part>
  absl::AnyInvocable<void(Part)> Noting(absl::AnyInvocable<void(Part)> take) {
    return [this, take = std::move(take)](Part part) mutable {
      may_fail_over_ = false;
      // This blocks while nobody reads the command's output, which is not the node's fault.
      take(part);
      heard_ = env_.clock().Now();
    };
  }

  Task<void> Probe() {
    while (may_fail_over_ || silence_max_) {
      co_await Sleep(env_.executor(), kPatience);
      if (Silence() < kPatience) continue;
      const Status answered = co_await CheckNotSilent(env_, connection_->address());
      if (answered.ok()) {
        heard_ = env_.clock().Now();
      } else if (may_fail_over_ || (silence_max_ && Silence() >= *silence_max_)) {
        co_return connection_.reset();
      }
    }
  }

  Duration Silence() const { return env_.clock().Now() - heard_; }

  Env& env_;
  std::unique_ptr<http::HttpClient>& connection_;
  bool may_fail_over_;
  const std::optional<Duration> silence_max_;
  MonotonicTime heard_ = env_.clock().Now();
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_SILENCE_WATCH_H_
