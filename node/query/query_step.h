// The part of a running query that workers touch. It opens the query and makes the pieces of its
// answer. A worker shares its ownership, because the query's coroutine may be destroyed first.
#ifndef QUADRAFT_NODE_QUERY_QUERY_STEP_H_
#define QUADRAFT_NODE_QUERY_QUERY_STEP_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/query/answer_encoder.h"
#include "node/query/queries.h"
#include "sparql/distributed/gathered_query.h"

namespace quadraft::node {

struct Queries::Step {
  Step(http::CodingChoice coding, const std::shared_ptr<sparql::MemoryPool>& pool)
      : encoder(coding, pool) {}

  AnswerEncoder encoder;
  // The query uses these two until it ends.
  std::shared_ptr<sparql::QueryProgress> progress;
  Remote::Flag cancelled;
  // This is reset once the query is done, so that the worker also destroys a large query.
  std::shared_ptr<sparql::RunningQuery> run;
  // This is the same as `run` if the query reads remote shards.
  sparql::GatheredQuery* gathered = nullptr;
  std::string content_type;
  StatusOr<std::string> piece = std::string();
  bool done = false;
  // The estimated cost, which is set only if the query may have to wait for a turn.
  double cost = 0;
  const Clock* clock = nullptr;
  // The plan is kept if the query ends at this time or later.
  MonotonicTime slow_from;
  std::string plan;
  // The time that Open has taken.
  std::optional<Duration> planning;

  void Open(sparql::Query&& query, std::shared_ptr<const store::ReadView> view,
            const QueryRequest& request, const sparql::QueryLimits& limits) {
    const MonotonicTime began = clock->Now();
    auto opened =
        request.explain
            ? sparql::StartExplain(std::move(query), std::move(view), *request.explain, limits)
            : sparql::StartQuery(std::move(query), std::move(view), request.format, limits);
    planning = clock->Now() - began;
    if (!opened.ok()) {
      piece = opened.status();
      return;
    }
    run = *std::move(opened);
    content_type = run->content_type();
  }
  void Append(size_t bytes) {
    if (!piece.ok() || run == nullptr) return;
    auto more = run->NextPiece(bytes);
    done = !more.ok() || run->done();
    if (done && clock->Now() >= slow_from) KeepPlan();
    if (done) Close();
    piece = more.ok() && !piece->empty() ? StrCat(*piece, *more) : std::move(more);
  }
  // Completes the piece as it is to be sent. Only a worker calls this, because it may compress.
  void AppendAndEncode(size_t bytes) {
    Append(bytes);
    if (piece.ok()) encoder.Encode(&*piece, done);
  }
  void Close() {
    gathered = nullptr;
    run = nullptr;
  }
  void KeepPlan() { plan = SlowQueries::CutPlan(run->PlanText(SlowQueries::EditPlanDetails)); }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_QUERY_STEP_H_
