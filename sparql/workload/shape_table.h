// Counts the queries of one node by their shapes, in a bounded amount of memory.
//
//   const ShapeTable::Ticket ticket = table.Begin(query);   // Before the engine consumes it.
//   table.End(ticket, {.calls = 1, .time_us = 250});
//
// A full table evicts the tenth of its idle shapes that has the least weight. A shape's weight is
// its time plus the greatest weight that had been evicted when it entered, as in the Space-Saving
// algorithm. A flood of cheap shapes therefore does not displace a costly one, and shapes that are
// no longer used cannot keep new ones out forever. Use the table from one thread only.
#ifndef QUADRAFT_SPARQL_WORKLOAD_SHAPE_TABLE_H_
#define QUADRAFT_SPARQL_WORKLOAD_SHAPE_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "sparql/workload/query_shape.h"
#include "sparql/workload/shape_counts.h"

namespace quadraft::sparql {

class ShapeTable {
 public:
  static constexpr size_t kShapesMax = 1000;

  struct Entry {
    QueryShape shape;
    ShapeCounts counts;
    uint64_t weight = 0;
    // The number of tickets that point to this entry. It is not evicted while there are any.
    size_t running = 0;
  };

  // Stands for a running query. End ignores a default ticket, and one from before the last Clear.
  struct Ticket {
    uint64_t generation = 0;
    // This is null if the table was full of running shapes.
    Entry* entry = nullptr;
  };

  ShapeTable() = default;
  ShapeTable(const ShapeTable&) = delete;
  ShapeTable& operator=(const ShapeTable&) = delete;

  // This allocates only for a shape that the table lacks. Pass each ticket to End exactly once.
  Ticket Begin(const Query& query);
  void End(Ticket ticket, const ShapeCounts& counts);
  // Forgets all counts and texts, including those of the queries that are running.
  void Clear();

  const std::map<QueryShapeId, Entry>& entries() const { return entries_; }
  // Returns the counts of the queries whose shapes were evicted or found no room.
  const ShapeCounts& evicted() const { return evicted_; }

 private:
  void Evict();

  std::map<QueryShapeId, Entry> entries_;
  ShapeCounts evicted_;
  uint64_t evicted_weight_ = 0;
  uint64_t generation_ = 1;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_WORKLOAD_SHAPE_TABLE_H_
