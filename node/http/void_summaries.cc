#include "node/http/void_summaries.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "core/base/mutant.h"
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
     "@graphs text/plain", "Content-Encoding Quadraft-Timestamp"},
};

}  // namespace

HttpAnswer VoidSummaries::Serve(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(
      const sparql::Agreed agreed,
      sparql::NegotiateGraphFormat(/*whole_dataset=*/false, AcceptOf(call.request)));
  sparql::RequestOptions options;
  if (call.Number("timeout") > 0) options.timeout_ms = static_cast<int64_t>(call.Number("timeout"));
  const MonotonicTime deadline =
      DeadlineOf(node_.env.clock(), options, node_.settings.Now().query_timeout);
  const Duration staleness = milliseconds(call.Number("max-staleness"));
  QR_CO_ASSIGN_OR_RETURN(const Order order, co_await TakeSnapshot(call.request, deadline));
  SummaryPtr summary = FindCached(order.wanted, staleness);
  while (summary == nullptr && under_way_.contains(order.wanted.readers)) {
    if (call.writer().client_gone()) co_return Cancelled("the client has gone");
    if (node_.Now() >= deadline) {
      co_return DeadlineExceeded(
          "the summary is still being computed for another request; ask again later");
    }
    co_await Sleep(node_.env.executor(), kVoidPollInterval);
    summary = FindCached(order.wanted, staleness);
  }
  if (summary == nullptr) {
    QR_CO_ASSIGN_OR_RETURN(http::Response failure, co_await Compute(order, &summary));
    if (summary == nullptr) co_return failure;
  }
  VoidFacts facts;
  facts.endpoint = EndpointUrlOf(call.request);
  QR_CO_ASSIGN_OR_RETURN(facts.prefixes, co_await node_.prefixes.Read(call.Deadline(), call.by()));
  QR_CO_ASSIGN_OR_RETURN(http::Response response,
                         co_await Write(call.request, summary, std::move(facts), agreed));
  const bool is_current = summary->version == order.wanted.version;
  response.headers.emplace_back("quadraft-timestamp",
                                StrCat(is_current ? order.wanted.at : summary->at));
  co_return response;
}

HttpAnswer VoidSummaries::Describe(const http::Request& request, std::vector<rdf::Quad> description,
                                   sparql::ResultFormat format) {
  VoidFacts facts{.partitions_max = kDescribedPartitionsMax, .description = std::move(description)};
  SummaryPtr summary;
  const MonotonicTime deadline = node_.Now() + kDescriptionWait;
  StatusOr<StoredPrefixes::Table> prefixes = co_await node_.prefixes.Read(deadline, request.by);
  if (prefixes.ok()) {
    facts.prefixes = *std::move(prefixes);
    StatusOr<Order> order = co_await TakeSnapshot(request, deadline);
    if (order.ok()) summary = co_await SummaryForDescription(*std::move(order));
  }
  const sparql::Agreed agreed{.format = format};
  co_return co_await Write(request, std::move(summary), std::move(facts), agreed);
}

Task<VoidSummaries::SummaryPtr> VoidSummaries::SummaryForDescription(Order order) {
  const Summary wanted = order.wanted;
  if (SummaryPtr current = FindCached(wanted, Duration(0))) co_return current;
  std::erase_if(pauses_, [this](const auto& one) { return one.second.until <= node_.Now(); });
  if (!pauses_.contains(wanted.readers) && !under_way_.contains(wanted.readers))
    node_.tasks.Spawn(ComputeForDescriptions(std::move(order)));
  while (under_way_.contains(wanted.readers) &&
         node_.Now() < under_way_.at(wanted.readers) + kDescriptionWait)
    co_await Sleep(node_.env.executor(), kVoidPollInterval);
  const auto pause = pauses_.find(wanted.readers);
  const MonotonicTime oldest = pause == pauses_.end() ? wanted.taken : pause->second.taken;
  co_return FindCached(wanted, wanted.taken - oldest + Duration(1));
}

