#include "tools/cli/data/load_sender.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace quadraft::cli {
namespace {

constexpr Duration kRetryInterval = milliseconds(200);
// Labels are told apart by what Loader puts before them, which depends on the file; so all requests
// share one scope.
constexpr std::string_view kBlankScope = "file";

}  // namespace

LoadSender::LoadSender(Env& env, const LoadOptions& options,
                       const std::vector<std::string>& endpoints)
    : env_(env), options_(options) {
  for (uint64_t i = 0; i < options.in_flight; ++i) {
    // Each starts at another endpoint, so that parsing is shared; updates go to the leader anyway.
    auto rotated = endpoints;
    std::rotate(rotated.begin(), rotated.begin() + static_cast<long>(i % rotated.size()),
                rotated.end());
    idle_.push_back(std::make_unique<ClusterClient>(env, std::move(rotated)));
  }
}

Task<Status> LoadSender::Send(std::string body, uint64_t quads) {
  while (idle_.empty() && failure_.ok()) {
    co_await Callback<bool>([&](auto done) { waiting_ = std::move(done); });
  }
  if (!failure_.ok()) co_return failure_;
  auto client = std::move(idle_.back());
  idle_.pop_back();
  tasks_.Spawn(SendOne(std::move(client), std::move(body), quads));
  co_return OkStatus();
}

Task<Status> LoadSender::Finish() {
  while (tasks_.size() > 0) co_await Callback<bool>([&](auto done) { waiting_ = std::move(done); });
  co_return failure_;
}

Task<void> LoadSender::SendOne(std::unique_ptr<ClusterClient> client, std::string body,
                               uint64_t quads) {
  http::Request request;
  request.method = "POST";
  request.path = "/store";
  request.query =
      StrCat("blank-scope=", kBlankScope, "&timeout=", options_.common.timeout_s * 1000);
  request.headers = {{"content-type", "application/n-quads"}};
  request.body = std::move(body);
  const MonotonicTime deadline = env_.clock().Now() + seconds(options_.common.timeout_s);
  Status status;
  for (bool first_try = true; failure_.ok(); first_try = false) {
    auto response = co_await client->Send(request, seconds(options_.common.timeout_s));
    reached_any_ = reached_any_ || client->reached_any();
    status = response.ok() ? ErrorOf(*response) : response.status();
    if (status.ok()) Count(*response, quads, first_try);
    const bool again = (absl::IsUnavailable(status) && reached_any_) ||
                       absl::IsDeadlineExceeded(status) || absl::IsAborted(status) ||
                       (response.ok() && response->status == 429);
    if (status.ok() || !again || env_.clock().Now() >= deadline) break;
    co_await Sleep(env_.executor(), kRetryInterval);
  }
  if (!status.ok() && failure_.ok()) failure_ = status;
  idle_.push_back(std::move(client));
  // After this frame has ended, so that Finish() sees the true number of tasks.
  env_.executor().Post([this] {
    if (waiting_) std::exchange(waiting_, nullptr)(true);
  });
}

void LoadSender::Count(const http::Response& done, uint64_t quads, bool first_try) {
  stored_ += quads;
  const std::string_view text = http::Find(done.headers, "quadraft-inserted");
  uint64_t inserted = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), inserted);
  // What was sent again may have been stored by the first try: then it is counted as there.
  inserted_known_ = inserted_known_ && first_try && !text.empty() && parsed.ec == std::errc();
  inserted_ += inserted;
}

}  // namespace quadraft::cli
