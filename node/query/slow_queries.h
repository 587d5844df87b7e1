// The slowest queries and updates of late, for whoever wants to know why a node is busy: GET /queries/slow.
//
//   if (took >= rules.slow_query && slow.Wants(took)) slow.Note({.took = took, .outcome = OutcomeOf(status), .text = text, ...});
//
// What is kept says what was asked and how it was answered, and nothing of the data: literals are placeholders (sparql/parser/redact.h).
// It is in memory alone, and bounded. Loop only, but for EditPlanDetails and CutPlan.
#ifndef QUADRAFT_NODE_QUERY_SLOW_QUERIES_H_
#define QUADRAFT_NODE_QUERY_SLOW_QUERIES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/env/env.h"

namespace quadraft::node {

struct SlowQuery {
  Duration took{0};  // Without the time in which it waited for its client to read.
  uint64_t rows = 0;
  std::optional<uint64_t> memory_bytes,
      spilled_bytes;         // The most at once; nothing: not known here.
  std::string_view outcome;  // As OutcomeOf says.
  std::string text;          // As it was asked.
  std::string plan;          // Empty: there is none.
};

class SlowQueries {
 public:
  static constexpr size_t kKeptMax = 100;
  static constexpr Duration kKeptFor = seconds(3600);
  static constexpr size_t kTextBytesMax = 4096;      // Of each, shown,
  static constexpr size_t kTextReadMax = 64u << 10;  // and looked at for that.
  static constexpr size_t kPlanBytesMax = 16u << 10;
  static constexpr size_t kDetailsBytesMax = 1024;  // Of one operator of a plan.

  explicit SlowQueries(Env& env) : env_(env) {}

  // Whether one that took so long is among the slowest.
  bool Wants(Duration took);
  void Note(SlowQuery query);
  // [{"ended": 1798675200, "ms": 5300, "rows": 10, "memory_bytes": 1000, "spilled_bytes": 0, "outcome": "ok", "query": "...", "plan": "..."}, ...],
  // slowest first. Rows, bytes and plans tell of the data, so a user who may not read every graph
  // gets the list without them (`with_counts` is false).
  std::string Json(bool with_counts = true);

  // "ok", "cancelled" (by an operator, or as the client has gone), "timeout", "limit" (of memory, disk or room) or "error".
  static std::string_view OutcomeOf(const Status& status);
  // What of an operator's details may be kept, and of a whole plan.
  static std::string EditPlanDetails(std::string_view details);
  static std::string CutPlan(std::string plan);

 private:
  struct Kept {
    MonotonicTime at;
    WallTime ended;
    SlowQuery query;
  };
  void Forget();  // Those that ended too long ago.

  Env& env_;
  std::multimap<Duration, Kept, std::greater<>> kept_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_SLOW_QUERIES_H_
