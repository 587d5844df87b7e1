// One partitioner of each kind, with rules that concern the terms of the tests and the workloads.
#ifndef QUADRAFT_CORE_SHARD_TESTING_H_
#define QUADRAFT_CORE_SHARD_TESTING_H_

#include <string_view>

#include "core/shard/partitioner.h"

namespace quadraft {

inline constexpr size_t kPartitionerKinds = std::size(PartitionPlan::kKindNames);

// `kind` is the number of a PartitionPlan::Kind.
inline Partitioner ExamplePartitioner(size_t kind) {
  constexpr std::string_view kPlans[kPartitionerKinds] = {
      "hash",
      "prefix:1",
      R"({"by": "range", "splitters": ["http://example.org/b", "http://example.org/s2",
          "http://example/s", "urn:l", "urn:q:s2", "urn:q:s4", "urn:register:1"]})",
      R"({"by": "locality", "segments": 0, "prefixes": {"http://example.org": [0, 5000],
          "http://example": [8000, 8000], "urn:q": [6000, 9000], "urn:list": [12000, 16383]}})",
      "predicate:3",
      R"({"by": "hybrid", "families": [{"buckets": 9000},
          {"buckets": 3000, "predicates": ["urn:q:p1", "http://example.org/p"]},
          {"buckets": 4384, "predicates": ["http://www.w3.org/1999/02/22-rdf-syntax-ns#type",
                                           "http://xmlns.com/foaf/0.1/name"]}]})",
      R"({"by": "subjects", "groups": 4, "table": "AAIEG+Sccg=="})"};
  return Partitioner::Parse(kPlans[kind]).value();
}

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SHARD_TESTING_H_
