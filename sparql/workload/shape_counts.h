// What the queries of one shape have cost, and the table of those counters from which the messages
// between nodes and the JSON follow.
#ifndef QUADRAFT_SPARQL_WORKLOAD_SHAPE_COUNTS_H_
#define QUADRAFT_SPARQL_WORKLOAD_SHAPE_COUNTS_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace quadraft::sparql {

// docs/query-shapes.md defines each counter.
struct ShapeCounts {
  uint64_t calls = 0, errors = 0;
  uint64_t time_us = 0, max_time_us = 0;
  uint64_t rows = 0;
  uint64_t moved_bytes = 0, moved_rows = 0;
  uint64_t max_memory_bytes = 0, spilled_bytes = 0;

  void Add(const ShapeCounts& other) {
    calls += other.calls;
    errors += other.errors;
    time_us += other.time_us;
    max_time_us = std::max(max_time_us, other.max_time_us);
    rows += other.rows;
    moved_bytes += other.moved_bytes;
    moved_rows += other.moved_rows;
    max_memory_bytes = std::max(max_memory_bytes, other.max_memory_bytes);
    spilled_bytes += other.spilled_bytes;
  }
  friend bool operator==(const ShapeCounts&, const ShapeCounts&) = default;
};

struct ShapeCounter {
  std::string_view name;
  uint64_t ShapeCounts::* field;
  // Only a user who may read every graph may see such a counter, or an order that follows from it.
  bool reveals_data;
  // The name by which a report is sorted by this counter. It is empty if that is not offered.
  std::string_view sort;
};

// Messages between nodes list the counters in this order, so add new ones at the end.
inline constexpr auto kShapeCounters = std::to_array<ShapeCounter>({
    {"calls", &ShapeCounts::calls, false, "calls"},
    {"errors", &ShapeCounts::errors, false, "errors"},
    {"time_us", &ShapeCounts::time_us, false, "time"},
    {"max_time_us", &ShapeCounts::max_time_us, false, ""},
    {"rows", &ShapeCounts::rows, true, "rows"},
    {"moved_bytes", &ShapeCounts::moved_bytes, true, "moved"},
    {"moved_rows", &ShapeCounts::moved_rows, true, ""},
    {"max_memory_bytes", &ShapeCounts::max_memory_bytes, true, ""},
    {"spilled_bytes", &ShapeCounts::spilled_bytes, true, "spilled"},
});

// Returns the counter whose `sort` is `name`, or null.
inline const ShapeCounter* FindShapeSort(std::string_view name) {
  for (const ShapeCounter& counter : kShapeCounters) {
    if (!name.empty() && counter.sort == name) return &counter;
  }
  return nullptr;
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_WORKLOAD_SHAPE_COUNTS_H_
