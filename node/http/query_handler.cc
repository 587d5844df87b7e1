#include "node/http/query_handler.h"

#include <charconv>
#include <utility>

#include "node/api/call.h"
#include "node/auth/rights_check.h"
#include "node/base/errors.h"
#include "node/base/traces.h"
#include "node/http/prefixes.h"
#include "node/http/query_relay.h"
#include "node/query/query_reading.h"
#include "node/query/transaction_scope.h"
#include "sparql/algebra/walk.h"
#include "sparql/federation/federation.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/protocol/vendor_errors.h"
#include "sparql/results/result_writer.h"

namespace quadraft::node {

QueryRequest QueryHandler::NewQuery(sparql::ResultFormat format,
                                    const sparql::RequestOptions& options) const {
  return {.format = format,
          .deadline = DeadlineOf(node_.env.clock(), options, node_.settings.Now().query_timeout),
          .freshness = Freshness::Of(options),
          .coding = options.coding};
}

void QueryHandler::Query(sparql::ProtocolRequest&& request, std::string base, bool head_only,
                         http::ResponseWriter writer) {
  TraceText(writer, "query", request.text);
  auto reading = std::make_shared<QueryReading>(node_.settings, node_.access, lookups_, &request,
                                                std::move(base));
  std::optional<StatusOr<sparql::Query>> query;
  if (request.text.size() <= UpdateText::kLongBytes) {
    const MonotonicTime began = node_.env.clock().Now();
    query.emplace(reading->Parse(request.text));
    node_.queries.metrics().SecondsOf(QueryPhase::kParse).Observe(node_.env.clock().Now() - began);
  }
  if (!query || !reading->implied().empty()) {
    return node_.tasks.Spawn(AwaitedQuery(std::move(query), std::move(request), head_only,
                                          std::move(writer), std::move(reading)));
  }
  if (!query->ok()) return RespondError(writer, query->status(), request.accept);
  Answer(**std::move(query), std::move(request), head_only, std::move(writer), /*preamble=*/{},
         std::move(reading));
}

Task<void> QueryHandler::AwaitedQuery(std::optional<StatusOr<sparql::Query>> parsed,
                                      sparql::ProtocolRequest request, bool head_only,
                                      http::ResponseWriter writer,
                                      std::shared_ptr<QueryReading> reading) {
  const Clock& clock = node_.env.clock();
  const MonotonicTime began = clock.Now();
  const MonotonicTime deadline =
      DeadlineOf(clock, request.options, node_.settings.Now().query_timeout);
  if (!parsed) {
    parsed.emplace(co_await reading->ParseOnWorker(node_.env, request.text, deadline));
    node_.queries.metrics().SecondsOf(QueryPhase::kParse).Observe(clock.Now() - began);
  }
  StatusOr<sparql::Query>& query = *parsed;
  if (!reading->implied().empty()) {
    const bool linearizable = request.options.consistency == sparql::Consistency::kLinearizable;
    const auto stored = co_await node_.prefixes.ReadIfTheyMatter(reading->implied(), linearizable,
                                                                 deadline, request.by);
    if (!stored.ok()) co_return RespondError(writer, stored.status(), request.accept);
    if (*stored != nullptr) {
      reading->UsePrefixes(*stored);
      query = co_await reading->ParseOnWorker(node_.env, request.text, deadline);
    }
  }
  if (!query.ok()) co_return RespondError(writer, query.status(), request.accept);
  DeductFromTimeout(clock.Now() - began, &request.options);
  Answer(*std::move(query), std::move(request), head_only, std::move(writer), /*preamble=*/{},
         std::move(reading));
}

void QueryHandler::Answer(sparql::Query&& query, sparql::ProtocolRequest&& request, bool head_only,
                          http::ResponseWriter writer, std::string preamble,
                          std::shared_ptr<QueryReading> reading) {
  if (node_.audit != nullptr) writer.notes().graphs = GraphsIn(query);
  const auto negotiate = [&query](std::string_view types) {
    return sparql::ConstructsQuads(query)
               ? sparql::NegotiateGraphFormat(/*whole_dataset=*/true, types)
               : sparql::NegotiateFormat(query.form, types);
  };
  const auto format = sparql::NegotiateOutput(request.output, request.accept, negotiate);
  // What cannot be a live query gets another type if the client accepts one.
  const bool may_be_live = query.form == sparql::QueryForm::kSelect && !request.options.explain &&
                           !request.options.at && TransactionOf(writer) == nullptr;
  if (live_ && request.accept.starts_with("text/event-stream") && (may_be_live || !format.ok())) {
    if (TransactionOf(writer) != nullptr) {
      const Status refusal = InvalidArgument(
          "a live query cannot be part of a transaction; leave out Quadraft-Transaction");
      return RespondError(writer, refusal, request.accept);
    }
    QueryRequest live = NewQuery(sparql::ResultFormat::kJson, request.options);
    live.by = std::move(request.by);
    live.accept = std::move(request.accept);
    live.text = std::move(request.text);
    live.reading = std::move(reading);
    live.explain = request.options.explain;
    return live_(std::move(query), std::move(live), std::move(writer));
  }
  if (!format.ok()) return RespondError(writer, format.status(), request.accept);
  if (request.options.estimate && query.pattern != nullptr && sparql::HasService(*query.pattern)) {
    const Status refusal = InvalidArgument(
        "a query with SERVICE cannot be estimated, because it is planned only after its services "
        "have answered; use explain without estimate, which runs it");
    return RespondError(writer, refusal, request.accept);
  }
  QueryRequest run = NewQuery(format->format, request.options);
  run.head_only = head_only;
  run.vendor = request.dialect.vendor;
  run.preamble = std::move(preamble);
  run.by = std::move(request.by);
  run.accept = std::move(request.accept);
  run.text = std::move(request.text);
  run.explain = request.options.explain;
  run.estimate = request.options.estimate;
  const std::string_view usual = sparql::ContentType(format->format);
  if (usual.substr(0, usual.find(';')) != format->media_type) run.content_type = format->media_type;
  if (SystemGraph::Concerns(query))
    return node_.tasks.Spawn(
        ServeAboutCluster(std::move(query), std::move(run), std::move(writer)));
  run.reading = std::move(reading);
  if (relay_ != nullptr && relay_->Takes(query, run, writer))
    return node_.tasks.Spawn(relay_->Serve(std::move(query), std::move(run), std::move(writer)));
  node_.tasks.Spawn(node_.queries.Serve(std::move(query), std::move(run), std::move(writer)));
}

Task<void> QueryHandler::ServeAboutCluster(sparql::Query query, QueryRequest request,
                                           http::ResponseWriter writer) {
  const auto shared = std::make_shared<sparql::Query>(std::move(query));
  const Status prepared = co_await system_graph_.Prepare(shared, &request);
  if (!prepared.ok()) co_return RespondError(writer, prepared, request.accept);
  co_await node_.queries.Serve(std::move(*shared), std::move(request), std::move(writer));
}

HttpAnswer ListRunningQueries(const Call& call) {
  co_return JsonTextResponse(call.Get<Front>().queries.Json(call.MayReadAll()));
}

HttpAnswer ListSlowQueries(const Call& call) {
  co_return JsonTextResponse(call.Get<Front>().queries.slow().Json(call.MayReadAll()));
}

HttpAnswer CancelQuery(const Call& call) {
  const std::string& text = call.segment();
  uint64_t id = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), id);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size() ||
      !call.Get<Front>().queries.Cancel(id))
    co_return NotFound("no query ", text, " is running on this node; GET /queries lists them");
  co_return NoContent();
}

}  // namespace quadraft::node
