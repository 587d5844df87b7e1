// SPARQL 1.2 text to algebra (SPARQL 1.2 Query, sections 18.2 and 19; Update, section 3): a hand-written tokenizer and
// recursive descent, one method per grammar rule.
//
//   QR_ASSIGN_OR_RETURN(Query query, ParseQuery("SELECT * { ?s ?p ?o }", {}));
//
// Errors are InvalidArgument "line L, column C: what was found, what was expected"; nothing deeper than kNestingMax,
// nor longer than kChainMax.
#ifndef QUADRAFT_SPARQL_PARSER_PARSER_H_
#define QUADRAFT_SPARQL_PARSER_PARSER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/rdf/interrupt_check.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// 1.2 reads what 1.1 does, but for two things, which k11 reads as 1.1 has it: codepoint escapes (\u0041) are replaced in the
// whole text before it is read, not in strings and IRIs only; and "<<" is two characters, as in ?a<<x:b>.
enum class SparqlVersion : uint8_t { k12, k11 };

// Maps a prefix, without its colon, to its namespace.
using PrefixTable = std::map<std::string, std::string, std::less<>>;

struct ParseOptions {
  std::string base;       // Relative IRIs are resolved against it, until BASE.
  Dataset dataset;        // The protocol's default-graph-uri and named-graph-uri; wins over FROM.
  SparqlVersion version = SparqlVersion::k12;
  Entailment entailment = Entailment::kSimple;  // Of queries.
  // A text whose algebra needs more than this and than kAlgebraBytesMin gets ResourceExhausted.
  // Zero says that no setting raises the limit.
  size_t memory_bytes_max = size_t{1} << 30;
  rdf::InterruptCheck::Function check_interrupted = nullptr;
  // While an update has only INSERT DATA and DELETE DATA, this gets them in parts of some thousand
  // quads, which then take no memory. ParseUpdate returns what follows the last part.
  std::function<Status(Update)> take_data = nullptr;
  // The text must keep to the standard's grammar, and Wikibase's services are ordinary endpoints.
  bool strict = false;
  // A prefix that the text does not declare is looked up in `prefixes`, which may be null, and then
  // among the well-known ones. Turn this off for a text that is stored and parsed again.
  bool implies_prefixes = true;
  std::shared_ptr<const PrefixTable> prefixes = nullptr;
  // If this is not null, it receives each prefix that was looked up in that way, also when the
  // parse fails. The namespace of an unknown prefix is empty.
  PrefixTable* implied = nullptr;
};
inline constexpr size_t kAlgebraBytesMin = 256u << 20;
inline constexpr int kNestingMax = 500;
// Joined patterns, OPTIONALs, BINDs, SELECT expressions and summands one behind the other: each makes the tree that is evaluated
// deeper by one, and what walks it needs stack for that.
inline constexpr int kChainMax = 2000;

StatusOr<Query> ParseQuery(std::string_view text, const ParseOptions& options);
StatusOr<Update> ParseUpdate(std::string_view text, const ParseOptions& options);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PARSER_PARSER_H_
