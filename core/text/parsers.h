// The parsers of the query syntaxes (docs/text-search.md). Each takes valid UTF-8, and returns
// InvalidArgument for a malformed query or Unimplemented for a construct that we lack.
#ifndef QUADRAFT_CORE_TEXT_PARSERS_H_
#define QUADRAFT_CORE_TEXT_PARSERS_H_

#include <string_view>

#include "core/base/status.h"
#include "core/text/query.h"

namespace quadraft::text {

// Parses the syntax of Lucene's classic QueryParser, with OR as the default operator.
StatusOr<Clause> ParseLucene(std::string_view query, QueryBuilder* builder);

// Parses the expressions of Virtuoso's bif:contains.
StatusOr<Clause> ParseVirtuoso(std::string_view query, QueryBuilder* builder);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_PARSERS_H_
