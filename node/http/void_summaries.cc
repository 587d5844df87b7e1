#include "node/http/void_summaries.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "net/http/relayed_response.h"
#include "node/auth/readable_graphs.h"
#include "node/base/wakeup.h"
#include "node/http/api_parts.h"
#include "node/http/dataset_routing.h"
#include "node/http/prefixes.h"
#include "node/http/void_document.h"
#include "node/query/answer_encoder.h"
#include "node/query/queries.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/results/result_writer.h"

namespace quadraft::node {
namespace {

// A request that waits for the computation of another one looks again after this time.
constexpr Duration kVoidPollInterval = milliseconds(20);

std::string EndpointUrlOf(const http::Request& request) {
  const std::string path = PathInDataset({.path = "/sparql", .by = request.by});
  return sparql::RequestUrl({.path = path, .headers = request.headers, .secure = request.secure});
}

HttpAnswer ShowVoid(const Call& call) { return call.Get<VoidSummaries>().Serve(call); }

// clang-format off
constexpr Path kVoidPaths[] = {
    Spec("/.well-known/void", auth::kReadData,
         "Summarizes the classes and properties in the readable graphs, as VoID.",
         {OnGet(ShowVoid).With("max-staleness.void timeout.void Accept-Encoding")
              .Returns("Void 400 404 406 412 422 504")}),
};
// clang-format on

constexpr openapi::Parameter kVoidParameters[] = {
    {"max-staleness.void", "query", "integer",
     "Allows a cached summary that lacks the changes of the last so many milliseconds.", false, 0,
     sparql::kTimeoutMsMax},
    {"timeout.void", "query", "integer",
     "The time limit in milliseconds. Without it, or with 0, that of a query applies.", false, 0,
     sparql::kTimeoutMsMax},
};

constexpr openapi::Response kVoidResponses[] = {
    {"Void", 200, "The body has the partitions and the stored prefixes. The default is Turtle.",
     "@graphs text/plain", "Content-Encoding"},
};

}  // namespace

HttpAnswer VoidSummaries::Serve(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(
      const sparql::Agreed agreed,
      sparql::NegotiateGraphFormat(/*whole_dataset=*/false, AcceptOf(call.request)));
  sparql::RequestOptions options;
  if (call.Number("timeout") > 0) options.timeout_ms = static_cast<int64_t>(call.Number("timeout"));
  options.max_staleness_ms = static_cast<int64_t>(call.Number("max-staleness"));
  const Asked asked{call, options,
                    DeadlineOf(node_.env.clock(), options, node_.settings.Now().query_timeout)};
  SummaryPtr summary;
  QR_CO_ASSIGN_OR_RETURN(http::Response response, co_await Summarize(asked, &summary));
  if (summary == nullptr) co_return response;

  VoidFacts facts;
  facts.endpoint = EndpointUrlOf(call.request);
  QR_CO_ASSIGN_OR_RETURN(facts.prefixes, co_await node_.prefixes.Read(call.Deadline(), call.by()));
  const auto body = std::make_shared<StatusOr<std::string>>();
  const auto encoder = std::make_shared<AnswerEncoder>(http::NegotiateCoding(call.request.headers),
                                                       node_.resources.memory);
  Closure write = [body, encoder, summary, facts = std::move(facts), format = agreed.format] {
    *body = WriteVoid(summary->answers, facts, format);
    if (body->ok()) encoder->Encode(&**body, /*last=*/true);
  };
  co_await RunOffloaded(node_.env.executor(), std::move(write));
  QR_CO_RETURN_IF_ERROR(body->status());
  const std::string_view usual = sparql::ContentType(agreed.format);
  response = TextResponse(200, *std::move(*body),
                          usual.starts_with(agreed.media_type) ? usual : agreed.media_type);
  encoder->AddHeaders(&response.headers);
  co_return response;
}

// The computation goes on when its client has left, so that a client with a short timeout finds the
// summary in the cache when it asks again.
HttpAnswer VoidSummaries::Summarize(const Asked& asked, SummaryPtr* summary) {
  const uint64_t erasures = erasures_;
  const auto made = std::make_shared<Summary>();
  made->taken = node_.Now();
  QR_CO_ASSIGN_OR_RETURN(const DatasetView content,
                         co_await node_.queries.Read(Freshness(), asked.deadline, asked.call.by(),
                                                     /*opens_all=*/true));
  made->readers = ReadGrantsText(content.rights.get());
  made->version = content.version.value_or(content.digest);
  while (true) {
    *summary = FindCached(asked, *made);
    if (*summary != nullptr) co_return http::Response();
    if (under_way_.insert(made->readers).second) break;
    if (asked.call.writer().client_gone()) co_return Cancelled("the client has gone");
    if (node_.Now() >= asked.deadline) {
      co_return DeadlineExceeded(
          "the summary is still being computed for another request; ask again later");
    }
    co_await Sleep(node_.env.executor(), kVoidPollInterval);
  }
  const absl::Cleanup end = [this, made] { under_way_.erase(made->readers); };
  for (const std::string& text : VoidQueries()) {
    QR_CO_ASSIGN_OR_RETURN(http::Response response,
                           co_await RunQuery(asked, content, text, kSummaryBytesMax - made->bytes));
    if (response.status != 200) co_return response;
    made->bytes += response.body.size();
    made->answers.push_back(std::move(response.body));
  }
  // The snapshot may have terms that have been erased since.
  if (erasures == erasures_) Keep(made);
  *summary = made;
  co_return http::Response();
}

HttpAnswer VoidSummaries::RunQuery(const Asked& asked, const DatasetView& content, std::string text,
                                   size_t bytes_max) {
  QR_CO_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
  query.dataset.union_default_graph = true;
  QueryRequest run;
  run.format = sparql::ResultFormat::kTsv;
  run.deadline = asked.deadline;
  run.by = asked.call.by();
  run.accept = AcceptOf(asked.call.request);
  run.text = std::move(text);
  run.at = content.at;
  run.view = content.view;
  if (run.view == nullptr) run.gathered = content;

  using State = http::RelayedResponse::State;
  const auto wakeup = std::make_shared<Wakeup>(node_.env);
  http::RelayedResponse answer(node_.env.executor(), /*head_only=*/false,
                               [wakeup] { wakeup->Wake(); });
  node_.tasks.Spawn(node_.queries.Serve(std::move(query), std::move(run), answer.NewWriter()));
  std::string body;
  // The query ends by its deadline.
  while (true) {
    body += answer.TakeBody(answer.body_bytes());
    if (body.size() > bytes_max) {
      co_return sparql::OverOwnLimit("the IRIs of the classes and properties take more than ",
                                     kSummaryBytesMax, " bytes, which is too much for a summary");
    }
    if (answer.state() != State::kOpen) break;
    co_await wakeup->Until(MonotonicTime::max());
  }
  if (answer.state() == State::kBroken)
    co_return Unavailable("a query of the summary was broken off; ask again");
  co_return http::Response{
      .status = answer.status(), .headers = answer.headers(), .body = std::move(body)};
}

VoidSummaries::SummaryPtr VoidSummaries::FindCached(const Asked& asked,
                                                    const Summary& wanted) const {
  const Duration allowed = milliseconds(asked.options.max_staleness_ms);
  for (const SummaryPtr& cached : cached_) {
    if (cached->readers != wanted.readers) continue;
    const bool is_recent = cached->taken + allowed > wanted.taken;
    if (is_recent || cached->version == wanted.version) return cached;
  }
  return nullptr;
}

void VoidSummaries::Keep(SummaryPtr summary) {
  std::erase_if(cached_, [&](const SummaryPtr& old) { return old->readers == summary->readers; });
  cached_.push_back(std::move(summary));
  const auto size_of = [](const SummaryPtr& one) { return one->bytes + one->readers.size(); };
  size_t bytes = 0;
  for (const SummaryPtr& one : cached_) bytes += size_of(one);
  while (cached_.size() > kCachedMax || bytes > kCachedBytesMax) {
    bytes -= size_of(cached_.front());
    cached_.pop_front();
  }
}

void VoidSummaries::ForgetErased() {
  cached_.clear();
  ++erasures_;
}

ApiPart VoidApi() {
  return {.paths = kVoidPaths,
          .parameters = kVoidParameters,
          .responses = kVoidResponses,
          .scope = DatasetScope::kOne,
          .manual = "develop/void.md"};
}

}  // namespace quadraft::node
