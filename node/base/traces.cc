#include "node/base/traces.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/trace/otlp.h"
#include "net/http/post.h"
#include "sparql/parser/redact.h"

namespace quadraft::node {
namespace {

constexpr size_t kTextBytesMax = 2048;
constexpr size_t kTextReadMax = 16u << 10;  // How much of a long text is looked at.

constexpr size_t kBatchSpans = 512;
constexpr Duration kBatchWait = milliseconds(200);
constexpr Duration kPostTimeout = seconds(10);
constexpr size_t kAnswerBytesMax = 64u << 10;
// A batch is posted this often at most. The pause between attempts doubles each time.
constexpr int kAttemptsMax = 6;
constexpr Duration kFirstPause = seconds(1);

void EndRequest(const http::AnswerNotes& notes) {
  trace::Span& span = *notes.span;
  span.Set("http.response.status_code", static_cast<uint64_t>(notes.status));
  if (notes.rows)
    span.Set(notes.changes ? "quadraft.changed_quads" : "db.response.returned_rows", *notes.rows);
  if (notes.status >= 500) span.Fail(StrCat(notes.status));
  if (!notes.whole) span.Fail("incomplete");
  span.End();
}

// OTLP allows another attempt only without an answer, or after these four statuses.
bool CollectorAllowsRetry(const http::Posted& posted) {
  return posted.code == 0 || posted.code == 429 || posted.code == 502 || posted.code == 503 ||
         posted.code == 504;
}

Task<http::Posted> Deliver(Env& env, http::HttpClient& client, const TraceOptions& options,
                           const std::string& body) {
  Duration pause = kFirstPause;
  for (int attempt = 1;; ++attempt, pause *= 2) {
    const http::Posted posted =
        co_await http::Post(client, *options.collector, options.headers, body, kPostTimeout);
    if (!CollectorAllowsRetry(posted) || attempt == kAttemptsMax) co_return posted;
    co_await Sleep(env.executor(), std::max(pause, posted.retry_after));
  }
}

// Counts a batch of `count` spans as sent or lost. Returns why some were lost.
Status CountSpans(const http::Posted& posted, uint64_t count, trace::Tracer& tracer) {
  const trace::Rejection rejection = trace::RejectionIn(posted.body);
  const uint64_t lost = posted.status.ok() ? std::min(rejection.spans, count) : count;
  tracer.stats().sent += count - lost;
  tracer.stats().lost += lost;
  if (!posted.status.ok() || lost == 0) return posted.status;
  return InvalidArgument("it rejected ", lost, " of ", count, " spans: ", rejection.reason);
}

}  // namespace

void TraceRequest(trace::Tracer& tracer, std::string_view route, const http::Request& request,
                  http::ResponseWriter& writer) {
  trace::Context parent = trace::Context::Parse(http::Find(request.headers, "traceparent"),
                                                http::Find(request.headers, "tracestate"));
  if (!parent.valid()) parent = tracer.NewTrace();
  if (!parent.valid()) return;
  auto span = std::make_shared<trace::Span>(
      &tracer, std::move(parent), StrCat(request.method, " ", route), trace::SpanKind::kServer);
  span->Set("http.request.method", request.method);
  span->Set("http.route", route);
  span->Set("url.scheme", request.secure ? "https" : "http");
  writer.notes().span = std::move(span);
  writer.OnDone(EndRequest);
}

void TraceText(http::ResponseWriter& writer, std::string_view operation, std::string_view text) {
  trace::Span* const span = writer.notes().span.get();
  if (span == nullptr || !span->recording()) return;
  span->Set("db.system.name", "quadraft");
  span->Set("db.operation.name", operation);
  std::string shown = sparql::Redact(text.substr(0, kTextReadMax), kTextBytesMax);
  if (text.size() > kTextReadMax && !shown.ends_with("...")) shown += " ...";
  span->Set("db.query.text", shown);
}

trace::Context TraceOf(http::ResponseWriter& writer) {
  const trace::Span* const span = writer.notes().span.get();
  return span == nullptr ? trace::Context() : span->context();
}

trace::Context TraceOf(const proto::MutationRequest& request) {
  return trace::Context::Parse(request.traceparent(), request.tracestate());
}

void PassOn(const trace::Context& context, proto::MutationRequest* request) {
  if (!context.valid()) return;
  request->set_traceparent(context.Traceparent());
  request->set_tracestate(context.state);
}

void PassOn(const trace::Context& context, http::Headers* headers) {
  if (!context.valid()) return;
  headers->emplace_back("traceparent", context.Traceparent());
  if (!context.state.empty()) headers->emplace_back("tracestate", context.state);
}

Task<void> ExportSpans(Env& env, trace::Tracer& tracer, TraceOptions options,
                       trace::Attributes resource) {
  http::HttpClient client(env, options.collector->address, {.body_bytes_max = kAnswerBytesMax});
  const std::string collector = http::UrlOf(options.collector->address);
  bool reached = true;
  while (true) {
    if (tracer.waiting() < kBatchSpans) co_await Sleep(env.executor(), kBatchWait);
    const size_t count = std::min(tracer.waiting(), kBatchSpans);
    if (count == 0) continue;
    const auto body = std::make_shared<std::string>();
    Closure encode = [body, resource, spans = tracer.Take(count)] {
      *body = trace::OtlpJson(resource, spans);
    };
    co_await RunOffloaded(env.executor(), std::move(encode));
    const http::Posted posted = co_await Deliver(env, client, options, *body);
    const Status delivered = CountSpans(posted, count, tracer);
    if (std::exchange(reached, delivered.ok()) == delivered.ok()) continue;
    if (reached) {
      env.Log(LogLevel::kInfo, StrCat("traces reach ", collector, " again"));
    } else {
      env.Log(LogLevel::kWarning, StrCat("traces do not reach ", collector, " and are lost: ",
                                         delivered.message(), "; check --trace-endpoint"));
    }
  }
}

}  // namespace quadraft::node
