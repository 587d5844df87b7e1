// The joins that logs of queries, or the counts of a cluster, ask for.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_WORKLOAD_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_WORKLOAD_H_

#include <cstdint>
#include <istream>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/status.h"

namespace quadraft::cli {

// Predicates are encoded as by rdf::EncodeTerm.
struct Workload {
  // Reads one SPARQL query, or JSON objects with a query in `query` or `text`. The objects may
  // stand in an array, or one on each line. It also reads the JSON of `GET /queries/shapes`.
  // Returns InvalidArgument if the input has no query.
  Status Read(std::istream& in);
  // Returns the parser's error, and then counts the text as skipped.
  Status AddQuery(std::string_view text);
  // Adds the member `shapes` of such reports, in which a shape may stand twice. Shapes without
  // joins, such as that of the planner's own sample, do not count. The others together weigh as
  // much as their calls. Half of that is divided by calls, and half by moved bytes.
  void AddShapes(const nlohmann::json& shapes);

  // Returns how much a link by this predicate counts. Without queries, all count alike.
  double WeightOfLink(const std::string& predicate) const;

  uint64_t queries = 0, skipped = 0;
  // This counts how often two predicates have the same subject.
  std::map<std::pair<std::string, std::string>, double> stars;
  struct Link {
    double uses = 0;
    // The queries read this predicate of the object, among others.
    std::string next;
  };
  // This counts how often the object of a predicate is the subject of another.
  std::map<std::string, Link> links;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_WORKLOAD_H_
