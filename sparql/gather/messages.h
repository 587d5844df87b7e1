// The questions that a ShardReader gets, and the pages with which it answers.
//
// Ids are local to a node, so terms travel, once in each message. All numbers are varints, and all
// strings and lists have their length in front.
//
//   question: restricted, grants (deny, actions, scope, IRI), terms, requests
//   request:  operation, graphs, 4 terms (0 for any, else the index plus 1), rows_max, cursor
//   page:     terms, quads (4 indexes each), results (restarted, rows, cursor)
//   cursor:   0, or 1 followed by the reader and 4 of its ids
#ifndef QUADRAFT_SPARQL_GATHER_MESSAGES_H_
#define QUADRAFT_SPARQL_GATHER_MESSAGES_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/grants.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::sparql {

// The ids of subject, predicate, object and graph. In a pattern, kNoTerm matches every term.
using IdQuad = std::array<TermId, 4>;

// Says which quads a pattern without a graph matches.
enum class GraphScope : uint8_t {
  kAll,
  // The default graph is left out.
  kNamed,
  // Each triple counts once, and is sent as a quad of the default graph.
  kMerged,
};

struct QuadSelection {
  // Subject, predicate, object and graph. An absent term matches every term.
  std::array<std::optional<rdf::Term>, 4> terms;
  GraphScope graphs = GraphScope::kAll;
};

enum class ShardOperation : uint8_t {
  // Sends the matching quads.
  kQuads,
  // Sends one quad of each graph. The pattern is empty.
  kGraphs,
  // Counts the matching quads.
  kCount,
  // Estimates their number.
  kEstimate,
};

// The position behind the last row that a reader has looked at. It holds all that the reader needs
// to go on, so a reader keeps no cursors and may get a question twice.
struct ShardCursor {
  uint64_t reader = 0;
  IdQuad last;
};

inline constexpr uint64_t kAllRows = UINT64_MAX;
inline constexpr size_t kRequestsMax = 4096;

struct ShardRequest {
  ShardOperation operation = ShardOperation::kQuads;
  QuadSelection selection;
  // The reader stops after this many rows. It is at least 1.
  uint64_t rows_max = kAllRows;
  // Without a cursor, the reader begins at the first row.
  std::optional<ShardCursor> cursor;
};

struct ShardQuestion {
  // The reader hides the graphs that these grants do not allow reading. Nullopt hides nothing.
  std::optional<std::vector<auth::Grant>> grants;
  // There are 1 to kRequestsMax requests.
  std::vector<ShardRequest> requests;
};

struct ShardResult {
  // True if the request's cursor was another reader's, so that this one began at the first row.
  bool restarted = false;
  // The number of rows that were sent or counted in this page, or the estimate.
  uint64_t rows = 0;
  // This is set unless the request has reached its end.
  std::optional<ShardCursor> rest;
};

struct ShardPage {
  std::vector<rdf::Term> terms;
  // The quads of all results, as indexes into `terms`.
  std::vector<std::array<uint32_t, 4>> quads;
  // The results of the first requests of the question. There is at least one.
  std::vector<ShardResult> results;
};

std::string EncodeQuestion(const ShardQuestion& question);
std::string EncodePage(const ShardPage& page);
// The decoders return DataLoss for bytes that break a rule stated above.
StatusOr<ShardQuestion> DecodeQuestion(std::string_view bytes);
StatusOr<ShardPage> DecodePage(std::string_view bytes);

// Returns the pattern in the syntax of SPARQL, for error messages. Long terms are cut.
std::string PatternText(const QuadSelection& selection);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_MESSAGES_H_
