#include "node/query/query_reading.h"

#include <utility>

#include "node/query/inference.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/vendor_errors.h"

namespace quadraft::node {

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

StatusOr<sparql::Query> QueryReading::Parse(std::string_view text) {
  options_.entailment = PresentRegime();
  options_.memory_bytes_max = settings_.Now().query_memory_bytes_max;
  dialect_.union_default_graph = PresentUnion();
  StatusOr<sparql::Query> query = lookups_.Parse(text, options_);
  const Status read =
      query.ok() ? sparql::ApplyDialect(dialect_, &*query) : sparql::AsOwnLimit(query.status());
  if (!read.ok()) query = sparql::AsMalformedQuery(dialect_.vendor, read);
  return query;
}

}  // namespace quadraft::node
