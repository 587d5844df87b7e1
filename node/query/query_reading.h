// Turns the text of a query into its algebra. That depends on the settings `entailment` and
// `union-default-graph`, which the query's read barrier may change. So the query keeps this object,
// and is read again if its snapshot has other settings.
//
//   if (reading->IsOutdated()) QR_ASSIGN_OR_RETURN(query, reading->Parse(text));
#ifndef QUADRAFT_NODE_QUERY_QUERY_READING_H_
#define QUADRAFT_NODE_QUERY_QUERY_READING_H_

#include <memory>
#include <string>
#include <string_view>

#include "node/auth/access.h"
#include "sparql/parser/lookup_cache.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

class QueryReading {
 public:
  // Takes the dataset out of `request`. The references must outlive this object.
  QueryReading(LiveSettings& settings, Access& access, sparql::LookupCache& lookups,
               sparql::ProtocolRequest* request, std::string base);

  // Uses the settings as this node knows them now. The error is meant for the client.
  StatusOr<sparql::Query> Parse(std::string_view text);
  // Does the same for a long text, without holding up the event loop.
  Task<StatusOr<sparql::Query>> ParseOnWorker(Env& env, std::string text, MonotonicTime deadline);
  // Returns true if the settings have changed since Parse, and the request follows them.
  bool IsOutdated() const;

  // Returns the prefixes that the text has used without declaring them (ParseOptions::implied).
  const sparql::PrefixTable& implied() const { return implied_; }
  // Every later parse uses this table, so the query keeps its meaning while prefixes change.
  void UsePrefixes(std::shared_ptr<const sparql::PrefixTable> prefixes) {
    options_.prefixes = std::move(prefixes);
  }

 private:
  void TakeSettings();
  sparql::Entailment PresentRegime() const;
  bool PresentUnion() const;

  LiveSettings& settings_;
  Access& access_;
  sparql::LookupCache& lookups_;
  const PrincipalPtr by_;
  const sparql::RequestOptions asked_;
  sparql::ParseOptions options_;
  sparql::Dialect dialect_;
  sparql::PrefixTable implied_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_QUERY_READING_H_
