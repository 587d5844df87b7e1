// Finds the predicates that occur together, from all predicates of a sample of the subjects.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_PREDICATE_SETS_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_PREDICATE_SETS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/rdf/term.h"
#include "tools/cli/partition/workload.h"

namespace quadraft::cli {

class PredicateSets {
 public:
  // It keeps the subjects with the least hashes, so the order of the quads does not matter.
  static constexpr size_t kSubjectsMax = 20'000;
  // It keeps only the first predicates of a subject that has more than this.
  static constexpr size_t kPredicatesOfSubjectMax = 64;

  void Add(const rdf::Quad& quad);

  // Returns disjoint families of encoded predicates. Two predicates share a family if
  // - a query has them in one star,
  // - at least half of the subjects that have one of them have both, or
  // - no other predicate shares a larger part of its subjects with one of them.
  std::vector<std::vector<std::string>> Families(const Workload& workload) const;

 private:
  // This has the encoded predicates of each subject, by the subject's hash.
  std::map<uint64_t, std::set<std::string>> subjects_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_PREDICATE_SETS_H_
