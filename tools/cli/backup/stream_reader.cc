#include "tools/cli/backup/stream_reader.h"

#include <memory>
#include <optional>
#include <utility>

#include "core/http/content_coding.h"
#include "net/http/client.h"
#include "tools/cli/backup/create.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

constexpr int kNoSuchPath = 404;

// What has come of one response.
struct Reception {
  void OnHead(const http::Response& head, std::string_view source) {
    status = head.status;
    const std::string_view name = http::Find(head.headers, "content-encoding");
    if (const auto coding = http::ContentCodingByName(name)) {
      decoder = std::make_unique<http::ContentDecoder>(*coding, http::ContentLimits());
    } else if (status == 200) {
      broken = Unimplemented(source, " sends the backup with the Content-Encoding \"", name,
                             "\", and this program reads only ", http::kContentCodings,
                             ": ask a node directly, not through a proxy");
    }
  }

  Status Feed(std::string_view bytes, const StreamConsumer& consumer) const {
    while (true) {
      QR_ASSIGN_OR_RETURN(const std::string_view plain, decoder->Next(&bytes));
      if (plain.empty()) return OkStatus();
      QR_RETURN_IF_ERROR(consumer.feed(plain));
    }
  }

  int status = 0;
  std::unique_ptr<http::ContentDecoder> decoder;
  // The body of a response whose status is not 200.
  std::string refusal;
  Status broken;
  MonotonicTime heard;
  std::optional<StatusOr<http::Response>> done;
};

}  // namespace

Task<Status> ReadBackupStream(Env& env, std::string source, std::string path, std::string query,
                              const StreamConsumer& consumer) {
  Reception got{.heard = env.clock().Now()};
  // The client's destructor calls back, so it is declared after what the callbacks use.
  http::HttpClient client(env, source, ClientOptionsWithLogin(source));
  http::SendOptions options{.timeout = kNoDeadline};
  options.on_head = [&](const http::Response& head) { got.OnHead(head, source); };
  options.on_body = [&](std::string_view bytes) {
    got.heard = env.clock().Now();
    if (got.status != 200) {
      got.refusal += bytes;
    } else if (got.broken.ok()) {
      got.broken = got.Feed(bytes, consumer);
    }
  };
  http::Request request{.method = "GET", .path = path, .query = std::move(query)};
  request.headers = {{"accept-encoding", "zstd"}};
  client.Send(std::move(request), std::move(options),
              [&](StatusOr<http::Response> response) { got.done = std::move(response); });
  while (true) {
    // These are read before the last look at the pieces.
    const bool ended = got.done.has_value() || !got.broken.ok();
    if (consumer.has_pieces()) {
      client.PauseReading(true);
      QR_CO_RETURN_IF_ERROR(co_await consumer.store());
      client.PauseReading(false);
      got.heard = env.clock().Now();
    }
    if (ended) break;
    if (env.clock().Now() - got.heard > consumer.silence_max)
      co_return Unavailable(source, " has stopped sending");
    co_await Sleep(env.executor(), consumer.poll_interval);
  }
  QR_CO_RETURN_IF_ERROR(got.broken);
  StatusOr<http::Response> response = std::move(got.done).value_or(Internal("no answer"));
  if (!response.ok()) co_return response.status();
  // A node also answers 404 if it cannot continue an unfinished backup.
  if (got.status == kNoSuchPath && got.refusal.find("begin anew") == std::string::npos)
    co_return Unimplemented(source, " runs a program without GET ", path);
  response->body = got.refusal;
  co_return ErrorOf(*response);
}

}  // namespace quadraft::cli