Task<void> VoidSummaries::ComputeForDescriptions(Order order) {
  const MonotonicTime began = node_.Now();
  order.deadline = DeadlineOf(node_.env.clock(), {}, node_.settings.Now().query_timeout);
  SummaryPtr summary;
  // A description has no place for the error, which /.well-known/void reports.
  (co_await Compute(order, &summary)).IgnoreError();
  pauses_[order.wanted.readers] = {order.wanted.taken,
                                   node_.Now() + (node_.Now() - began) * kDescriptionPauseFactor};
}

HttpAnswer VoidSummaries::Write(const http::Request& request, SummaryPtr summary, VoidFacts facts,
                                sparql::Agreed agreed) {
  if (summary == nullptr) summary = std::make_shared<Summary>();
  const auto body = std::make_shared<StatusOr<std::string>>();
  const auto encoder = std::make_shared<AnswerEncoder>(http::NegotiateCoding(request.headers),
                                                       node_.resources.memory);
  Closure write = [body, encoder, summary, facts = std::move(facts), format = agreed.format] {
    *body = WriteVoid(summary->answers, facts, format);
    if (body->ok()) encoder->Encode(&**body, /*last=*/true);
  };
  co_await RunOffloaded(node_.env.executor(), std::move(write));
  QR_CO_RETURN_IF_ERROR(body->status());
  const std::string_view usual = sparql::ContentType(agreed.format);
  http::Response response = TextResponse(
      200, *std::move(*body), usual.starts_with(agreed.media_type) ? usual : agreed.media_type);
  encoder->AddHeaders(&response.headers);
  co_return response;
}

Task<StatusOr<VoidSummaries::Order>> VoidSummaries::TakeSnapshot(const http::Request& request,
                                                                 MonotonicTime deadline) {
  Order order{request.by, AcceptOf(request), deadline, erasures_};
  order.wanted.taken = node_.Now();
  QR_CO_ASSIGN_OR_RETURN(order.content, co_await node_.queries.Read(Freshness(), deadline, order.by,
                                                                    /*opens_all=*/true));
  if (!QR_MUTANT("summary-is-shared-by-readers"))
    order.wanted.readers = ReadGrantsText(order.content.rights.get());
  order.wanted.version = order.content.version.value_or(order.content.digest);
  order.wanted.at = order.content.at;
  co_return order;
}

// The computation goes on when its client has left, so that a client with a short timeout finds the
// summary in the cache when it asks again.
HttpAnswer VoidSummaries::Compute(const Order& order, SummaryPtr* summary) {
  const auto made = std::make_shared<Summary>(order.wanted);
  const bool is_first = under_way_.emplace(made->readers, node_.Now()).second;
  QR_CHECK(is_first) << "the same readers have two computations";
  const absl::Cleanup end = [this, made] { under_way_.erase(made->readers); };
  for (const std::string& text : VoidQueries()) {
    QR_CO_ASSIGN_OR_RETURN(http::Response response,
                           co_await RunQuery(order, text, kSummaryBytesMax - made->bytes));
    if (response.status != 200) co_return response;
    made->bytes += response.body.size();
    made->answers.push_back(std::move(response.body));
  }
  // The snapshot may have terms that have been erased since.
  if (order.erasures == erasures_) Keep(made);
  *summary = made;
  co_return http::Response();
}

HttpAnswer VoidSummaries::RunQuery(const Order& order, std::string text, size_t bytes_max) {
  QR_CO_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
  query.dataset.union_default_graph = true;
  QueryRequest run;
  run.format = sparql::ResultFormat::kTsv;
  run.deadline = order.deadline;
  run.by = order.by;
  run.accept = order.accept;
  run.text = std::move(text);
  run.at = order.content.at;
  run.view = order.content.view;
  if (run.view == nullptr) run.gathered = order.content;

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

VoidSummaries::SummaryPtr VoidSummaries::FindCached(const Summary& wanted,
                                                    Duration staleness) const {
  for (const SummaryPtr& cached : cached_) {
    if (cached->readers != wanted.readers) continue;
    const bool is_recent = cached->taken + staleness > wanted.taken;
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
