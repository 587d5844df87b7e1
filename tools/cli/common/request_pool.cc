#include "tools/cli/common/request_pool.h"

#include <algorithm>
#include <utility>

namespace quadraft::cli {
namespace {

constexpr Duration kPoolRetryInterval = milliseconds(200);
constexpr int kTooManyRequests = 429;

}  // namespace

RequestPool::RequestPool(Env& env, const std::vector<std::string>& endpoints, uint64_t in_flight,
                         Duration timeout)
    : env_(env), timeout_(timeout) {
  for (uint64_t i = 0; i < in_flight; ++i) {
    // Each connection starts at another endpoint, so that the nodes share the work of decoding.
    auto rotated = endpoints;
    std::rotate(rotated.begin(), rotated.begin() + static_cast<long>(i % rotated.size()),
                rotated.end());
    idle_.push_back(std::make_unique<ClusterClient>(env, std::move(rotated)));
  }
}

Task<Status> RequestPool::Send(http::Request request, OnSuccess on_success, Fallback fallback) {
  while (idle_.empty() && failure_.ok()) {
    co_await Callback<bool>([&](auto done) { waiting_ = std::move(done); });
  }
  if (!failure_.ok()) co_return failure_;
  auto client = std::move(idle_.back());
  idle_.pop_back();
  tasks_.Spawn(
      SendOne(std::move(client), std::move(request), std::move(on_success), std::move(fallback)));
  co_return OkStatus();
}

Task<Status> RequestPool::Finish() {
  while (tasks_.size() > 0) co_await Callback<bool>([&](auto done) { waiting_ = std::move(done); });
  co_return failure_;
}

Task<void> RequestPool::SendOne(std::unique_ptr<ClusterClient> client, http::Request request,
                                OnSuccess on_success, Fallback fallback) {
  MonotonicTime deadline = env_.clock().Now() + timeout_;
  size_t silent_endpoints = 0;
  Status status;
  bool may_be_applied = false;
  for (bool first_try = true; failure_.ok(); first_try = false) {
    auto response = co_await client->Send(request, timeout_);
    if (fallback && response.ok() && !ErrorOf(*response).ok() && fallback(*response, &request)) {
      fallback = nullptr;
      response = co_await client->Send(request, timeout_);
    }
    reached_any_ = reached_any_ || client->reached_any();
    status = response.ok() ? ErrorOf(*response) : response.status();
    if (status.ok() && on_success) on_success(*response, first_try);
    may_be_applied = may_be_applied || absl::IsDeadlineExceeded(status);
    const bool again = (absl::IsUnavailable(status) && reached_any_) ||
                       absl::IsDeadlineExceeded(status) || absl::IsAborted(status) ||
                       (response.ok() && response->status == kTooManyRequests);
    // A node that hangs uses up the whole timeout, so the next endpoint gets a timeout of its own.
    if (absl::IsDeadlineExceeded(response.status()) &&
        ++silent_endpoints < client->endpoints().size()) {
      deadline = env_.clock().Now() + timeout_;
    }
    if (status.ok() || !again || env_.clock().Now() >= deadline) break;
    co_await Sleep(env_.executor(), kPoolRetryInterval);
  }
  if (!status.ok() && may_be_applied) has_unknown_outcome_ = true;
  if (!status.ok() && failure_.ok()) failure_ = status;
  idle_.push_back(std::move(client));
  // The waiter resumes after this frame has ended, so that Finish sees the true number of tasks.
  env_.executor().Post([this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired() && waiting_) std::exchange(waiting_, nullptr)(true);
  });
}

}  // namespace quadraft::cli
