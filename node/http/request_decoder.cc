#include "node/http/request_decoder.h"

#include <memory>
#include <string>
#include <utility>

#include "core/http/content_coding.h"
#include "node/base/errors.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr int kWindowLogMax = 23;  // RFC 9659: what a Zstandard body may ask for over HTTP.

struct Work {
  http::Request request;
  http::ContentCoding coding = http::ContentCoding::kIdentity;
  Status status;

  void Run() {
    const http::ContentLimits limits{.bytes_max = http::ServerOptions().body_bytes_max, .zstd_window_log_max = kWindowLogMax};
    auto plain = http::DecodeContent(request.body, coding, limits);
    status = plain.status();
    if (plain.ok()) request.body = *std::move(plain);
  }
};

}  // namespace

Task<void> RequestDecoder::Decode(Executor& executor, http::Request request, http::ResponseWriter writer, Handler next) {
  const std::string accept(http::Find(request.headers, "accept"));
  const std::string name(http::Find(request.headers, "content-encoding"));
  const auto coding = http::ContentCodingByName(name);
  if (!coding) {
    http::Response refusal = ErrorResponse(sparql::UnsupportedMediaType(StrCat("content-encoding ", name), http::kContentCodings), accept);
    refusal.headers.emplace_back("accept-encoding", http::kContentCodings);
    writer.Respond(std::move(refusal)).IgnoreError();
    co_return;
  }
  if (under_way_ >= kRequestsDecodedMax) {
    RespondError(writer, Unavailable(kRequestsDecodedMax, " compressed requests are being decompressed already"), accept);
    co_return;
  }
  auto work = std::make_shared<Work>();
  work->request = std::move(request);
  work->coding = *coding;
  std::erase_if(work->request.headers, [](const auto& header) { return header.first == "content-encoding"; });
  Closure decode = [work] { work->Run(); };
  ++under_way_;
  co_await RunOffloaded(executor, std::move(decode));
  --under_way_;
  if (absl::IsResourceExhausted(work->status)) {
    writer.Respond({.status = 413,
                    .headers = {{"content-type", "text/plain; charset=utf-8"}},
                    .body = StrCat("413 Content Too Large\n", Message(work->status), "\n")})
        .IgnoreError();
  } else if (!work->status.ok()) {
    RespondError(writer, work->status, accept);
  } else {
    next(std::move(work->request), std::move(writer));
  }
}

}  // namespace quadraft::node
