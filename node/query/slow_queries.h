// Keeps the slowest recent queries and updates for GET /queries/slow, so that an operator can see
// why a node is busy.
//
//   if (took >= settings.slow_query && slow.Wants(took))
//     slow.Note({.took = took, .outcome = OutcomeOf(status), .text = text, ...});
//
// An entry says what was asked and how it was answered, but contains no data: literals are replaced
// by placeholders (sparql/parser/redact.h). The list is bounded and lives only in memory. Use it on
// the event loop only, except for EditPlanDetails and CutPlan.
#ifndef QUADRAFT_NODE_QUERY_SLOW_QUERIES_H_
#define QUADRAFT_NODE_QUERY_SLOW_QUERIES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/env/env.h"
#include "node/base/json.h"

namespace quadraft::node {

// One element of a list of running or slow queries, with the duration by which it is ranked.
struct ListedQuery {
  uint64_t ms = 0;
  JsonObject json;
};
std::string JsonOfQueries(const std::vector<ListedQuery>& queries);

struct SlowQuery {
  // The duration, not counting the time spent waiting for the client to read.
  Duration took{0};
  uint64_t rows = 0;
  // The peak use of memory and of disk space, or empty if it is not known here.
  std::optional<uint64_t> memory_bytes, spilled_bytes;
  // A result of OutcomeOf.
  std::string_view outcome;
  // The text as the client sent it.
  std::string text;
  // This is empty if there is no plan.
  std::string plan;
};

class SlowQueries {
 public:
  static constexpr size_t kKeptMax = 100;
  static constexpr Duration kKeptFor = seconds(3600);
  // The most bytes that are shown of each text.
  static constexpr size_t kTextBytesMax = 4096;
  // The most bytes of each text that are read to produce what is shown.
  static constexpr size_t kTextReadMax = 64u << 10;
  static constexpr size_t kPlanBytesMax = 16u << 10;
  // The most bytes of details for one operator of a plan.
  static constexpr size_t kDetailsBytesMax = 1024;

  explicit SlowQueries(Env& env) : env_(env) {}

  // Returns true if a query of this duration is among the slowest.
  bool Wants(Duration took);
  void Note(SlowQuery query);
  void Clear() { kept_.clear(); }
  // Returns JSON of this form, with the slowest query first:
  //
  //   [{"ended": 1798675200, "ms": 5300, "rows": 10, "memory_bytes": 1000, "spilled_bytes": 0,
  //     "outcome": "ok", "query": "...", "plan": "..."}, ...]
  //
  // Rows, bytes and plans reveal something about the data, so a user who may not read every graph
  // gets the list without them (`with_counts` is false).
  std::string Json(bool with_counts = true);
  // Returns the elements of that array.
  std::vector<ListedQuery> List(bool with_counts);

  // Returns "ok", "cancelled" (by an operator, or because the client has gone), "timeout", "limit"
  // (of memory, disk or capacity) or "error".
  static std::string_view OutcomeOf(const Status& status);
  // These return the part of an operator's details, and of a whole plan, that may be kept.
  static std::string EditPlanDetails(std::string_view details);
  static std::string CutPlan(std::string plan);

 private:
  struct Kept {
    MonotonicTime at;
    WallTime ended;
    SlowQuery query;
  };
  // Drops the queries that ended too long ago.
  void Forget();

  Env& env_;
  std::multimap<Duration, Kept, std::greater<>> kept_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_SLOW_QUERIES_H_
