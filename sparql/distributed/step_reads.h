// Tells a transaction or an update which quads the steps of its plan have read, so that it can lock
// those (LayeredShards::Recorder).
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STEP_READS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STEP_READS_H_

#include <optional>
#include <utility>
#include <vector>

#include "sparql/distributed/join_attempt.h"

namespace quadraft::sparql {

// Returns true if the shards of the options have a recorder.
bool RecordsReads(const GatherOptions& options);

// What is known of the quads that the triples of a step have matched.
struct ReadBounds {
  // A triple with this variable has matched only these values.
  std::optional<std::pair<Var, KeySource>> keys;
  // All triples have matched only these subjects.
  std::optional<std::vector<rdf::Term>> subjects;
};

// Records the triples of a pattern, if there is a recorder.
Status RecordReads(const JoinTask& task, const Pattern& pattern, const ReadBounds& bounds = {});

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STEP_READS_H_
