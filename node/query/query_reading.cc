#include "node/query/query_reading.h"

#include <memory>
#include <utility>

#include "node/query/inference.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/vendor_errors.h"

namespace quadraft::node {
namespace {

void FinishReading(const sparql::Dialect& dialect, StatusOr<sparql::Query>* query) {
  const Status read =
      query->ok() ? sparql::ApplyDialect(dialect, &**query) : sparql::AsOwnLimit(query->status());
  if (!read.ok()) *query = sparql::AsMalformedQuery(dialect.vendor, read);
}

}  // namespace

QueryReading::QueryReading(LiveSettings& settings, Access& access, sparql::LookupCache& lookups,
                           sparql::ProtocolRequest* request, std::string base)
    : settings_(settings),
      access_(access),
      lookups_(lookups),
      by_(request->by),
      asked_(request->options),
      dialect_(request->dialect) {
  options_.base = std::move(base);
  options_.dataset = std::move(request->dataset);
  options_.strict = asked_.strict;
  options_.implied = &implied_;
}

sparql::Entailment QueryReading::PresentRegime() const {
  return RegimeOf(asked_, settings_, access_, by_);
}

bool QueryReading::PresentUnion() const {
  return asked_.union_default_graph.value_or(settings_.Now().union_default_graph);
}

bool QueryReading::IsOutdated() const {
  return options_.entailment != PresentRegime() || dialect_.union_default_graph != PresentUnion();
}

void QueryReading::TakeSettings() {
  options_.entailment = PresentRegime();
  options_.memory_bytes_max = settings_.Now().query_memory_bytes_max;
  dialect_.union_default_graph = PresentUnion();
}

StatusOr<sparql::Query> QueryReading::Parse(std::string_view text) {
  TakeSettings();
  StatusOr<sparql::Query> query = lookups_.Parse(text, options_);
  FinishReading(dialect_, &query);
  return query;
}

Task<StatusOr<sparql::Query>> QueryReading::ParseOnWorker(Env& env, std::string text,
                                                          MonotonicTime deadline) {
  TakeSettings();
  sparql::ParseOptions options = options_;
  options.check_interrupted = [&clock = env.clock(), deadline] {
    return clock.Now() < deadline
               ? OkStatus()
               : DeadlineExceeded("the query ran past its deadline while it was parsed");
  };
  const auto query = std::make_shared<StatusOr<sparql::Query>>();
  const auto implied = std::make_shared<sparql::PrefixTable>();
  options.implied = implied.get();
  Closure parse = [query, implied, text = std::move(text), options, dialect = dialect_] {
    *query = sparql::ParseQuery(text, options);
    FinishReading(dialect, query.get());
  };
  co_await RunOffloaded(env.executor(), std::move(parse));
  implied_ = std::move(*implied);
  co_return std::move(*query);
}

}  // namespace quadraft::node
