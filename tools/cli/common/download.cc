#include "tools/cli/common/download.h"

#include <memory>
#include <utility>

#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/silence_watch.h"

namespace quadraft::cli {
namespace {

constexpr size_t kDownloadErrorBytesMax = 64u << 10;

}  // namespace

Task<Status> Download(Env& env, std::vector<std::string> endpoints, http::Request request,
                      Duration timeout, DownloadReader* reader) {
  EndpointFailures failures;
  for (const std::string& endpoint : endpoints) {
    auto client =
        std::make_unique<http::HttpClient>(env, endpoint, ClientOptionsWithLogin(endpoint));
    std::string error;
    http::SendOptions send;
    send.timeout = timeout;
    send.on_head = [reader](const http::Response& head) {
      reader->begun = head.status == 200;
      reader->timestamp = http::Find(head.headers, "quadraft-timestamp");
    };
    send.on_body = [&](std::string_view piece) {
      if (reader->begun) return reader->take(piece);
      if (error.size() < kDownloadErrorBytesMax) error.append(piece);
    };
    const bool may_fail_over = &endpoint != &endpoints.back();
    SilenceWatch watch(env, &client, may_fail_over, reader->silence_max);
    auto response = co_await watch.Send(request, std::move(send));
    if (response.ok()) response->body = std::move(error);
    const Status status = response.ok() ? ErrorOf(*response) : response.status();
    if (reader->begun || (response.ok() && !absl::IsUnavailable(status))) co_return status;
    failures.Add(endpoint, status);
  }
  co_return failures.Summary();
}

}  // namespace quadraft::cli
